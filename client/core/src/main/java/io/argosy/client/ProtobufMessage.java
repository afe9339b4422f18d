package io.argosy.client;

import io.argosy.proto.v2.Message;
import io.argosy.proto.v2.SystemProperties;
import io.argosy.wire.protocol.MessageBodyDecoder;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** A received message whose content is a protobuf {@link Message}. */
abstract sealed class ProtobufMessage extends ReceivedMessage permits DeliveredMessage, LazyPulledMessage {
    ProtobufMessage(QueueRef queue, long queueOffset) {
        super(queue, queueOffset);
    }

    abstract Message message();

    final SystemProperties system() {
        return message().getSystemProperties();
    }

    @Override
    public String messageId() {
        return system().getMessageId();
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
        return system().hasTag() ? Optional.of(system().getTag()) : Optional.empty();
    }

    @Override
    public List<String> keys() {
        return system().getKeysList();
    }

    @Override
    public Map<String, String> properties() {
        return message().getUserPropertiesMap();
    }

    @Override
    public Optional<String> messageGroup() {
        return system().hasMessageGroup() ? Optional.of(system().getMessageGroup()) : Optional.empty();
    }

    @Override
    public String bornHost() {
        return system().getBornHost();
    }
}
