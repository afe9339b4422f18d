package io.argosy.client;

import io.argosy.proto.v2.Message;
import io.argosy.wire.protocol.ProtoTimes;
import java.time.Instant;

/** A received message that is backed by a complete RocketMQ protobuf message from a server. */
final class DeliveredMessage extends ProtobufMessage {

    private final Message message;

    DeliveredMessage(Message message, String brokerGroup) {
        super(
                new QueueRef(
                        message.getTopic().getName(),
                        brokerGroup,
                        message.getSystemProperties().getQueueId()),
                message.getSystemProperties().getQueueOffset());
        this.message = message;
        receiptHandle(message.getSystemProperties().getReceiptHandle());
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
}
