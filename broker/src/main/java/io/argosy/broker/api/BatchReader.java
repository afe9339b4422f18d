package io.argosy.broker.api;

import io.argosy.broker.state.queue.ConsecutiveMessageRange;
import io.argosy.broker.state.queue.MessageEntry;
import io.argosy.broker.state.queue.QueueOffsetRanges;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/**
 * Reads stored batches by offset, for client protocols that send them without splitting them into messages. It works on
 * followers as well as on the leader. Reads are synchronous, and must run in a task of a {@link Session}.
 */
public interface BatchReader {

    /** The maximum size of one read, unless its first batch is larger. */
    int READ_BYTES_MAX = 1 << 20;

    Session openSession();

    /** Returns the consumer group that the client declared when it connected, if this replica knows it. */
    Optional<String> groupOf(Caller caller);

    /** Returns whether an operator has paused the consumer group. */
    boolean isPaused(String group);

    /** The reads of one client connection or stream, from any number of queues. Only one task may read at a time. */
    interface Session extends AutoCloseable {

        /**
         * Runs a task on a reader thread, unless the broker is stopping. Sessions that need the disk have their own
         * threads, so that they never delay reads from memory, and are throttled in favor of producers.
         */
        void execute(Runnable task);

        /**
         * Validates a request to read a queue from the given offset.
         *
         * @param clientTopic the topic as the client named it, for error messages
         * @throws BrokerError if the queue does not exist, the caller may not read it, or the offset is negative
         */
        Cursor open(Caller caller, QueueName queue, String clientTopic, long offset);

        @Override
        void close();
    }

    /** The position of one request in a queue. Reading does not move it. */
    interface Cursor {

        /**
         * Passes batches to the sink in offset order, as many as fit into {@code bytesMax} but always the first. They
         * are valid only until the task reads again or ends, because the read buffer is reused.
         *
         * @return empty if the read needs a disk thread. The task must then end, and a new task must repeat the read
         */
        Optional<Result> read(int bytesMax, Sink sink);

        int topicId();

        /** Asks for a follower if the offset is valid. If there is one, the client may later return with any offset of this topic. */
        <T> Optional<T> redirect(Supplier<Optional<T>> follower);

        /**
         * Runs the callback, which must not block, when a message may be available or the topic is deleted. The
         * callback can run on any thread, more than once, and before this method returns.
         *
         * @return the action that cancels the wait
         */
        Runnable awaitAppend(Runnable callback);
    }

    /** Builds a response. It must skip the messages of a batch that is lost or is for another consumer group. */
    interface Sink {
        /** Adds the range's messages, which the entry holds, and returns the bytes that they take in the response. */
        int add(ConsecutiveMessageRange range, MessageEntry entry);

        /** Replaces the response with one that moves the client to the offset. Returns false if it must get an error instead. */
        default boolean skipTo(long offset) {
            return false;
        }

        /** Returns how many messages at the end of the last range did not fit. The read ends before them. */
        default int omittedCount() {
            return 0;
        }
    }

    /**
     * The result of a read. If there were neither batches nor an error, the offset is at the end of the queue. After an
     * error, the batches that the sink has received must be discarded.
     *
     * @param error {@code OFFSET_NOT_FOUND} if the offset is out of range, {@code PRECONDITION_FAILED} if the offset
     *     belongs to a deleted topic of the same name, {@code HA_NOT_AVAILABLE} if only another replica may have the
     *     log entry
     * @param nextOffset the offset at which the client continues
     */
    record Result(
            Optional<BrokerError> error,
            long nextOffset,
            Bounds bounds,
            boolean fromDisk,
            Optional<CompletableFuture<Boolean>> download) {

        /** Creates a result that waits for no download. With one, the read fails only for now, and may be repeated when it completes. */
        public Result(Optional<BrokerError> error, long nextOffset, Bounds bounds, boolean fromDisk) {
            this(error, nextOffset, bounds, fromDisk, Optional.empty());
        }
    }

    /** The first offset of a queue for readers by offset, and the offset that its next message will get. */
    record Bounds(long minOffset, long stableOffset, long maxOffset) {

        public Bounds(long minOffset, long maxOffset) {
            this(minOffset, maxOffset, maxOffset);
        }

        /** Reads the stable offset before the end, so that it does not exceed it. */
        public static Bounds of(QueueOffsetRanges queues, int topicId, int queueId) {
            return new Bounds(
                    queues.contiguousStart(topicId, queueId),
                    queues.stableOffset(topicId, queueId),
                    queues.maxOffset(topicId, queueId));
        }

        /** Returns whether a reader may be at the offset, which includes the end of the queue. */
        public boolean contains(long offset) {
            return minOffset <= offset && offset <= maxOffset;
        }

        /** Returns where a reader continues whose offset is out of range. */
        public long nearest(long offset) {
            return Math.max(minOffset, Math.min(offset, maxOffset));
        }

        public String outOfRangeText(long offset) {
            return "offset " + offset + " is outside of [" + minOffset + ", " + maxOffset + "]";
        }

        /** The placeholder value for a response that does not report the queue's minimum and maximum offsets. */
        public static final Bounds NONE = new Bounds(0, 0);
    }
}
