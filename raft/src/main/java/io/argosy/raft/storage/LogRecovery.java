package io.argosy.raft.storage;

import io.argosy.raft.RaftStatus.CorruptRange;
import io.argosy.raft.core.RestoredRaftState.IndexedMembership;
import io.argosy.raft.core.RestoredRaftState.TermStart;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Rebuilds the log from the segment files at startup. All its writes can safely be repeated after a crash. */
final class LogRecovery {

    private static final Logger log = LoggerFactory.getLogger(LogRecovery.class);

    /**
     * At startup, this many of the log's newest durable bytes are fully verified. For older records, only the headers
     * are read.
     */
    private static final long VERIFIED_TAIL_BYTES = 64L << 20;

    private final SegmentedLog.LogDirectory logDirectory;
    private final Disk disk;
    private final Path directory;
    private final Optional<DurableLogEndMark> durableLogEnd;
    private final Optional<List<IndexedMembership>> storedMemberships;

    private final List<LogSegment> segments = new ArrayList<>();
    private final List<TermStart> terms = new ArrayList<>();
    private final List<IndexedMembership> memberships = new ArrayList<>();
    private final List<CorruptRange> corruptRanges = new ArrayList<>();
    private final List<CorruptRange> corruptRangesWithKnownTerms = new ArrayList<>();
    private final List<CorruptRange> possiblyTornRanges = new ArrayList<>();
    private final List<SegmentFile> staleSegments = new ArrayList<>();
    private long firstIndex;
    private long nextIndex;
    private boolean lastSegmentWritable;
    /**
     * A summary of the last readable segment recovered so far. If recovery has to start a new segment, the summary goes
     * into that segment's header to link it to its predecessor.
     */
    private SegmentHeader.PreviousSegment previousSegment = SegmentHeader.PreviousSegment.NONE;

    /**
     * Prepares to recover the log in the given directory.
     *
     * @param storedMemberships the newest memberships from the file that backs them up; empty if that file is unreadable
     */
    LogRecovery(
            SegmentedLog.LogDirectory logDirectory,
            Optional<DurableLogEndMark> durableLogEnd,
            Optional<List<IndexedMembership>> storedMemberships) {
        this.logDirectory = logDirectory;
        this.disk = logDirectory.disk();
        this.directory = logDirectory.directory();
        this.durableLogEnd = durableLogEnd;
        this.storedMemberships = storedMemberships;
    }

    /** The recovered state of the log. Appends continue at the end position of the last segment. */
    record RecoveredLog(
            List<LogSegment> segments,
            List<TermStart> terms,
            List<IndexedMembership> memberships,
            List<CorruptRange> corruptRanges,
            List<CorruptRange> corruptRangesWithKnownTerms,
            List<CorruptRange> possiblyTornRanges,
            long firstIndex,
            long lastIndex) {}

    /** A segment file found in the directory. The header is empty if both copies are unreadable. */
    private record SegmentFile(String name, long firstIndex, Optional<SegmentHeader> header) {}

    static TwoSlotFile openLogEndCheckpoint(SegmentedLog.LogDirectory files) throws IOException {
        Path path = files.directory().resolve(DurableLogEndMark.FILE_NAME);
        if (files.disk().exists(path)) {
            TwoSlotFile tail = TwoSlotFile.open(files.disk(), path, DurableLogEndMark.MAGIC, TwoSlotFile.SLOT_BYTES);
            if (tail.value().isPresent()) {
                // Write and fsync the checkpoint of how far the log is durable. The value just read may exist only in
                // the page cache, and recovery deletes segments based on it.
                tail.save(tail.value().get());
                return tail;
            }
            tail.close();
        }
        log.error("tail mark is missing or unreadable, the end of the log cannot be cross-checked file={}", path);
        TwoSlotFile tail = TwoSlotFile.create(files.disk(), path, DurableLogEndMark.MAGIC, TwoSlotFile.SLOT_BYTES);
        files.disk().syncDirectory(files.directory());
        return tail;
    }

