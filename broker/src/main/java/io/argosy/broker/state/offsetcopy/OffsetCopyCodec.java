package io.argosy.broker.state.offsetcopy;

import com.google.protobuf.CodedInputStream;
import com.google.protobuf.CodedOutputStream;
import io.argosy.broker.state.group.CommittedOffset;
import io.argosy.broker.state.offsetcopy.CopiedOffset.Pending;
import io.argosy.broker.state.offsetcopy.OffsetCopyChange.Announce;
import io.argosy.broker.state.offsetcopy.OffsetCopyChange.Begin;
import io.argosy.broker.state.offsetcopy.OffsetCopyChange.Confirm;
import io.argosy.broker.state.offsetcopy.OffsetCopyChange.Defer;
import io.argosy.broker.state.offsetcopy.OffsetCopyChange.Drop;
import io.argosy.broker.state.offsetcopy.OffsetCopyChange.Loaded;
import io.argosy.broker.state.offsetcopy.OffsetCopyChange.Mark;
import io.argosy.broker.state.offsetcopy.OffsetCopyChange.Remove;
import io.argosy.broker.state.offsetcopy.OffsetCopyChange.Replace;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.UUID;

/** Encodes the values of this package, in commands and in stored rows. */
final class OffsetCopyCodec {

    private static final byte BEGIN = 1;
    private static final byte LOADED = 2;
    private static final byte DROP = 3;
    private static final byte ANNOUNCE = 4;
    private static final byte CONFIRM = 5;
    private static final byte MARK = 6;
    private static final byte DEFER = 7;
    private static final byte REPLACE = 8;
    private static final byte REMOVE = 9;

    private static final int BUFFER_BYTES = 128;

    interface Writer {
        void write(CodedOutputStream out) throws IOException;
    }

    interface Reader<T> {
        T read(CodedInputStream in) throws IOException;
    }

    private OffsetCopyCodec() {}

    static byte[] encode(Writer writer) {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        CodedOutputStream out = CodedOutputStream.newInstance(bytes, BUFFER_BYTES);
        try {
            writer.write(out);
            out.flush();
        } catch (IOException e) {
            throw new UncheckedIOException("writing to memory", e);
        }
        return bytes.toByteArray();
    }

    static <T> T decode(ByteBuffer bytes, Reader<T> reader) {
        try {
            return reader.read(CodedInputStream.newInstance(bytes));
        } catch (IOException e) {
            throw new IllegalArgumentException("truncated value of the offset copy", e);
        }
    }

    static void write(CodedOutputStream out, OffsetCopyChange change) throws IOException {
        switch (change) {
            case Begin begin -> {
                out.writeRawByte(BEGIN);
                write(out, begin.origin());
            }
            case Loaded _ -> out.writeRawByte(LOADED);
            case Drop _ -> out.writeRawByte(DROP);
            case Announce announce -> {
                out.writeRawByte(ANNOUNCE);
                out.writeStringNoTag(announce.group());
                out.writeBoolNoTag(announce.unstable());
            }
            case Confirm confirm -> {
                out.writeRawByte(CONFIRM);
                out.writeStringNoTag(confirm.group());
                write(out, confirm.key());
                out.writeStringNoTag(confirm.topic());
                write(out, confirm.offset());
            }
            case Mark mark -> {
                out.writeRawByte(MARK);
                out.writeStringNoTag(mark.group());
            }
            case Defer defer -> {
                out.writeRawByte(DEFER);
                out.writeStringNoTag(defer.group());
                write(out, defer.key());
                out.writeStringNoTag(defer.topic());
                write(out, defer.commit());
            }
            case Replace replace -> {
                out.writeRawByte(REPLACE);
                write(out, replace.report());
            }
            case Remove remove -> {
                out.writeRawByte(REMOVE);
                out.writeStringNoTag(remove.group());
            }
        }
    }

    static OffsetCopyChange readChange(CodedInputStream in) throws IOException {
        byte code = in.readRawByte();
        return switch (code) {
            case BEGIN -> new Begin(readOrigin(in));
            case LOADED -> new Loaded();
            case DROP -> new Drop();
            case ANNOUNCE -> new Announce(in.readString(), in.readBool());
            case CONFIRM -> new Confirm(in.readString(), readKey(in), in.readString(), readOffset(in));
            case MARK -> new Mark(in.readString());
            case DEFER -> new Defer(in.readString(), readKey(in), in.readString(), readPending(in));
            case REPLACE -> new Replace(readReport(in));
            case REMOVE -> new Remove(in.readString());
            default -> throw new IllegalArgumentException("unknown change " + code + " of the offset copy");
        };
    }

