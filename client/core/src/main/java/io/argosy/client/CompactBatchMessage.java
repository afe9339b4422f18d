package io.argosy.client;

import com.google.protobuf.CodedInputStream;
import io.argosy.proto.v2.Message;
import io.argosy.proto.v2.SystemProperties;
import io.argosy.wire.batch.CompactBatch;
import io.argosy.wire.batch.CompactBatchCursor;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;

/**
 * A received message that is part of a compact batch, which is Argosy's binary batch format. The message stores only
 * its positions in a buffer that the whole batch shares.
 */
final class CompactBatchMessage extends ReceivedMessage {

    private final SharedBatchData sharedBatchData;
    private final int indexInBatch;
    private final int bodyPosition;
    private final int bodyLength;
    private final int propertiesPosition;
    private final int propertiesLength;
    private final int systemPropertiesPosition;
    private final int systemPropertiesLength;

    /**
     * The data shared by all messages of a batch.
     *
     * @param bodies the read-only buffer that body positions refer to
     */
    record SharedBatchData(CompactBatch batch, ByteBuffer bodies, QueueRef queue, long timestampMillis) {}

    /**
     * Creates a message that refers to its bytes in the batch's buffer, without copying those bytes.
     *
     * @param at a cursor that points at this message within the batch
     */
    CompactBatchMessage(SharedBatchData sharedBatchData, long queueOffset, CompactBatchCursor at) {
        super(sharedBatchData.queue, queueOffset);
        this.sharedBatchData = sharedBatchData;
        this.indexInBatch = at.ordinal();
        this.bodyPosition = at.bodyPosition();
        this.bodyLength = at.bodyLength();
        this.propertiesPosition = at.propertiesPosition();
        this.propertiesLength = at.propertiesLength();
        this.systemPropertiesPosition = at.systemPropertiesPosition();
        this.systemPropertiesLength = at.systemPropertiesLength();
    }

    @Override
    public String messageId() {
        return sharedBatchData.batch.messageId(indexInBatch);
    }

    @Override
    public ByteBuffer bodyBuffer() {
        return sharedBatchData.bodies.slice(bodyPosition, bodyLength);
    }

    @Override
    public int bodySizeBytes() {
        return bodyLength;
    }

    @Override
    public Optional<String> tag() {
        SystemProperties system = systemProperties();
        return system.hasTag() ? Optional.of(system.getTag()) : Optional.empty();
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

    private SystemProperties systemProperties() {
        if (systemPropertiesLength == 0) {
            return SystemProperties.getDefaultInstance();
        }
        try {
            return SystemProperties.parseFrom(sliceStream(systemPropertiesPosition, systemPropertiesLength));
        } catch (IOException e) {
            throw malformedBatchException(e);
        }
    }

    @Override
    public Map<String, String> properties() {
        if (propertiesLength == 0) {
            return Map.of();
        }
        try {
            return Message.parseFrom(sliceStream(propertiesPosition, propertiesLength))
                    .getUserPropertiesMap();
        } catch (IOException e) {
            throw malformedBatchException(e);
        }
    }

    private CodedInputStream sliceStream(int position, int length) {
        return CodedInputStream.newInstance(sharedBatchData.batch.bytes().slice(position, length));
    }

    private UncheckedIOException malformedBatchException(IOException cause) {
        return new UncheckedIOException("message at " + queueOffset() + " of " + queue() + " is malformed", cause);
    }

    /**
     * Always returns empty. A message with a message group (ordering key) never reaches a consumer as part of a batch,
     * because the broker delivers such messages individually.
     */
    @Override
    public Optional<String> messageGroup() {
        return Optional.empty();
    }

    @Override
    public Instant bornAt() {
        return Instant.ofEpochMilli(sharedBatchData.batch.bornMillis());
    }

    @Override
    public Instant storedAt() {
        return Instant.ofEpochMilli(sharedBatchData.timestampMillis);
    }

    @Override
    public String bornHost() {
        return sharedBatchData.batch.bornHost();
    }
}
