package io.argosy.broker.state.topic;

/** What an entry did that is about a topic. */
public sealed interface TopicOutcome {

    record Created(TopicView topic) implements TopicOutcome {}

    /** Nothing changed: the name is taken. */
    record Exists(TopicView topic) implements TopicOutcome {}

    /** Nothing changed: the group has {@link TopicTable#GROUP_QUEUES_MAX} queues, or is gone. */
    record TooManyQueues() implements TopicOutcome {}

    /** With its settings as they are now. */
    record Altered(TopicView topic) implements TopicOutcome {}

    record Deleted(TopicView topic) implements TopicOutcome {}

    /** Nothing changed: no such topic. */
    record Missing(String name) implements TopicOutcome {}
}
