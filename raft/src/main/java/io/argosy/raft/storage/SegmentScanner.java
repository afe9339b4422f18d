package io.argosy.raft.storage;

import io.argosy.raft.EntryType;
import io.argosy.raft.LogEntry;
import io.argosy.raft.Membership;
import io.argosy.raft.RaftStatus.CorruptRange;
import io.argosy.raft.core.RestoredRaftState.IndexedMembership;
import io.argosy.raft.core.RestoredRaftState.TermStart;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Scans the records (batches of entries) of a segment file to find its valid entries, corruption and torn writes. An
 * invalid record is classified as follows (docs/internals/raft-rules.md, section 9):
 * <ol>
 *   <li>It is corrupt if it is proven to have been durable. The proof can be a later record, a later segment or the
 *       log's checkpoint file. Its log indexes stay occupied, and the scan continues after it.
 *   <li>It also counts as corrupt if its trailer is intact, because it may then have been acknowledged.
 *   <li>Otherwise it is a torn write that was never acknowledged, and the log ends there.
 * </ol>
 */
final class SegmentScanner {

    private static final Logger log = LoggerFactory.getLogger(SegmentScanner.class);

    /** The read size while skipping from one record header to the next. */
    private static final int HEADER_READ_BYTES = 4096;

    /**
     * How many bytes after an invalid record are searched for an intact one. Without a limit, all the old data in a
     * reused segment file would be searched. The limit exceeds the largest record, so that the search can get past one
     * destroyed record.
     */
    private static final long INTACT_RECORD_SEARCH_BYTES = 64L << 20;

    private final ScannedFile scanned;
    private final SegmentHeader header;
    private final DurabilityProof proof;
    private final long endPosition;
    private final long verifyEntriesFromPosition;
    private final ReadBuffer readBuffer;
    private final Checksums checksums = new Checksums();

    final SegmentIndex index = new SegmentIndex();
    final List<TermStart> terms = new ArrayList<>();
    final List<IndexedMembership> memberships = new ArrayList<>();
    final List<CorruptRange> corruptRanges = new ArrayList<>();
    /** The corrupt ranges whose term is still known, because the header or trailer of their record is intact. */
    final List<CorruptRange> corruptRangesWithKnownTerms = new ArrayList<>();
    /**
     * The corrupt ranges that may be torn writes, because there is no evidence that they were fsynced. They are kept,
     * because this replica may nevertheless have acknowledged them.
     */
    final List<CorruptRange> possiblyTornRanges = new ArrayList<>();

    private long position = SegmentHeader.BYTES;
    private long nextIndex;
    private int chainCrc;
    private SegmentRecordHeader.TruncationSummary truncationSummary = SegmentRecordHeader.TruncationSummary.NONE;
    private boolean endsWithTruncation;
    private boolean hasCorruptTrailer;
    private long lastLostIndex;

    /**
     * The segment file to scan.
     *
     * @param name the file name to use in log and error messages
     * @param fullyFsynced whether the whole file is known to have been fsynced, so that an unreadable page counts as
     *     corruption
     */
    record ScannedFile(Disk.DiskFile file, String name, boolean fullyFsynced) {
        ScannedFile(Disk.DiskFile file, String name) {
            this(file, name, false);
        }
    }

    /**
     * Evidence of how much of a segment file had been fsynced, taken from a source other than that file. It
     * distinguishes corruption from a torn write.
     *
     * @param syncedPosition the file position before which everything was durable
     * @param lastIndex the last log index at that position, or 0 if it is unknown
     * @param truncationSummary the log truncations recorded before that position
     */
    record DurabilityProof(
            long syncedPosition, long lastIndex, SegmentRecordHeader.TruncationSummary truncationSummary) {
        static final DurabilityProof NONE = new DurabilityProof(0, 0, SegmentRecordHeader.TruncationSummary.UNKNOWN);
    }

    /**
     * Creates a scanner that starts at the segment's first record.
     *
     * @param endPosition the file position at which to stop, at most the file size
     * @param verifyEntriesFromPosition the file position from which entries are verified too; before it, only record headers are read,
     *     and the entries are verified whenever they are read later
     */
    SegmentScanner(
            ScannedFile scanned,
            SegmentHeader header,
            DurabilityProof proof,
            long endPosition,
            long verifyEntriesFromPosition) {
        this.scanned = scanned;
        this.header = header;
        this.proof = proof;
        this.endPosition = endPosition;
        this.verifyEntriesFromPosition = verifyEntriesFromPosition;
        this.readBuffer = new ReadBuffer(scanned, endPosition);
        this.nextIndex = header.firstIndex();
        this.chainCrc = header.previousSegment().chainCrc();
        index.add(nextIndex, position);
    }

