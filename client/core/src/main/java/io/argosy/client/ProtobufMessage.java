package io.argosy.client;

import io.argosy.proto.v2.Message;
import io.argosy.proto.v2.SystemProperties;
import io.argosy.wire.protocol.KafkaAttributes;
import io.argosy.wire.protocol.MessageBodyDecoder;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;

/** A received message whose content is a protobuf {@link Message}. */
abstract sealed class ProtobufMessage extends ReceivedMessage permits DeliveredMessage, LazyProtobufMessage {
    ProtobufMessage(QueueRef queue, long queueOffset) {
        super(queue, queueOffset);
    }

    abstract Message message();

    final SystemProperties systemProperties() {
        return message().getSystemProperties();
    }

    @Override
    public String messageId() {
        return systemProperties().getMessageId();
    }

    @Override
    public ByteBuffer bodyBuffer() {
        return message().getBody().asReadOnlyByteBuffer().slice();
    }

    @Override
    public ByteBuffer decompressedBody() {
        return MessageBodyDecoder.decode(message(), MessageBodyDecoder.SENDABLE_BYTES_MAX)
                .asReadOnlyByteBuffer()
                .slice();
    }

    @Override
    public int bodySizeBytes() {
        return message().getBody().size();
    }

    @Override
    public Optional<String> tag() {
        return systemProperties().hasTag() ? Optional.of(systemProperties().getTag()) : Optional.empty();
    }

    @Override
    public OptionalInt priority() {
        SystemProperties system = systemProperties();
        return system.hasPriority() ? OptionalInt.of(system.getPriority()) : OptionalInt.empty();
    }

    @Override
    public List<String> keys() {
        return systemProperties().getKeysList();
    }

    @Override
    public Map<String, String> properties() {
        return message().getUserPropertiesMap();
    }

    @Override
    public ByteBuffer kafkaAttributes() {
        return KafkaAttributes.fieldOf(message());
    }

    @Override
    public Optional<String> messageGroup() {
        return systemProperties().hasMessageGroup()
                ? Optional.of(systemProperties().getMessageGroup())
                : Optional.empty();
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
    public String bornHost() {
        return systemProperties().getBornHost();
    }
}
