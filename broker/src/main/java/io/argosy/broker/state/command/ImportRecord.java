package io.argosy.broker.state.command;

import com.google.protobuf.ByteString;
import java.nio.ByteBuffer;

/**
 * A value that the migration tool stores with a topic, such as its progress. The broker does not interpret it.
 *
 * @param version the number of writes. In a command, the version that the write replaces; 0 if there is none
 */
public record ImportRecord(String key, long version, ByteString value) {

    public byte[] encode() {
        byte[] name = CommandStringCodec.encode(key);
        return ByteBuffer.allocate(name.length + 12 + value.size())
                .put(name)
                .putLong(version)
                .putInt(value.size())
                .put(value.asReadOnlyByteBuffer())
                .array();
    }

    /** Reads a record at the buffer's position, and advances the position past it. */
    public static ImportRecord decode(ByteBuffer in) {
        return new ImportRecord(CommandStringCodec.get(in), in.getLong(), ByteString.copyFrom(in, in.getInt()));
    }

    @Override
    public String toString() {
        return "ImportRecord[key=" + key + ", version=" + version + ", bytes=" + value.size() + "]";
    }
}
