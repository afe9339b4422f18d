package io.argosy.archive;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.function.BiConsumer;

/** Encodes the big-endian fields of journal records, manifests and chunk headers. */
final class FieldWriter {

    private ByteBuffer buffer = ByteBuffer.allocate(512);

    FieldWriter putByte(int value) {
        ensureCapacity(1).put((byte) value);
        return this;
    }

    FieldWriter putInt(int value) {
        ensureCapacity(4).putInt(value);
        return this;
    }

    FieldWriter putLong(long value) {
        ensureCapacity(8).putLong(value);
        return this;
    }

    FieldWriter putUuid(UUID value) {
        return putLong(value.getMostSignificantBits()).putLong(value.getLeastSignificantBits());
    }

    FieldWriter putHash(Sha256 value) {
        ensureCapacity(Sha256.BYTES).put(value.bytes());
        return this;
    }

    FieldWriter putString(String value) {
        byte[] bytes = value.getBytes(StandardCharsets.UTF_8);
        putInt(bytes.length).ensureCapacity(bytes.length).put(bytes);
        return this;
    }

    <T> FieldWriter putList(List<T> values, BiConsumer<T, FieldWriter> encoder) {
        putInt(values.size());
        values.forEach(value -> encoder.accept(value, this));
        return this;
    }

    /** Writes an optional value as a list of zero or one elements. */
    <T> FieldWriter putOptional(Optional<T> value, BiConsumer<T, FieldWriter> encoder) {
        return putList(value.stream().toList(), encoder);
    }

    ByteBuffer toBuffer() {
        return buffer.slice(0, buffer.position());
    }

    private ByteBuffer ensureCapacity(int bytes) {
        if (buffer.remaining() < bytes) {
            buffer = ByteBuffer.allocate(2 * buffer.capacity() + bytes).put(buffer.flip());
        }
        return buffer;
    }
}
