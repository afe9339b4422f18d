package io.argosy.raft.sim;

import io.argosy.raft.LogEntry;
import io.argosy.raft.Membership;
import io.argosy.raft.RaftStatus.CorruptRange;
import io.argosy.raft.SegmentSummary;
import io.argosy.raft.core.HardState;
import io.argosy.raft.core.IndexRange;
import io.argosy.raft.core.RestoredRaftState;
import io.argosy.raft.core.RestoredRaftState.IndexedMembership;
import io.argosy.raft.core.RestoredRaftState.TermStart;
import io.argosy.raft.storage.DiskReplicaStore;
import io.argosy.raft.storage.IncomingSnapshot;
import io.argosy.raft.storage.LogVerifier;
import io.argosy.raft.storage.OutgoingSnapshot;
import io.argosy.raft.storage.RaftLog;
import io.argosy.raft.storage.ReplacementSegment;
import io.argosy.raft.storage.ReplicaStore;
import io.argosy.raft.storage.SnapshotManifest;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/** Tracks, across crashes, the data that a node's store has synced. That data must survive every crash. */
final class DurabilityRecorder {

    private final SimulatedNode node;
    private final Checks checks;
    private long[] entryTerms = new long[256];
    private long lastIndex;
    /** Held for certain as long as the machine runs: synced, or written where the group is content with that. */
    private long syncedIndex;
    /** Entries up to this index must survive any crash. */
    private long durableIndex;
    /** The store notes that it writes without syncing: a loss of power leaves an unknown end (D3). */
    private boolean asyncFlush;
    /** Terms of what was held up to the last loss of power. */
    private long[] termsBeforePowerLoss = {};

    private HardState hardState = HardState.INITIAL;
    /** Damage of which its store cannot tell whether it was acknowledged: it lost power in the middle of a batch. */
    private List<CorruptRange> possiblyTornRanges = List.of();

    private @Nullable DiskReplicaStore store;

    DurabilityRecorder(SimulatedNode node, Checks checks) {
        this.node = node;
        this.checks = checks;
    }

    long lastIndex() {
        return lastIndex;
    }

    long syncedIndex() {
        return syncedIndex;
    }

    HardState hardState() {
        return hardState;
    }

    boolean hasPossiblyTornRanges() {
        return !possiblyTornRanges.isEmpty();
    }

    /** As the store has them, up to what is damaged in it. */
    List<IndexedMembership> memberships() {
        return Objects.requireNonNull(store).log().memberships();
    }

    boolean isCorrupt() {
        return !Objects.requireNonNull(store).log().corruptRanges().isEmpty();
    }

    List<LogEntry> read(long fromIndex, int bytesMax) throws IOException {
        return Objects.requireNonNull(store).log().read(fromIndex, bytesMax);
    }

    long termAt(long index) {
        return index >= 1 && index <= lastIndex ? entryTerms[(int) index] : -1;
    }

    boolean hasSyncedEntry(long index, long term) {
        return index <= syncedIndex && entryTerms[(int) index] == term;
    }

    /** Before the last loss of power, or now. */
    boolean everStored(long index, long term) {
        return hasSyncedEntry(index, term)
                || (index < termsBeforePowerLoss.length && termsBeforePowerLoss[(int) index] == term);
    }

    /** Unsynced entries may be gone, and the store must detect that possibility. */
    void onPowerLoss() {
        if (asyncFlush) {
            termsBeforePowerLoss = Arrays.copyOf(entryTerms, (int) syncedIndex + 1);
            syncedIndex = Math.min(syncedIndex, durableIndex);
            hardState = hardState.withUnknownLogEnd();
        }
    }

    private void recordEntryTerm(long index, long term) {
        if (index >= entryTerms.length) {
            entryTerms = Arrays.copyOf(entryTerms, (int) index * 2);
        }
        entryTerms[(int) index] = term;
        lastIndex = index;
    }

    /** A snapshot replaces the log up to its index, and the log begins after it. */
    private void restartAfterSnapshot(SnapshotManifest snapshot) {
        checks.checkSnapshot(node, snapshot);
        for (long index = snapshot.index() + 1; index <= Math.min(syncedIndex, checks.committedIndex()); index++) {
            checks.require(
                    entryTerms[(int) index] != checks.committedTerm(index),
                    node,
                    "R26 a snapshot of index " + snapshot.index() + " takes away committed entry " + index);
        }
        for (long index = 1; index <= snapshot.index(); index++) {
            recordEntryTerm(index, checks.committedTerm(index));
        }
        syncedIndex = lastIndex;
        durableIndex = lastIndex;
        possiblyTornRanges = List.of();
    }

