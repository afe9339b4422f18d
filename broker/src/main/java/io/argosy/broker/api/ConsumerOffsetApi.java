package io.argosy.broker.api;

import java.util.OptionalLong;

/**
 * Commits and looks up consumer offsets. Works only on the leader. A lookup completes only after a quorum has confirmed
 * that this replica is still the leader.
 */
public interface ConsumerOffsetApi {

    /** Stores the offset at which the consumer group continues. Completes when the change is committed in the log. */
    void commit(CallContext context, GroupQueue queue, long offset, Completion<EmptyResult> completion);

    /** Returns the offset at which the consumer group continues. Rejects with {@code OFFSET_NOT_FOUND} if it has none. */
    void fetchCommitted(CallContext context, GroupQueue queue, Completion<Long> completion);

    /** Looks up the offset of the queue's beginning, of its end, or of a timestamp. */
    void findOffset(CallContext context, OffsetQuery query, Completion<Long> completion);

    /**
     * The consumer group and queue whose offset is committed or looked up.
     *
     * @param group the name of the consumer group, including its namespace
     * @param usesRemotingProtocol whether the caller uses remoting, RocketMQ's older TCP protocol. A consumer group can advance in
     *     two ways: by committing offsets and by acknowledging single messages. For a remoting caller, both share one
     *     position.
     */
    record GroupQueue(String group, QueueName queue, boolean usesRemotingProtocol) {}

    /** A position in a queue. */
    enum Position {
        /** The oldest message that a reader by offset can get. */
        BEGINNING,
        /** Like {@link #BEGINNING}, but includes the unacknowledged messages between gaps. */
        OLDEST_STORED,
        /** The offset that the next message will get, or the first offset of an open Kafka transaction. */
        END,
        /** Like {@link #END}, but includes the committed messages that an open Kafka transaction holds back. */
        COMMITTED_END,
        /** The first message that was stored at or after a given timestamp. */
        TIMESTAMP
    }

    /** @param timestampMillis required for {@link Position#TIMESTAMP}, and ignored otherwise */
    record OffsetQuery(QueueName queue, Position position, OptionalLong timestampMillis) {}
}
