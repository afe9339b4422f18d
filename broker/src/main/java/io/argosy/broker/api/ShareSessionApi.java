package io.argosy.broker.api;

import io.argosy.broker.state.queue.FetchedRecordBatch;
import io.argosy.wire.protocol.ShareConsumerTerms;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Leases messages as Kafka record batches to share consumers (docs/adr/0149). A lease belongs to one session, and ends with it.
 * Any replica opens a session, but only the leader serves its requests.
 */
public interface ShareSessionApi {

    Duration LOCK_DURATION_DEFAULT = ShareConsumerTerms.LOCK_DURATION_DEFAULT;

    /**
     * @param clientName the start of the name by which operators recognize the member
     * @throws BrokerError if the name of the consumer group is invalid, or the caller may not use it
     */
    Session openSession(Caller caller, String group, String memberId, String clientName);

    /** One member's requests to this replica. A request may start only after the previous one has ended. */
    interface Session {

        /**
         * Applies the acknowledgements, and then waits until it can lease messages or the time is up. It completes after the
         * acknowledgements are committed.
         *
         * @return the action that ends the wait early
         */
        Runnable fetch(CallContext context, Request request, Sink sink, Completion<Result> completion);

        /** Releases the unacknowledged messages. */
        void close(ClosedBy closedBy);
    }

    /** The side that has caused the end of a session. */
    enum ClosedBy {
        /** Each unacknowledged message spends a delivery attempt. */
        CONSUMER,
        /** The replica shuts down. As after a change of the leader, no attempt is spent. */
        BROKER
    }

    /** The decision of a consumer about a message. */
    enum Decision {
        ACCEPT,
        /** Spends an attempt, and redelivers the message after the consumer group's retry delay. */
        RELEASE,
        /** Moves the message to the dead-letter queue. */
        REJECT,
        /** Restarts the lock duration. */
        RENEW
    }

    /** A decision about the offsets in [first, end). */
    record Acknowledgement(long first, long end, Decision decision) {}

    /**
     * @param queues the IDs of the queues to read, by topic
     * @param pollsHostsInTurn whether the consumer asks no other broker group during this request
     */
    record Request(
            Map<QueueName, List<Acknowledgement>> acknowledgements,
            Map<String, Set<Integer>> queues,
            int recordsMax,
            Duration waitMax,
            boolean pollsHostsInTurn) {}

    /** Collects the batches of a response. One thread calls it at a time. */
    interface Sink {

        /** Returns the size of a response that the client accepts, and for which the broker has memory now. */
        int bytesMax();

        /** Returns whether this sink takes batches with a {@link FetchedRecordBatch#restInFile}. */
        boolean acceptsFiles();

        /**
         * Appends the batch, which is valid only during this call. It can have records that are not leased.
         *
         * @return false if there is no memory for it
         */
        boolean add(QueueName queue, FetchedRecordBatch batch);
    }

    /** The leased offsets in [first, end), each of which has a record in the sink. */
    record Acquired(long first, long end, int attempt) {}

    /**
     * @param acknowledgementErrors {@code INVALID_RECEIPT_HANDLE} if the session did not hold all messages. The decisions about
     *     the others have taken effect
     * @param acquired sorted by offset
     */
    record Result(
            Map<QueueName, BrokerError> acknowledgementErrors,
            Map<QueueName, BrokerError> fetchErrors,
            Map<QueueName, List<Acquired>> acquired,
            Duration lockDuration) {}
}
