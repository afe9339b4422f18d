package io.argosy.server.remoting;

import io.argosy.proto.v2.Code;
import io.argosy.proto.v2.EndTransactionRequest;
import io.argosy.proto.v2.MessagingServiceGrpc;
import io.argosy.proto.v2.TransactionResolution;
import io.argosy.wire.batch.RecallHandleCodec;
import java.time.Duration;
import java.util.regex.Pattern;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Forwards the commits and rollbacks of remoting producers to the leader of the half message's broker group. Name servers
 * do so too: a producer that has never sent to the topic has no route, and sends the request to its name server. The
 * committer of Apache Flink's sink is such a producer.
 */
public final class EndTransactionHandler {

    private static final Logger log = LoggerFactory.getLogger(EndTransactionHandler.class);

    private static final Duration TIMEOUT = Duration.ofSeconds(3);

    /** The maximum size of a request whose signature is forwarded, because gRPC headers carry the signed bytes. */
    private static final int RELAYED_BYTES_MAX = 3000;

    private static final int COMMIT = 8;

    private static final int ROLL_BACK = 12;

    private static final int TICKET_BITS = 58;
    private static final long PENDING = 0x1fL << TICKET_BITS;

    private final String ownGroup;

    /** @param ownGroup the broker group for a request that names none; empty on a name server */
    EndTransactionHandler(String ownGroup) {
        this.ownGroup = ownGroup;
    }

    /**
     * Encodes the internal ID (ticket) of a delayed or half message as the position field of RocketMQ's offset message
     * ID (ADR 29).
     */
    public static long pendingPosition(long ticket) {
        return PENDING | ticket;
    }

    /**
     * Extracts the internal ID (ticket) of a half message from the position field of its offset message ID. Earlier
     * versions wrote the plain ticket into that field.
     */
    public static long ticket(long position) {
        return position & ((1L << TICKET_BITS) - 1);
    }

    /** The client does not wait for the response. If the request is lost, a transaction status check follows. */
    void end(RemotingRequest request) {
        int decision = (int) request.number("commitOrRollback");
        if (decision != COMMIT && decision != ROLL_BACK) {
            request.done(); // The producer has not decided yet.
            return;
        }
        String messageId =
                request.find("transactionId").filter(id -> !id.isEmpty()).orElseGet(() -> request.text("msgId"));
        int topicId = (int) request.number("tranStateTableOffset");
        long ticket = ticket(request.number("commitLogOffset"));
        String named = request.textOr("bname", "").split("/", -1)[0];
        String group = named.isEmpty() ? ownGroup : named;
        EndTransactionRequest end = EndTransactionRequest.newBuilder()
                .setMessageId(messageId)
                .setTransactionId(group.isEmpty() ? "" : RecallHandleCodec.text(group, topicId, 0, ticket, messageId))
                .setResolution(decision == COMMIT ? TransactionResolution.COMMIT : TransactionResolution.ROLLBACK)
                .build();
        String clientId = request.clientId(RemotingClientState.PRODUCER + request.text("producerGroup"));
        request.call(MessagingServiceGrpc.getEndTransactionMethod(), clientId, end, TIMEOUT, response -> {
            if (response.getStatus().getCode() != Code.OK) {
                log.debug(
                        "a transaction did not end as its producer said messageId={} reason={}",
                        messageId,
                        response.getStatus().getMessage());
            }
            request.respondWith(response.getStatus());
        });
    }

    /** Whether a name server relays the signature of this request to a broker. */
    static boolean isRelayedWithSignature(RemotingFrame frame) {
        return RequestCode.END_TRANSACTION.matches(frame)
                && frame.heldBytes() + frame.body().size() <= RELAYED_BYTES_MAX;
    }

    /**
     * Returns a pattern that finds the fields bname, commitLogOffset and commitOrRollback, with these values, in a
     * request's signed bytes. The three values are adjacent, because clients sign the values in the order of the field
     * names.
     */
    static Pattern signedPart(String brokerGroup, long ticket, TransactionResolution outcome) {
        return Pattern.compile(Pattern.quote(brokerGroup) + "(/\\d{1,3})?" + pendingPosition(ticket)
                + (outcome == TransactionResolution.COMMIT ? COMMIT : ROLL_BACK));
    }
}
