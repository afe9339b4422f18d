package io.argosy.raft.transport;

import com.google.protobuf.CodedOutputStream;
import io.argosy.proto.v1.RaftFrame;
import io.argosy.raft.LogEntry;
import io.argosy.raft.core.RaftMessage;
import io.argosy.wire.grpc.DrainableMessageStream;
import io.grpc.MethodDescriptor;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.util.List;

/**
 * An outgoing {@link RaftFrame}. It has the same encoding as the generated class, but writes the entries of an append
 * directly from their payload buffers into the network buffer.
 */
final class OutboundRaftFrame {

    /** The size of the buffer for entry headers, and for the rare payload that has no backing array. */
    private static final int SCRATCH_BYTES = 128;

    private final byte[] bytesBeforeEntries;
    private final List<LogEntry> entries;
    private final int sizeBytes;

    private OutboundRaftFrame(byte[] bytesBeforeEntries, List<LogEntry> entries, int entriesBytes) {
        this.bytesBeforeEntries = bytesBeforeEntries;
        this.entries = entries;
        this.sizeBytes = bytesBeforeEntries.length + entriesBytes;
    }

    static OutboundRaftFrame of(RaftFrame frame) {
        return new OutboundRaftFrame(frame.toByteArray(), List.of(), 0);
    }

    static OutboundRaftFrame of(RaftMessage message) {
        return message instanceof RaftMessage.AppendRequest append
                ? ofAppendRequest(append)
                : of(RaftFrameCodec.encode(message));
    }

    private static OutboundRaftFrame ofAppendRequest(RaftMessage.AppendRequest append) {
        int entriesBytes = 0;
        for (LogEntry entry : append.entries()) {
            entriesBytes = Math.addExact(entriesBytes, entry.frameBytes());
        }
        byte[] fields = RaftFrameCodec.encodeWithoutEntries(append).toByteArray();
        int entriesField = io.argosy.proto.v1.AppendRequest.ENTRIES_FIELD_NUMBER;
        int innerBytes = fields.length
                + CodedOutputStream.computeTagSize(entriesField)
                + CodedOutputStream.computeUInt32SizeNoTag(entriesBytes)
                + entriesBytes;
        ByteArrayOutputStream prefix = new ByteArrayOutputStream(fields.length + 16);
        CodedOutputStream out = CodedOutputStream.newInstance(prefix);
        try {
            out.writeUInt32NoTag(RaftFrame.APPEND_REQUEST_FIELD_NUMBER << 3 | 2);
            out.writeUInt32NoTag(innerBytes);
            out.writeRawBytes(fields);
            out.writeUInt32NoTag(entriesField << 3 | 2);
            out.writeUInt32NoTag(entriesBytes);
            out.flush();
        } catch (IOException e) {
            throw new IllegalStateException("writing to memory failed", e);
        }
        return new OutboundRaftFrame(prefix.toByteArray(), append.entries(), entriesBytes);
    }

    int sizeBytes() {
        return sizeBytes;
    }

    private void writeTo(OutputStream target) throws IOException {
        target.write(bytesBeforeEntries);
        if (entries.isEmpty()) {
            return;
        }
        byte[] scratch = new byte[SCRATCH_BYTES];
        for (LogEntry entry : entries) {
            entry.encodeHeader(ByteBuffer.wrap(scratch));
            target.write(scratch, 0, LogEntry.HEADER_BYTES);
            entry.writePayload(target, scratch);
        }
    }

    /** Serializes outgoing frames only. Incoming frames are parsed as {@link RaftFrame}. */
    static final class OutFrameMarshaller implements MethodDescriptor.Marshaller<OutboundRaftFrame> {
        @Override
        public InputStream stream(OutboundRaftFrame frame) {
            return new DrainableMessageStream(frame.sizeBytes(), frame::writeTo);
        }

        @Override
        public OutboundRaftFrame parse(InputStream stream) {
            throw new UnsupportedOperationException("frames are received as generated messages");
        }
    }
}
