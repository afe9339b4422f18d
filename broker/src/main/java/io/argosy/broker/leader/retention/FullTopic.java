package io.argosy.broker.leader.retention;

import io.argosy.broker.state.topic.TopicView;
import io.argosy.wire.name.ShownName;

/**
 * A topic that takes no new messages: the log needs room, and the topic keeps the oldest for a group that has not read
 * them.
 *
 * @param group the slowest one
 * @param logIndex of the entry with the oldest message that it has not read
 */
public record FullTopic(TopicView topic, String group, long logIndex) {

    /** For producers and the log. */
    String reason() {
        return "topic " + topic.name()
                + " rejects new messages: the log needs free space, but the topic retains old messages that group "
                + group + " has not read; start more consumers of " + group + ", and run 'argosy group describe "
                + ShownName.last(group) + "' to see its lag";
    }
}
