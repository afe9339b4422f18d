package io.argosy.broker.leader.consume;

import io.argosy.broker.api.CallContext;
import io.argosy.broker.state.filter.MessageFilter;
import io.argosy.broker.state.group.GroupQueueKey;
import io.argosy.broker.state.queue.StoredMessage;
import java.util.OptionalLong;

/** Coordinates the pulls and commits of remoting consumers with the other members of their group. Thread-safe. */
public interface RemotingPullCoordinator {

    /** The implementation for a leader that tracks no members. */
    RemotingPullCoordinator NONE = new RemotingPullCoordinator() {};

    /** Records a consumer's commit, and returns the offset to store for the whole group. */
    default long commit(CallContext caller, GroupQueueKey queue, long offset) {
        return offset;
    }

    /** Returns the offset at which the consumer resumes, which applies if it is above the offset stored for the group. */
    default OptionalLong resumeOffset(CallContext caller, GroupQueueKey queue) {
        return OptionalLong.empty();
    }

    /**
     * Returns whether a message in the group's retry topic matches only the subscriptions of other members, so that the
     * caller must not receive it.
     */
    default boolean isRetryOfOthers(CallContext caller, String group, StoredMessage message) {
        return false;
    }

    /**
     * Returns the filter to apply to a pull. It can match more than the consumer's own filter.
     *
     * @param topic the topic's name, including its namespace
     */
    default MessageFilter filterOfPull(CallContext caller, String group, String topic, MessageFilter own) {
        return own;
    }

    /** Records that a consumer received the messages below the offset. */
    default void pulled(GroupQueueKey queue, long nextOffset) {}
}
