package io.argosy.broker.state.message;

import com.google.protobuf.CodedOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;

/** Writes length-delimited protobuf fields without building message objects. */
public final class ProtoFieldWriter {

    private ProtoFieldWriter() {}

    /** Returns the size of a field with this much content, including its tag and length. */
    public static int encodedFieldSize(int number, int contentBytes) {
        return CodedOutputStream.computeTagSize(number)
                + CodedOutputStream.computeUInt32SizeNoTag(contentBytes)
                + contentBytes;
    }

    /** Writes the tag and length of a field. The caller writes the content. */
    public static void writeHeader(CodedOutputStream out, int number, int contentBytes) throws IOException {
        out.writeTag(number, ProtobufFieldCursor.LENGTH_DELIMITED);
        out.writeUInt32NoTag(contentBytes);
    }

    static void copy(ByteBuffer from, int position, int length, CodedOutputStream out) throws IOException {
        if (length > 0) {
            out.write(from.slice(position, length));
        }
    }

    /** Writes epoch milliseconds as a {@code Timestamp} field. */
    static void writeTimeField(CodedOutputStream out, int number, long millis) throws IOException {
        writeTimeField(out, number, Math.floorDiv(millis, 1000L), Math.floorMod(millis, 1000) * 1_000_000);
    }

    /** Writes a {@code Timestamp} or {@code Duration} field; both have the same layout. */
    static void writeTimeField(CodedOutputStream out, int number, long seconds, int nanos) throws IOException {
        writeHeader(out, number, encodedTimeSize(seconds, nanos));
        out.writeInt64(1, seconds);
        out.writeInt32(2, nanos);
    }

    /** Returns the content size of the {@code Timestamp} for these epoch milliseconds. */
    static int encodedTimeSize(long millis) {
        return encodedTimeSize(Math.floorDiv(millis, 1000L), Math.floorMod(millis, 1000) * 1_000_000);
    }

    private static int encodedTimeSize(long seconds, int nanos) {
        return CodedOutputStream.computeInt64Size(1, seconds) + CodedOutputStream.computeInt32Size(2, nanos);
    }
}
