package io.argosy.raft.storage;

import io.argosy.raft.LogEntry;
import io.argosy.raft.RaftStatus.CorruptRange;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** Reads log entries from one segment file. Verifies each entry's header checksum, payload checksum and log index. */
final class SegmentReader {

    private static final int FIRST_READ_BYTES_MIN = SegmentIndex.INTERVAL_BYTES;

    /**
     * The maximum distance in bytes from the last entry of one record (a batch of entries) to the first entry of the
     * next. It consists of a record trailer, padding and a record header.
     */
    private static final int RECORD_FRAMING_BYTES_MAX =
            SegmentRecordHeader.TRAILER_BYTES + SegmentRecordHeader.SECTOR_BYTES + SegmentRecordHeader.HEADER_BYTES;

    /**
     * Requested entries that are at most this many bytes apart in the file are fetched with a single read. Copying a
     * larger gap from the page cache costs more than another system call.
     */
    private static final long COALESCED_READ_GAP_BYTES_MAX = 8 << 10;

    /** The same for bytes that are not cached, where each read is a request to the disk. */
    private static final long UNCACHED_READ_GAP_BYTES_MAX = 64 << 10;

    /**
     * If two positions in the sparse index are further apart than this, the entry headers between them are scanned to
     * locate an entry exactly.
     */
    private static final long INDEX_GAP_BYTES_MAX = 4L * SegmentIndex.INTERVAL_BYTES;

    private static final int READ_WINDOW_BYTES = 16 << 10;

    private final LogSegment segment;
    private final boolean segmentIsActive;
    private String corruptionDetail = "";

    /**
     * Creates a reader.
     *
     * @param segmentIsActive whether the segment is still being appended to
     */
    SegmentReader(LogSegment segment, boolean segmentIsActive) {
        this.segment = segment;
        this.segmentIsActive = segmentIsActive;
    }

    /** Returns the reason why the last read returned no entries. */
    String corruptionDetail() {
        return corruptionDetail;
    }

    /** Reads consecutive entries into one shared buffer. Returns an empty list if the first entry is corrupt. */
    List<LogEntry> read(long fromIndex, int bytesMax, List<CorruptRange> corruptRanges) throws IOException {
        // Read the segment's last index and end position before using its sparse index, because the writer may
        // concurrently extend the sparse index beyond them.
        long lastIndex = segment.lastIndex;
        long end = segment.endPosition;
        SegmentIndex.ReadPosition place = segment.index.locate(fromIndex);
        long endIndex = Math.min(lastIndex + 1, place.endIndex());
        long at = place.position();
        long expected = place.index();
        List<LogEntry> result = new ArrayList<>();
        int bytes = 0;
        int wanted = Math.max(FIRST_READ_BYTES_MIN, Math.min(bytesMax, 64 << 20)) + SegmentIndex.INTERVAL_BYTES;
        ByteBuffer buffer = load(at, wanted, end);
        while (expected < endIndex && (result.isEmpty() || bytes < bytesMax)) {
            int skipped = skipRecordFraming(buffer, at);
            at += skipped;
            int need = frameBytes(buffer);
            if (need > buffer.remaining()) {
                if (!result.isEmpty()) {
                    break;
                }
                if (at + buffer.remaining() >= end) {
                    corruptionDetail = "an entry reaches beyond the end of the segment at position " + at;
                    break;
                }
                int ask = (int) Math.min(Math.max(need, wanted), end - at);
                buffer = load(at, ask, end);
                if (buffer.remaining() < ask) {
                    corruptionDetail = "the file ends inside an entry at position " + at;
                    break;
                }
                continue;
            }
            int frame = buffer.position();
            if (expected < fromIndex) {
                if (!headerMatches(buffer, expected)) {
                    corruptionDetail = "header at position " + at;
                    break;
                }
                buffer.position(frame + need);
            } else {
                if (!(LogEntry.decode(buffer) instanceof LogEntry.DecodeResult.Complete whole)
                        || whole.entry().index() != expected) {
                    corruptionDetail = "entry at position " + at;
                    break;
                }
                if (CorruptRanges.covers(corruptRanges, expected)) {
                    break;
                }
                result.add(whole.entry());
                bytes += need;
            }
            at += need;
            expected++;
        }
        return result;
    }

