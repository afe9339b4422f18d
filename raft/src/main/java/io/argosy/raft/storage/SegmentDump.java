package io.argosy.raft.storage;

import static io.argosy.raft.storage.SegmentRecordHeader.HEADER_BYTES;
import static io.argosy.raft.storage.SegmentRecordHeader.SECTOR_BYTES;

import io.argosy.raft.LogEntry;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Optional;
import java.util.function.Consumer;

/** Lists the raw contents of one segment file for diagnostic tools. Needs no open store and changes nothing. */
public final class SegmentDump {

    /**
     * An item found in a segment file, such as a header, a log entry or corrupt data. Items are reported in file order.
     */
    public sealed interface DumpItem {
        long position();
    }

    /** The segment header. */
    public record FileHeader(long position, long firstIndex, long epoch, long prevTerm) implements DumpItem {}

    /**
     * The header of a record, which is a batch of log entries written together. The entries follow as separate items.
     */
    public record RecordHead(long position, long firstIndex, long lastIndex, long term, int bytes)
            implements DumpItem {}

    /**
     * A record of a log truncation. It invalidates the entries from {@code fromIndex} on that precede it in the file.
     */
    public record Truncation(long position, long fromIndex) implements DumpItem {}

    /** An intact log entry. */
    public record IntactEntry(long position, LogEntry entry) implements DumpItem {}

    /** Corrupt data that is neither a valid record nor zeros. */
    public record CorruptData(long position, String detail) implements DumpItem {}

    /** Non-zero data after the last record: a torn or corrupt write, or the old contents of a reused file. */
    public record TrailingData(long position) implements DumpItem {}

    private static final int READ_WINDOW_BYTES = 1 << 20;

    private final Disk.DiskFile file;
    private final Consumer<DumpItem> sink;
    private final Checksums checksums = new Checksums();
    private final long endPosition;

    private SegmentDump(Disk.DiskFile file, Consumer<DumpItem> sink) throws IOException {
        this.file = file;
        this.sink = sink;
        this.endPosition = file.sizeBytes();
    }

    /** Passes every item in the file to the sink. */
    public static void read(Disk disk, Path file, Consumer<DumpItem> sink) throws IOException {
        try (Disk.DiskFile open = disk.open(file, false)) {
            new SegmentDump(open, sink).run();
        }
    }

    private void run() throws IOException {
        Optional<SegmentHeader> header = SegmentHeader.read(file);
        if (header.isEmpty()) {
            reportCorrupt(0, "segment header is unreadable in both copies: the file is not a segment, or is corrupt");
            return;
        }
        long epoch = header.get().epoch();
        sink.accept(
                new FileHeader(0, header.get().firstIndex(), epoch, header.get().prevTerm()));
        int chain = header.get().previousSegment().chainCrc();
        long position = SegmentHeader.BYTES;
        while (position + SegmentRecordHeader.OVERHEAD_BYTES <= endPosition) {
            Optional<SegmentRecordHeader> batch = readRecordHeader(position, epoch);
            if (batch.isEmpty() || position + batch.get().unpaddedBytes() > endPosition) {
                long next = nextHeaderPosition(position + SECTOR_BYTES, epoch);
                if (!isRangeAllZeros(position, next)) {
                    String detail = "no intact record up to position " + next;
                    sink.accept(next == endPosition ? new TrailingData(position) : new CorruptData(position, detail));
                }
                position = next;
                if (position < endPosition) {
                    chain = readRecordHeader(position, epoch).orElseThrow().prevChainCrc();
                }
                continue;
            }
            if (batch.get().prevChainCrc() != chain) {
                reportCorrupt(position, "does not follow the record before it");
            }
            chain = batch.get().crc();
            dumpRecord(position, batch.get());
            position += batch.get().recordBytes();
        }
    }

    private Optional<SegmentRecordHeader> readRecordHeader(long position, long epoch) throws IOException {
        return SegmentRecordHeader.decode(readBytesAt(position, HEADER_BYTES), 0, checksums, epoch, position);
    }

    private void reportCorrupt(long position, String detail) {
        sink.accept(new CorruptData(position, detail));
    }

    private ByteBuffer readBytesAt(long position, int bytes) throws IOException {
        ByteBuffer buffer = ByteBuffer.allocate(bytes);
        file.readFully(buffer, position);
        return buffer.clear();
    }

    private void dumpRecord(long position, SegmentRecordHeader batch) throws IOException {
        if (batch.kind() == SegmentRecordHeader.RecordKind.TRUNCATE) {
            sink.accept(new Truncation(position, batch.firstIndex()));
            return;
        }
        sink.accept(new RecordHead(position, batch.firstIndex(), batch.lastIndex(), batch.term(), batch.recordBytes()));
        long bodyPosition = position + HEADER_BYTES;
        ByteBuffer body = readBytesAt(bodyPosition, batch.bodyBytes());
        while (body.hasRemaining()) {
            int frame = body.position();
            long at = bodyPosition + frame;
            LogEntry.DecodeResult decoded = LogEntry.decode(body);
            if (decoded instanceof LogEntry.DecodeResult.Complete whole) {
                sink.accept(new IntactEntry(at, whole.entry()));
            } else if (decoded instanceof LogEntry.DecodeResult.BadPayload bad) {
                reportCorrupt(
                        at,
                        "payload of index " + bad.index() + " at term " + bad.term() + " fails its checksum, "
                                + bad.payloadBytes() + " bytes");
                body.position(frame + LogEntry.HEADER_BYTES + bad.payloadBytes());
            } else {
                reportCorrupt(at, "the rest of this record, up to index " + batch.lastIndex() + ", cannot be parsed");
                return;
            }
        }
    }

    private long nextHeaderPosition(long from, long epoch) throws IOException {
        for (long position = from; position + HEADER_BYTES <= endPosition; position += SECTOR_BYTES) {
            if (readRecordHeader(position, epoch).isPresent()) {
                return position;
            }
        }
        return endPosition;
    }

    /** Returns whether the range contains only zeros, as preallocated space does. */
    private boolean isRangeAllZeros(long from, long to) throws IOException {
        for (long at = from; at < to; at += READ_WINDOW_BYTES) {
            ByteBuffer bytes = readBytesAt(at, (int) Math.min(READ_WINDOW_BYTES, to - at));
            while (bytes.hasRemaining()) {
                if (bytes.get() != 0) {
                    return false;
                }
            }
        }
        return true;
    }
}