    /** Returns the position after the last scanned record. */
    long position() {
        return position;
    }

    long lastIndex() {
        return nextIndex - 1;
    }

    int chainCrc() {
        return chainCrc;
    }

    SegmentRecordHeader.TruncationSummary truncationSummary() {
        return truncationSummary;
    }

    /**
     * Returns whether the segment's last record is a log truncation. Such a record makes obsolete any following segment
     * file that was created before the truncation.
     */
    boolean endsWithTruncation() {
        return endsWithTruncation;
    }

    /**
     * Returns the last index of the entries that are lost at the end of the segment, or 0 if its end is readable. Those
     * entries follow {@link #lastIndex()}. They were durable once, but can no longer be read.
     */
    long lastLostIndex() {
        return lastLostIndex;
    }

    /** Returns whether some record has a corrupt trailer but is otherwise intact. */
    boolean hasCorruptTrailer() {
        return hasCorruptTrailer;
    }

    SegmentScanner run() throws IOException {
        while (scanRecord()) {
            // Each call of next() scans one record.
        }
        return this;
    }

    /** Scans one record. Returns false at the end of the segment. */
    boolean scanRecord() throws IOException {
        Optional<SegmentRecordHeader> batch =
                position + SegmentRecordHeader.OVERHEAD_BYTES <= endPosition ? readHeader(position) : Optional.empty();
        if (batch.isEmpty() || !isNextRecord(batch.get())) {
            return onInvalidRecord();
        }
        return switch (batch.get().kind()) {
            case TRUNCATE -> applyTruncation(batch.get());
            case ENTRIES -> scanEntriesRecord(batch.get());
        };
    }

    private Optional<SegmentRecordHeader> readHeader(long where) throws IOException {
        readBuffer.readAheadBytes(where < verifyEntriesFromPosition ? HEADER_READ_BYTES : ReadBuffer.BYTES);
        ByteBuffer bytes = readBuffer.bufferContaining(where, SegmentRecordHeader.HEADER_BYTES);
        readBuffer.readAheadBytes(ReadBuffer.BYTES);
        return SegmentRecordHeader.decode(bytes, readBuffer.offsetInBuffer(where), checksums, header.epoch(), where);
    }

    private Optional<SegmentRecordHeader.RecordTrailer> readTrailer(long where) throws IOException {
        if (where + SegmentRecordHeader.TRAILER_BYTES > endPosition) {
            return Optional.empty();
        }
        ByteBuffer bytes = readBuffer.bufferContaining(where, SegmentRecordHeader.TRAILER_BYTES);
        return SegmentRecordHeader.RecordTrailer.decode(
                bytes, readBuffer.offsetInBuffer(where), checksums, header.epoch(), where);
    }

    private boolean isNextRecord(SegmentRecordHeader batch) {
        if (position + batch.unpaddedBytes() > endPosition || batch.prevChainCrc() != chainCrc) {
            return false;
        }
        return batch.kind() == SegmentRecordHeader.RecordKind.TRUNCATE
                ? batch.firstIndex() >= header.firstIndex()
                : batch.firstIndex() == nextIndex;
    }

    private boolean applyTruncation(SegmentRecordHeader batch) {
        applyLostTruncations(batch.truncations(), 1);
        truncationSummary = batch.truncations();
        // This record truncates the log at some index, which proves that all earlier entries existed. Report any of
        // them that the scan has not found as corrupt.
        markCorrupt(batch.firstIndex() - 1, "lost before the truncation at position " + position);
        nextIndex = Math.max(nextIndex, batch.firstIndex());
        discardEntriesFrom(batch.firstIndex(), position + batch.recordBytes());
        advancePast(batch);
        endsWithTruncation = true;
        return true;
    }

    private void discardEntriesFrom(long from, long nextPosition) {
        index.truncateFrom(from, nextPosition);
        terms.removeIf(t -> t.firstIndex() >= from);
        memberships.removeIf(c -> c.index() >= from);
        CorruptRanges.truncateFrom(corruptRanges, from);
        CorruptRanges.truncateFrom(corruptRangesWithKnownTerms, from);
        CorruptRanges.truncateFrom(possiblyTornRanges, from);
        nextIndex = from;
    }

    private void advancePast(SegmentRecordHeader batch) {
        position += batch.recordBytes();
        nextIndex = batch.lastIndex() + 1;
        chainCrc = batch.crc();
        endsWithTruncation = false;
    }

