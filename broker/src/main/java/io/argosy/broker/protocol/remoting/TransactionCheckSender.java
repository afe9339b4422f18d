package io.argosy.broker.protocol.remoting;

import static io.argosy.broker.protocol.remoting.ResponseDecompressor.decompressIgnoringMemoryBudget;

import com.google.protobuf.ByteString;
import io.argosy.broker.api.RecallHandle;
import io.argosy.broker.log.RemotingMessageProperties;
import io.argosy.proto.v1.ClassicPart;
import io.argosy.proto.v2.Message;
import io.argosy.proto.v2.RecoverOrphanedTransactionCommand;
import io.argosy.server.remoting.RemotingConnection;
import io.argosy.server.remoting.RemotingProperties;
import io.argosy.server.remoting.RemotingRouteHandler;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;

/** Sends transaction status checks to remoting producers. */
final class TransactionCheckSender {

    private static final int CHECK_REQUEST_CODE = 39;

    private TransactionCheckSender() {}

    /** Returns the topic ID and the ticket; empty if the text is not a transaction ID. */
    static Optional<RecallHandle> decodeTransactionId(String transactionId) {
        return RecallHandle.decode(transactionId).filter(handle -> handle.dueMillis() == 0);
    }

    static void sendCheck(
            RemotingConnection producer, OffsetMessageIds ids, RecoverOrphanedTransactionCommand question) {
        Message message = question.getMessage();
        String topic = message.getTopic().getName();
        ClassicPart own = RemotingMessageProperties.of(message);
        decodeTransactionId(question.getTransactionId()).ifPresent(half -> {
            String id = message.getSystemProperties().getMessageId();
            OffsetMessageIds.Id offsetId = ids.forTransactionCheck(producer, half.delayedMessageTicket());
            Map<String, String> properties =
                    RemotingMessageCodec.properties(message, own, RemotingRouteHandler.CLUSTER_NAME);
            properties.put(RemotingProperties.HALF_MESSAGE, "true");
            Map<String, String> fields = new HashMap<>();
            fields.put("topic", topic);
            fields.put("tranStateTableOffset", Long.toString(half.topicId()));
            fields.put("commitLogOffset", Long.toString(offsetId.position()));
            fields.put("msgId", id);
            fields.put("transactionId", id);
            fields.put("offsetMsgId", offsetId.text());
            // Decompress the body for the remoting producer. It is compressed if a gRPC client sent the message under
            // this producer group's name.
            ByteString body = RemotingMessageCodec.encode(
                    decompressIgnoringMemoryBudget(message),
                    topic,
                    properties,
                    RemotingMessageCodec.HALF_MESSAGE_FLAG,
                    own,
                    offsetId);
            producer.sendOneWay(CHECK_REQUEST_CODE, fields, body);
        });
    }
}
