package io.argosy.broker.protocol.rocketmq;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Timestamp;
import io.argosy.proto.v2.AckMessageRequest;
import io.argosy.proto.v2.AckMessageResponse;
import io.argosy.proto.v2.AckMessageResultEntry;
import io.argosy.proto.v2.Code;
import io.argosy.proto.v2.Digest;
import io.argosy.proto.v2.DigestType;
import io.argosy.proto.v2.Message;
import io.argosy.proto.v2.ReceiveMessageRequest;
import io.argosy.proto.v2.ReceiveMessageResponse;
import io.argosy.proto.v2.SendMessageRequest;
import io.argosy.proto.v2.SendMessageResponse;
import io.argosy.proto.v2.SendResultEntry;
import io.argosy.wire.protocol.Statuses;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;

/** The store that three fake replicas share: messages in arrival order, deduplicated by ID. */
final class FakeStore {

    private final Map<String, Message> messagesById = new LinkedHashMap<>();
    private final Deque<Message> undelivered = new ArrayDeque<>();

    /** Calls that some leader took and never answered, because it was told to stall. */
    final List<ResponseSink> stalledCalls = new CopyOnWriteArrayList<>();

    synchronized List<String> messageIds() {
        return List.copyOf(messagesById.keySet());
    }

    synchronized List<String> bodies() {
        return messagesById.values().stream()
                .map(m -> m.getBody().toStringUtf8())
                .toList();
    }

    private synchronized int append(Message message) {
        if (messagesById.putIfAbsent(message.getSystemProperties().getMessageId(), message) == null) {
            undelivered.add(message);
        }
        return new ArrayList<>(messagesById.keySet())
                .indexOf(message.getSystemProperties().getMessageId());
    }

    private synchronized List<Message> takeUndelivered(int max) {
        List<Message> taken = new ArrayList<>();
        while (taken.size() < max && !undelivered.isEmpty()) {
            taken.add(undelivered.poll());
        }
        return taken;
    }

    void send(ByteString bytes, ResponseSink sink) {
        SendMessageRequest request = parseUnchecked(() -> SendMessageRequest.parseFrom(bytes));
        SendMessageResponse.Builder response = SendMessageResponse.newBuilder().setStatus(Statuses.OK);
        for (Message message : request.getMessagesList()) {
            int offset = append(message);
            String id = message.getSystemProperties().getMessageId();
            response.addEntries(SendResultEntry.newBuilder()
                    .setStatus(Statuses.OK)
                    .setMessageId(id)
                    .setTransactionId(id)
                    .setOffset(offset));
        }
        sink.next(response.build().toByteString());
        sink.complete();
    }

    void receive(ByteString bytes, ResponseSink sink) {
        ReceiveMessageRequest request = parseUnchecked(() -> ReceiveMessageRequest.parseFrom(bytes));
        List<Message> messages = takeUndelivered(request.getBatchSize());
        sink.next(ReceiveMessageResponse.newBuilder()
                .setStatus(messages.isEmpty() ? Statuses.of(Code.MESSAGE_NOT_FOUND) : Statuses.OK)
                .build()
                .toByteString());
        for (Message message : messages) {
            sink.next(ReceiveMessageResponse.newBuilder()
                    .setMessage(withDeliveryFields(message))
                    .build()
                    .toByteString());
        }
        sink.next(ReceiveMessageResponse.newBuilder()
                .setDeliveryTimestamp(Timestamp.newBuilder().setSeconds(1))
                .build()
                .toByteString());
        sink.complete();
    }

    void ack(ByteString bytes, ResponseSink sink) {
        AckMessageRequest request = parseUnchecked(() -> AckMessageRequest.parseFrom(bytes));
        AckMessageResponse.Builder response = AckMessageResponse.newBuilder().setStatus(Statuses.OK);
        request.getEntriesList()
                .forEach(entry -> response.addEntries(AckMessageResultEntry.newBuilder()
                        .setMessageId(entry.getMessageId())
                        .setReceiptHandle(entry.getReceiptHandle())
                        .setStatus(Statuses.OK)));
        sink.next(response.build().toByteString());
        sink.complete();
    }

    private static Message withDeliveryFields(Message message) {
        Message.Builder builder = message.toBuilder();
        builder.getSystemPropertiesBuilder()
                .setReceiptHandle("handle")
                .setDeliveryAttempt(1)
                .setBodyDigest(Digest.newBuilder().setType(DigestType.MD5).setChecksum(md5(message.getBody())));
        return builder.build();
    }

    private static String md5(ByteString body) {
        try {
            byte[] digest = MessageDigest.getInstance("MD5").digest(body.toByteArray());
            return HexFormat.of().formatHex(digest).toUpperCase(Locale.ROOT);
        } catch (NoSuchAlgorithmException e) {
            throw new AssertionError(e);
        }
    }

    private interface Parser<T> {
        T parse() throws InvalidProtocolBufferException;
    }

    private static <T> T parseUnchecked(Parser<T> parser) {
        try {
            return parser.parse();
        } catch (InvalidProtocolBufferException e) {
            throw new IllegalArgumentException(e);
        }
    }
}