    RecoveredLog run() throws IOException {
        List<SegmentFile> all = listSegmentFiles();
        firstIndex = durableLogEnd
                .map(DurableLogEndMark::firstIndex)
                .orElse(all.isEmpty() ? 1 : all.get(0).firstIndex());
        nextIndex = firstIndex;
        boolean truncated = false;
        for (int i = 0; i < all.size() && !truncated; i++) {
            truncated = recoverSegment(all, i);
            if (truncated) {
                staleSegments.addAll(all.subList(i + 1, all.size()));
            }
        }
        if (!truncated) {
            detectMissingTail();
        }
        restoreLostMemberships();
        if (!lastSegmentWritable) {
            createSegmentAfterLostTail();
        }
        // An earlier startup may have marked some corrupt entries as possible torn writes, which were perhaps never
        // fsynced. Keep that mark. Data written since then does not prove that those entries were ever durable.
        durableLogEnd.ifPresent(m -> corruptRanges.stream()
                .filter(d -> m.firstPossiblyTornIndex() != 0
                        && d.fromIndex() >= m.firstPossiblyTornIndex()
                        && d.toIndex() <= m.lastPossiblyTornIndex())
                .filter(d -> !possiblyTornRanges.contains(d))
                .forEach(possiblyTornRanges::add));
        corruptRanges.forEach(d -> log.error(
                "log entries corrupt file={} fromIndex={} toIndex={} detail={}",
                d.file(),
                d.fromIndex(),
                d.toIndex(),
                d.detail()));
        if (terms.isEmpty()) {
            terms.add(new TermStart(firstIndex - 1, 0));
        }
        return new RecoveredLog(
                segments,
                terms,
                memberships,
                corruptRanges,
                corruptRangesWithKnownTerms,
                possiblyTornRanges,
                firstIndex,
                nextIndex - 1);
    }

    /** Lists all segment files in order, and cleans up after an interrupted trim or segment creation. */
    private List<SegmentFile> listSegmentFiles() throws IOException {
        List<String> names = new ArrayList<>();
        boolean cleaned = false;
        for (String name : disk.list(directory)) {
            if (LogSegment.parseFirstIndex(name).isPresent()) {
                names.add(name);
            } else if (name.endsWith(LogSegment.SUFFIX + AtomicFile.TEMP_SUFFIX)
                    || name.endsWith(LogSegment.INDEX_SUFFIX + AtomicFile.TEMP_SUFFIX)) {
                disk.delete(directory.resolve(name));
                cleaned = true;
            }
        }
        Optional<ByteBuffer> rewrite = SegmentDurabilityRewriter.loadInterruptedRewrite(disk, directory);
        List<SegmentFile> result = new ArrayList<>();
        for (int i = 0; i < names.size(); i++) {
            long first = LogSegment.parseFirstIndex(names.get(i)).orElseThrow();
            boolean trimmed = durableLogEnd.isPresent()
                    && first < durableLogEnd.get().firstIndex()
                    && i + 1 < names.size()
                    && LogSegment.parseFirstIndex(names.get(i + 1)).orElseThrow()
                            <= durableLogEnd.get().firstIndex();
            if (trimmed) {
                disk.delete(directory.resolve(LogSegment.baseFileName(first) + LogSegment.INDEX_SUFFIX));
                disk.delete(directory.resolve(names.get(i)));
                cleaned = true;
                continue;
            }
            // Close each segment file after reading its header, because there may be more segments than the file
            // descriptor limit.
            try (Disk.DiskFile file = disk.open(directory.resolve(names.get(i)), false)) {
                Optional<SegmentHeader> header = SegmentHeader.read(file).filter(h -> h.firstIndex() == first);
                if (rewrite.isPresent() && header.isPresent()) {
                    SegmentDurabilityRewriter.resumeRewrite(
                            rewrite.get(), file, header.get().epoch());
                }
                result.add(new SegmentFile(names.get(i), first, header));
            }
        }
        if (disk.exists(directory.resolve(SegmentDurabilityRewriter.BACKUP_FILE))) {
            SegmentDurabilityRewriter.deleteBackup(disk, directory);
        }
        if (cleaned) {
            disk.syncDirectory(directory);
        }
        return result;
    }

