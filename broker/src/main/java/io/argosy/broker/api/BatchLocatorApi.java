package io.argosy.broker.api;

import io.argosy.broker.state.queue.ConsecutiveMessageRange;
import java.util.List;
import java.util.Optional;

/**
 * Locates the stored batches of a queue, for protocols that send whole batches. The handler reads the entries from the
 * message log on its own threads. Unlike the other interfaces, this one works on every replica and returns its results
 * directly. It may read the state store, so it must not be called on a network thread.
 */
public interface BatchLocatorApi {

    /**
     * Validates one read request.
     *
     * @param clientTopic the topic as the client named it, for error texts
     * @throws BrokerError if the queue does not exist, the caller may not read it, or the offset is negative
     */
    Cursor open(Caller caller, QueueName queue, String clientTopic, long offset);

    /** Returns the consumer group that the caller named in its session; empty if this replica does not know it. */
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

        /** Returns the error for a located entry that could not be read from this replica's log. */
        Lookup unreadable();

        /** Records the offset at which the response tells the client to continue. */
        void sent(long nextOffset);

        /** Returns whether a request that found the end of the queue should repeat its lookup instead of waiting. */
        boolean isReady();
    }

    /**
     * The result of a lookup. If there are neither runs nor an error, the offset is at the end of the queue.
     *
     * @param runs the messages found, as ranges that each lie in one log entry
     * @param error {@code OFFSET_NOT_FOUND} if the offset is out of range, {@code PRECONDITION_FAILED} if it belongs to
     *     a deleted topic of the same name, {@code HA_NOT_AVAILABLE} if only another replica may have the entry
     * @param nextOffset the offset at which the client continues if there are no runs
     */
    record Lookup(List<ConsecutiveMessageRange> runs, Optional<BrokerError> error, long nextOffset, Bounds bounds) {}

    /** The oldest retained offset of a queue, and the offset that its next message will get. */
    record Bounds(long minOffset, long maxOffset) {
        /** The bounds for a response that reports no offset range. */
        public static final Bounds NONE = new Bounds(0, 0);
    }
}
