package io.argosy.raft.storage;

import io.argosy.raft.EntryType;
import io.argosy.raft.LogEntry;
import io.argosy.raft.Membership;
import io.argosy.raft.OpenFileRange;
import io.argosy.raft.RaftNode.CorruptEntryException;
import io.argosy.raft.RaftNode.TrimmedException;
import io.argosy.raft.RaftStatus.CorruptRange;
import io.argosy.raft.SegmentSummary;
import io.argosy.raft.VerifiedBytes;
import io.argosy.raft.core.IndexRange;
import io.argosy.raft.core.RestoredRaftState.IndexedMembership;
import io.argosy.raft.core.RestoredRaftState.TermStart;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The {@link RaftLog}, stored as a sequence of segment files.
 *
 * <p>The writer thread owns all non-volatile fields. Readers use the volatile copy-on-write lists and the synchronized
 * {@link SegmentIndex}. A reader that races with a truncation sees {@link #truncationCount} change, and retries.
 *
 * <p>Segments are never modified in place, except that a torn tail is cut off. A truncation only appends a marker
 * record.
 *
 * <p>A file is deleted only after its removal is durably recorded, in the checkpoint file ({@link DurableLogEndMark})
 * or by a truncation marker. A missing file therefore means corruption, and an unexpected file can be deleted.
 */
final class SegmentedLog implements RaftLog {

    private static final Logger log = LoggerFactory.getLogger(SegmentedLog.class);

    /** The maximum bytes written between two fsyncs, because each record header stores this count in 31 bits. */
    private static final int UNSYNCED_BYTES_MAX = 1 << 30;

    /**
     * Limits the heap for the exact positions of large entries in sealed segments ({@link SegmentIndex}) to about 10 MiB.
     * That covers the newest 4 GiB or more, which are the most likely to be read from the page cache.
     */
    private static final int ADDITIONAL_INDEX_POINTS_MAX = 1 << 19;

    private final Disk disk;
    private final Path directory;
    private final long segmentBytes;
    private final LongSupplier segmentEpochGenerator;
    private final SpareSegmentPool spares;
    private final TwoSlotFile logEndCheckpointFile;
    private final MembershipFile memberships;
    private final Checksums checksums = new Checksums();
    private final ByteBuffer zeroBuffer;
    private final LogCorruptionTracker corruption;
    private final OpenSegmentLimiter openSegments = new OpenSegmentLimiter();

    private volatile List<LogSegment> segments = List.of();
    /** Returns the size of the segments without visiting each, because every status request needs it. */
    private volatile LongSupplier size = () -> 0;

    private volatile List<TermStart> terms = List.of();
    private volatile List<IndexedMembership> configs = List.of();
    private volatile long firstIndex = 1;
    private volatile long lastIndex;
    private volatile long truncationCount;
    private volatile SegmentPreallocator preallocator;
    /** The latest checkpoint of how far the log is durable. The copy on disk may be older. */
    private volatile DurableLogEndMark durableLogEnd;

    private volatile boolean logEndCheckpointSaved;
    private volatile Optional<IOException> failure = Optional.empty();
    private volatile Runnable onSynced = () -> {};
    private volatile Runnable onFailed = () -> {};

    private final SegmentRecordWriter writer;

    private SegmentedLog(
            LogDirectory files,
            LogRecovery.RecoveredLog found,
            TwoSlotFile logEndCheckpointFile,
            MembershipFile memberships)
            throws IOException {
        this.disk = files.disk();
        this.directory = files.directory();
        this.segmentBytes = files.segmentBytes();
        this.segmentEpochGenerator = files.segmentEpochGenerator();
        this.spares = files.spares();
        this.logEndCheckpointFile = logEndCheckpointFile;
        this.memberships = memberships;
        this.zeroBuffer = SegmentPreallocator.newZeroBuffer(segmentBytes);
        setSegments(found.segments());
        this.terms = List.copyOf(found.terms());
        this.configs = List.copyOf(found.memberships());
        this.corruption = new LogCorruptionTracker(found);
        this.firstIndex = found.firstIndex();
        this.lastIndex = found.lastIndex();
        LogSegment active = activeSegment();
        acquireToWrite(active);
        this.preallocator = newPreallocator(active);
        this.writer = new SegmentRecordWriter(active, preallocator);
        this.durableLogEnd = currentLogEndCheckpoint();
    }

    /** The directory, settings and spare files from which segments are created. */
    record LogDirectory(
            Disk disk,
            Path directory,
            long segmentBytes,
            LongSupplier segmentEpochGenerator,
            SpareSegmentPool spares) {}

    /** Creates an empty log. The caller must ensure that no log exists. */
    static SegmentedLog create(LogDirectory files) throws IOException {
        return createAfter(files, 0, 0, SegmentHeader.PreviousSegment.NONE, Optional.empty());
    }

    /**
     * Creates an empty log that starts after an index, replacing any log files in the directory. This is not atomic,
     * and must be repeated after a crash.
     *
     * @param term the term of the entry at the index
     * @param config the membership in effect at the index
     */
    static SegmentedLog createAfter(
            LogDirectory files,
            long index,
            long term,
            SegmentHeader.PreviousSegment before,
            Optional<IndexedMembership> config)
            throws IOException {
        for (String name : files.disk().list(files.directory())) {
            if (LogSegment.parseFirstIndex(name).isPresent() || name.endsWith(LogSegment.INDEX_SUFFIX)) {
                files.disk().delete(files.directory().resolve(name));
            }
        }
        TwoSlotFile tail = TwoSlotFile.create(
                files.disk(),
                files.directory().resolve(DurableLogEndMark.FILE_NAME),
                DurableLogEndMark.MAGIC,
                TwoSlotFile.SLOT_BYTES);
        List<IndexedMembership> configs = config.map(List::of).orElse(List.of());
        MembershipFile memberships = MembershipFile.create(files.disk(), files.directory(), configs);
        LogSegment first = LogRecovery.newSegment(files, index + 1, term, before, config);
        SegmentedLog result = new SegmentedLog(
                files,
                new LogRecovery.RecoveredLog(
                        List.of(first),
                        List.of(new TermStart(index, term)),
                        configs,
                        List.of(),
                        List.of(),
                        List.of(),
                        index + 1,
                        index),
                tail,
                memberships);
        result.saveLogEndCheckpoint();
        return result;
    }

    /**
     * Opens and recovers the log, discarding torn writes and recording corruption.
     *
     * @param kept the snapshot that is being installed, if its installation preserves the existing log
     */
    static SegmentedLog open(LogDirectory files, Optional<SnapshotManifest> kept) throws IOException {
        TwoSlotFile tail = LogRecovery.openLogEndCheckpoint(files);
        Optional<DurableLogEndMark> mark = tail.value().flatMap(DurableLogEndMark::decode);
        Optional<MembershipFile> memberships = MembershipFile.open(files.disk(), files.directory());
        if (memberships.isPresent() && kept.isPresent()) {
            memberships.get().mergeSnapshotMembership(kept.get());
        }
        LogRecovery recovery = new LogRecovery(files, mark, memberships.map(MembershipFile::newestMemberships));
        LogRecovery.RecoveredLog found = recovery.run();
        SegmentedLog result = new SegmentedLog(
                files,
                found,
                tail,
                memberships.isPresent()
                        ? memberships.get()
                        : MembershipFile.rebuild(files.disk(), files.directory(), found.memberships()));
        kept.filter(snapshot -> snapshot.index() <= result.lastIndex)
                .ifPresent(
                        snapshot -> result.configs = MembershipFile.withSnapshotMembership(result.configs, snapshot));
        result.saveLogEndCheckpoint();
        recovery.deleteStaleSegments();
        return result;
    }

    private SegmentPreallocator newPreallocator(LogSegment active) throws IOException {
        return new SegmentPreallocator(
                disk.open(active.path, false), active.endPosition, active.file().sizeBytes(), segmentBytes);
    }

    private void setSegments(List<LogSegment> all) {
        LogSegment active = all.get(all.size() - 1);
        long sealedBytes = all.subList(0, all.size() - 1).stream()
                .mapToLong(segment -> segment.endPosition)
                .sum();
        segments = List.copyOf(all);
        size = () -> sealedBytes + active.endPosition;
    }

    private LogSegment activeSegment() {
        List<LogSegment> all = segments;
        return all.get(all.size() - 1);
    }

    @Override
    public long firstIndex() {
        return firstIndex;
    }

    @Override
    public long lastIndex() {
        return lastIndex;
    }

    @Override
    public List<TermStart> terms() {
        return terms;
    }

    /**
     * Adds a snapshot's membership to the log's membership history, and saves it. This is safe because the entries up
     * to the snapshot's index are committed and cannot be truncated.
     */
    void mergeMembership(SnapshotManifest snapshot) throws IOException {
        configs = MembershipFile.withSnapshotMembership(configs, snapshot);
        saveMembershipFile();
    }

    /** Adds the initial membership to the history if log entry 1, which normally supplies it, is corrupt. */
    void addInitialMembership(Membership founding) {
        List<IndexedMembership> known = configs;
        if (firstIndex == 1 && lastIndex > 0 && (known.isEmpty() || known.get(0).index() > 1)) {
            List<IndexedMembership> all = new ArrayList<>(known);
            all.add(0, new IndexedMembership(1, founding));
            configs = List.copyOf(all);
        }
    }

    @Override
    public List<IndexedMembership> memberships() {
        return configs;
    }

    @Override
    public long firstIndexOfSegmentContaining(long index) {
        List<LogSegment> all = segments;
        return Math.max(firstIndex, all.get(findSegment(all, index)).firstIndex());
    }

    @Override
    public List<SegmentSummary> segments() {
        return segments.stream()
                .map(segment -> new SegmentSummary(segment.firstIndex(), segment.lastIndex, segment.endPosition))
                .toList();
    }

    @Override
    public List<CorruptRange> corruptRanges() {
        return corruption.corruptRanges();
    }

    @Override
    public long sizeBytes() {
        return size.getAsLong();
    }

    @Override
    public void limitSpareSegments(long bytesMax) {
        spares.setBytesMax(bytesMax);
    }

    @Override
    public long spareSegmentBytes() {
        return spares.sizeBytes();
    }

    // Writing

    @Override
    public void allowDirectIo(boolean allowed) {
        writer.allowDirectIo(allowed);
    }

    @Override
    public void append(List<LogEntry> entries) throws IOException {
        requireHealthy();
        if (entries.isEmpty()) {
            return;
        }
        requireConsecutive(entries);
        long total = SegmentRecordWriter.bytesOf(entries);
        if (writer.position() > SegmentHeader.BYTES
                && writer.position() + total > segmentBytes
                && activeSegment().lastIndex >= activeSegment().firstIndex()) {
            roll();
        } else if (writer.unsyncedBytes() + total > UNSYNCED_BYTES_MAX) {
            sync();
        }
        try {
            writer.write(entries);
        } catch (DiskFullException e) {
            rollBackWrite();
            throw e;
        } catch (IOException e) {
            throw recordFatalIoError(e);
        }
        publishAppendedEntries(entries);
        saveMembershipFile();
    }

    /**
     * Saves the newest memberships to their backup file. Called after every membership change, before the change's log
     * entry is acknowledged.
     */
    void saveMembershipFile() throws IOException {
        try {
            memberships.save(configs);
        } catch (IOException e) {
            throw recordFatalIoError(e);
        }
    }

    private void requireConsecutive(List<LogEntry> entries) {
        long next = lastIndex + 1;
        for (LogEntry entry : entries) {
            if (entry.index() != next++) {
                throw new IllegalArgumentException("index " + entry.index() + " after " + (next - 2));
            }
        }
    }

    private void rollBackWrite() throws IOException {
        try {
            writer.rollBack();
        } catch (IOException e) {
            throw recordFatalIoError(e);
        }
    }

    private void publishAppendedEntries(List<LogEntry> entries) {
        for (LogEntry entry : entries) {
            if (entry.term() != lastTerm()) {
                terms = copyAndAdd(terms, new TermStart(entry.index(), entry.term()));
            }
            if (entry.type() == EntryType.CONFIG) {
                configs = copyAndAdd(configs, new IndexedMembership(entry.index(), Membership.decode(entry.payload())));
            }
        }
        long last = entries.get(entries.size() - 1).index();
        writer.publishToReaders(last);
        lastIndex = last;
    }

    private long lastTerm() {
        List<TermStart> all = terms;
        return all.get(all.size() - 1).term();
    }

    private static <T> List<T> copyAndAdd(List<T> list, T more) {
        List<T> result = new ArrayList<>(list);
        result.add(more);
        return List.copyOf(result);
    }

    @Override
    public void sync() throws IOException {
        requireHealthy();
        try {
            activeSegment().file().force();
        } catch (IOException e) {
            throw recordFatalIoError(e);
        }
        writer.onSynced();
        durableLogEnd = currentLogEndCheckpoint();
        logEndCheckpointSaved = false;
        onSynced.run();
    }

    private DurableLogEndMark currentLogEndCheckpoint() {
        LogSegment active = activeSegment();
        return new DurableLogEndMark(
                firstIndex,
                active.firstIndex(),
                active.header.epoch(),
                writer.syncedPosition(),
                lastIndex,
                lastTerm(),
                active.truncationSummary,
                corruption.firstPossiblyTornIndex(),
                corruption.lastPossiblyTornIndex());
    }

    /** Sets the listener that is called on the writer thread after each sync. */
    void onSynced(Runnable listener) {
        onSynced = listener;
    }

    /**
     * Saves and fsyncs the checkpoint that records how far the log is durable. Takes a lock, because both the writer
     * thread and the background maintenance thread call this method.
     */
    void saveLogEndCheckpoint() throws IOException {
        synchronized (logEndCheckpointFile) {
            // Set the "saved" flag before reading the checkpoint to save. If the log is fsynced concurrently, that
            // clears the flag again, so the newer checkpoint is saved next time.
            logEndCheckpointSaved = true;
            logEndCheckpointFile.save(durableLogEnd.encode());
        }
    }

    /**
     * Saves the checkpoint of how far the log is durable, into both copies that the checkpoint file keeps.
     * {@link #saveLogEndCheckpoint} overwrites only one, which is not enough after a truncation. If recovery fell back to the older
     * copy, it would expect entries that no longer exist.
     */
    private void saveCheckpointToBothSlots() throws IOException {
        synchronized (logEndCheckpointFile) {
            logEndCheckpointSaved = true;
            logEndCheckpointFile.saveToBothSlots(durableLogEnd.encode());
        }
    }

    /**
     * Returns whether the checkpoint file, which records how far the log is durable, has been saved since the log's
     * last fsync.
     */
    boolean logEndCheckpointSaved() {
        return logEndCheckpointSaved;
    }

    /**
     * Runs one step of background disk maintenance: preallocates space in the active segment, and shrinks or deletes a
     * trimmed segment file that is not needed for reuse. Returns false if there is nothing to do. Only one thread may call
     * this.
     */
    boolean preallocateAndShrinkSpares() throws IOException {
        long usableBytes = disk.usableBytes(directory);
        boolean cut =
                spares.deleteDiscardedFile() || spares.shrinkSurplusFile(segments.size(), sizeBytes(), usableBytes);
        return preallocator.preallocateNextChunk(zeroBuffer, usableBytes) || cut;
    }

    @Override
    public void rollSegment() throws IOException {
        requireHealthy();
        if (activeSegment().lastIndex >= activeSegment().firstIndex()) {
            roll();
        }
    }

    private void roll() throws IOException {
        sync();
        LogSegment sealed = activeSegment();
        LogSegment next;
        try {
            next = LogRecovery.newSegment(
                    logDirectory(), lastIndex + 1, lastTerm(), sealed.summaryForNextSegmentHeader(), lastMembership());
        } catch (DiskFullException e) {
            throw e;
        } catch (IOException e) {
            throw recordFatalIoError(e);
        }
        try {
            preallocator.close();
            sealed.file().truncate(writer.position());
            setSegmentsAndActivateLast(copyAndAdd(segments, next));
            saveIndex(sealed);
        } catch (IOException e) {
            throw recordFatalIoError(e);
        }
        SegmentIndex.thinOutOldest(
                segments.stream().map(segment -> segment.index).toList(), ADDITIONAL_INDEX_POINTS_MAX);
        log.info(
                "segment sealed file={} firstIndex={} lastIndex={}", sealed.fileName(), sealed.firstIndex(), lastIndex);
    }

    private LogDirectory logDirectory() {
        return new LogDirectory(disk, directory, segmentBytes, segmentEpochGenerator, spares);
    }

    private Optional<IndexedMembership> lastMembership() {
        List<IndexedMembership> all = configs;
        return all.isEmpty() ? Optional.empty() : Optional.of(all.get(all.size() - 1));
    }

    /** Replaces the segment list, and makes its last segment the active one. */
    private void setSegmentsAndActivateLast(List<LogSegment> all) throws IOException {
        LogSegment before = activeSegment();
        LogSegment active = all.get(all.size() - 1);
        acquireToWrite(active);
        setSegments(all);
        before.release();
        before.closeIfIdle(); // Close the old segment's file. Its recent entries are cached in memory.
        preallocator = newPreallocator(active);
        writer.switchToSegment(active, preallocator);
    }

    private static void acquireToWrite(LogSegment segment) throws IOException {
        if (!segment.acquire()) {
            throw new IOException("the active segment file of the log is missing: " + segment.path);
        }
    }

    /**
     * Takes a reference to a segment, which keeps its file open for reading. Returns false if the segment was removed
     * from the log or its file is missing. A missing file is also reported as corruption.
     */
    private boolean acquire(LogSegment segment) throws IOException {
        long before = truncationCount;
        if (segment.acquire()) {
            openSegments.recordUse(segment, segments);
            return true;
        }
        // Check for the file first and the segment list second. A concurrent trim updates the list before it deletes
        // the file, so it is not mistaken for a lost file.
        if (!disk.exists(segment.path) && segments.contains(segment)) {
            CorruptRange missing = new CorruptRange(
                    segment.fileName(), segment.firstIndex(), segment.lastIndex, "the file is missing");
            runUnlessTruncated(before, () -> corruption.reportCorruption(missing, this::firstIndex));
        }
        return false;
    }

    private void saveIndex(LogSegment segment) throws IOException {
        if (corruption.hasCorruption(segment)) {
            // Write no index file for a corrupt segment, so that the next startup scans it and finds the corruption
            // again.
            return;
        }
        LogRecovery.saveIndex(disk, directory, segment, terms, configs);
    }

    // Truncating and trimming

    @Override
    public void truncateFrom(long index) throws IOException {
        truncateFrom(index, termAt(index - 1));
    }

    @Override
    public void truncateFrom(long index, long prevTerm) throws IOException {
        requireHealthy();
        if (index > lastIndex) {
            return;
        }
        if (index < firstIndex) {
            throw new IllegalArgumentException("truncate from " + index + ", the log starts at " + firstIndex);
        }
        if (writer.unsyncedBytes() > 0) {
            sync();
        }
        List<LogSegment> all = segments;
        int kept = findSegment(all, index);
        try {
            if (index < all.get(kept).firstIndex()) {
                truncateIntoNewSegment(index, prevTerm);
            } else {
                acquireToWrite(all.get(kept));
                try {
                    truncate(all, kept, index);
                } finally {
                    all.get(kept).release();
                }
            }
        } catch (DiskFullException e) {
            throw e;
        } catch (IOException e) {
            throw recordFatalIoError(e);
        }
        saveMembershipFile();
    }

    private void truncate(List<LogSegment> all, int kept, long index) throws IOException {
        LogSegment segment = all.get(kept);
        boolean reopened = kept < all.size() - 1;
        if (reopened) {
            disk.delete(directory.resolve(segment.indexFileName()));
            disk.syncDirectory(directory);
        }
        if (reopened && !isNextContiguous(segment, all.get(kept + 1))) {
            deleteSegmentsNewestFirst(segment.firstIndex() + 1);
        }
        int recordChain = writeTruncation(segment, index, reopened);
        long nextPosition = segment.endPosition + SegmentRecordHeader.SECTOR_BYTES;

        incrementTruncationCount();
        lastIndex = index - 1;
        segment.index.truncateFrom(index, nextPosition);
        segment.endPosition = nextPosition;
        segment.lastIndex = index - 1;
        segment.chainCrc = recordChain;
        segment.truncationSummary = segment.truncationSummary.withTruncation(index);
        terms = terms.stream().filter(t -> t.firstIndex() < index).toList();
        configs = configs.stream().filter(c -> c.index() < index).toList();
        corruption.clearCorruptionFrom(index);
        if (reopened) {
            preallocator.close();
            setSegmentsAndActivateLast(all.subList(0, kept + 1));
        } else {
            writer.seekToEnd();
        }
        incrementTruncationCount();
        // Save the checkpoint of the log's durable end before deleting files, so that it never refers to a missing
        // segment.
        durableLogEnd = currentLogEndCheckpoint();
        saveCheckpointToBothSlots();
        deleteSegmentsNewestFirst(segment.firstIndex() + 1);
        for (LogSegment gone : all.subList(kept + 1, all.size())) {
            gone.releaseLogReference();
        }
    }

    /**
     * Returns whether {@code next} directly follows {@code segment}, with no segment file missing between them.
     *
     * <p>This matters when the log is truncated inside {@code segment}, which appends a truncation record to it. After
     * a crash, that record tells recovery that a directly following segment is obsolete. Across a gap it does not, so
     * the caller must delete the later segment files before writing the record (compare {@link #truncateIntoNewSegment}).
     */
    private static boolean isNextContiguous(LogSegment segment, LogSegment next) {
        return next.header.previousSegment().epoch() == segment.header.epoch()
                || next.firstIndex() == segment.lastIndex + 1;
    }

    /**
     * Truncates the log at an index whose segment file is missing, so that there is no file to hold the truncation
     * record. Deletes all later segments and starts a new segment at the index. If the process crashes before the log's
     * new end is saved, the log keeps its old length and the deleted entries are reported as corrupt.
     */
    private void truncateIntoNewSegment(long index, long prevTerm) throws IOException {
        List<LogSegment> all = segments;
        disk.delete(directory.resolve(LogSegment.baseFileName(index) + LogSegment.INDEX_SUFFIX));
        LogSegment next = LogRecovery.newSegment(
                logDirectory(), index, prevTerm, SegmentHeader.PreviousSegment.NONE, membershipBefore(index));
        preallocator.close();
        deleteSegmentsNewestFirst(index + 1);

        incrementTruncationCount();
        lastIndex = index - 1;
        terms = List.of(new TermStart(index - 1, prevTerm));
        configs = configs.stream().filter(c -> c.index() < index).toList();
        corruption.clearCorruptionFrom(index);
        setSegmentsAndActivateLast(List.of(next));
        incrementTruncationCount();
        durableLogEnd = currentLogEndCheckpoint();
        saveCheckpointToBothSlots();
        for (LogSegment gone : all) {
            gone.releaseLogReference();
        }
        log.warn("the file to truncate is missing, the log continues in a new file index={}", index);
    }

    /**
     * Deletes the segment files that start at or after the index. Deletes the newest first and fsyncs the directory
     * each time, so that a crash leaves no gap in the log.
     */
    private void deleteSegmentsNewestFirst(long fromIndex) throws IOException {
        List<Long> left = listSegmentStarts(fromIndex, Long.MAX_VALUE);
        for (int i = left.size() - 1; i >= 0; i--) {
            deleteSegmentAndIndexFiles(left.get(i));
            disk.syncDirectory(directory);
        }
    }

    /**
     * Returns the first log index of each segment file that starts within the range, in ascending order. Lists the
     * directory, so unreadable files are included.
     */
    private List<Long> listSegmentStarts(long fromIndex, long toIndex) throws IOException {
        List<Long> firsts = new ArrayList<>();
        for (String name : disk.list(directory)) {
            LogSegment.parseFirstIndex(name)
                    .filter(first -> first >= fromIndex && first <= toIndex)
                    .ifPresent(firsts::add);
        }
        firsts.sort(Comparator.naturalOrder());
        return firsts;
    }

    private void deleteSegmentAndIndexFiles(long first) throws IOException {
        disk.delete(directory.resolve(LogSegment.baseFileName(first) + LogSegment.INDEX_SUFFIX));
        disk.delete(directory.resolve(LogSegment.baseFileName(first) + LogSegment.SUFFIX));
    }

    private int writeTruncation(LogSegment segment, long index, boolean reopened) throws IOException {
        long at = segment.endPosition;
        if (!reopened) {
            preallocator.beforeWrite(at + SegmentRecordHeader.SECTOR_BYTES);
        }
        long term = termAt(index - 1);
        ByteBuffer record = ByteBuffer.allocate(SegmentRecordHeader.SECTOR_BYTES);
        int crc = new SegmentRecordHeader(
                        SegmentRecordHeader.RecordKind.TRUNCATE,
                        false,
                        0,
                        0,
                        index,
                        term,
                        segment.chainCrc,
                        0,
                        0,
                        segment.truncationSummary.withTruncation(index),
                        0)
                .encode(record, 0, checksums, segment.header.epoch(), at);
        SegmentRecordHeader.encodeTrailer(
                record,
                SegmentRecordHeader.HEADER_BYTES,
                checksums,
                segment.header.epoch(),
                at + SegmentRecordHeader.HEADER_BYTES,
                SegmentRecordHeader.OVERHEAD_BYTES,
                index - 1,
                term,
                crc);
        try {
            segment.file().write(new ByteBuffer[] {record}, 1, at);
        } catch (DiskFullException e) {
            if (!reopened) {
                preallocator.beforeTruncate(at);
            }
            segment.file().truncate(at);
            throw e;
        }
        segment.file().force();
        return crc;
    }

    /** Returns the term of the entry at the index, which must be at least {@code firstIndex() - 1}. Thread-safe. */
    long termAt(long index) {
        return termAt(index, terms);
    }

    static long termAt(long index, List<TermStart> all) {
        long term = all.get(0).term();
        for (TermStart start : all) {
            if (start.firstIndex() <= index) {
                term = start.term();
            }
        }
        return term;
    }

    static int findSegment(List<LogSegment> all, long index) {
        int low = 0;
        for (int i = 1; i < all.size(); i++) {
            if (all.get(i).firstIndex() <= index) {
                low = i;
            }
        }
        return low;
    }

    @Override
    public void trim(long upToIndex) throws IOException {
        requireHealthy();
        List<LogSegment> all = segments;
        LogRepairPlanner repair = repairPlanner();
        int dropped = -1;
        for (int i = 0; i < all.size() && all.get(i).firstIndex() - 1 <= upToIndex; i++) {
            // Avoid making a segment the first of the log if its header may hold a guessed term or membership. The
            // first segment's header is the only record of the term and membership that precede the log.
            Optional<LogSegment> inFront = i == 0 ? Optional.empty() : Optional.of(all.get(i - 1));
            if (!repair.hasWrongHeader(all.get(i)) && !repair.mayHaveWrongHeader(inFront, all.get(i))) {
                dropped = i;
            }
        }
        // Stop if the trim would not raise the log's first index. Comparing indexes is necessary because the oldest
        // segment files may be missing, and a trim can then raise the index without removing a segment.
        if (dropped < 0 || all.get(dropped).firstIndex() <= firstIndex) {
            return;
        }
        LogSegment first = all.get(dropped);
        long from = first.firstIndex();
        try {
            firstIndex = from;
            durableLogEnd = currentLogEndCheckpoint();
            saveLogEndCheckpoint();
            setSegments(all.subList(dropped, all.size()));
            List<TermStart> left = new ArrayList<>();
            left.add(new TermStart(from - 1, termAt(from - 1)));
            terms.stream().filter(t -> t.firstIndex() >= from).forEach(left::add);
            terms = List.copyOf(left);
            configs = LogRecovery.membershipsInEffectFrom(from, configs);
            corruption.clearCorruptionBelow(from);
            for (LogSegment gone : all.subList(0, dropped)) {
                gone.releaseLogReference();
            }
            spares.recycle(all.subList(0, dropped));
            List<Long> others = listSegmentStarts(0, from - 1);
            if (!others.isEmpty()) {
                for (long old : others) {
                    deleteSegmentAndIndexFiles(old);
                }
                disk.syncDirectory(directory);
            }
            LogSegment.deleteStaleSentMarkers(disk, directory);
            logEndCheckpointSaved = false; // Makes the background thread delete unneeded trimmed segment files.
            onSynced.run();
        } catch (IOException e) {
            throw recordFatalIoError(e);
        }
        log.info("segments trimmed count={} firstIndex={}", dropped, from);
    }

    @Override
    public boolean deleteSpareSegments() throws IOException {
        requireHealthy();
        try {
            return spares.deleteAll();
        } catch (IOException e) {
            throw recordFatalIoError(e);
        }
    }

    /**
     * Deletes all entries and restarts the log after a snapshot's index. This is not atomic, but after a crash the next
     * startup finds the snapshot and repeats the reset.
     */
    void resetAfter(long index, long term, Optional<IndexedMembership> config) throws IOException {
        requireHealthy();
        List<LogSegment> all = segments;
        try {
            incrementTruncationCount();
            firstIndex = index + 1;
            lastIndex = index;
            terms = List.of(new TermStart(index, term));
            configs = config.map(List::of).orElse(List.of());
            corruption.clearCorruptionFrom(0);
            preallocator.close();
            for (long first : listSegmentStarts(0, Long.MAX_VALUE)) {
                deleteSegmentAndIndexFiles(first);
            }
            disk.syncDirectory(directory);
            setSegmentsAndActivateLast(List.of(LogRecovery.newSegment(
                    logDirectory(), index + 1, term, SegmentHeader.PreviousSegment.NONE, config)));
            durableLogEnd = currentLogEndCheckpoint();
            saveLogEndCheckpoint();
            saveMembershipFile();
            incrementTruncationCount();
            for (LogSegment segment : all) {
                segment.releaseLogReference();
            }
        } catch (IOException e) {
            throw recordFatalIoError(e);
        }
        log.info("the log starts again after a snapshot index={} term={}", index, term);
    }

    /**
     * Extends the log to the given index with placeholders for entries that once existed but are now missing. The
     * placeholders count as corrupt. Later entries go into a new segment, so that the next startup detects the gap
     * again.
     */
    void markLostUpTo(long index, String detail) throws IOException {
        requireHealthy();
        if (index <= lastIndex) {
            return;
        }
        if (memberships.isRebuilt()) {
            throw MembershipFile.unreadableError(directory);
        }
        long lostFrom = lastIndex + 1;
        List<IndexedMembership> known = new ArrayList<>(configs);
        memberships.newestMemberships().stream()
                .filter(c -> c.index() >= lostFrom && c.index() <= index)
                .forEach(known::add);
        configs = List.copyOf(known);
        CorruptRange lost = new CorruptRange(activeSegment().fileName(), lastIndex + 1, index, detail);
        LogSegment next = LogRecovery.newSegment(
                logDirectory(), index + 1, lastTerm(), activeSegment().summaryForNextSegmentHeader(), lastMembership());
        corruption.reportCorruption(lost, this::firstIndex);
        lastIndex = index;
        preallocator.close();
        setSegmentsAndActivateLast(copyAndAdd(segments, next));
        durableLogEnd = currentLogEndCheckpoint();
        saveLogEndCheckpoint();
    }

    // Repair

    private LogRepairPlanner repairPlanner() {
        return new LogRepairPlanner(segments, terms, configs, firstIndex, lastIndex, corruption);
    }

    @Override
    public List<IndexRange> rangesToRepair() {
        return repairPlanner().rangesToRepair();
    }

    @Override
    public boolean isPrevTermKnown(long index) {
        return repairPlanner().isPrevTermKnown(index);
    }

    @Override
    public boolean isTermKnown(long index) {
        return index >= firstIndex && index <= lastIndex && corruption.isTermKnown(index);
    }

    @Override
    public boolean hasPossiblyTornRanges(long index) {
        return corruption.isPossiblyTorn(index);
    }

    private Optional<IndexedMembership> membershipBefore(long index) {
        return LogRecovery.membershipBefore(index, configs);
    }

    /** Implements {@link ReplicaStore#rollIfCorrupt}. Writer thread only. */
    void rollIfCorrupt() throws IOException {
        requireHealthy();
        if (corruption.hasCorruption(activeSegment())) {
            rollSegment();
        }
    }

    @Override
    public List<String> filesWithCorruptMetadata() {
        List<LogSegment> all = segments;
        return corruption.segmentsWithCorruptMetadata().stream()
                .filter(all::contains)
                .map(LogSegment::fileName)
                .toList();
    }

    ReplacementSegment beginReplacementSegment(IndexRange range, long prevTerm) throws IOException {
        return ReplacementSegment.begin(
                logDirectory(), range, prevTerm, membershipBefore(range.from()), truncationCount);
    }

    /**
     * Fsyncs this log and cuts its segment file to its final size. Used on the temporary log in which the replacement
     * for a corrupt segment is built.
     */
    void seal() throws IOException {
        sync();
        preallocator.close();
        activeSegment().file().truncate(writer.position());
        activeSegment().file().force();
    }

    /**
     * Moves a segment that was rebuilt from a peer's entries into the log, in place of corrupt or missing entries. The
     * change is durable on return. Writer thread only.
     *
     * @return false if the log has changed since the rebuild began, or the segment does not match the adjacent entries
     */
    boolean insertReplacementSegment(ReplacementSegment patch) throws IOException {
        requireHealthy();
        SegmentedLog made = patch.log();
        long from = patch.range().from();
        long to = patch.range().to();
        boolean prepends = to == firstIndex - 1;
        boolean fits = prepends
                || (noTruncationSince(patch.truncationCountAtStart())
                        && rangesToRepair().contains(patch.range()));
        // Determine the term of the entry that follows the replacement segment. If corruption has made that term
        // unknown, assume at least the replacement's last term, because terms never decrease.
        long termBehind = isTermKnown(to + 1) ? termAt(to + 1) : Math.max(termAt(to + 1), made.lastTerm());
        if (!fits || !repairPlanner().areTermsConsistent(made.terms, from, to) || made.lastIndex != to) {
            return false;
        }
        // Increment the truncation counter although this is no truncation. Threads that are reading the replaced
        // segment file notice the change and retry.
        incrementTruncationCount();
        try {
            insertReplacementSegment(made, from, to, termBehind);
            saveMembershipFile();
        } catch (IOException e) {
            throw recordFatalIoError(e);
        } finally {
            incrementTruncationCount();
        }
        log.info("log file installed file={} fromIndex={} toIndex={}", LogSegment.baseFileName(from), from, to);
        return true;
    }

    private void insertReplacementSegment(SegmentedLog made, long from, long to, long termBehind) throws IOException {
        LogSegment aside = made.activeSegment();
        Path path = directory.resolve(LogSegment.baseFileName(from) + LogSegment.SUFFIX);
        // Delete other segment files that start inside the replaced index range, so that recovery does not find them
        // later. Such files exist if their headers were unreadable.
        List<Long> unreadable = listSegmentStarts(from + 1, to);
        for (long first : unreadable) {
            deleteSegmentAndIndexFiles(first);
        }
        if (!unreadable.isEmpty()) {
            disk.syncDirectory(directory);
        }
        disk.delete(directory.resolve(LogSegment.baseFileName(from) + LogSegment.INDEX_SUFFIX));
        disk.rename(aside.path, path);
        disk.syncDirectory(directory);
        LogSegment segment = new LogSegment(disk, path, aside.header, aside.index);
        segment.endPosition = aside.endPosition;
        segment.lastIndex = to;
        segment.chainCrc = aside.chainCrc;
        segment.truncationSummary = aside.truncationSummary;
        Optional<LogSegment> replaced =
                segments.stream().filter(s -> s.firstIndex() == from).findFirst();
        List<LogSegment> after = new ArrayList<>(segments);
        after.removeIf(s -> s.firstIndex() == from);
        after.add(segment);
        after.sort(Comparator.comparingLong(LogSegment::firstIndex));
        terms = repairPlanner().spliceTerms(made.terms, from, to, termBehind);
        List<IndexedMembership> all = new ArrayList<>(configs);
        all.removeIf(c -> c.index() >= from && c.index() <= to);
        made.configs.stream().filter(c -> c.index() >= from).forEach(all::add);
        all.sort(Comparator.comparingLong(IndexedMembership::index));
        configs = List.copyOf(all);
        setSegments(after);
        corruption.clearCorruption(from, to);
        if (from < firstIndex || corruption.hasPossiblyTornEntries(from, to)) {
            firstIndex = Math.min(firstIndex, from);
            corruption.clearPossiblyTorn(from, to);
            durableLogEnd = currentLogEndCheckpoint();
            saveLogEndCheckpoint();
        }
        saveIndex(segment);
        if (replaced.isPresent()) {
            corruption.clearCorruptMetadata(replaced.get());
            replaced.get().releaseLogReference();
        }
    }

    /** Returns whether no write has failed. */
    boolean isHealthy() {
        return failure.isEmpty();
    }

    void requireHealthy() throws IOException {
        if (failure.isPresent()) {
            throw new IOException("the log failed before and accepts no more writes", failure.get());
        }
    }

    /** Records an I/O error and returns it. After the first error, the log rejects all writes (R30). */
    synchronized IOException recordFatalIoError(IOException e) {
        if (failure.isEmpty()) {
            // Run the listener first, because another thread may halt the process once it sees the failure.
            onFailed.run();
            failure = Optional.of(e);
        }
        return e;
    }

    /** Sets the listener for the log's first I/O failure. It is called once, on the thread that failed. */
    void onFailed(Runnable listener) {
        onFailed = listener;
    }

    // Reading

    @Override
    public List<LogEntry> read(long fromIndex, int bytesMax) throws IOException {
        while (true) {
            long before = truncationCount;
            if (fromIndex < firstIndex) {
                throw new TrimmedException("index " + fromIndex + " was trimmed, the log starts at " + firstIndex);
            }
            if (fromIndex > lastIndex) {
                throw new IllegalArgumentException("index " + fromIndex + " is after the last one, " + lastIndex);
            }
            if (CorruptRanges.covers(corruption.corruptRanges(), fromIndex)) {
                throw new CorruptEntryException("index " + fromIndex + " is corrupt");
            }
            List<LogSegment> all = segments;
            LogSegment segment = all.get(findSegment(all, fromIndex));
            if (fromIndex < segment.firstIndex() || !acquire(segment)) {
                continue;
            }
            try {
                List<LogEntry> entries = readFrom(segment, fromIndex, bytesMax, before);
                if (noTruncationSince(before)) {
                    return entries;
                }
            } catch (CorruptEntryException e) {
                if (noTruncationSince(before)) {
                    throw e;
                }
            } finally {
                segment.release();
            }
            Thread.onSpinWait();
        }
    }

    @Override
    public List<LogEntry> read(long[] indexes, int from, int to, ByteBuffer room) throws IOException {
        long before = truncationCount;
        long first = indexes[from];
        if (first >= firstIndex && first <= lastIndex) {
            List<LogSegment> all = segments;
            LogSegment segment = all.get(findSegment(all, first));
            if (first >= segment.firstIndex() && first <= segment.lastIndex && acquire(segment)) {
                try {
                    List<LogEntry> entries =
                            readerOf(segment).read(indexes, from, to, room.clear(), corruption.corruptRanges());
                    if (!entries.isEmpty() && noTruncationSince(before)) {
                        return entries;
                    }
                } finally {
                    segment.release();
                }
            }
        }
        // The entry is too large for the buffer or the read failed. The single-entry read handles both cases.
        return read(first, 1).subList(0, 1);
    }

    @Override
    public Optional<VerifiedBytes> verifyPayload(long index, ByteBuffer scratch) {
        long before = truncationCount;
        List<LogSegment> all = segments;
        LogSegment segment = all.get(findSegment(all, index));
        try {
            if (!tryAcquireEntry(segment, index)) {
                return Optional.empty();
            }
            try {
                return verifyPayload(segment, index, scratch, before);
            } finally {
                segment.release();
            }
        } catch (IOException e) {
            log.debug("cannot verify an entry in its file; an ordinary read reports the error index={}", index, e);
            return Optional.empty();
        }
    }

    private Optional<VerifiedBytes> verifyPayload(LogSegment segment, long index, ByteBuffer scratch, long before)
            throws IOException {
        if (segment.file().transferChannel().isEmpty()) {
            return Optional.empty();
        }
        FileRangeVerifier payload =
                readerOf(segment).findCachedPayload(index, scratch).orElse(null);
        if (payload == null) {
            return Optional.empty();
        }
        return payload.verify(segment.file(), scratch, skippedBytes -> {
            try {
                return openPayload(segment, index, payload, skippedBytes, before);
            } catch (IOException e) {
                log.debug("cannot open a segment for sendfile; the entry is copied index={}", index, e);
                return Optional.empty();
            }
        });
    }

    /** @param before the value of the truncation counter when the verification began */
    private Optional<OpenFileRange> openPayload(
            LogSegment segment, long index, FileRangeVerifier payload, int skippedBytes, long before)
            throws IOException {
        if (!tryAcquireEntry(segment, index)) {
            return Optional.empty();
        }
        OpenFileRange range = null;
        try {
            Optional<FileChannel> channel = segment.file().transferChannel();
            // The channel is opened by name. After a truncation, repair or snapshot, another file can have that name.
            if (channel.isPresent() && noTruncationSince(before)) {
                segment.markSent();
                range = new OpenFileRange(
                        channel.get(),
                        payload.position() + skippedBytes,
                        payload.sizeBytes() - skippedBytes,
                        segment::release);
            }
            return Optional.ofNullable(range);
        } finally {
            if (range == null) {
                segment.release();
            }
        }
    }

    /** Acquires the segment if it holds the entry, and the entry is neither trimmed nor known to be corrupt. */
    private boolean tryAcquireEntry(LogSegment segment, long index) throws IOException {
        return index >= Math.max(firstIndex, segment.firstIndex())
                && index <= Math.min(lastIndex, segment.lastIndex)
                && !CorruptRanges.covers(corruption.corruptRanges(), index)
                && acquire(segment);
    }

    private SegmentReader readerOf(LogSegment segment) {
        return new SegmentReader(segment, segment == activeSegment());
    }

    private List<LogEntry> readFrom(LogSegment segment, long fromIndex, int bytesMax, long before) throws IOException {
        if (fromIndex > segment.lastIndex) {
            throw new CorruptEntryException("index " + fromIndex + " is lost, after the end of " + segment.fileName());
        }
        SegmentReader reader = readerOf(segment);
        List<LogEntry> entries = reader.read(fromIndex, bytesMax, corruption.corruptRanges());
        if (entries.isEmpty()) {
            // Scan the whole segment to find the real extent of the corruption, and to rule out a transient read error.
            verify(segment);
            entries = CorruptRanges.covers(corruption.corruptRanges(), fromIndex)
                    ? List.of()
                    : reader.read(fromIndex, bytesMax, corruption.corruptRanges());
        }
        if (entries.isEmpty()) {
            String detail = "fails its checksum, " + reader.corruptionDetail();
            CorruptRange found = new CorruptRange(segment.fileName(), fromIndex, fromIndex, detail);
            if (runUnlessTruncated(before, () -> corruption.reportCorruption(found, this::firstIndex))) {
                disk.delete(directory.resolve(segment.indexFileName()));
            }
            throw new CorruptEntryException("index " + fromIndex + " is corrupt in " + segment.fileName());
        }
        return entries;
    }

    /**
     * Increments the counter by which readers detect a concurrent truncation. Called before and after each truncation,
     * so the counter is odd while one is in progress.
     */
    private synchronized void incrementTruncationCount() {
        truncationCount = truncationCount + 1;
    }

    private boolean noTruncationSince(long before) {
        return (before & 1) == 0 && before == truncationCount;
    }

    /**
     * Runs an action that records corruption found by a read. Skips it and returns false if the log was truncated
     * during the read, because the corruption may then be only apparent. No truncation can start while the action runs.
     *
     * @param before the value of the truncation counter when the read began
     */
    private synchronized boolean runUnlessTruncated(long before, Runnable conclusion) {
        if (!noTruncationSince(before)) {
            return false;
        }
        conclusion.run();
        return true;
    }

    @Override
    public void verify() throws IOException {
        for (LogSegment segment : segments) {
            if (acquire(segment)) {
                try {
                    verify(segment);
                } finally {
                    segment.release();
                }
            }
        }
    }

    private void verify(LogSegment segment) throws IOException {
        long before = truncationCount;
        SegmentScanner scan = SegmentVerifier.newScanner(segment).run();
        List<CorruptRange> found = SegmentVerifier.corruptRanges(segment, scan);
        if (runUnlessTruncated(before, () -> mergeScanResult(segment, scan, found)) && !found.isEmpty()) {
            disk.delete(directory.resolve(segment.indexFileName()));
        }
    }

    private void mergeScanResult(LogSegment segment, SegmentScanner scan, List<CorruptRange> found) {
        segment.index.mergeDiscontinuities(scan.index);
        scan.corruptRangesWithKnownTerms.forEach(corruption::markTermsKnown);
        found.forEach(corrupt -> corruption.reportCorruption(corrupt, this::firstIndex));
    }

    /** Starts verifying the first segment that begins after the index. Returns empty if there is none. */
    Optional<SegmentVerifier> startVerifierAfter(long firstIndex) throws IOException {
        for (LogSegment segment : segments) {
            if (segment.firstIndex() > firstIndex && acquire(segment)) {
                return Optional.of(new SegmentVerifier(segment));
            }
        }
        return Optional.empty();
    }

    /**
     * Records the corruption that a finished verification of a segment found. Returns false, and records nothing, if
     * the segment was truncated during the verification.
     */
    boolean recordVerification(SegmentVerifier check) throws IOException {
        LogSegment segment = check.segment();
        SegmentScanner scan = check.scan();
        List<CorruptRange> found = SegmentVerifier.corruptRanges(segment, scan);
        boolean spareLost = !check.areHeadersAndTrailersIntact();
        boolean believed;
        // Discard the findings only if this particular segment was truncated. Verifying a segment takes so long that
        // truncations elsewhere in the log must not invalidate the work.
        synchronized (this) {
            if (!segments.contains(segment)) {
                return true; // The segment was dropped or replaced, so the findings are obsolete.
            }
            believed = (truncationCount & 1) == 0 && check.isResultValid();
            if (believed) {
                mergeScanResult(segment, scan, found);
                if (spareLost && segment != activeSegment()) {
                    corruption.reportCorruptMetadata(segment);
                }
            }
        }
        if (believed && !found.isEmpty()) {
            disk.delete(directory.resolve(segment.indexFileName()));
        }
        return believed;
    }

    /**
     * Returns the name of the segment's index file if that file is missing or invalid. Returns empty for the active
     * segment and for corrupt segments, which have no index file.
     */
    Optional<String> invalidIndexFile(LogSegment segment) throws IOException {
        boolean wanted = segment != activeSegment() && segments.contains(segment) && !corruption.hasCorruption(segment);
        return wanted
                        && SegmentIndexFile.load(disk, directory.resolve(segment.indexFileName()))
                                .filter(index -> index.epoch() == segment.header.epoch())
                                .isEmpty()
                ? Optional.of(segment.indexFileName())
                : Optional.empty();
    }

    /**
     * Rewrites the named segment index files from memory, and returns the names of those written. Writer thread only.
     */
    List<String> rewriteIndexes(List<String> names) throws IOException {
        List<String> renewed = new ArrayList<>();
        for (LogSegment segment : segments) {
            if (segment != activeSegment()
                    && !corruption.hasCorruption(segment)
                    && names.contains(segment.indexFileName())) {
                saveIndex(segment);
                renewed.add(segment.indexFileName());
            }
        }
        return renewed;
    }

    /**
     * Repairs the checkpoint file that records how far the log is durable, if either of the two copies in it is
     * corrupt. Returns whether the file was rewritten.
     */
    boolean repairLogEndCheckpoint() throws IOException {
        synchronized (logEndCheckpointFile) {
            if (logEndCheckpointFile.areSlotsIntact()) {
                return false;
            }
            logEndCheckpointFile.saveToBothSlots(durableLogEnd.encode());
            return true;
        }
    }

    /** Rewrites the membership backup file if either of its two copies is corrupt. Returns whether it did. */
    boolean repairMemberships() throws IOException {
        return memberships.repairIfCorrupt();
    }

    @Override
    public void close() throws IOException {
        try {
            if (failure.isEmpty()) {
                if (writer.unsyncedBytes() > 0) {
                    sync();
                }
                saveLogEndCheckpoint();
            }
        } finally {
            preallocator.close();
            activeSegment().release();
            for (LogSegment segment : segments) {
                segment.releaseLogReference();
            }
            logEndCheckpointFile.close();
            memberships.close();
        }
    }
}
