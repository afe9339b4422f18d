package io.argosy.broker.api;

import io.argosy.broker.api.BatchReader.Bounds;
import io.argosy.broker.state.queue.FetchedRecordBatch;
import io.argosy.broker.state.queue.IsolationLevel;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/**
 * Reads many queues as Kafka record batches, and looks up offsets by record time. Results are in the order of the request.
 * Clients move their position because of an offset or an error, so both are reported only after a quorum has confirmed
 * the leader. Batches need no confirmation, because committed messages never change.
 */
public interface RecordReader {
    Session openSession();

    /** Returns the epoch of all offsets that this leader reports, or -1. Only a restore or a forced recovery changes it. */
    int historyEpoch();

    /** The requests of one connection. A request may start only after the previous one has ended. */
    interface Session extends AutoCloseable {
        /**
         * Waits until enough bytes are available, a queue has an error, the leader changes or the time is up. Then passes
         * whole batches to the sink. The first is exempt from the byte limits, so that the client always makes progress.
         * A queue's first batch can begin before the requested offset. A topic that blocks reads gives no batches.
         *
         * @return the action that ends the wait early
         */
        Runnable fetch(Caller caller, Request request, Sink sink, Completion<List<QueueResult>> completion);

        void findOffsets(Caller caller, List<OffsetQuery> queries, Completion<List<OffsetResult>> completion);

        @Override
        void close();
    }

    /** @param bytesMin compared with the stored size of the messages, which differs a little from their fetched size */
    record Request(List<QueueRead> queues, int bytesMin, int bytesMax, Duration waitMax, IsolationLevel isolation) {}

    record QueueRead(QueueName queue, long offset, int bytesMax) {}

    /** Collects the batches of a response. One thread calls it at a time. */
    interface Sink {
        /** Returns whether the fetch must wait and end as if no queue had new messages. */
        default boolean isPaused() {
            return false;
        }

        /** Returns whether this replica may serve the request as a follower. A follower's errors are not confirmed. */
        default boolean admitFollowerRead() {
            return false;
        }

        /** Returns whether the client is sent to a follower for this readable queue, which then gets no batches. */
        default boolean redirect(int position) {
            return false;
        }

        /**
         * Returns whether this sink and its read-ahead take batches with a {@link FetchedRecordBatch#restInFile}. They
         * retain such a file range instead of copying it. All sinks of a session must agree.
         */
        default boolean acceptsFiles() {
            return false;
        }

        /** Returns the size of a response for which the broker has memory now. */
        int bytesMax();

        /**
         * Copies a queue's batches, which are valid only during this call. It succeeds at most once for each queue.
         *
         * @param position the queue's position in the request
         * @return false if there is no memory for them
         */
        boolean add(int position, List<FetchedRecordBatch> batches, int sizeBytes);

        /** Returns empty if this request must neither use nor start a read-ahead. */
        default Optional<ReadAheadSink> readAhead() {
            return Optional.empty();
        }
    }

    /** Stores the batches that are read for a session's next response while the client processes the last one. */
    interface ReadAheadSink {

        /** Returns how many more bytes the broker can spare for reading ahead. It can be called after the response. */
        long spareBytes();

        /** Copies a queue's batches, unless there is no memory for them. It can be called after the response. */
        Optional<CopiedBatches> copy(List<FetchedRecordBatch> batches, int sizeBytes);

        /** Like {@link Sink#add}, for a copy that a sink of the same session has made. The caller still releases it. */
        boolean add(int position, CopiedBatches copy);
    }

    /** Batches in the memory for responses. */
    interface CopiedBatches {

        /** Must be called exactly once. */
        void release();
    }

    /**
     * @param error {@code OFFSET_NOT_FOUND} if the offset is out of range, {@code NOT_FOUND} if the topic lacks the queue,
     *     {@code HA_NOT_AVAILABLE} if this replica cannot read the log entry, or an error of the topic
     */
    record QueueResult(Optional<BrokerError> error, Bounds bounds) {}

    /** The offset that a query looks for. */
    enum Target {
        START,
        /** The offset at which a fetch with the query's isolation level ends. */
        END,
        /** The first message whose record time is at least the query's time. */
        TIME,
        /** The first message with the highest record time. */
        HIGHEST_TIME,
        /** The offset from which no message is offloaded. */
        LOCAL_START,
        /** The last offloaded message. */
        LAST_OFFLOADED
    }

    /**
     * @param timeMillis used only for {@link Target#TIME}, and then not negative
     * @param epoch used only for {@link Target#END}: the {@link #historyEpoch} whose end is wanted, or -1 for the current one
     */
    record OffsetQuery(QueueName queue, Target target, long timeMillis, IsolationLevel isolation, int epoch) {

        public OffsetQuery(QueueName queue, Target target, long timeMillis, IsolationLevel isolation) {
            this(queue, target, timeMillis, isolation, -1);
        }

        public static OffsetQuery endOfEpoch(QueueName queue, int epoch) {
            return new OffsetQuery(queue, Target.END, -1, IsolationLevel.READ_UNCOMMITTED, epoch);
        }
    }

    /**
     * @param offset -1 if no message matches
     * @param timeMillis the message's record time; -1 unless a search by time has found one
     */
    record OffsetResult(Optional<BrokerError> error, long offset, long timeMillis) {
        public static final OffsetResult NONE = of(-1, -1);

        public static OffsetResult of(long offset, long timeMillis) {
            return new OffsetResult(Optional.empty(), offset, timeMillis);
        }

        public static OffsetResult failed(BrokerError error) {
            return new OffsetResult(Optional.of(error), -1, -1);
        }
    }
}