    private void recordTermStart(long firstIndex, long term) {
        long last = terms.isEmpty()
                ? header.prevTerm()
                : terms.get(terms.size() - 1).term();
        if (term != last) {
            terms.add(new TermStart(firstIndex, term));
        }
    }

    private void markCorrupt(long toIndex, String detail) {
        markCorrupt(nextIndex, toIndex, detail);
    }

    private void markCorrupt(long fromIndex, long toIndex, String detail) {
        if (fromIndex <= toIndex) {
            corruptRanges.add(new CorruptRange(scanned.name(), fromIndex, toIndex, detail));
        }
    }

    private boolean scanEntriesRecord(SegmentRecordHeader batch) throws IOException {
        if (position + batch.recordBytes() <= verifyEntriesFromPosition && !batch.hasMembershipEntry()) {
            index.addIfIntervalReached(batch.firstIndex(), position);
            recordTermStart(batch.firstIndex(), batch.term());
            advancePast(batch);
            return true;
        }
        List<CorruptRange> bad = new ArrayList<>(0);
        List<IndexedMembership> found = new ArrayList<>(0);
        List<Long> frames = new ArrayList<>();
        boolean followed = verifyRecordBody(batch, bad, found, frames);
        boolean trailer = readTrailer(position + batch.trailerOffset()).isPresent();
        if (!bad.isEmpty()) {
            boolean synced = isKnownToBeFsynced(batch.recordBytes());
            if (!trailer && !synced) {
                return false; // A torn write.
            }
            if (!synced) {
                possiblyTornRanges.addAll(bad);
            }
            corruptRanges.addAll(bad);
            corruptRangesWithKnownTerms.addAll(bad);
        }
        // Add the record to the sparse index only after ruling out a torn write. New entries will overwrite a torn
        // write, which would leave wrong positions in the index.
        addToIndex(batch, frames);
        memberships.addAll(found);
        recordTermStart(batch.firstIndex(), batch.term());
        advancePast(batch);
        hasCorruptTrailer |= bad.isEmpty() && !trailer;
        if (!followed || !trailer) {
            // Index the next record's position explicitly, because a reader cannot scan forward across this damaged
            // record.
            index.addDiscontinuity(nextIndex, position);
        }
        return true;
    }

    /**
     * Verifies every entry of the record. Returns false if the entries could not be parsed to the end.
     *
     * @param bad receives the ranges of corrupt entries
     * @param found receives the memberships of the record's configuration entries
     * @param frames receives the file positions of the entries that were parsed
     */
    private boolean verifyRecordBody(
            SegmentRecordHeader batch, List<CorruptRange> bad, List<IndexedMembership> found, List<Long> frames)
            throws IOException {
        long bodyStart = position + SegmentRecordHeader.HEADER_BYTES;
        ByteBuffer bytes = readBuffer.bufferContaining(bodyStart, batch.bodyBytes());
        int start = readBuffer.offsetInBuffer(bodyStart);
        ByteBuffer body = bytes.duplicate().limit(start + batch.bodyBytes()).position(start);
        checksums.reset();
        long expected = batch.firstIndex();
        while (expected <= batch.lastIndex()) {
            int frame = body.position();
            LogEntry.DecodeResult decoded = LogEntry.decode(body);
            if (decoded instanceof LogEntry.DecodeResult.Complete whole
                    && whole.entry().index() == expected
                    && whole.entry().term() == batch.term()) {
                if (whole.entry().type() == EntryType.CONFIG) {
                    found.add(new IndexedMembership(
                            expected, Membership.decode(whole.entry().payload())));
                }
            } else if (decoded instanceof LogEntry.DecodeResult.BadPayload payload
                    && payload.index() == expected
                    && payload.term() == batch.term()) {
                bad.add(new CorruptRange(
                        scanned.name(),
                        expected,
                        expected,
                        "payload fails its checksum at position " + (bodyStart + frame - start)));
                body.position(frame + LogEntry.HEADER_BYTES + payload.payloadBytes());
            } else {
                bad.add(new CorruptRange(
                        scanned.name(),
                        expected,
                        batch.lastIndex(),
                        "entry header fails its checksum at position " + (bodyStart + frame - start)));
                return false;
            }
            checksums.add(bytes, frame, LogEntry.HEADER_BYTES);
            frames.add(bodyStart + frame - start);
            expected++;
        }
        if (bad.isEmpty() && (checksums.value() != batch.entryHeadersCrc() || body.hasRemaining())) {
            bad.add(new CorruptRange(
                    scanned.name(),
                    batch.firstIndex(),
                    batch.lastIndex(),
                    "entries of another record at position " + bodyStart));
            frames.clear();
            return false;
        }
        return true;
    }

