package io.argosy.server.remoting;

import com.google.protobuf.ByteString;
import io.argosy.proto.v1.ClassicPart;
import io.argosy.proto.v2.Code;
import io.argosy.proto.v2.EndTransactionRequest;
import io.argosy.proto.v2.EndTransactionResponse;
import io.argosy.proto.v2.Message;
import io.argosy.proto.v2.RecoverOrphanedTransactionCommand;
import io.argosy.proto.v2.TransactionResolution;
import io.argosy.wire.batch.RecallHandles;
import io.argosy.wire.protocol.ClientMethod;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.regex.Pattern;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** How classic producers end transactions, and what they are asked about open ones. */
final class Transactions {

    private static final Logger log = LoggerFactory.getLogger(Transactions.class);

    private static final Duration PATIENCE = Duration.ofSeconds(3);

    static final int END = 37;

    /** The signed bytes of a relayed request travel in headers, which are limited. */
    private static final int RELAYED_BYTES_MAX = 3000;

    private static final int CHECK = 39;
    private static final int COMMIT = 8;
    private static final int ROLL_BACK = 12;

    private final Tickets tickets;

    Transactions(Tickets tickets) {
        this.tickets = tickets;
    }

    /** The client does not wait for an answer: what is lost on the way, it is asked about. */
    void end(Request request) {
        int decision = (int) request.number("commitOrRollback");
        if (decision != COMMIT && decision != ROLL_BACK) {
            request.done(Map.of()); // It does not know yet.
            return;
        }
        String messageId =
                request.find("transactionId").filter(id -> !id.isEmpty()).orElseGet(() -> request.text("msgId"));
        Tickets.Half half = new Tickets.Half(
                request.number("tranStateTableOffset"), OffsetIds.ticket(request.number("commitLogOffset")));
        request.call(
                ClientMethod.END_TRANSACTION,
                Sessions.producer(request.text("producerGroup")),
                EndTransactionRequest.newBuilder()
                        .setMessageId(messageId)
                        .setTransactionId(transactionId(request, half, messageId))
                        .setResolution(
                                decision == COMMIT ? TransactionResolution.COMMIT : TransactionResolution.ROLLBACK)
                        .build(),
                PATIENCE,
                EndTransactionResponse.parser(),
                answers -> {
                    if (answers.get(0).getStatus().getCode() != Code.OK) {
                        log.debug(
                                "a transaction did not end as its producer said messageId={} reason={}",
                                messageId,
                                answers.get(0).getStatus().getMessage());
                    }
                    request.refuse(answers.get(0).getStatus());
                });
    }

    /**
     * A producer that has never sent to the topic has no route to it, and sends this request to its name server address;
     * the committer of Apache Flink's sink does so. The broker name in the request then selects the broker group.
     */
    private String transactionId(Request request, Tickets.Half half, String messageId) {
        String brokerGroup = request.textOr("bname", "").split("/", -1)[0];
        return brokerGroup.isEmpty()
                ? tickets.transactionId(half, messageId)
                : RecallHandles.text(brokerGroup, (int) half.topicId(), 0, half.ticket(), messageId);
    }

    /** Whether a name server relays the signature of this request to a broker. */
    static boolean isRelayedWithSignature(Frame frame) {
        return frame.code() == END && frame.heldBytes() + frame.body().size() <= RELAYED_BYTES_MAX;
    }

    /**
     * Matches the values of bname, commitLogOffset and commitOrRollback. Clients sign values in the order of the field
     * names, so these three are adjacent.
     */
    static Pattern signedPart(String brokerGroup, long ticket, TransactionResolution outcome) {
        return Pattern.compile(Pattern.quote(brokerGroup) + "(/\\d{1,3})?" + OffsetIds.pendingPosition(ticket)
                + (outcome == TransactionResolution.COMMIT ? COMMIT : ROLL_BACK));
    }

    /** As the client calls it; empty if the message is not of a classic one. */
    static String producerGroup(Message message) {
        return StoredForm.partOf(message).getPropertiesList().stream()
                .filter(property -> property.getName().equals(Properties.PRODUCER_GROUP))
                .findFirst()
                .map(property -> property.getValue())
                .orElse("");
    }

    void ask(ClassicConnection producer, RecoverOrphanedTransactionCommand question) {
        Message message = question.getMessage();
        ClassicPart own = StoredForm.partOf(message);
        tickets.half(question.getTransactionId()).ifPresent(half -> {
            String id = message.getSystemProperties().getMessageId();
            OffsetIds.Id offsetId = producer.clients().offsetIds().ofChecked(producer, half.ticket());
            Map<String, String> properties = StoredForm.properties(message, own, Routes.CLUSTER);
            properties.put(Properties.HALF, "true");
            Map<String, String> fields = new HashMap<>();
            fields.put("topic", message.getTopic().getName());
            fields.put("tranStateTableOffset", Long.toString(half.topicId()));
            fields.put("commitLogOffset", Long.toString(offsetId.position()));
            fields.put("msgId", id);
            fields.put("transactionId", id);
            fields.put("offsetMsgId", offsetId.text());
            // An official client may have sent it under the name of this group.
            ByteString body = StoredForm.read(
                    OpenBodies.alone(message),
                    message.getTopic().getName(),
                    properties,
                    StoredForm.HALF,
                    own.getFlag(),
                    own.getReconsumeTimes(),
                    offsetId.host(),
                    offsetId.position());
            producer.tell(CHECK, fields, body);
        });
    }
}
