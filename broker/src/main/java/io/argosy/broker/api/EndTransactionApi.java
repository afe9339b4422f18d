package io.argosy.broker.api;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Optional;

/** Commits and rolls back half messages. The first resolution of a transaction is final, and it can be retried. */
public interface EndTransactionApi {

    /**
     * Ends transactions. If one of them cannot be decided at the moment, the whole request fails and must be retried.
     *
     * @param completion receives one element for each transaction, in the order of the request; an empty element means
     *     success
     */
    void end(Caller caller, EndRequest request, Completion<List<Optional<BrokerError>>> completion);

    /** The producer's decision about a transaction. */
    enum Resolution {
        COMMIT,
        ROLLBACK,
        /** The producer has not decided yet. The transaction stays open and gets another status check. */
        UNKNOWN
    }

    /** The decision about a half message that was sent with {@link Publisher}. */
    record TransactionEnd(String transactionId, Resolution resolution) {}

    /**
     * The decision to commit or roll back a range of half messages that were sent with {@link BatchPublisher}. The
     * range is given in tickets, the consecutive IDs that the broker assigned to the half messages.
     */
    record TicketRange(int topicId, long firstTicket, int count, boolean commit) {}

    /**
     * The transactions to end. They are named either by transaction ID or by ticket (the ID of a half message that was
     * sent in a batch).
     *
     * @param brokerGroup the broker group that issued the tickets
     */
    record EndRequest(List<TransactionEnd> ends, List<TicketRange> ranges, String brokerGroup) {}

    /** Encodes the status checks that the leader sends to producers about open transactions. A handler implements it. */
    @FunctionalInterface
    interface StatusCheckEncoder {

        /**
         * Encodes a status check, for sending by the replica to which the producer is connected.
         *
         * @param halfMessage the message as a consumer would receive it
         * @throws IOException if the message cannot be parsed
         */
        ByteBuffer encode(ByteBuffer halfMessage, String transactionId) throws IOException;
    }
}