    /**
     * Recovers the segment at the given position in the list. Returns true if the log was truncated in this segment,
     * and all later segment files are leftovers that must be deleted.
     */
    private boolean recoverSegment(List<SegmentFile> all, int at) throws IOException {
        SegmentFile candidate = all.get(at);
        Optional<SegmentFile> next = at + 1 < all.size() ? Optional.of(all.get(at + 1)) : Optional.empty();
        lastSegmentWritable = false;
        if (candidate.firstIndex() < nextIndex && !segments.isEmpty()) {
            throw new CorruptStoreException(
                    directory.resolve(candidate.name()) + " starts before the end of the preceding segment, "
                            + (nextIndex - 1) + ": files of two logs are mixed. Restore the directory.");
        }
        if (candidate.firstIndex() > nextIndex) {
            markCorrupt(candidate.name(), candidate.firstIndex() - 1, "segments are missing before this one");
        }
        if (candidate.header().isEmpty()) {
            previousSegment = SegmentHeader.PreviousSegment.NONE;
            if (next.isPresent()) {
                markCorrupt(candidate.name(), next.get().firstIndex() - 1, "segment header is unreadable");
            } else {
                long last = durableLogEnd.map(DurableLogEndMark::lastIndex).orElse(0L);
                markCorrupt(candidate.name(), Math.max(last, candidate.firstIndex()), "segment header is unreadable");
            }
            return false;
        }
        SegmentHeader header = candidate.header().get();
        recordPrevTerm(header);
        // A segment header has a copy of the membership that was in effect at the segment's start. Use that copy if the
        // original log entry is trimmed or corrupt. Without a membership, the replica could not ask its peers for
        // repairs.
        header.membership()
                .filter(c -> c.index() > lastMembershipIndex()
                        && isEntryTrimmedOrCorrupt(c.index())
                        && !isMembershipOutdated(c))
                .ifPresent(memberships::add);
        if (next.isPresent()) {
            Optional<SegmentIndexFile> index = loadSealedSegmentIndex(candidate, next.get());
            if (index.isPresent()) {
                recoverFromIndex(candidate, index.get());
                return false;
            }
        }
        return recoverByScan(candidate, next);
    }

    /**
     * Returns whether the entry at this index is trimmed or corrupt. If it held a membership, that membership must be
     * read from a segment header or the backup file instead.
     */
    private boolean isEntryTrimmedOrCorrupt(long index) {
        return index < firstIndex || CorruptRanges.covers(corruptRanges, index);
    }

    /**
     * Returns whether the Raft membership stored in a segment header is obsolete. That happens if the membership's log
     * entry was truncated after the header was written. It is detected by comparing with the backup file of the newest
     * memberships, which no longer lists a truncated membership.
     */
    private boolean isMembershipOutdated(IndexedMembership config) {
        List<IndexedMembership> newest = storedMemberships.orElse(List.of());
        return !newest.isEmpty() && config.index() > newest.get(0).index() && !newest.contains(config);
    }

    private long lastMembershipIndex() {
        return memberships.isEmpty()
                ? -1
                : memberships.get(memberships.size() - 1).index();
    }

    /**
     * Records the term of the entry before the segment, as stated in the segment's header. The stated term may be too
     * low if that entry was already corrupt when the segment was created.
     */
    private void recordPrevTerm(SegmentHeader header) {
        long before = header.firstIndex() - 1;
        if (terms.isEmpty()) {
            terms.add(new TermStart(before, header.prevTerm()));
            return;
        }
        boolean known = !CorruptRanges.covers(corruptRanges, before)
                || CorruptRanges.covers(corruptRangesWithKnownTerms, before);
        if (!known && header.prevTerm() > terms.get(terms.size() - 1).term()) {
            terms.add(new TermStart(before, header.prevTerm()));
        }
    }

    private Optional<SegmentIndexFile> loadSealedSegmentIndex(SegmentFile candidate, SegmentFile next)
            throws IOException {
        SegmentHeader header = candidate.header().orElseThrow();
        Optional<SegmentIndexFile> index = SegmentIndexFile.load(
                disk, directory.resolve(LogSegment.baseFileName(candidate.firstIndex()) + LogSegment.INDEX_SUFFIX));
        long sizeBytes;
        try (Disk.DiskFile file = disk.open(directory.resolve(candidate.name()), false)) {
            sizeBytes = file.sizeBytes();
        }
        return index.filter(i -> i.epoch() == header.epoch()
                && i.endPosition() <= sizeBytes
                && i.lastIndex() + 1 == next.firstIndex()
                && (header.isReplacement()
                        || next.header()
                                .map(h -> h.isReplacement()
                                        || (h.previousSegment().epoch() == i.epoch()
                                                && h.previousSegment().chainCrc() == i.chainCrc()))
                                .orElse(false)));
    }

