package io.argosy.raft.storage;

import io.argosy.raft.EntryType;
import io.argosy.raft.LogEntry;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.List;
import java.util.OptionalInt;

/**
 * Appends entries as records ({@link SegmentRecordHeader}) to the active segment. Owned by the writer thread. Readers see the records
 * once the log publishes them.
 */
final class SegmentRecordWriter {

    /** The maximum size of a record body. It bounds recovery memory and the entries lost with one corrupt header. */
    private static final int BODY_BYTES_MAX = 4 << 20;

    private static final int STAGING_BYTES_MAX = BODY_BYTES_MAX + (64 << 10);
    private static final int STAGING_BYTES_MIN = 64 << 10;

    private static final int PAGE_BYTES = 4096;

    private static final byte[] PAGE_OF_ZEROS = new byte[PAGE_BYTES];

    private final Checksums checksums = new Checksums();
    private ByteBuffer memory = ByteBuffer.allocateDirect(STAGING_BYTES_MIN);

    /**
     * The buffer in which records are assembled before they are written; a slice of {@link #memory}. Direct I/O needs
     * aligned memory, so for a direct append the slice starts at the same offset within a block as the file
     * {@link #position}.
     */
    private ByteBuffer staging = memory;

    /**
     * The block size to which direct I/O must be aligned, or empty if the current append goes through the page cache.
     */
    private OptionalInt directBlockBytes = OptionalInt.empty();

    private boolean directIoAllowed = true;

    private final ByteBuffer[] stagings = new ByteBuffer[1];
    private final PendingIndexPoints points = new PendingIndexPoints();

    private LogSegment segment;
    private SegmentPreallocator zeroAhead;

    /** The file position of the next record. Readers stop at the segment's endPosition instead. */
    private long position;

    /** The position up to which the segment is durable; {@code syncedPosition <= position}. */
    private long syncedPosition;

    private int chain;

    private long startPosition;
    private int startChain;

    SegmentRecordWriter(LogSegment segment, SegmentPreallocator zeroAhead) {
        this.segment = segment;
        this.zeroAhead = zeroAhead;
        resume();
    }

    /** Switches to another segment. */
    void switchTo(LogSegment next, SegmentPreallocator nextZeroAhead) {
        segment = next;
        zeroAhead = nextZeroAhead;
        resume();
    }

    /** Continues at the end of the segment, after other code has written and synced a record there. */
    void resume() {
        position = segment.endPosition;
        syncedPosition = position;
        chain = segment.chain;
    }

    void allowDirectIo(boolean allowed) {
        directIoAllowed = allowed;
    }

    long position() {
        return position;
    }

    long syncedPosition() {
        return syncedPosition;
    }

    long unsyncedBytes() {
        return position - syncedPosition;
    }

    void synced() {
        syncedPosition = position;
    }

    /** Returns an upper bound for the bytes that {@link #write} adds to the file. */
    static long bytesOf(List<LogEntry> entries) {
        long bytes = 0;
        for (LogEntry entry : entries) {
            bytes += entry.frameBytes();
        }
        return bytes + SegmentRecordHeader.OVERHEAD_BYTES + SegmentRecordHeader.SECTOR_BYTES;
    }

    /** Writes the entries. After a failure, the caller must call {@link #rollBack} or fail the log. */
    void write(List<LogEntry> entries) throws IOException {
        startPosition = position;
        startChain = chain;
        points.clear();
        directBlockBytes = directIoAllowed ? segment.file().directBlockBytes(bytesOf(entries)) : OptionalInt.empty();
        resetStaging(0);
        int from = 0;
        while (from < entries.size()) {
            long term = entries.get(from).term();
            int to = from;
            int bodyBytes = 0;
            while (to < entries.size()
                    && entries.get(to).term() == term
                    && (to == from || bodyBytes + entries.get(to).frameBytes() <= BODY_BYTES_MAX)) {
                bodyBytes += entries.get(to++).frameBytes();
            }
            reserve(SegmentRecordHeader.padded(bodyBytes + SegmentRecordHeader.OVERHEAD_BYTES) + PAGE_BYTES);
            putRecord(entries, from, to, bodyBytes);
            from = to;
        }
        flushStaging();
    }

    /** Makes space for a record in the staging buffer, into which payloads are copied so that one write suffices. */
    private void reserve(int recordBytes) throws IOException {
        if (recordBytes <= staging.remaining()) {
            return;
        }
        int wanted = staging.position() + recordBytes;
        if (wanted > STAGING_BYTES_MAX) {
            flushStaging();
            wanted = recordBytes;
        }
        if (wanted > staging.capacity()) {
            ByteBuffer staged = staging.flip();
            resetStaging(Math.max(wanted, Math.min(STAGING_BYTES_MAX, Integer.highestOneBit(wanted) * 2)));
            staging.put(staged);
        }
    }

    /** Makes {@link #staging} an empty buffer of at least this capacity, for the bytes from {@link #position} on. */
    private void resetStaging(int capacityMin) {
        int alignment = directBlockBytes.orElse(1);
        if (memory.capacity() < capacityMin + alignment) {
            memory = ByteBuffer.allocateDirect(capacityMin + alignment);
        }
        int offset = Math.floorMod(position - memory.alignmentOffset(0, alignment), alignment);
        staging = memory.slice(offset, memory.capacity() - alignment);
    }

