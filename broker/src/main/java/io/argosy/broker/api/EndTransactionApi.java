package io.argosy.broker.api;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Optional;

/**
 * Commits and rolls back transactional messages (half messages in RocketMQ's terms), which are stored but stay
 * invisible to consumers until they are committed. The first decision about a transaction is final, and the request can
 * be retried.
 */
public interface EndTransactionApi {

    /**
     * Commits or rolls back the transactions in the request. If the broker temporarily cannot process one of them, the
     * whole request fails and must be retried.
     *
     * @param completion receives one element for each transaction, in the order of the request; an empty element means
     *     success
     */
    void end(Caller caller, EndRequest request, Completion<List<Optional<BrokerError>>> completion);

    /** The producer's decision about a transaction. */
    enum Resolution {
        COMMIT,
        ROLLBACK,
        /**
         * The producer has not decided yet. The transaction stays open, and the broker asks a producer for its outcome
         * again later.
         */
        UNKNOWN
    }

    /**
     * The producer's decision about one transactional message that was sent individually, through {@link Publisher}.
     */
    record TransactionEnd(String transactionId, Resolution resolution) {}

    /**
     * The decision to commit or roll back consecutive transactional messages of a batch that was sent through
     * {@link BatchPublisher}. The broker assigned each message a sequential ID, called a ticket. The range covers
     * {@code count} tickets, starting at {@code firstTicket}.
     */
    record TicketRange(int topicId, long firstTicket, int count, boolean commit) {}

    /**
     * The transactions to commit or roll back. Each is identified either by its transaction ID or by a ticket, which is
     * the ID that the broker assigns to a transactional message sent in a batch.
     *
     * @param brokerGroup the broker group that issued the tickets
     */
    record EndRequest(List<TransactionEnd> transactionEnds, List<TicketRange> ranges, String brokerGroup) {}

    /**
     * Encodes the requests with which the leader asks a producer whether an open transaction should commit or roll
     * back. A client protocol handler implements this interface.
     */
    @FunctionalInterface
    interface StatusCheckEncoder {

        /**
         * Encodes a request that asks a producer for the outcome of an open transaction. The replica that the producer
         * is connected to sends the request.
         *
         * @param halfMessage the uncommitted transactional message, as a consumer would receive it
         * @throws IOException if the message cannot be parsed
         */
        ByteBuffer encode(ByteBuffer halfMessage, String transactionId) throws IOException;
    }
}