    private void recoverFromIndex(SegmentFile candidate, SegmentIndexFile index) {
        LogSegment segment = buildRecoveredSegment(
                candidate,
                index.index(),
                index.endPosition(),
                index.lastIndex(),
                index.chainCrc(),
                index.truncationSummary());
        segments.add(segment);
        previousSegment = segment.summaryForNextSegmentHeader();
        addTerms(index.terms());
        memberships.addAll(index.memberships());
        nextIndex = index.lastIndex() + 1;
    }

    private void addTerms(List<TermStart> more) {
        for (TermStart start : more) {
            if (terms.get(terms.size() - 1).term() != start.term()) {
                terms.add(start);
            }
        }
    }

    private LogSegment buildRecoveredSegment(
            SegmentFile from,
            SegmentIndex index,
            long endPosition,
            long lastIndex,
            int chain,
            SegmentRecordHeader.TruncationSummary truncations) {
        LogSegment segment = new LogSegment(
                disk, directory.resolve(from.name()), from.header().orElseThrow(), index);
        segment.endPosition = endPosition;
        segment.lastIndex = lastIndex;
        segment.chainCrc = chain;
        segment.truncationSummary = truncations;
        return segment;
    }

    private boolean recoverByScan(SegmentFile candidate, Optional<SegmentFile> next) throws IOException {
        try (Disk.DiskFile file = disk.open(directory.resolve(candidate.name()), false)) {
            return recoverByScan(candidate, file, next);
        }
    }

    private boolean recoverByScan(SegmentFile candidate, Disk.DiskFile file, Optional<SegmentFile> next)
            throws IOException {
        SegmentHeader header = candidate.header().orElseThrow();
        long sizeBytes = file.sizeBytes();
        SegmentScanner.DurabilityProof proof = SegmentScanner.DurabilityProof.NONE;
        long bodiesFrom = 0;
        if (next.isPresent()) {
            // The next segment proves that this whole segment was durable, because a segment is created only after the
            // previous one is fsynced.
            proof = new SegmentScanner.DurabilityProof(
                    Long.MAX_VALUE,
                    next.get().firstIndex() - 1,
                    next.get()
                            .header()
                            .map(SegmentHeader::previousSegment)
                            .filter(b -> b.epoch() == header.epoch())
                            .map(SegmentHeader.PreviousSegment::truncations)
                            .orElse(SegmentRecordHeader.TruncationSummary.UNKNOWN));
        } else if (durableLogEnd.isPresent() && durableLogEnd.get().segmentEpoch() == header.epoch()) {
            proof = new SegmentScanner.DurabilityProof(
                    durableLogEnd.get().position(),
                    durableLogEnd.get().lastIndex(),
                    durableLogEnd.get().truncationSummary());
            bodiesFrom = durableLogEnd.get().position() - VERIFIED_TAIL_BYTES;
        }
        SegmentScanner scan = new SegmentScanner(
                        new SegmentScanner.ScannedFile(file, candidate.name()), header, proof, sizeBytes, bodiesFrom)
                .run();
        SegmentRecordHeader.TruncationSummary truncations =
                proof.truncationSummary().count() > scan.truncationSummary().count()
                        ? proof.truncationSummary()
                        : scan.truncationSummary();
        LogSegment segment = buildRecoveredSegment(
                candidate, scan.index, scan.position(), scan.lastIndex(), scan.chainCrc(), truncations);
        previousSegment = segment.summaryForNextSegmentHeader();
        segments.add(segment);
        addTerms(scan.terms);
        memberships.addAll(scan.memberships);
        corruptRanges.addAll(scan.corruptRanges);
        corruptRangesWithKnownTerms.addAll(scan.corruptRangesWithKnownTerms);
        possiblyTornRanges.addAll(scan.possiblyTornRanges);
        nextIndex = scan.lastIndex() + 1;
        // Detect a log truncation that a crash interrupted before it had deleted the next segment file. Each segment's
        // header stores how many truncation records its predecessor had at that time. If this segment ends with a
        // truncation record and now has more of them, the next segment is obsolete.
        boolean truncated = scan.endsWithTruncation()
                && next.flatMap(SegmentFile::header)
                        .map(h -> h.previousSegment().epoch() == header.epoch()
                                && h.previousSegment().truncations().count()
                                        < scan.truncationSummary().count())
                        .orElse(false);
        if (scan.lastLostIndex() >= nextIndex && !truncated) {
            markCorrupt(
                    candidate.name(), scan.lastLostIndex(), "the file ends too early, at position " + scan.position());
            return false;
        }
        if (next.isEmpty() || truncated) {
            lastSegmentWritable = true;
            // Cut off whatever follows the last valid record, so that it is never mistaken for records later. It can be
            // preallocated zeros, a torn write, or the old contents of a reused file.
            if (sizeBytes > scan.position()) {
                log.info(
                        "truncated data after the end of the log file={} position={} lastIndex={} bytes={}",
                        candidate.name(),
                        scan.position(),
                        scan.lastIndex(),
                        sizeBytes - scan.position());
                file.truncate(scan.position());
            }
            // Rewrite and fsync the records that are not yet proven to be durable, because they may exist only in the
            // page cache. The previous process may have died before its fsync, or a failed fsync may have marked
            // unwritten pages as clean.
            SegmentDurabilityRewriter.rewriteAndFsyncRange(
                    disk,
                    directory,
                    file,
                    header.epoch(),
                    Math.max(proof.syncedPosition(), SegmentHeader.BYTES),
                    scan.position());
        } else if (scan.corruptRanges.isEmpty()) {
            saveIndex(disk, directory, segment, terms, memberships);
        }
        return truncated;
    }