    /** Compares the store as it was opened with what it had promised, then watches it. */
    ReplicaStore verifyAndWrapStore(DiskReplicaStore opened, boolean damageable) throws IOException {
        store = opened;
        RaftLog log = opened.log();
        opened.publishedSnapshot()
                .filter(snapshot -> log.firstIndex() == snapshot.index() + 1 && log.lastIndex() == snapshot.index())
                .ifPresent(this::restartAfterSnapshot); // else the log goes on: only the state is replaced
        HardState found = opened.hardState();
        if (!damageable) {
            checks.require(
                    found.term() > hardState.term()
                            || found.equals(hardState)
                            || hasNotVotedInSameTerm(found)
                            || differsOnlyByUnknownLogEnd(found),
                    node,
                    "R1 hard state was " + hardState + " and is " + found);
            checks.require(
                    log.lastIndex() >= syncedIndex,
                    node,
                    "R29 log was synced up to " + syncedIndex + " and ends at " + log.lastIndex());
            for (CorruptRange damage : log.corruptRanges()) {
                // An unfinished batch whose trailer got to the disk before the rest is kept as damaged: whether it was
                // ever acknowledged cannot be told from here (docs/internals/raft-rules.md, 9, point 2).
                boolean known = possiblyTornRanges.stream()
                        .anyMatch(d -> d.fromIndex() <= damage.fromIndex() && d.toIndex() >= damage.toIndex());
                checks.require(
                        known || damage.fromIndex() > syncedIndex,
                        node,
                        "R33 what was synced up to " + syncedIndex + " shows damage " + damage);
            }
            possiblyTornRanges = log.corruptRanges();
        }
        List<TermStart> starts = log.terms();
        int at = 0;
        for (long index = log.firstIndex(); index <= log.lastIndex(); index++) {
            while (at + 1 < starts.size() && starts.get(at + 1).firstIndex() <= index) {
                at++;
            }
            long term = starts.get(at).term();
            if (index <= syncedIndex && !damageable) {
                checks.require(
                        entryTerms[(int) index] == term,
                        node,
                        "R29 entry " + index + " was of term " + entryTerms[(int) index] + " and is of " + term);
            }
            // The log does not know the term of an entry in a gap until it is repaired.
            recordEntryTerm(index, index <= syncedIndex && !log.isTermKnown(index) ? entryTerms[(int) index] : term);
        }
        lastIndex = log.lastIndex();
        // Opening makes durable what it finds, or else it could not build on it.
        syncedIndex = lastIndex;
        durableIndex = lastIndex;
        asyncFlush = false;
        hardState = found;
        return new RecordingStore(opened);
    }

    /**
     * R32: a repair puts back the entries that were there. If their terms were unknown here, it puts in what is
     * committed there instead, which may replace an entry that was never committed, as an append would.
     *
     * @param termsKnown whether each entry's term was known before the repair, from the first index of the range on
     */
    private void onRepairedSegmentInserted(IndexRange range, boolean[] termsKnown) {
        List<TermStart> starts = Objects.requireNonNull(store).log().terms();
        for (long index = range.from(); index <= range.to(); index++) {
            long term = -1;
            for (TermStart start : starts) {
                if (start.firstIndex() <= index) {
                    term = start.term();
                }
            }
            boolean known = termsKnown[(int) (index - range.from())];
            checks.require(
                    term == entryTerms[(int) index] || (!known && checks.isCommitted(index, term)),
                    node,
                    "R32 entry " + index + " was of term " + entryTerms[(int) index] + " and is repaired as of "
                            + term);
            entryTerms[(int) index] = term;
        }
        possiblyTornRanges = possiblyTornRanges.stream()
                .filter(d -> d.fromIndex() < range.from() || d.toIndex() > range.to())
                .toList();
    }

    private boolean hasNotVotedInSameTerm(HardState found) {
        return found.term() == hardState.term() && hardState.votedFor().isEmpty();
    }

    /** It died before it could say that it had noted what it was about to do, or had taken the note back. */
    private boolean differsOnlyByUnknownLogEnd(HardState found) {
        return node.usesAsyncFlush() && found.withUnknownLogEnd().equals(hardState.withUnknownLogEnd());
    }