    static void write(CodedOutputStream out, UUID uuid) throws IOException {
        out.writeFixed64NoTag(uuid.getMostSignificantBits());
        out.writeFixed64NoTag(uuid.getLeastSignificantBits());
    }

    static UUID readUuid(CodedInputStream in) throws IOException {
        return new UUID(in.readFixed64(), in.readFixed64());
    }

    static void write(CodedOutputStream out, CopyOrigin origin) throws IOException {
        out.writeStringNoTag(origin.hostName());
        out.writeUInt64NoTag(origin.hostHistory());
        out.writeUInt64NoTag(origin.coordinatorEpoch());
        out.writeUInt64NoTag(origin.coordinatorHistory());
    }

    static CopyOrigin readOrigin(CodedInputStream in) throws IOException {
        return new CopyOrigin(in.readString(), in.readUInt64(), in.readUInt64(), in.readUInt64());
    }

    static void write(CodedOutputStream out, CopyStatus status) throws IOException {
        out.writeBoolNoTag(status.unstable());
        out.writeBoolNoTag(status.oversized());
        out.writeBoolNoTag(status.marked());
        out.writeBoolNoTag(status.hasPending());
    }

    static CopyStatus readStatus(CodedInputStream in) throws IOException {
        return new CopyStatus(in.readBool(), in.readBool(), in.readBool(), in.readBool());
    }

    static void write(CodedOutputStream out, CopiedOffset copied) throws IOException {
        out.writeStringNoTag(copied.topic());
        out.writeBoolNoTag(copied.confirmed().isPresent());
        if (copied.confirmed().isPresent()) {
            write(out, copied.confirmed().get());
        }
        out.writeBoolNoTag(copied.pending().isPresent());
        if (copied.pending().isPresent()) {
            write(out, copied.pending().get());
        }
        if (copied.confirmed().isEmpty()) {
            out.writeInt64NoTag(copied.firstPendingOffset().orElseThrow());
        }
    }

    static CopiedOffset readCopiedOffset(CodedInputStream in) throws IOException {
        String topic = in.readString();
        Optional<CommittedOffset> confirmed = in.readBool() ? Optional.of(readOffset(in)) : Optional.empty();
        Optional<Pending> pending = in.readBool() ? Optional.of(readPending(in)) : Optional.empty();
        OptionalLong firstPendingOffset = confirmed.isEmpty() ? OptionalLong.of(in.readInt64()) : OptionalLong.empty();
        return new CopiedOffset(topic, confirmed, pending, firstPendingOffset);
    }

    private static void write(CodedOutputStream out, HostedOffsets report) throws IOException {
        out.writeStringNoTag(report.group());
        out.writeBoolNoTag(report.unstable());
        out.writeBoolNoTag(report.oversized());
        out.writeUInt32NoTag(report.offsets().size());
        for (Map.Entry<CopiedOffset.Key, CopiedOffset> offset : report.offsets().entrySet()) {
            write(out, offset.getKey());
            write(out, offset.getValue());
        }
    }

    private static HostedOffsets readReport(CodedInputStream in) throws IOException {
        var report = new HostedOffsets(in.readString(), in.readBool(), in.readBool(), new LinkedHashMap<>());
        for (int left = in.readUInt32(); left > 0; left--) {
            report.offsets().put(readKey(in), readCopiedOffset(in));
        }
        return report;
    }

    private static void write(CodedOutputStream out, CopiedOffset.Key key) throws IOException {
        write(out, key.topicUuid());
        out.writeUInt32NoTag(key.partition());
    }

    private static CopiedOffset.Key readKey(CodedInputStream in) throws IOException {
        return new CopiedOffset.Key(readUuid(in), in.readUInt32());
    }

    private static void write(CodedOutputStream out, Pending commit) throws IOException {
        write(out, commit.offset());
        out.writeStringNoTag(commit.user());
        out.writeStringNoTag(commit.address());
    }

    private static Pending readPending(CodedInputStream in) throws IOException {
        return new Pending(readOffset(in), in.readString(), in.readString());
    }

    private static void write(CodedOutputStream out, CommittedOffset offset) throws IOException {
        out.writeSInt64NoTag(offset.offset());
        out.writeStringNoTag(offset.metadata());
        out.writeSInt32NoTag(offset.epoch());
    }

    private static CommittedOffset readOffset(CodedInputStream in) throws IOException {
        return new CommittedOffset(in.readSInt64(), in.readString(), in.readSInt32());
    }
}