    /**
     * Reads the entries whose log indexes are in the given ascending range of {@code indexes}. Stops at the first entry
     * that is outside this segment, does not fit into the buffer {@code room}, or is corrupt, so the result may be
     * empty. The returned payloads are views of {@code room}.
     */
    List<LogEntry> read(long[] indexes, int from, int to, ByteBuffer room, List<CorruptRange> corruptRanges)
            throws IOException {
        // Read the segment's last index and end position before using its sparse index, because the writer may
        // concurrently extend the sparse index beyond them.
        long lastIndex = segment.lastIndex;
        long end = segment.endPosition;
        // Use direct I/O only for sealed segments, because a direct read of the active segment would block the writer.
        Disk.PositionalReader source = segmentIsActive ? segment.file() : segment.file()::readUncached;
        List<LogEntry> result = new ArrayList<>(Math.min(to - from, 64));
        int next = from;
        while (next < to) {
            SegmentIndex.ReadPosition place = locate(segment.index.locate(indexes[next]), indexes[next], end);
            long endIndex = Math.min(lastIndex + 1, place.endIndex());
            long groupEnd = Math.min(end, place.nextPosition());
            boolean isCached = segmentIsActive || segment.file().admitsCachedRead(place.position(), 0);
            long gapBytesMax = isCached ? COALESCED_READ_GAP_BYTES_MAX : UNCACHED_READ_GAP_BYTES_MAX;
            int groupTo = next;
            for (SegmentIndex.ReadPosition last = place; indexes[groupTo] < endIndex; ) {
                groupEnd = Math.min(end, last.nextPosition());
                groupTo++;
                if (groupTo == to || indexes[groupTo] >= endIndex) {
                    break;
                }
                last = segment.index.locate(indexes[groupTo]);
                if (last.position() - groupEnd > gapBytesMax
                        || Math.min(end, last.nextPosition()) - place.position() > room.remaining()) {
                    break;
                }
            }
            if (groupTo == next) {
                break;
            }
            if (groupEnd - place.position() > room.remaining()) {
                if (!result.isEmpty()) {
                    break;
                }
                // The file range known to contain the requested entry is larger than the buffer. Read as much as fits,
                // and return only the entries that were read completely.
                groupEnd = place.position() + room.remaining();
                while (groupTo < to && indexes[groupTo] < endIndex) {
                    groupTo++;
                }
            }
            int wanted = groupTo - next;
            int found = result.size();
            ByteBuffer bytes = room.slice(room.position(), (int) (groupEnd - place.position()));
            fillBuffer(bytes, source, place.position());
            room.position(room.position() + bytes.capacity());
            decodeRequestedEntries(bytes.flip(), place, indexes, next, groupTo, corruptRanges, result);
            if (result.size() - found < wanted) {
                break;
            }
            next = groupTo;
        }
        return result;
    }

    /**
     * Finds an entry's payload and its checksum, from the entry's header.
     *
     * @param scratch a buffer of at least a page, which is overwritten
     * @return empty if the header is corrupt, or if the entry is to be read with direct I/O
     */
    Optional<FileRangeVerifier> findCachedPayload(long index, ByteBuffer scratch) throws IOException {
        long end = segment.endPosition;
        SegmentIndex.ReadPosition place = segment.index.locate(index);
        int bytes = (int) Math.min(LogEntry.PAYLOAD_BYTES_MAX, Math.min(end, place.nextPosition()) - place.position());
        if (!segmentIsActive && !segment.file().admitsCachedRead(place.position(), bytes)) {
            return Optional.empty();
        }
        long at = (place.index() == index ? place : scanHeaders(place, index, end)).position();
        segment.file().readFully(scratch.clear().limit(RECORD_FRAMING_BYTES_MAX + LogEntry.HEADER_BYTES), at);
        at += skipRecordFraming(scratch.flip(), at);
        if (scratch.remaining() < LogEntry.HEADER_BYTES || !headerMatches(scratch, index)) {
            return Optional.empty();
        }
        return Optional.of(new FileRangeVerifier(
                at + LogEntry.HEADER_BYTES,
                frameBytes(scratch) - LogEntry.HEADER_BYTES,
                scratch.getInt(scratch.position() + LogEntry.PAYLOAD_CRC_POSITION)));
    }

    /**
     * Finds a log entry's exact file position. Starts at the nearby position that the segment's sparse index gives, and
     * skips from one entry header to the next. This is worthwhile only where the indexed positions are far apart. That
     * can be so after a restart, when the index lists only the start of each batch of entries.
     */
    private SegmentIndex.ReadPosition locate(SegmentIndex.ReadPosition place, long index, long end) throws IOException {
        boolean exact = place.index() == index && place.nextIndex() == index + 1;
        if (exact || Math.min(end, place.nextPosition()) - place.position() <= INDEX_GAP_BYTES_MAX) {
            return place;
        }
        return scanHeaders(place, index, end);
    }

