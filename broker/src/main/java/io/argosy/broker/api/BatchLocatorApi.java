package io.argosy.broker.api;

import io.argosy.broker.state.queue.ConsecutiveMessageRange;
import java.util.List;
import java.util.Optional;

/**
 * Finds the log entries that hold a queue's messages, for client protocols that return stored batches unchanged. The
 * protocol handler then reads those entries from the log on its own threads. This interface works on followers as well
 * as on the leader, and returns its results synchronously. It may read RocksDB, so it must not be called on a network
 * thread.
 */
public interface BatchLocatorApi {

    /**
     * Validates a request to read a queue from the given offset, and returns a cursor at that offset.
     *
     * @param clientTopic the topic as the client named it, for error messages
     * @throws BrokerError if the queue does not exist, the caller may not read it, or the offset is negative
     */
    Cursor open(Caller caller, QueueName queue, String clientTopic, long offset);

    /**
     * Returns the consumer group that the calling client declared when it connected; empty if this replica has no such
     * record.
     */
    Optional<String> groupOf(Caller caller);

    /** Returns whether an operator has paused the consumer group. */
    boolean isPaused(String group);

    /** The read position of one request in a queue. */
    interface Cursor {

        int topicId();

        /**
         * Looks up which log entries hold the messages from the read offset on. Returns at most {@code runsMax} runs; a
         * run is a range of consecutive messages in one log entry.
         */
        Lookup locate(int runsMax);

        /** Returns the error result for a failed read of a log entry that {@code locate} had found. */
        Lookup unreadable();

        /** Records the offset at which the fetch response told the client to continue. */
        void sent(long nextOffset);

        /** Returns whether a long-polling fetch should stop waiting and look for new messages again. */
        boolean isReady();
    }

    /**
     * The result of looking up which log entries hold a queue's messages. If it has neither messages nor an error, the
     * requested offset is at the end of the queue.
     *
     * @param runs the messages found, as ranges that are each stored in one log entry
     * @param error {@code OFFSET_NOT_FOUND} if the offset is out of range, {@code PRECONDITION_FAILED} if the offset
     *     belongs to a deleted topic of the same name, {@code HA_NOT_AVAILABLE} if only another replica may have the
     *     log entry
     * @param nextOffset the offset at which the client continues if no messages were found
     */
    record Lookup(List<ConsecutiveMessageRange> runs, Optional<BrokerError> error, long nextOffset, Bounds bounds) {}

    /** The oldest retained offset of a queue, and the offset that its next message will get. */
    record Bounds(long minOffset, long maxOffset) {
        /** The placeholder value for a response that does not report the queue's minimum and maximum offsets. */
        public static final Bounds NONE = new Bounds(0, 0);
    }
}
