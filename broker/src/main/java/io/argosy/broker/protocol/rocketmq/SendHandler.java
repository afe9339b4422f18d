package io.argosy.broker.protocol.rocketmq;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedInputStream;
import com.google.protobuf.WireFormat;
import io.argosy.broker.api.BrokerError;
import io.argosy.broker.api.CallContext;
import io.argosy.broker.api.ErrorCode;
import io.argosy.broker.api.Publisher;
import io.argosy.broker.api.Publisher.QueueSelection;
import io.argosy.broker.api.Publisher.SendRequest;
import io.argosy.server.listener.ClientListenerFactory;
import io.argosy.wire.protocol.ClientBehavior;
import io.argosy.wire.protocol.CombinedSends;
import io.argosy.wire.protocol.NamedProducerFields;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;

/** Handles SendMessage. It locates the messages in the request without parsing or copying them. */
public record SendHandler(Publisher publisher) implements LeaderRpcHandler {

    private static final int MESSAGES_FIELD = 1;

    /** The protobuf tag of the fixed64 field in which a forwarding replica sends {@link SendRequest#senderId}. */
    private static final int SENDER_ID_FIELD_TAG = 1000 << 3 | WireFormat.WIRETYPE_FIXED64;

    @Override
    public void handle(CallContext context, ByteString bytes, ResponseSink sink) {
        try {
            SendRequest request = decode(context, bytes);
            boolean tellsQueues =
                    request.senderId() != 0 || !request.producerName().isEmpty();
            publisher.send(
                    context,
                    request,
                    sink.streamingCallback(result -> List.of(SendResponseEncoder.encode(result, tellsQueues))));
        } catch (IOException e) {
            sink.reject(ErrorCode.MESSAGE_CORRUPTED, "the request is truncated or is not valid protobuf");
        } catch (BrokerError error) {
            sink.reject(error);
        }
    }

    private static SendRequest decode(CallContext context, ByteString request) throws IOException {
        ByteBuffer bytes = request.asReadOnlyByteBuffer();
        List<ByteBuffer> messages = new ArrayList<>(1);
        long senderId = 0;
        String producerName = "";
        CodedInputStream in = request.newCodedInput();
        // Stop decoding once the request exceeds the maximum message count, because the publisher will reject it
        // anyway.
        for (int tag = in.readTag();
                tag != 0 && messages.size() <= ClientListenerFactory.MESSAGES_MAX;
                tag = in.readTag()) {
            switch (tag) {
                case (MESSAGES_FIELD << 3 | WireFormat.WIRETYPE_LENGTH_DELIMITED) -> {
                    int length = in.readRawVarint32();
                    int position = bytes.position() + in.getTotalBytesRead();
                    in.skipRawBytes(length);
                    messages.add(bytes.slice(position, length));
                }
                case SENDER_ID_FIELD_TAG -> senderId = in.readRawLittleEndian64();
                case (NamedProducerFields.NAME_FIELD << 3 | WireFormat.WIRETYPE_LENGTH_DELIMITED) ->
                    producerName = in.readStringRequireUtf8();
                default -> {
                    in.skipField(tag);
                    if (tag >>> 3 == MESSAGES_FIELD) {
                        throw new BrokerError(
                                ErrorCode.MESSAGE_CORRUPTED, "the field messages has wire type " + (tag & 7));
                    }
                }
            }
        }
        boolean combined = messages.size() > 1 && CombinedSends.sendCount(request) == messages.size();
        return new SendRequest(messages, senderId, queueSelection(context, senderId), producerName, combined);
    }

    /** Protobuf encodes "queue 0" and "no queue chosen" identically, so the kind of client decides. */
    private static QueueSelection queueSelection(CallContext context, long senderId) {
        if (context.client().has(ClientBehavior.ALWAYS_NAMES_QUEUE_ZERO)) {
            return QueueSelection.BROKER; // A bug makes the Node.js client name queue 0 for every message.
        }
        if (senderId != 0 || context.client().has(ClientBehavior.PINS_QUEUES)) {
            return QueueSelection.PRODUCER;
        }
        return context.client().has(ClientBehavior.ALWAYS_NAMES_A_QUEUE)
                ? QueueSelection.LIBRARY
                : QueueSelection.PRODUCER_UNLESS_ZERO;
    }
}