    private void markCorrupt(String file, long toIndex, String detail) {
        if (toIndex >= nextIndex) {
            corruptRanges.add(new CorruptRange(file, nextIndex, toIndex, detail));
            nextIndex = toIndex + 1;
        }
    }

    /**
     * Deletes the segment files that an interrupted log truncation left behind. The caller must first save a new
     * checkpoint of how far the log is durable ({@link DurableLogEndMark}), because the old checkpoint may refer to
     * those segments.
     */
    void deleteStaleSegments() throws IOException {
        // Delete from the end and fsync each deletion, so that a crash leaves no gap after the truncated segment.
        for (int i = staleSegments.size() - 1; i >= 0; i--) {
            SegmentFile leftover = staleSegments.get(i);
            log.info("segment deleted to complete an interrupted truncation file={}", leftover.name());
            disk.delete(directory.resolve(LogSegment.baseFileName(leftover.firstIndex()) + LogSegment.INDEX_SUFFIX));
            disk.delete(directory.resolve(leftover.name()));
            disk.syncDirectory(directory);
        }
    }

    /**
     * Detects that segment files are missing from the end of the log, and records their entries as lost. A checkpoint
     * file says up to which segment the log was durable, so that segment must exist.
     */
    private void detectMissingTail() {
        if (durableLogEnd.isEmpty()) {
            return;
        }
        DurableLogEndMark tail = durableLogEnd.get();
        boolean there = segments.stream().anyMatch(s -> s.header.epoch() == tail.segmentEpoch());
        if (!there && tail.lastIndex() >= nextIndex) {
            lastSegmentWritable = false;
            markCorrupt(
                    LogSegment.baseFileName(tail.segmentFirstIndex()) + LogSegment.SUFFIX,
                    tail.lastIndex(),
                    "the last segment is missing");
        }
    }

    /**
     * Restores the memberships whose log entries are corrupt or missing. They are read from the membership backup file,
     * because a segment header may not have them.
     */
    private void restoreLostMemberships() throws IOException {
        if (storedMemberships.isEmpty() && !corruptRanges.isEmpty()) {
            throw MembershipFile.unreadableError(directory);
        }
        for (IndexedMembership config : storedMemberships.orElse(List.of())) {
            boolean known = memberships.stream().anyMatch(c -> c.index() == config.index());
            if (!known && isEntryTrimmedOrCorrupt(config.index()) && config.index() < nextIndex) {
                memberships.add(config);
            }
        }
        memberships.sort(Comparator.comparingLong(IndexedMembership::index));
        memberships.retainAll(membershipsInEffectFrom(firstIndex, memberships));
    }

