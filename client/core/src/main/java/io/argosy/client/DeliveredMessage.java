package io.argosy.client;

import io.argosy.proto.v2.Message;
import io.argosy.wire.protocol.ProtoTimes;
import java.time.Instant;
import java.util.Map;

/** A received message that is backed by a complete RocketMQ protobuf message from a server. */
final class DeliveredMessage extends ProtobufMessage {

    private final Message message;
    private volatile String receiptHandle;

    DeliveredMessage(Message message, String brokerGroup) {
        super(
                new QueueRef(
                        message.getTopic().getName(),
                        brokerGroup,
                        message.getSystemProperties().getQueueId()),
                message.getSystemProperties().getQueueOffset());
        this.message = message;
        this.receiptHandle = message.getSystemProperties().getReceiptHandle();
    }

    /**
     * Returns the headers that carry the message's distributed tracing context. Most clients put the context into user
     * properties, but RocketMQ's C++ gRPC client uses a dedicated field, which takes precedence.
     */
    @Override
    Map<String, String> traceHeaders() {
        return systemProperties().getTraceContext().isEmpty()
                ? properties()
                : Map.of("traceparent", systemProperties().getTraceContext());
    }

    @Override
    public Instant bornAt() {
        return ProtoTimes.toJava(systemProperties().getBornTimestamp());
    }

    @Override
    public Instant storedAt() {
        return ProtoTimes.toJava(systemProperties().getStoreTimestamp());
    }

    @Override
    Message message() {
        return message;
    }

    @Override
    public int deliveryAttempt() {
        return systemProperties().getDeliveryAttempt();
    }

    @Override
    String receiptHandle() {
        return receiptHandle;
    }

    @Override
    void receiptHandle(String newer) {
        receiptHandle = newer;
    }
}