    private void putRecord(List<LogEntry> entries, int from, int to, int bodyBytes) {
        int start = staging.position();
        long recordPosition = position + start;
        int at = start + SegmentRecordHeader.HEAD_BYTES;
        boolean hasConfig = false;
        staging.position(at);
        for (int i = from; i < to; i++) {
            LogEntry entry = entries.get(i);
            hasConfig |= entry.type() == EntryType.CONFIG;
            points.offer(entry.index(), i == from ? recordPosition : position + staging.position());
            entry.encodeHeader(staging);
            staging.put(entry.payload());
        }
        checksums.reset();
        for (int i = from; i < to; i++) {
            checksums.add(staging, at, LogEntry.HEADER_BYTES);
            at += entries.get(i).frameBytes();
        }
        LogEntry first = entries.get(from);
        staging.limit(staging.capacity());
        int crc = new SegmentRecordHeader(
                        SegmentRecordHeader.RecordKind.ENTRIES,
                        hasConfig,
                        bodyBytes,
                        to - from,
                        first.index(),
                        first.term(),
                        chain,
                        (int) (recordPosition - syncedPosition),
                        checksums.value(),
                        segment.cuts,
                        0)
                .encode(staging, start, checksums, segment.header.epoch(), recordPosition);
        SegmentRecordHeader.encodeTrailer(
                staging,
                at,
                checksums,
                segment.header.epoch(),
                position + at,
                bodyBytes + SegmentRecordHeader.OVERHEAD_BYTES,
                entries.get(to - 1).index(),
                first.term(),
                crc);
        staging.position(at + SegmentRecordHeader.TRAILER_BYTES);
        int padding = SegmentRecordHeader.padded(bodyBytes + SegmentRecordHeader.OVERHEAD_BYTES)
                - bodyBytes
                - SegmentRecordHeader.OVERHEAD_BYTES;
        staging.put(PAGE_OF_ZEROS, 0, padding);
        chain = crc;
    }

    private void flushStaging() throws IOException {
        int bytes = staging.position();
        if (bytes > 0) {
            fillLastPage(position + bytes);
            zeroAhead.beforeWrite(position + staging.position());
            if (directBlockBytes.isPresent()) {
                writeMostlyDirect(bytes, directBlockBytes.getAsInt());
            } else {
                writeBuffered(0, staging.position());
            }
            position += bytes;
        }
        // Shrink the buffer after an oversized record. The threshold is twice the normal maximum, because a buffer of
        // the normal maximum has some extra bytes for alignment.
        if (memory.capacity() > 2 * STAGING_BYTES_MAX) {
            memory = ByteBuffer.allocateDirect(STAGING_BYTES_MAX);
        }
        resetStaging(0);
    }

    /**
     * Writes whole blocks with direct I/O, and the partial first and last blocks through the page cache. The first
     * block may contain synced sectors that a torn direct write could destroy (R63). The last block must stay cached,
     * or the next append would read it from disk.
     */
    private void writeMostlyDirect(int recordBytes, int blockBytes) throws IOException {
        int from = Math.floorMod(-position, blockBytes);
        int to = recordBytes - Math.floorMod(position + recordBytes, blockBytes);
        if (to <= from) {
            writeBuffered(0, staging.position());
            return;
        }
        writeBuffered(0, from);
        zeroAhead.writeDirect(segment.file(), staging.slice(from, to - from), position + from);
        writeBuffered(to, staging.position());
    }

    private void writeBuffered(int from, int to) throws IOException {
        if (to > from) {
            stagings[0] = staging.slice(from, to - from);
            segment.file().write(stagings, 1, position + from);
        }
    }

    /** Pads the write to a page boundary. A partial write to an existing page would first read it from the disk. */
    private void fillLastPage(long end) {
        int missing = (int) (-end & (PAGE_BYTES - 1));
        if (zeroAhead.reaches(end + missing)) {
            staging.put(PAGE_OF_ZEROS, 0, missing);
        }
    }

    /** Rolls back a failed write, so that no stale bytes follow the next record. */
    void rollBack() throws IOException {
        position = startPosition;
        chain = startChain;
        zeroAhead.beforeTruncate(position);
        segment.file().truncate(position);
    }

    /** Makes the written records visible to readers of the segment. */
    void publish(long lastIndex) {
        points.moveTo(segment.index);
        segment.chain = chain;
        segment.lastIndex = lastIndex;
        segment.endPosition = position;
    }

    /**
     * The entry positions that an append will add to the segment's sparse index. They are buffered until the whole
     * append is written.
     */
    private static final class PendingIndexPoints {
        private long[] indexes = new long[64];
        private long[] positions = new long[64];
        private int count;

        void clear() {
            count = 0;
        }

        void offer(long index, long position) {
            if (count > 0 && position - positions[count - 1] < SegmentIndex.POINT_BYTES) {
                return;
            }
            if (count == indexes.length) {
                indexes = Arrays.copyOf(indexes, count * 2);
                positions = Arrays.copyOf(positions, count * 2);
            }
            indexes[count] = index;
            positions[count++] = position;
        }

        void moveTo(SegmentIndex index) {
            for (int i = 0; i < count; i++) {
                index.offer(indexes[i], positions[i]);
            }
        }
    }
}
