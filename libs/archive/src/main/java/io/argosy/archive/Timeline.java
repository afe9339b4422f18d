package io.argosy.archive;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.LongConsumer;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Reads one timeline of a backup: a continuous history of a broker group's Raft log. This includes the entries that it
 * shares with the timelines that it branched off. Methods use the state as of the last {@link #refresh()}. Thread-safe.
 */
public final class Timeline {

    private final Journal journal;
    private final boolean salvageMode;
    private final AtomicReference<JournalHead> head;

    Timeline(Journal journal, JournalHead head) {
        this(journal, head, false);
    }

    private Timeline(Journal journal, JournalHead head, boolean salvageMode) {
        this.salvageMode = salvageMode;
        this.journal = journal;
        this.head = new AtomicReference<>(head);
    }

    static Optional<Timeline> open(Journal journal, boolean salvages) throws IOException {
        return readHead(journal, Optional.empty(), salvages).map(head -> new Timeline(journal, head, salvages));
    }

    private static Optional<JournalHead> readHead(Journal journal, Optional<JournalHead> known, boolean salvages)
            throws IOException {
        try {
            return journal.readHead(known);
        } catch (DamagedObjectException e) {
            if (!salvages) {
                throw e;
            }
            return Optional.of(new JournalSalvage(journal).rebuildHead().orElseThrow(() -> e));
        }
    }

    public UUID id() {
        return journal.layout().timeline();
    }

    public JournalHead head() {
        return Objects.requireNonNull(head.get());
    }

    public HistoryObjects history() {
        return new HistoryObjects(journal.store(), journal.layout().groupDirectory());
    }

    /** Reads the newest state from the store. This takes three small requests if nothing has changed. */
    public JournalHead refresh() throws IOException {
        readHead(journal, Optional.of(head()), salvageMode).ifPresent(this::advanceHead);
        return head();
    }

    /** Detects an emptied or unmounted store, which accepts every write and seems to have lost every object. */
    void requireJournalInStore() throws IOException {
        long number = head().recordNumber();
        if (!journal.hasRecord(number)) {
            throw new LostJournalException(journal.layout().journalRecordKey(number));
        }
    }

    /** Plans a restore up to the last entry whose time is not later than the given time. */
    public RestorePlan planRestoreAt(long timeMillis) throws IOException {
        JournalHead now = head();
        Optional<Instant> before = Optional.empty();
        Optional<Instant> after = Optional.empty();
        Optional<RestorablePeriod> containing = Optional.empty();
        for (RestorablePeriod period : now.restorablePeriods()) {
            if (period.to().timeMillis() < timeMillis) {
                before = Optional.of(period.to().time());
            } else if (period.from().timeMillis() <= timeMillis) {
                containing = Optional.of(period);
            } else if (after.isEmpty()) {
                after = Optional.of(period.from().time());
            }
        }
        if (containing.isEmpty()) {
            throw new NotRestorableException(Optional.of(Instant.ofEpochMilli(timeMillis)), before, after);
        }
        LogPosition periodEnd = containing.get().to();
        LogPosition end;
        try {
            end = periodEnd.timeMillis() == timeMillis ? periodEnd : lastEntryAtOrBefore(now, periodEnd, timeMillis);
        } catch (DamagedObjectException e) {
            end = salvageReaderOrThrow(e).lastEntryAtOrBefore(timeMillis).orElseThrow(() -> e);
        }
        return planRestore(now, end.index(), end).orElseThrow();
    }

    /** Plans a restore from the newest checkpoint to the end of the newest restorable period. */
    public RestorePlan planLatestRestore() throws IOException {
        JournalHead now = head();
        List<RestorablePeriod> periods = now.restorablePeriods();
        if (periods.isEmpty()) {
            throw new NotRestorableException(Optional.empty(), Optional.empty(), Optional.empty());
        }
        LogPosition end = periods.get(periods.size() - 1).to();
        return planRestore(now, end.index(), end).orElseThrow();
    }

    /**
     * Returns a plan that restores to the same log entry as the given plan, but starts from the preceding checkpoint.
     * Returns empty if no earlier checkpoint can be replayed up to that entry.
     */
    public Optional<RestorePlan> planFromEarlierCheckpoint(RestorePlan plan) throws IOException {
        return planRestore(head(), plan.checkpoint().index() - 1, plan.end());
    }

    /**
     * Returns the position of an entry. This may download the entry's chunk.
     *
     * @throws ArchiveException if the entry is expired, in a gap or not archived yet
     */
    public LogPosition positionAt(long index) throws IOException {
        JournalHead now = head();
        if (!now.containsRange(index + 1, index, now.gaps())) {
            throw new ArchiveException("The backup timeline " + id() + " does not contain entry " + index + ".");
        }
        if (!now.containsRange(index + 1, index + 1, now.gaps())) {
            return now.lastContiguousEntryFrom(index, now.gaps());
        }
        // Get the position from the chunk that holds the next entry. A restore needs that chunk anyway, and should not
        // fail because an earlier chunk is damaged.
        JournalSection section = now.sectionOf(index + 1);
        try {
            ChunkRef chunk = new ChunkCursor(journal, section, index + 1, Runnable::run).chunkOf(index + 1, section);
            return chunk.previousPosition().index() == index
                    ? chunk.previousPosition()
                    : readChunk(chunk).positionAt(index);
        } catch (DamagedObjectException e) {
            return index == now.start().index()
                    ? now.start()
                    : salvageReaderOrThrow(e).read(index + 1, index + 1).previousPosition();
        }
    }

    /** Returns the newest copy of the user accounts. A restore uses it even when it restores an earlier time. */
    public Optional<ByteBuffer> newestUserTable() throws IOException {
        Optional<Catalog.UserTable> users = refresh().catalog().users();
        while (users.isPresent()) {
            try {
                return Optional.of(journal.store().read(users.get().object()));
            } catch (DamagedObjectException e) {
                Optional<Catalog.UserTable> newer = refresh().catalog().users();
                if (newer.equals(users)) {
                    throw e;
                }
                users = newer;
            }
        }
        return Optional.empty();
    }

    /**
     * Durably writes the files of a checkpoint into a directory, and deletes any other file in it. Pieces that an
     * interrupted download has left there are checked and kept.
     *
     * @param doneBytes receives the number of bytes that are complete, up to {@link Checkpoint#sizeBytes()}
     */
    public void downloadCheckpoint(Checkpoint checkpoint, Path directory, LongConsumer doneBytes) throws IOException {
        List<CheckpointManifest.StateFile> files = CheckpointManifest.read(journal.store(), checkpoint).files().stream()
                .filter(file -> !file.name().equals(HistoryObjects.LIST_FILE))
                .toList();
        Files.createDirectories(directory);
        try (Stream<Path> existing = Files.list(directory)) {
            Set<String> names =
                    files.stream().map(CheckpointManifest.StateFile::name).collect(Collectors.toSet());
            for (Path file : existing.toList()) {
                if (!names.contains(file.getFileName().toString())) {
                    Files.delete(file);
                }
            }
        }
        long done = 0;
        for (CheckpointManifest.StateFile file : files) {
            try (FileChannel channel = FileChannel.open(
                    directory.resolve(file.name()),
                    StandardOpenOption.CREATE,
                    StandardOpenOption.READ,
                    StandardOpenOption.WRITE)) {
                long position = 0;
                for (ObjectRef piece : file.pieces()) {
                    if (!fileContainsCheckpointPiece(channel, position, piece)) {
                        LocalFiles.write(channel, position, journal.store().read(piece));
                    }
                    position += piece.contentBytes();
                    doneBytes.accept(done + position);
                }
                channel.truncate(position).force(true);
                done += position;
            }
        }
        LocalFiles.syncDirectory(directory);
    }

    /**
     * Returns a reader of the entries in an index range.
     *
     * @param toIndex inclusive; {@code Long.MAX_VALUE} to follow the timeline
     * @param readAhead runs the downloads; with {@code Runnable::run}, they run on the calling thread
     */
    public EntryReader read(long fromIndex, long toIndex, Executor readAhead) {
        return new EntryReader(this, fromIndex, toIndex, readAhead);
    }

    /** Returns the reader that works around the damage, or throws the damage if this is not a salvage. */
    EntrySalvage salvageReaderOrThrow(DamagedObjectException damage) throws DamagedObjectException {
        if (!salvageMode) {
            throw damage;
        }
        return new EntrySalvage(this, head());
    }

    Journal journal() {
        return journal;
    }

    void advanceHead(JournalHead newer) {
        head.updateAndGet(current -> newer.recordNumber() > current.recordNumber() ? newer : current);
    }

    Chunk readChunk(ChunkRef chunk) throws IOException {
        return FieldReader.decode(chunk.object().key(), journal.store().read(chunk.object()), Chunk::decode);
    }

    private Optional<RestorePlan> planRestore(JournalHead now, long checkpointIndexMax, LogPosition end)
            throws IOException {
        Optional<Checkpoint> checkpoint = now.checkpoints().stream()
                .filter(candidate -> candidate.index() <= checkpointIndexMax
                        && now.containsRange(candidate.firstRequiredLogIndex(), end.index(), now.gaps()))
                .reduce((older, newer) -> newer);
        if (checkpoint.isEmpty()) {
            return Optional.empty();
        }
        LogPosition previous = positionAt(checkpoint.get().firstRequiredLogIndex() - 1);
        return Optional.of(new RestorePlan(checkpoint.get(), previous, end));
    }

    /**
     * Returns the last log entry at or before {@code timeMillis}, which must be earlier than the time of
     * {@code periodEnd}.
     */
    private LogPosition lastEntryAtOrBefore(JournalHead now, LogPosition periodEnd, long timeMillis)
            throws IOException {
        for (JournalSection section : now.sections()) {
            // A parent timeline may have entries after the branch point. Stop at the section's last index to skip them.
            long lastIndex = Math.min(section.lastIndex(), periodEnd.index());
            JournalRecord record = journal.forSection(section)
                    .findFirstMatchingRecord(
                            section, last -> last.timeMillis() > timeMillis || last.index() >= lastIndex);
            for (ChunkRef ref : record.chunks()) {
                if (ref.lastPosition().timeMillis() > timeMillis
                        && ref.previousPosition().index() < lastIndex) {
                    LogPosition end = ref.previousPosition();
                    for (ArchivedEntry entry : readChunk(ref).entries()) {
                        if (entry.index() <= lastIndex && entry.timeMillis() > timeMillis) {
                            return end;
                        }
                        end = entry.position();
                    }
                }
            }
        }
        throw new ArchiveException("The journal of the backup timeline " + id() + " contradicts its catalog.");
    }

    private static boolean fileContainsCheckpointPiece(FileChannel channel, long position, ObjectRef piece)
            throws IOException {
        return channel.size() >= position + piece.contentBytes()
                && Sha256.of(List.of(ByteBuffer.wrap(LocalFiles.read(channel, position, piece.contentBytes()))))
                        .equals(piece.hash());
    }
}
