package io.argosy.raft.storage;

import io.argosy.raft.EntryType;
import io.argosy.raft.LogEntry;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.List;
import java.util.OptionalInt;

/**
 * Appends log entries to the active segment file, in batches called records ({@link SegmentRecordHeader}). Only the
 * log's writer thread may use this class. Readers see new records only after {@link #publishToReaders}.
 */
final class SegmentRecordWriter {

    /**
     * The maximum bytes of entries in one record. This limits the memory that recovery needs, and the number of entries
     * that one corrupt record header makes unreadable.
     */
    private static final int BODY_BYTES_MAX = 4 << 20;

    private static final int STAGING_BYTES_MAX = BODY_BYTES_MAX + (64 << 10);
    private static final int STAGING_BYTES_MIN = 64 << 10;

    private static final int PAGE_BYTES = 4096;

    private static final byte[] PAGE_OF_ZEROS = new byte[PAGE_BYTES];

    private final Checksums checksums = new Checksums();
    private ByteBuffer stagingMemory = ByteBuffer.allocateDirect(STAGING_BYTES_MIN);

    /**
     * The buffer in which records are assembled before they are written to the file. It is a slice of {@link #stagingMemory}.
     * For direct I/O, the slice is placed so that block boundaries in the file coincide with block boundaries in
     * memory.
     */
    private ByteBuffer stagingBuffer = stagingMemory;

    /** The alignment of direct I/O, or empty if the current append goes through the page cache. */
    private OptionalInt directIoBlockBytes = OptionalInt.empty();

    private boolean directIoAllowed = true;

    private final ByteBuffer[] writeBuffers = new ByteBuffer[1];
    private final PendingIndexPoints pendingIndexPoints = new PendingIndexPoints();

    private LogSegment segment;
    private SegmentPreallocator preallocator;

    /** Where the next record is written. Ahead of the end that readers see until {@link #publishToReaders} is called. */
    private long position;

    /** The position up to which the segment is durable; {@code syncedPosition <= position}. */
    private long syncedPosition;

    private int chainCrc;

    private long startPosition;
    private int startChainCrc;

    SegmentRecordWriter(LogSegment segment, SegmentPreallocator preallocator) {
        this.segment = segment;
        this.preallocator = preallocator;
        seekToEnd();
    }

    /** Directs all further appends to the end of the given segment. */
    void switchToSegment(LogSegment next, SegmentPreallocator nextZeroAhead) {
        segment = next;
        preallocator = nextZeroAhead;
        seekToEnd();
    }

    /**
     * Moves the write position to the segment's current end. Needed after a record was written and fsynced without this
     * writer.
     */
    void seekToEnd() {
        position = segment.endPosition;
        syncedPosition = position;
        chainCrc = segment.chainCrc;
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

    void onSynced() {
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
        startChainCrc = chainCrc;
        pendingIndexPoints.clear();
        directIoBlockBytes =
                directIoAllowed ? segment.file().directIoBlockBytes(bytesOf(entries)) : OptionalInt.empty();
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
            ensureCapacity(SegmentRecordHeader.paddedSize(bodyBytes + SegmentRecordHeader.OVERHEAD_BYTES) + PAGE_BYTES);
            putRecord(entries, from, to, bodyBytes);
            from = to;
        }
        flushStaging();
    }

    /**
     * Ensures that the staging buffer has space for another record, by growing or flushing it. Entries are copied into
     * this buffer so that an append normally needs only one write.
     */
    private void ensureCapacity(int recordBytes) throws IOException {
        if (recordBytes <= stagingBuffer.remaining()) {
            return;
        }
        int wanted = stagingBuffer.position() + recordBytes;
        if (wanted > STAGING_BYTES_MAX) {
            flushStaging();
            wanted = recordBytes;
        }
        if (wanted > stagingBuffer.capacity()) {
            ByteBuffer staged = stagingBuffer.flip();
            resetStaging(Math.max(wanted, Math.min(STAGING_BYTES_MAX, Integer.highestOneBit(wanted) * 2)));
            stagingBuffer.put(staged);
        }
    }

    /**
     * Replaces {@link #stagingBuffer} with an empty buffer of at least this capacity. For direct I/O, the buffer is aligned
     * for a write at the current file {@link #position}.
     */
    private void resetStaging(int capacityMin) {
        int alignment = directIoBlockBytes.orElse(1);
        if (stagingMemory.capacity() < capacityMin + alignment) {
            stagingMemory = ByteBuffer.allocateDirect(capacityMin + alignment);
        }
        int offset = Math.floorMod(position - stagingMemory.alignmentOffset(0, alignment), alignment);
        stagingBuffer = stagingMemory.slice(offset, stagingMemory.capacity() - alignment);
    }

