package io.argosy.broker.leader.retention;

import io.argosy.broker.state.topic.TopicView;
import io.argosy.wire.name.ShellQuoting;
import java.util.Optional;

/**
 * A topic that currently rejects new messages, because it is configured to keep its unread messages.
 *
 * @param group the slowest consumer group; empty if the topic has none
 * @param reserveFull whether the unread messages fill the topic's reserve; otherwise they block a trim of the log
 */
public record WriteBlockedTopic(TopicView topic, Optional<String> group, boolean reserveFull) {

    /** Returns the error text for producers and the broker log. */
    String reason() {
        String rejects = "topic " + topic.name() + " rejects new messages: ";
        String unread = group.map(name -> "group " + name + " has not read").orElse("no consumer group has read");
        String consumers = group.map(name -> "start more consumers of " + name + ", and run 'argosy group describe "
                        + ShellQuoting.quoteLast(name) + "' to see its lag")
                .orElse("start a consumer");
        return reserveFull
                ? rejects + "messages that " + unread + " fill its reserve of " + ByteSizes.format(topic.reserveBytes())
                        + "; " + consumers + ", or raise the reserve with 'argosy topic alter --reserve SIZE "
                        + ShellQuoting.quoteLast(topic.name()) + "'"
                : rejects + "the log needs free space, but the topic retains old messages that " + unread + "; "
                        + consumers;
    }
}