    /** Returns the exact position of the entry, or the given one if an entry header before it is corrupt. */
    private SegmentIndex.ReadPosition scanHeaders(SegmentIndex.ReadPosition place, long index, long end)
            throws IOException {
        long stop = Math.min(end, place.nextPosition());
        long at = place.position();
        long expected = place.index();
        ByteBuffer window = ByteBuffer.allocate(READ_WINDOW_BYTES);
        while (at < stop) {
            window.clear().limit((int) Math.min(READ_WINDOW_BYTES, stop - at));
            fillBuffer(window, segment.file(), at);
            window.flip();
            long seen = expected;
            while (true) {
                int edges = skipRecordFraming(window, at);
                int need = frameBytes(window);
                if (window.remaining() < LogEntry.HEADER_BYTES || !headerMatches(window, expected)) {
                    break;
                }
                if (expected == index) {
                    return new SegmentIndex.ReadPosition(index, at, place.endIndex(), index + 1, at + edges + need);
                }
                at += edges + need;
                expected++;
                if (need > window.remaining()) {
                    break;
                }
                window.position(window.position() + need);
            }
            if (expected == seen) {
                break;
            }
        }
        return place; // The header scan failed. A full read from the indexed position will identify the problem.
    }

    /**
     * Decodes the entries with the requested log indexes from the buffer into {@code result}. Stops at the first
     * incomplete or corrupt entry.
     */
    private static void decodeRequestedEntries(
            ByteBuffer buffer,
            SegmentIndex.ReadPosition place,
            long[] indexes,
            int from,
            int to,
            List<CorruptRange> corruptRanges,
            List<LogEntry> result) {
        int next = from;
        for (long expected = place.index(); next < to; expected++) {
            skipRecordFraming(buffer, place.position() + buffer.position());
            int need = frameBytes(buffer);
            if (need > buffer.remaining()) {
                return;
            }
            if (expected < indexes[next]) {
                if (!headerMatches(buffer, expected)) {
                    return;
                }
                buffer.position(buffer.position() + need);
                continue;
            }
            if (!(LogEntry.decode(buffer) instanceof LogEntry.DecodeResult.Complete whole)
                    || whole.entry().index() != expected
                    || CorruptRanges.covers(corruptRanges, expected)) {
                return;
            }
            result.add(whole.entry());
            next++;
        }
    }

    private ByteBuffer load(long position, int bytes, long end) throws IOException {
        ByteBuffer buffer = ByteBuffer.allocate((int) Math.max(0, Math.min(bytes, end - position)));
        fillBuffer(buffer, segment.file(), position);
        return buffer.flip();
    }

    /** Fills the buffer. Unreadable pages become zeros, so that only the entries in them are lost. */
    private static void fillBuffer(ByteBuffer buffer, Disk.PositionalReader source, long position) throws IOException {
        try {
            source.readFully(buffer, position);
        } catch (IOException e) {
            BadPageReader.readSkippingBadPages(source, buffer, position, e);
        }
    }

    /**
     * Advances the buffer past the record headers, trailers and padding that separate batches of entries, and returns
     * the bytes skipped. Headers and trailers are recognized by their negative magic numbers. An incomplete header or
     * trailer is not skipped, so that {@link #frameBytes} makes the caller read more data.
     */
    private static int skipRecordFraming(ByteBuffer buffer, long at) {
        int start = buffer.position();
        while (buffer.remaining() >= 4) {
            int edge = 0;
            int magic = buffer.getInt(buffer.position());
            if (magic == SegmentRecordHeader.HEADER_MAGIC) {
                edge = SegmentRecordHeader.HEADER_BYTES;
            } else if (magic == SegmentRecordHeader.TRAILER_MAGIC) {
                int inSector = (int) ((at + buffer.position() - start + SegmentRecordHeader.TRAILER_BYTES)
                        % SegmentRecordHeader.SECTOR_BYTES);
                edge = SegmentRecordHeader.TRAILER_BYTES
                        + (inSector == 0 ? 0 : SegmentRecordHeader.SECTOR_BYTES - inSector);
            }
            if (edge == 0 || edge > buffer.remaining()) {
                break;
            }
            buffer.position(buffer.position() + edge);
        }
        return buffer.position() - start;
    }

    /**
     * Returns the encoded size of the entry at the buffer's position. The size comes from the entry's length field,
     * whose checksum has not been verified yet.
     */
    private static int frameBytes(ByteBuffer buffer) {
        if (buffer.remaining() < LogEntry.HEADER_BYTES) {
            return RECORD_FRAMING_BYTES_MAX;
        }
        int payloadBytes = buffer.getInt(buffer.position());
        if (payloadBytes == SegmentRecordHeader.HEADER_MAGIC || payloadBytes == SegmentRecordHeader.TRAILER_MAGIC) {
            return RECORD_FRAMING_BYTES_MAX;
        }
        return payloadBytes < 0 || payloadBytes > LogEntry.PAYLOAD_BYTES_MAX
                ? LogEntry.HEADER_BYTES
                : LogEntry.HEADER_BYTES + payloadBytes;
    }

    private static boolean headerMatches(ByteBuffer buffer, long index) {
        int start = buffer.position();
        return buffer.getLong(start + 4) == index
                && buffer.getInt(start + LogEntry.HEADER_BYTES - 4)
                        == Checksums.of(buffer, start, LogEntry.HEADER_BYTES - 4);
    }
}