    private void addToIndex(SegmentRecordHeader batch, List<Long> frames) {
        index.addIfIntervalReached(batch.firstIndex(), position);
        for (int i = 0; i < frames.size(); i++) {
            index.addIfIntervalReached(batch.firstIndex() + i, frames.get(i));
        }
    }

    /** Returns whether there is proof that at least some bytes after the current position were once durable. */
    private boolean isKnownToBeFsynced(long skipBytes) throws IOException {
        return proof.syncedPosition() > position
                || searchForIntactRecords(position + skipBytes).syncedPosition() > position;
    }

    private boolean onInvalidRecord() throws IOException {
        SearchResult behind = searchForIntactRecords(position);
        if (behind.invalidRecordTrailer().isPresent()) {
            SegmentRecordHeader.RecordTrailer trailer =
                    behind.invalidRecordTrailer().get();
            if (trailer.lastIndex() >= nextIndex) {
                recordTermStart(nextIndex, trailer.term());
                markCorrupt(trailer.lastIndex(), "record header is corrupt at position " + position);
                corruptRangesWithKnownTerms.add(corruptRanges.get(corruptRanges.size() - 1));
                if (behind.syncedPosition() <= position && proof.syncedPosition() <= position) {
                    possiblyTornRanges.add(corruptRanges.get(corruptRanges.size() - 1));
                }
                nextIndex = trailer.lastIndex() + 1;
                position += trailer.recordBytes();
                index.addDiscontinuity(nextIndex, position);
            } else {
                // The record with the corrupt header was a log truncation. Its intact trailer says where the log was
                // truncated.
                position += trailer.recordBytes();
                discardEntriesFrom(trailer.lastIndex() + 1, position);
                truncationSummary = truncationSummary.withTruncation(nextIndex);
                endsWithTruncation = true;
            }
            chainCrc = trailer.recordHeaderCrc();
            return true;
        }
        if (behind.firstHeader().isPresent()
                && (behind.syncedPosition() > position || proof.syncedPosition() > position)) {
            SegmentRecordHeader next = behind.firstHeader().get();
            applyLostTruncations(next.truncations(), next.kind() == SegmentRecordHeader.RecordKind.TRUNCATE ? 1 : 0);
            truncationSummary = next.truncations();
            long from = next.firstIndex();
            if (from > nextIndex) {
                markCorrupt(from - 1, "corrupt between positions " + position + " and " + behind.firstPosition());
                nextIndex = from;
                index.addDiscontinuity(from, behind.firstPosition());
            } else {
                discardEntriesFrom(from, behind.firstPosition());
            }
            position = behind.firstPosition();
            chainCrc = next.prevChainCrc();
            return true;
        }
        if (proof.syncedPosition() > position) {
            lastLostIndex = proof.lastIndex();
            applyLostTruncations(proof.truncationSummary(), 0);
            if (proof.lastIndex() < lastIndex()) {
                discardEntriesFrom(proof.lastIndex() + 1, position);
            }
        }
        return false;
    }

    /**
     * Handles a log truncation whose record in the file is unreadable. The argument {@code known} says how many
     * truncations the segment should contain. If the scan has seen fewer, it discards the entries that the missed
     * truncation may have removed.
     */
    private void applyLostTruncations(SegmentRecordHeader.TruncationSummary known, int seenNext) {
        if (known.count() - seenNext > truncationSummary.count() && known.lowestIndex() < nextIndex) {
            discardEntriesFrom(Math.max(known.lowestIndex(), header.firstIndex()), position);
        }
    }

    /**
     * The intact record headers and trailers found by searching past an invalid record.
     *
     * @param invalidRecordTrailer the trailer of the invalid record itself
     * @param firstHeader the first intact record header, which is at {@code firstPosition}
     * @param syncedPosition the file position before which everything had been fsynced, according to the headers found
     */
    private record SearchResult(
            Optional<SegmentRecordHeader.RecordTrailer> invalidRecordTrailer,
            Optional<SegmentRecordHeader> firstHeader,
            long firstPosition,
            long syncedPosition) {}

