package io.argosy.broker.leader.retention;

import io.argosy.broker.state.topic.TopicView;
import io.argosy.wire.name.ShellQuoting;

/**
 * A topic that currently rejects new messages. The log needs space, but the topic is configured to keep messages that a
 * consumer group has not read.
 *
 * @param group the slowest consumer group
 * @param logIndex the index of the log entry with that consumer group's oldest unread message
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
