package io.argosy.archive;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * Appends records to the journal of one backup timeline. The journal lists the objects that belong to the backup.
 * Several writers may exist at once, for example on a deposed and on a new leader. They compete for the next record
 * number, and the loser gets {@link CommitResult#CONFLICT}. A commit throws {@link LostJournalException} if the store
 * has lost the end of the journal.
 *
 * <p>Thread-safe. Uploads run in parallel, whereas commits hold this object's lock, because each record depends on the
 * preceding one. {@link #head()} never waits.
 */
public final class JournalWriter {

    /**
     * The idle time after which this writer rereads the journal before it appends. A writer normally detects a
     * competitor because the next record number is already taken. After a long pause, the competitor's record may have
     * expired and been deleted, so the conflict would go unnoticed.
     */
    private static final long CACHED_HEAD_TTL_MILLIS = 60_000;

    private final Timeline timeline;
    private final Journal journal;
    private final VerifiedStore store;
    private final TimelineLayout layout;
    private final CheckpointObjects checkpointObjects;

    /**
     * When a commit last read or wrote the newest journal record, by the caller's clock. Empty before the first commit
     * and after a failed write.
     */
    private OptionalLong lastHeadAccessMillis = OptionalLong.empty();

    /** The record number in the head marker that this writer created last, or 0 if it created none. */
    private long headMarkerNumber;

    JournalWriter(Timeline timeline) {
        this.timeline = timeline;
        this.journal = timeline.journal();
        this.store = journal.store();
        this.layout = journal.layout();
        this.checkpointObjects = new CheckpointObjects(store);
    }

    /** Returns the newest state that this writer has read or written. */
    public JournalHead head() {
        return timeline.head();
    }

    public HistoryObjects history() {
        return timeline.history();
    }

    /**
     * Stores a history file that will have no other copy, and reads it back.
     *
     * @param content is iterated several times, and may load each part on demand
     * @throws LostJournalException if the file went to another place than the journal, such as an empty mount point
     */
    public void uploadOffloadedFile(String name, List<ByteBuffer> content) throws IOException {
        HistoryObjects objects = history();
        objects.upload(name, content);
        // In this order, a directory that is mounted again after the upload fails the read.
        timeline.requireJournalInStore();
        objects.verify(name);
    }

    Timeline timeline() {
        return timeline;
    }

    /** Reads the newest state from the store. */
    public synchronized JournalHead refresh() throws IOException {
        return timeline.refresh();
    }

    /**
     * Uploads a chunk, which becomes part of the backup only through {@link #commitChunks}.
     *
     * @param writerTerm the Raft term of the caller, which appears in the object's key
     * @param pause spreads the CPU work over time: it runs after each 256 KiB that were hashed or written, and may block
     */
    public ChunkRef upload(ChunkBuilder builder, long writerTerm, Runnable pause) throws IOException {
        if (builder.isEmpty()) {
            throw new IllegalArgumentException("a chunk needs at least one entry");
        }
        Chunk chunk = builder.build();
        String prefix = layout.chunkPrefix(
                builder.previousPosition().index() + 1, builder.lastPosition().index(), writerTerm);
        return new ChunkRef(
                store.putPaced(prefix, chunk.encode(), pause), builder.previousPosition(), builder.lastPosition());
    }

    /**
     * Adds uploaded chunks of consecutive log entries to the backup. Returns a conflict unless the first chunk starts
     * right after the last backed-up entry, {@code head().last()}.
     */
    public synchronized CommitResult commitChunks(List<ChunkRef> chunks, long nowMillis) throws IOException {
        for (int i = 1; i < chunks.size(); i++) {
            if (!chunks.get(i).previousPosition().equals(chunks.get(i - 1).lastPosition())) {
                throw new IllegalArgumentException("the chunks are not consecutive: " + chunks);
            }
        }
        return commit(nowMillis, head -> {
            if (chunks.isEmpty()) {
                return CommitResult.COMMITTED;
            }
            return chunks.get(0).previousPosition().equals(head.lastPosition())
                    ? append(head, head.record().nextWithChunks(chunks, nowMillis))
                    : CommitResult.CONFLICT;
        });
    }

    /**
     * Records a gap: the log entries after {@code head().last()}, up to and including {@code resumeAfter}, will never
     * be backed up. Returns a conflict if the backup has already reached that index.
     *
     * @param resumeAfter the last missing entry. If its time is unknown, a later time may be given, but not an earlier
     *     one.
     */
    public synchronized CommitResult commitGap(LogPosition resumeAfter, long nowMillis) throws IOException {
        return commit(nowMillis, head -> {
            if (resumeAfter.index() <= head.lastPosition().index()) {
                return CommitResult.CONFLICT;
            }
            LogPosition resume = new LogPosition(
                    resumeAfter.index(),
                    resumeAfter.term(),
                    Math.max(resumeAfter.timeMillis(), head.lastPosition().timeMillis()),
                    resumeAfter.payloadCrc());
            Catalog catalog = head.catalog().withGap(new Gap(head.lastPosition(), resume));
            return append(head, head.record().nextWithCatalog(resume, catalog, nowMillis));
        });
    }

    /**
     * Prepares the upload of a state machine snapshot.
     *
     * @param neededFromIndex the first entry that the snapshot still reads from the log, or a lower index
     * @param directory holds the snapshot's files, which must not change until the upload is complete
     * @param reusePieces whether to skip the pieces that the newest checkpoint has; false after damage was found
     */
    public CheckpointUpload beginCheckpoint(
            long index, long neededFromIndex, Path directory, long writerTerm, boolean reusePieces) throws IOException {
        if (index < 1 || neededFromIndex < 1) {
            throw new IllegalArgumentException(
                    "checkpoint at " + index + " that needs entries from " + neededFromIndex);
        }
        // Do not reuse file pieces from a checkpoint of the parent timeline, because the pieces are deleted when the
        // parent expires.
        Optional<Checkpoint> base = newestCheckpoint(head())
                .filter(newest -> reusePieces && newest.manifest().key().startsWith(layout.timelineDirectory()));
        long neededFrom = Math.min(neededFromIndex, index + 1);
        return new CheckpointUpload(store, layout, index, writerTerm, neededFrom, directory, base);
    }

    /**
     * Adds an uploaded checkpoint to the backup. The checkpoint is rejected in three cases: the backup lacks a log
     * entry that it needs, a newer checkpoint exists, or it reuses data of a checkpoint that has expired.
     */
    public synchronized CommitResult commitCheckpoint(CheckpointUpload upload, long nowMillis) throws IOException {
        return commit(nowMillis, head -> {
            long newestIndex = newestCheckpoint(head).map(Checkpoint::index).orElse(0L);
            if (upload.index() == newestIndex) {
                return CommitResult.COMMITTED;
            }
            if (upload.index() < newestIndex
                    || !head.containsRange(upload.firstRequiredLogIndex(), upload.index(), head.gaps())
                    || !upload.baseCheckpoint()
                            .map(head.checkpoints()::contains)
                            .orElse(true)) {
                return CommitResult.REJECTED;
            }
            Checkpoint checkpoint = upload.toCheckpoint(timeline.positionAt(upload.index()));
            return append(head, head.catalog().withCheckpoint(checkpoint), nowMillis);
        });
    }

    /**
     * Backs up the cluster's user accounts as of a log index, unless they are unchanged. The call is rejected if the
     * backup already has a newer version of them.
     */
    public synchronized CommitResult commitUserTable(long index, ByteBuffer table, long nowMillis) throws IOException {
        List<ByteBuffer> content = List.of(table);
        Sha256 hash = Sha256.of(content);
        return commit(nowMillis, head -> {
            Optional<Catalog.UserTable> current = head.catalog().users();
            // Skip the upload if the same user accounts are already stored. The compared fingerprint also depends on
            // the encryption key, so the accounts are stored again after a key rotation.
            if (current.isPresent() && current.get().object().key().endsWith(store.fingerprint(hash))) {
                return CommitResult.COMMITTED;
            }
            if (current.isPresent() && index < current.get().index()) {
                return CommitResult.REJECTED;
            }
            ObjectRef object = store.put(layout.prefix(TimelineLayout.USERS_DIRECTORY, index), content, hash);
            return append(head, head.catalog().withUserTable(new Catalog.UserTable(index, object)), nowMillis);
        });
    }

    /**
     * Marks as expired everything that is needed only to restore a time before the cutoff. The newest checkpoint always
     * stays. {@link #deleteGarbage} then deletes the expired objects.
     */
    public synchronized CommitResult commitExpiry(long cutoffMillis, long nowMillis) throws IOException {
        return commit(nowMillis, head -> {
            Catalog expired = Expiry.catalogWithoutExpiredParts(journal, head, cutoffMillis);
            return expired.equals(head.catalog()) ? CommitResult.COMMITTED : append(head, expired, nowMillis);
        });
    }

    /**
     * Deletes expired objects, and uploads that can no longer be committed. This is safe even if this writer's view of
     * the journal is outdated, so the caller need not be the Raft leader.
     *
     * @return the number of deleted objects; if it equals {@code objectsMax}, there may be more
     */
    public int deleteGarbage(int objectsMax) throws IOException {
        return Expiry.deleteGarbage(journal, head(), checkpointObjects, objectsMax);
    }

    /**
     * Returns the key of the oldest unexpired journal record if the store has lost it, but still has the newest record.
     * The loss of the newest record fails the next commit instead. Takes one small request if nothing is lost.
     */
    public Optional<String> oldestRecordKeyIfMissing() throws IOException {
        JournalHead head = head();
        long first = head.catalog().retained().firstRecordNumber();
        if (journal.hasRecord(first) || !journal.hasRecord(head.recordNumber())) {
            return Optional.empty();
        }
        // The record may have expired in the meantime. An expiry is committed before its objects are deleted.
        return journal.readHead(Optional.of(head))
                .filter(newest -> newest.catalog().retained().firstRecordNumber() == first)
                .map(newest -> layout.journalRecordKey(first));
    }

    /** Writes a {@link HandOverMark} at the last backed-up entry. Versions below feature level 17 cannot read it. */
    public synchronized CommitResult commitHandOverMark(long nowMillis) throws IOException {
        return commit(nowMillis, head -> {
            OptionalLong index = OptionalLong.of(head.lastPosition().index());
            return append(head, head.catalog().withHandOverIndex(index), nowMillis);
        });
    }

    /** Appends a record without a {@link HandOverMark}. */
    public synchronized CommitResult commitHandOverCancellation(long nowMillis) throws IOException {
        return commit(
                nowMillis, head -> append(head, head.catalog().withHandOverIndex(OptionalLong.empty()), nowMillis));
    }

    synchronized CommitResult commitSeal(Seal seal) throws IOException {
        return commit(seal.timeMillis(), head -> append(head, head.catalog().withSeal(seal), seal.timeMillis()));
    }

    private interface Change {
        CommitResult applyTo(JournalHead head) throws IOException;
    }

    private CommitResult commit(long nowMillis, Change change) throws IOException {
        JournalHead head = head();
        if (head.seal().isPresent()) {
            return CommitResult.SEALED;
        }
        if (lastHeadAccessMillis.isEmpty()
                || Math.abs(nowMillis - lastHeadAccessMillis.getAsLong()) > CACHED_HEAD_TTL_MILLIS) {
            refresh();
            lastHeadAccessMillis = OptionalLong.of(nowMillis);
        }
        return head().recordNumber() == head.recordNumber() ? change.applyTo(head) : conflictOrSealedResult();
    }

    private CommitResult append(JournalHead head, Catalog catalog, long nowMillis) throws IOException {
        return append(head, head.record().nextWithCatalog(head.lastPosition(), catalog, nowMillis));
    }

    private CommitResult append(JournalHead head, JournalRecord record) throws IOException {
        lastHeadAccessMillis = OptionalLong.empty();
        // An emptied store would accept the new record, although nothing could be restored from it. The preceding
        // record may also be gone because another writer has continued the journal and expired that record.
        if (!journal.contains(head.record())) {
            if (refresh().recordNumber() == head.recordNumber()) {
                throw new LostJournalException(layout.journalRecordKey(head.recordNumber()));
            }
            return conflictOrSealedResult();
        }
        boolean created = journal.tryAppendRecord(record);
        if (created) {
            if (headMarkerNumber == head.recordNumber()) {
                journal.writeHeadMarker(record.number());
                store.delete(layout.headMarkerKey(head.recordNumber()));
            } else {
                journal.moveHeadMarkerTo(record.number());
            }
            headMarkerNumber = record.number();
            timeline.advanceHead(head.withRecord(record));
        } else if (refresh().recordNumber() == head.recordNumber()) {
            throw new IOException("the store reports that " + layout.journalRecordKey(record.number())
                    + " exists, but does not return it");
        }
        lastHeadAccessMillis = OptionalLong.of(record.writtenMillis());
        return created ? CommitResult.COMMITTED : conflictOrSealedResult();
    }

    private CommitResult conflictOrSealedResult() {
        return head().seal().isPresent() ? CommitResult.SEALED : CommitResult.CONFLICT;
    }

    private static Optional<Checkpoint> newestCheckpoint(JournalHead head) {
        return head.checkpoints().stream().reduce((older, newer) -> newer);
    }
}