    private void putRecord(List<LogEntry> entries, int from, int to, int bodyBytes) {
        int start = stagingBuffer.position();
        long recordPosition = position + start;
        int at = start + SegmentRecordHeader.HEADER_BYTES;
        boolean hasConfig = false;
        stagingBuffer.position(at);
        for (int i = from; i < to; i++) {
            LogEntry entry = entries.get(i);
            hasConfig |= entry.type() == EntryType.CONFIG;
            pendingIndexPoints.addIfNeeded(
                    entry.index(), i == from ? recordPosition : position + stagingBuffer.position());
            entry.encodeHeader(stagingBuffer);
            stagingBuffer.put(entry.payload());
        }
        checksums.reset();
        for (int i = from; i < to; i++) {
            checksums.add(stagingBuffer, at, LogEntry.HEADER_BYTES);
            at += entries.get(i).frameBytes();
        }
        LogEntry first = entries.get(from);
        stagingBuffer.limit(stagingBuffer.capacity());
        int crc = new SegmentRecordHeader(
                        SegmentRecordHeader.RecordKind.ENTRIES,
                        hasConfig,
                        bodyBytes,
                        to - from,
                        first.index(),
                        first.term(),
                        chainCrc,
                        (int) (recordPosition - syncedPosition),
                        checksums.value(),
                        segment.truncationSummary,
                        0)
                .encode(stagingBuffer, start, checksums, segment.header.epoch(), recordPosition);
        SegmentRecordHeader.encodeTrailer(
                stagingBuffer,
                at,
                checksums,
                segment.header.epoch(),
                position + at,
                bodyBytes + SegmentRecordHeader.OVERHEAD_BYTES,
                entries.get(to - 1).index(),
                first.term(),
                crc);
        stagingBuffer.position(at + SegmentRecordHeader.TRAILER_BYTES);
        int padding = SegmentRecordHeader.paddedSize(bodyBytes + SegmentRecordHeader.OVERHEAD_BYTES)
                - bodyBytes
                - SegmentRecordHeader.OVERHEAD_BYTES;
        stagingBuffer.put(PAGE_OF_ZEROS, 0, padding);
        chainCrc = crc;
    }

    private void flushStaging() throws IOException {
        int bytes = stagingBuffer.position();
        if (bytes > 0) {
            padLastPage(position + bytes);
            preallocator.beforeWrite(position + stagingBuffer.position());
            if (directIoBlockBytes.isPresent()) {
                writeUsingDirectIo(bytes, directIoBlockBytes.getAsInt());
            } else {
                writeBuffered(0, stagingBuffer.position());
            }
            position += bytes;
        }
        // Release the extra memory that an oversized record needed. The threshold is twice the normal maximum, because
        // alignment makes even a normal buffer slightly larger than that maximum.
        if (stagingMemory.capacity() > 2 * STAGING_BYTES_MAX) {
            stagingMemory = ByteBuffer.allocateDirect(STAGING_BYTES_MAX);
        }
        resetStaging(0);
    }

    /**
     * Writes the buffered records, using direct I/O for whole blocks and the page cache for the partial first and last
     * blocks. The first block may contain fsynced data that a torn direct write could destroy (R63). The last block
     * must stay cached, or the next append would have to read it from disk.
     */
    private void writeUsingDirectIo(int recordBytes, int blockBytes) throws IOException {
        int from = Math.floorMod(-position, blockBytes);
        int to = recordBytes - Math.floorMod(position + recordBytes, blockBytes);
        if (to <= from) {
            writeBuffered(0, stagingBuffer.position());
            return;
        }
        writeBuffered(0, from);
        preallocator.writeDirect(segment.file(), stagingBuffer.slice(from, to - from), position + from);
        writeBuffered(to, stagingBuffer.position());
    }

    private void writeBuffered(int from, int to) throws IOException {
        if (to > from) {
            writeBuffers[0] = stagingBuffer.slice(from, to - from);
            segment.file().write(writeBuffers, 1, position + from);
        }
    }

    /**
     * Pads the buffered write with zeros up to a page boundary, if the file is preallocated that far. Otherwise the
     * kernel would have to read the partly written page from disk first.
     */
    private void padLastPage(long end) {
        int missing = (int) (-end & (PAGE_BYTES - 1));
        if (preallocator.isAllocatedTo(end + missing)) {
            stagingBuffer.put(PAGE_OF_ZEROS, 0, missing);
        }
    }

    /** Rolls back a failed write, so that no stale bytes follow the next record. */
    void rollBack() throws IOException {
        position = startPosition;
        chainCrc = startChainCrc;
        preallocator.beforeTruncate(position);
        segment.file().truncate(position);
    }

    /** Makes the written records visible to readers of the segment. */
    void publishToReaders(long lastIndex) {
        pendingIndexPoints.moveTo(segment.index);
        segment.chainCrc = chainCrc;
        segment.lastIndex = lastIndex;
        segment.endPosition = position;
    }

    /** The positions that an append will add to the sparse index, buffered until the whole append is written. */
    private static final class PendingIndexPoints {
        private long[] indexes = new long[64];
        private long[] positions = new long[64];
        private int count;

        void clear() {
            count = 0;
        }

        void addIfNeeded(long index, long position) {
            if (count > 0 && !SegmentIndex.needsPoint(index - indexes[count - 1], position - positions[count - 1])) {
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
                index.addWritten(indexes[i], positions[i]);
            }
        }
    }
}
