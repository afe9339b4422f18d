package io.argosy.archive;

import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Function;

/** Decodes the fields that {@link FieldWriter} encodes. */
final class FieldReader {

    private final ByteBuffer buffer;

    private FieldReader(ByteBuffer buffer) {
        this.buffer = buffer;
    }

    /** Decodes the whole content of an object, and names the object if the content is malformed. */
    static <T> T decode(String key, ByteBuffer content, Function<FieldReader, T> decoder)
            throws DamagedObjectException {
        FieldReader in = new FieldReader(content.duplicate());
        T value;
        try {
            value = decoder.apply(in);
        } catch (BufferUnderflowException | IllegalArgumentException e) {
            throw new DamagedObjectException(key, "is malformed (" + e + ")");
        }
        if (in.buffer.hasRemaining()) {
            throw new DamagedObjectException(key, "is malformed (bytes follow its last field)");
        }
        return value;
    }

    boolean hasRemaining() {
        return buffer.hasRemaining();
    }

    byte getByte() {
        return buffer.get();
    }

    int getInt() {
        return buffer.getInt();
    }

    long getLong() {
        return buffer.getLong();
    }

    UUID getUuid() {
        return new UUID(getLong(), getLong());
    }

    Sha256 getHash() {
        byte[] bytes = new byte[Sha256.BYTES];
        buffer.get(bytes);
        return Sha256.fromBytes(bytes);
    }

    String getString() {
        return StandardCharsets.UTF_8.decode(getBytes(getInt())).toString();
    }

    /** Returns the next bytes without copying them. */
    ByteBuffer getBytes(int length) {
        if (length < 0 || length > buffer.remaining()) {
            throw new IllegalArgumentException("a field of " + length + " bytes");
        }
        ByteBuffer bytes = buffer.slice(buffer.position(), length);
        buffer.position(buffer.position() + length);
        return bytes;
    }

    <T> List<T> getList(Function<FieldReader, T> decoder) {
        int count = getInt();
        List<T> values = new ArrayList<>();
        for (int i = 0; i < count; i++) {
            values.add(decoder.apply(this));
        }
        return List.copyOf(values);
    }

    <T> Optional<T> getOptional(Function<FieldReader, T> decoder) {
        return getList(decoder).stream().findFirst();
    }
}