    /**
     * Creates a new segment for future appends. Needed when the log's last segment file is missing, unreadable or too
     * short, and so cannot be appended to.
     */
    private void createSegmentAfterLostTail() throws IOException {
        long term = terms.isEmpty() ? 0 : terms.get(terms.size() - 1).term();
        if (durableLogEnd.isPresent() && durableLogEnd.get().lastIndex() == nextIndex - 1) {
            term = durableLogEnd.get().lastTerm();
        }
        Optional<IndexedMembership> config =
                memberships.isEmpty() ? Optional.empty() : Optional.of(memberships.get(memberships.size() - 1));
        LogSegment segment = newSegment(logDirectory, nextIndex, term, previousSegment, config);
        segments.add(segment);
        if (terms.isEmpty()) {
            terms.add(new TermStart(nextIndex - 1, term)); // A guess, because the real term is lost.
        } else if (terms.get(terms.size() - 1).term() != term) {
            terms.add(new TermStart(nextIndex - 1, term));
        }
    }

    // Helpers shared with SegmentedLog.

    /** Creates an empty segment. The file gets its final name only after its header is durable. */
    static LogSegment newSegment(
            SegmentedLog.LogDirectory files,
            long firstIndex,
            long prevTerm,
            SegmentHeader.PreviousSegment before,
            Optional<IndexedMembership> config)
            throws IOException {
        SegmentHeader header =
                new SegmentHeader(files.segmentEpochGenerator().getAsLong(), firstIndex, prevTerm, before, config);
        String name = LogSegment.baseFileName(firstIndex) + LogSegment.SUFFIX;
        ByteBuffer bytes = header.encode();
        if (!files.spares().reuseSpare(name, bytes)) {
            AtomicFile.replace(files.disk(), files.directory(), name, bytes);
        }
        Path path = files.directory().resolve(name);
        SegmentIndex index = new SegmentIndex();
        index.add(firstIndex, SegmentHeader.BYTES);
        LogSegment segment = new LogSegment(files.disk(), path, header, index);
        segment.endPosition = SegmentHeader.BYTES;
        segment.lastIndex = firstIndex - 1;
        segment.chainCrc = before.chainCrc();
        return segment;
    }

    /**
     * Writes a sealed segment's index file. A full disk is tolerated, because a segment without an index is scanned.
     */
    static void saveIndex(
            Disk disk, Path directory, LogSegment segment, List<TermStart> terms, List<IndexedMembership> memberships)
            throws IOException {
        SegmentIndexFile index = new SegmentIndexFile(
                segment.header.epoch(),
                segment.lastIndex,
                segment.endPosition,
                segment.chainCrc,
                segment.truncationSummary,
                terms.stream()
                        .filter(t -> t.firstIndex() >= segment.firstIndex() && t.firstIndex() <= segment.lastIndex)
                        .toList(),
                memberships.stream()
                        .filter(c -> c.index() >= segment.firstIndex() && c.index() <= segment.lastIndex)
                        .toList(),
                segment.index);
        try {
            AtomicFile.replace(disk, directory, segment.indexFileName(), index.encode());
        } catch (DiskFullException e) {
            log.warn("no space for the index of a segment, the next start will be slower file={}", segment.fileName());
        }
    }

    /** Returns the membership in effect before the index, followed by all later memberships. */
    static List<IndexedMembership> membershipsInEffectFrom(long index, List<IndexedMembership> all) {
        List<IndexedMembership> result = new ArrayList<>();
        membershipBefore(index, all).ifPresent(result::add);
        all.stream().filter(c -> c.index() >= index).forEach(result::add);
        return List.copyOf(result);
    }

    static Optional<IndexedMembership> membershipBefore(long index, List<IndexedMembership> all) {
        return all.stream().filter(c -> c.index() < index).reduce((older, newer) -> newer);
    }
}