    /**
     * Searches the file from a position on for intact record headers and trailers. Message bytes cannot be mistaken for
     * them, because their checksums cover the file position and the segment's random ID. If an old record in a reused
     * file matches by chance, its low log index gives it away.
     */
    private SearchResult searchForIntactRecords(long from) throws IOException {
        Optional<SegmentRecordHeader.RecordTrailer> own = Optional.empty();
        Optional<SegmentRecordHeader> first = Optional.empty();
        long firstPosition = 0;
        long syncedTo = 0;
        long searchTo = Math.min(endPosition, Math.max(from, proof.syncedPosition())) + INTACT_RECORD_SEARCH_BYTES;
        for (long where = from; where < Math.min(endPosition, searchTo); ) {
            int length = (int) Math.min(ReadBuffer.BYTES, endPosition - where);
            ByteBuffer bytes = readBuffer.bufferContaining(where, length);
            int start = readBuffer.offsetInBuffer(where);
            int scanned = length == endPosition - where ? length : length - SegmentRecordHeader.HEADER_BYTES;
            for (int i = 0; i < scanned; i++) {
                byte b = bytes.get(start + i);
                if (b != (byte) (SegmentRecordHeader.HEADER_MAGIC >>> 24)
                        || i + SegmentRecordHeader.TRAILER_BYTES > length) {
                    continue;
                }
                long candidate = where + i;
                if (own.isEmpty()) {
                    own = SegmentRecordHeader.RecordTrailer.decode(
                                    bytes, start + i, checksums, header.epoch(), candidate)
                            .filter(t -> t.lastIndex() + 1 >= header.firstIndex())
                            .filter(t -> candidate + SegmentRecordHeader.TRAILER_BYTES - t.unpaddedBytes() == position);
                }
                if (candidate > position
                        && candidate % SegmentRecordHeader.SECTOR_BYTES == 0
                        && i + SegmentRecordHeader.HEADER_BYTES <= length) {
                    Optional<SegmentRecordHeader> head = SegmentRecordHeader.decode(
                                    bytes, start + i, checksums, header.epoch(), candidate)
                            .filter(h -> h.firstIndex() >= header.firstIndex());
                    if (head.isPresent()) {
                        searchTo = Math.max(searchTo, candidate + INTACT_RECORD_SEARCH_BYTES);
                        syncedTo = Math.max(syncedTo, candidate - head.get().unsyncedBytes());
                        if (first.isEmpty()) {
                            first = head;
                            firstPosition = candidate;
                        }
                        if (syncedTo > position) {
                            return new SearchResult(own, first, firstPosition, syncedTo);
                        }
                    }
                }
            }
            where += scanned;
        }
        return new SearchResult(own, first, firstPosition, syncedTo);
    }

    /** A read-ahead buffer that caches one range of the segment file during a scan. */
    private static final class ReadBuffer {

        static final int BYTES = 1 << 20;

        private final ScannedFile file;
        private final long endPosition;
        private ByteBuffer buffer;
        private long start;
        private int length;
        private int readAheadBytes = BYTES;

        ReadBuffer(ScannedFile file, long endPosition) {
            this.file = file;
            this.endPosition = endPosition;
            this.buffer = ByteBuffer.allocate((int) Math.min(BYTES, endPosition));
        }

        void readAheadBytes(int bytes) {
            readAheadBytes = bytes;
        }

        /**
         * Returns a buffer that contains {@code count} bytes of the file from the position on. {@link #offsetInBuffer} says
         * where they start in the buffer. The buffer is valid until the next call.
         */
        ByteBuffer bufferContaining(long position, int count) throws IOException {
            if (position < start || position + count > start + length) {
                if (count > buffer.capacity()) {
                    buffer = ByteBuffer.allocate(count);
                }
                buffer.clear().limit((int) Math.min(Math.max(count, readAheadBytes), endPosition - position));
                start = position;
                length = read(position);
                // If the file has shrunk, pad with zeros, which fail every checksum.
                while (length < count) {
                    buffer.put(length++, (byte) 0);
                }
                buffer.clear();
            }
            return buffer;
        }

        private int read(long position) throws IOException {
            try {
                return file.file().readFully(buffer, position);
            } catch (IOException e) {
                if (!file.fullyFsynced()) {
                    throw e;
                }
                int lost = BadPageReader.readSkippingBadPages(file.file(), buffer, position, e);
                log.error(
                        "pages of the log cannot be read file={} fromPosition={} bytes={} pages={}",
                        file.name(),
                        position,
                        buffer.limit(),
                        lost,
                        e);
                return buffer.limit();
            }
        }

        int offsetInBuffer(long position) {
            return (int) (position - start);
        }
    }
}
