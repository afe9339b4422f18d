package io.argosy.broker.leader.retention;

import io.argosy.broker.state.topic.TopicView;
import io.argosy.wire.name.ShellQuoting;

/**
 * A topic that rejects new messages because the log needs space but the topic retains messages that a consumer group
 * has not read.
 *
 * @param group the slowest consumer group
 * @param logIndex the index of the entry with that group's oldest unread message
 */
public record WriteBlockedTopic(TopicView topic, String group, long logIndex) {

    /** Returns the error text for producers and the broker log. */
    String reason() {
        return "topic " + topic.name()
                + " rejects new messages: the log needs free space, but the topic retains old messages that group "
                + group + " has not read; start more consumers of " + group + ", and run 'argosy group describe "
                + ShellQuoting.quoteLast(group) + "' to see its lag";
    }
}
