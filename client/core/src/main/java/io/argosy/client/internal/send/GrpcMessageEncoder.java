package io.argosy.client.internal.send;

import com.google.protobuf.UnsafeByteOperations;
import io.argosy.client.Message;
import io.argosy.client.QueueRef;
import io.argosy.client.internal.HostName;
import io.argosy.client.internal.RouteQueue;
import io.argosy.proto.v2.Encoding;
import io.argosy.proto.v2.MessageType;
import io.argosy.proto.v2.SystemProperties;
import io.argosy.wire.protocol.KafkaAttributes;
import io.argosy.wire.protocol.ProtoTimes;
import java.nio.ByteBuffer;
import java.time.Instant;
import java.util.Optional;

/** Encodes a message in the protobuf format of the RocketMQ gRPC clients. */
public final class GrpcMessageEncoder {

    /** The queue ID that lets the broker choose the queue. */
    public static final int ANY_QUEUE_ID = -1;

    private GrpcMessageEncoder() {}

    /** @param half whether the message belongs to a transaction */
    public static io.argosy.proto.v2.Message encode(
            Message message, MessageId id, QueueRef queue, boolean half, String namespace, Instant now) {
        Optional<Instant> due =
                message.deliverAt().or(() -> message.deliverAfter().map(now::plus));
        SystemProperties.Builder system = SystemProperties.newBuilder()
                .setMessageId(id.toString())
                .setBornTimestamp(ProtoTimes.toProto(now))
                .setBornHost(HostName.LOCAL)
                .setBodyEncoding(Encoding.IDENTITY)
                .setMessageType(
                        half
                                ? MessageType.TRANSACTION
                                : due.isPresent()
                                        ? MessageType.DELAY
                                        : message.messageGroup().isPresent() ? MessageType.FIFO : MessageType.NORMAL)
                .addAllKeys(message.keys());
        message.tag().ifPresent(system::setTag);
        message.messageGroup().ifPresent(system::setMessageGroup);
        message.priority().ifPresent(priority -> system.setPriority(priority).setMessageType(MessageType.PRIORITY));
        due.ifPresent(time -> system.setDeliveryTimestamp(ProtoTimes.toProto(time)));
        if (queue.queueId() != ANY_QUEUE_ID) {
            system.setQueueId(queue.queueId());
        }
        io.argosy.proto.v2.Message.Builder whole = io.argosy.proto.v2.Message.newBuilder()
                .setTopic(RouteQueue.resource(namespace, message.topic()))
                .setSystemProperties(system)
                .setBody(UnsafeByteOperations.unsafeWrap(message.body()));
        if (!message.properties().isEmpty()) {
            whole.putAllUserProperties(message.properties());
        }
        message.kafkaAttributes()
                .filter(ByteBuffer::hasRemaining)
                .ifPresent(encoded -> KafkaAttributes.setField(whole, encoded));
        return whole.build();
    }
}
