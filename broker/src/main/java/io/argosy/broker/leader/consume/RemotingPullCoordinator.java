package io.argosy.broker.leader.consume;

import io.argosy.broker.api.CallContext;
import io.argosy.broker.state.filter.MessageFilter;
import io.argosy.broker.state.group.GroupQueueKey;
import io.argosy.broker.state.queue.StoredMessage;
import java.util.OptionalLong;

/**
 * Coordinates pulls and offset commits among the members of a consumer group that use remoting, RocketMQ's older TCP
 * protocol. Thread-safe.
 */
public interface RemotingPullCoordinator {

    /** The default implementation, which coordinates nothing: each consumer's offsets and filter are used unchanged. */
    RemotingPullCoordinator NONE = new RemotingPullCoordinator() {};

    /** Records one consumer's offset commit, and returns the offset to store for its whole consumer group. */
    default long commit(CallContext caller, GroupQueueKey queue, long offset) {
        return offset;
    }

    /**
     * Records that a consumer has asked where to resume, and returns its own offset, if any. It resumes at the higher of
     * this and the committed offset.
     */
    default OptionalLong onOffsetQuery(CallContext caller, GroupQueueKey queue) {
        return OptionalLong.empty();
    }

    /** Returns whether the caller must skip a retry message that matches only other members' subscriptions. */
    default boolean isRetryForOtherMembers(CallContext caller, String group, StoredMessage message) {
        return false;
    }

    /**
     * Returns the message filter that the broker applies to a consumer's pull request. It can match more messages than
     * the filter that the consumer sent ({@code own}).
     *
     * @param topic the topic's name, including its namespace
     */
    default MessageFilter filterOfPull(CallContext caller, String group, String topic, MessageFilter own) {
        return own;
    }

    /** Records that a consumer has pulled the queue's messages up to, but not including, {@code nextOffset}. */
    default void onPulled(GroupQueueKey queue, long nextOffset) {}
}