    private final class RecordingStore implements ReplicaStore {
        private final DiskReplicaStore store;
        private final RaftLog log;

        RecordingStore(DiskReplicaStore store) {
            this.store = store;
            this.log = new RecordingLog(store.log());
        }

        @Override
        public UUID storeUuid() {
            return store.storeUuid();
        }

        @Override
        public Optional<UUID> groupUuid() {
            return store.groupUuid();
        }

        @Override
        public HardState hardState() {
            return store.hardState();
        }

        @Override
        public void saveHardState(HardState state) throws IOException {
            store.saveHardState(state);
            hardState = state;
        }

        @Override
        public void allowUnsyncedAcks(boolean allowed) throws IOException {
            store.allowUnsyncedAcks(allowed);
            asyncFlush = allowed;
            if (!allowed) {
                durableIndex = lastIndex;
            }
        }

        @Override
        public RaftLog log() {
            return log;
        }

        @Override
        public RestoredRaftState restoredState(long appliedIndex) throws IOException {
            RestoredRaftState restored = store.restoredState(appliedIndex);
            if (log.lastIndex() > lastIndex) {
                checks.require(
                        node.corruptible(), node, "R29 log ends at " + lastIndex + ", applied is " + appliedIndex);
                for (long index = lastIndex + 1; index <= log.lastIndex(); index++) {
                    recordEntryTerm(index, checks.committedTerm(index));
                }
                syncedIndex = lastIndex;
                durableIndex = lastIndex;
            }
            return restored;
        }

        @Override
        public Optional<Membership> initialMembership() {
            return store.initialMembership();
        }

        @Override
        public void joinGroup(String groupName, Membership membership) throws IOException {
            store.joinGroup(groupName, membership);
            if (lastIndex == 0) {
                recordEntryTerm(1, 0);
                syncedIndex = 1;
                durableIndex = 1;
            }
        }

        @Override
        public Optional<SnapshotManifest> publishedSnapshot() {
            return store.publishedSnapshot();
        }

        @Override
        public Path snapshotDirectory() {
            return store.snapshotDirectory();
        }

        @Override
        public IncomingSnapshot receiveSnapshot(SnapshotManifest manifest) throws IOException {
            return store.receiveSnapshot(manifest);
        }

        @Override
        public void resetLog(SnapshotManifest snapshot) throws IOException {
            // The snapshot is published, so the next start begins the log after it even if this call is interrupted.
            restartAfterSnapshot(snapshot);
            store.resetLog(snapshot);
        }

        @Override
        public void recordSnapshotKeepingLog(SnapshotManifest snapshot) throws IOException {
            store.recordSnapshotKeepingLog(snapshot);
        }

        @Override
        public void discardSnapshot() throws IOException {
            store.discardSnapshot();
        }

        @Override
        public ReplacementSegment beginReplacementSegment(IndexRange range, long prevTerm) throws IOException {
            return store.beginReplacementSegment(range, prevTerm);
        }

        @Override
        public boolean insertSegment(ReplacementSegment patch) throws IOException {
            boolean prepends = patch.range().to() < store.log().firstIndex();
            boolean[] termsKnown =
                    new boolean[(int) (patch.range().to() - patch.range().from() + 1)];
            for (int i = 0; i < termsKnown.length; i++) {
                termsKnown[i] = log.isTermKnown(patch.range().from() + i);
            }
            boolean inserted = store.insertSegment(patch);
            if (inserted) {
                onRepairedSegmentInserted(patch.range(), termsKnown);
                if (prepends) {
                    node.statistics().filesBackfilled++;
                } else {
                    node.statistics().filesRepaired++;
                }
            }
            return inserted;
        }

        @Override
        public void rollIfCorrupt() throws IOException {
            store.rollIfCorrupt();
        }

        @Override
        public LogVerifier newLogVerifier() {
            return store.newLogVerifier();
        }

        @Override
        public List<String> repairMetadata(List<String> indexes) throws IOException {
            return store.repairMetadata(indexes);
        }

        @Override
        public Path checkpointDirectory() throws IOException {
            return store.checkpointDirectory();
        }

        @Override
        public OutgoingSnapshot prepareOutgoingSnapshot(long index) throws IOException {
            OutgoingSnapshot offered = store.prepareOutgoingSnapshot(index);
            checks.checkSnapshot(node, offered.manifest());
            return offered;
        }

        @Override
        public void close() throws IOException {
            store.close();
        }
    }

    private final class RecordingLog implements RaftLog {
        private final RaftLog log;

        RecordingLog(RaftLog log) {
            this.log = log;
        }

        @Override
        public long firstIndex() {
            return log.firstIndex();
        }

        @Override
        public long lastIndex() {
            return log.lastIndex();
        }

        @Override
        public List<IndexedMembership> memberships() {
            return log.memberships();
        }

        @Override
        public List<TermStart> terms() {
            return log.terms();
        }

        @Override
        public void allowDirectIo(boolean allowed) {
            log.allowDirectIo(allowed);
        }

        @Override
        public void append(List<LogEntry> entries) throws IOException {
            log.append(entries);
            for (LogEntry entry : entries) {
                // What is lost with its term stays where it is until it is repaired; what follows it says nothing of
                // it.
                long before = entry.index() - 1;
                checks.onAppended(node, entry, log.isTermKnown(before) ? termAt(before) : -1);
                recordEntryTerm(entry.index(), entry.term());
            }
            if (asyncFlush) {
                syncedIndex = lastIndex;
            }
        }

        @Override
        public void sync() throws IOException {
            log.sync();
            syncedIndex = lastIndex;
            durableIndex = lastIndex;
        }

        @Override
        public void truncateFrom(long index) throws IOException {
            truncateFrom(index, termAt(index - 1));
        }

        @Override
        public void truncateFrom(long index, long prevTerm) throws IOException {
            // Counts as gone from the first moment: a crash in the middle may leave either.
            syncedIndex = Math.min(syncedIndex, index - 1);
            durableIndex = Math.min(durableIndex, index - 1);
            if (hardState.highestLogEnd().index() < lastIndex) {
                checks.onTruncating(node, index);
            } // Else what was lost without its terms gives way to the leader's, and votes remember it.
            log.truncateFrom(index, prevTerm);
            lastIndex = index - 1;
            possiblyTornRanges = possiblyTornRanges.stream()
                    .filter(d -> d.fromIndex() < index)
                    .toList();
        }

        @Override
        public void rollSegment() throws IOException {
            log.rollSegment();
        }

        @Override
        public void trim(long upToIndex) throws IOException {
            checks.require(
                    upToIndex <= node.machine().durableAppliedIndex(),
                    node,
                    "D11 trims up to " + upToIndex + ", durable is the state of "
                            + node.machine().durableAppliedIndex());
            long firstBefore = log.firstIndex();
            log.trim(upToIndex);
            if (log.firstIndex() > firstBefore) {
                // Files kept for new segments, which then hold old records after their end.
                node.statistics().spareSegmentsKept += node.disk().list(node.directory()).stream()
                        .filter(name -> name.endsWith(".spare"))
                        .count();
            }
            possiblyTornRanges = possiblyTornRanges.stream()
                    .filter(d -> d.toIndex() >= log.firstIndex())
                    .toList();
        }

        @Override
        public long spareSegmentBytes() {
            return log.spareSegmentBytes();
        }

        @Override
        public boolean deleteSpareSegments() throws IOException {
            return log.deleteSpareSegments();
        }

        @Override
        public List<LogEntry> read(long fromIndex, int bytesMax) throws IOException {
            return log.read(fromIndex, bytesMax);
        }

        @Override
        public List<LogEntry> read(long[] indexes, int from, int to, ByteBuffer buffer) throws IOException {
            return log.read(indexes, from, to, buffer);
        }

        @Override
        public List<SegmentSummary> segments() {
            return log.segments();
        }

        @Override
        public long firstIndexOfSegmentContaining(long index) {
            return log.firstIndexOfSegmentContaining(index);
        }

        @Override
        public boolean isTermKnown(long index) {
            return log.isTermKnown(index);
        }

        @Override
        public boolean hasPossiblyTornRanges(long index) {
            return log.hasPossiblyTornRanges(index);
        }

        @Override
        public boolean isPrevTermKnown(long index) {
            return log.isPrevTermKnown(index);
        }

        @Override
        public List<IndexRange> rangesToRepair() {
            return log.rangesToRepair();
        }

        @Override
        public List<CorruptRange> corruptRanges() {
            return log.corruptRanges();
        }

        @Override
        public List<String> filesWithCorruptMetadata() {
            return log.filesWithCorruptMetadata();
        }

        @Override
        public void verify() throws IOException {
            log.verify();
        }

        @Override
        public long sizeBytes() {
            return log.sizeBytes();
        }

        @Override
        public void close() throws IOException {
            log.close();
        }
    }
}
