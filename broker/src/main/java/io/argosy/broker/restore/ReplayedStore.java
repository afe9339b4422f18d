package io.argosy.broker.restore;

import io.argosy.archive.ArchivedEntry;
import io.argosy.archive.LogPosition;
import io.argosy.broker.log.HistoryDirectory;
import io.argosy.broker.state.ReplicatedState;
import io.argosy.broker.state.history.HistoryManifest;
import io.argosy.broker.state.store.BrokerStateMachine;
import io.argosy.broker.state.store.RocksStateStore;
import io.argosy.broker.state.store.StateCorruptionPolicy;
import io.argosy.proto.v1.Promotion;
import io.argosy.raft.EntryType;
import io.argosy.raft.LogEntry;
import io.argosy.raft.Membership;
import io.argosy.raft.RaftConfig;
import io.argosy.raft.RaftStatus.CorruptRange;
import io.argosy.raft.core.HardState;
import io.argosy.raft.core.LogEnd;
import io.argosy.raft.core.RestoredRaftState.TermStart;
import io.argosy.raft.storage.Disk;
import io.argosy.raft.storage.DiskReplicaStore;
import io.argosy.raft.storage.ImportedStores;
import io.argosy.raft.storage.RaftLog;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.UUID;

/**
 * The Raft log and the state store of a replica that is being restored from a backup. Not thread-safe. After an
 * exception, this object must be closed and opened again.
 *
 * <p>The state can be ahead of the log. A restore first installs a checkpoint of the state, which contains no message
 * bodies. It then appends the older log entries that hold those bodies, without applying them again.
 */
final class ReplayedStore implements ReplayTarget {

    private static final String STATE_DIR = "state";

    /** Flushing the state after this many bytes of entries limits how much is applied again after a crash. */
    private static final long FLUSH_INTERVAL_BYTES = 256L << 20;

    private static final int APPLY_ENTRIES_MAX = 1024;
    private static final int LOG_READ_BATCH_BYTES = 4 << 20;

    /**
     * The disk, data directory and memory limit of the replica that is being restored.
     *
     * @param stateStoreMemoryBytes the native memory of the state store
     */
    record Location(Disk disk, RaftConfig raft, long stateStoreMemoryBytes) {

        Path resolve(String name) {
            return raft.dataDir().resolve(name);
        }

        /** Deletes a directory that contains only files, if it exists. */
        void deleteDirectory(String name) throws IOException {
            for (String file : disk.list(resolve(name))) {
                disk.delete(resolve(name).resolve(file));
            }
            disk.delete(resolve(name));
        }
    }

    private final DiskReplicaStore store;
    private final RaftLog log;
    private final RocksStateStore stateStore;
    private final ReplicatedState state;
    private final BrokerStateMachine stateMachine;
    private boolean hasUnsyncedWrites;

    private ReplayedStore(DiskReplicaStore store, RocksStateStore stateStore, HistoryDirectory history) {
        this.store = store;
        this.log = store.log();
        this.stateStore = stateStore;
        this.state = ReplicatedState.of(stateStore, history);
        this.stateMachine = state.machine();
    }

    /** Opens the store that {@link #create} left, drops corrupt entries and applies the rest of the log. */
    static ReplayedStore open(Location location) throws IOException {
        RaftConfig raft = location.raft;
        return open(location, DiskReplicaStore.open(location.disk, raft.dataDir(), raft.storage(), UUID::randomUUID));
    }

    /**
     * Replaces the log and the state. The call is not atomic, and must be repeated after a crash.
     *
     * @param base the entry before the first one that the log needs
     * @param checkpoint the name of the directory with the new state, which is moved; empty for an empty state
     */
    static ReplayedStore create(Location location, Membership membership, LogPosition base, Optional<String> checkpoint)
            throws IOException {
        DiskReplicaStore store = ImportedStores.create(
                location.disk, location.raft, membership, base.index(), base.term(), UUID::randomUUID);
        try {
            location.deleteDirectory(STATE_DIR);
            if (checkpoint.isPresent()) {
                location.disk.rename(location.resolve(checkpoint.get()), location.resolve(STATE_DIR));
            }
            location.disk.syncDirectory(location.raft.dataDir());
        } catch (IOException | RuntimeException e) {
            store.close();
            throw e;
        }
        ReplayedStore created = open(location, store);
        try {
            created.deleteUnlistedHistoryFiles();
        } catch (IOException | RuntimeException e) {
            created.close();
            throw e;
        }
        return created;
    }

    /** Deletes the files of a replaced store, except those that the new state shares with it. */
    private void deleteUnlistedHistoryFiles() throws IOException {
        HistoryManifest manifest = state.history().manifest();
        state.localHistory()
                .deleteDroppedFiles(new HistoryManifest(
                        manifest.movedIndex(),
                        Long.MAX_VALUE,
                        manifest.fileSet(),
                        manifest.compactions(),
                        manifest.offloading()));
    }

    private static ReplayedStore open(Location location, DiskReplicaStore store) throws IOException {
        RocksStateStore stateStore = null;
        try {
            stateStore = RocksStateStore.open(
                    location.resolve(STATE_DIR), location.stateStoreMemoryBytes, StateCorruptionPolicy.FAIL);
            ReplayedStore opened =
                    new ReplayedStore(store, stateStore, HistoryDirectory.open(location.disk, location.raft.dataDir()));
            OptionalLong corrupt = store.log().corruptRanges().stream()
                    .mapToLong(CorruptRange::fromIndex)
                    .min();
            if (corrupt.isPresent()) {
                store.log().truncateFrom(corrupt.getAsLong());
            }
            return opened;
        } catch (IOException | RuntimeException e) {
            if (stateStore != null) {
                stateStore.close();
            }
            store.close();
            throw e;
        }
    }

    @Override
    public ReplicatedState state() {
        return state;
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
    public long lastTerm() {
        List<TermStart> terms = log.terms();
        return terms.get(terms.size() - 1).term();
    }

    @Override
    public long logBytes() {
        return log.sizeBytes();
    }

    @Override
    public long reclaimableBytes() {
        return log.spareSegmentBytes();
    }

    @Override
    public long appliedIndex() {
        return stateStore.appliedIndex();
    }

    @Override
    public boolean isConsistent() {
        return appliedIndex() == lastIndex();
    }

    @Override
    public boolean endsAt(LogPosition position) throws IOException {
        if (position.index() != lastIndex() || position.term() != lastTerm()) {
            return false;
        }
        if (log.firstIndex() > lastIndex()) {
            return true;
        }
        LogEntry last = log.read(lastIndex(), 1).get(0);
        return last.type() != EntryType.COMMAND || position.matches(last.term(), last.payloadCrc());
    }

    @Override
    public void applyLogUpTo(long index) throws IOException {
        log.truncateFrom(index + 1);
        while (appliedIndex() < lastIndex()) {
            apply(log.read(appliedIndex() + 1, LOG_READ_BATCH_BYTES));
        }
    }

    @Override
    public void append(List<ArchivedEntry> archived) throws IOException {
        List<LogEntry> entries =
                archived.stream().map(ReplayedStore::toLogEntry).toList();
        log.append(entries);
        hasUnsyncedWrites = true;
        HistoryManifest before = state.history().manifest();
        apply(entries);
        if (stateMachine.unflushedBytes() >= FLUSH_INTERVAL_BYTES || hasDroppedHistoryFiles(before)) {
            flush();
        }
        deleteTrimmedEntries();
    }

    /** Dropped files take no space on the primary, but here they stay until a flush. */
    private boolean hasDroppedHistoryFiles(HistoryManifest before) {
        HistoryManifest now = state.history().manifest();
        return now.lastCommandIndex() != before.lastCommandIndex()
                && state.localHistory().directory().names().stream().anyMatch(now::hasDropped);
    }

    private void deleteTrimmedEntries() throws IOException {
        // Only whole log segments are deleted, and only if the flushed state includes their entries.
        long trimIndex = Math.min(state.queues().trimIndex(), stateMachine.durableAppliedIndex());
        if (trimIndex >= log.firstIndex()
                && trimIndex <= lastIndex()
                && log.firstIndexOfSegmentContaining(trimIndex) > log.firstIndex()) {
            sync();
            log.trim(trimIndex);
        }
    }

    /** A membership change becomes a no-op, because the restored Raft group has its own members. */
    static LogEntry toLogEntry(ArchivedEntry entry) {
        EntryType type = EntryType.ofCode(entry.type());
        return type == EntryType.CONFIG
                ? LogEntry.of(entry.index(), entry.term(), EntryType.NOOP, ByteBuffer.allocate(0))
                : LogEntry.of(entry.index(), entry.term(), type, entry.payload(), entry.payloadCrc());
    }

    private void apply(List<LogEntry> entries) {
        int first = (int)
                Math.min(entries.size(), appliedIndex() + 1 - entries.get(0).index());
        for (int from = first; from < entries.size(); from += APPLY_ENTRIES_MAX) {
            stateMachine.apply(entries.subList(from, Math.min(entries.size(), from + APPLY_ENTRIES_MAX)));
        }
    }

    @Override
    public void sync() throws IOException {
        if (hasUnsyncedWrites) {
            log.sync();
            hasUnsyncedWrites = false;
        }
    }

    @Override
    public void flush() throws IOException {
        sync();
        stateMachine.flush();
        deleteTrimmedEntries();
        HistoryManifest manifest = state.history().manifest();
        if (manifest.lastCommandIndex() <= stateMachine.durableAppliedIndex()) {
            state.localHistory().deleteDroppedFiles(manifest);
        }
    }

    @Override
    public void promote(Promotion promotion) throws IOException {
        long index = promotion.getEndIndex();
        boolean complete = lastIndex() == index && promotion.getCommandsCount() > 0;
        LogEnd missing = complete ? LogEnd.NONE : new LogEnd(promotion.getTerm(), index + 1);
        store.saveHardState(new HardState(promotion.getTerm(), Optional.empty(), missing));
        if (complete) {
            List<LogEntry> entries = new ArrayList<>();
            for (var command : promotion.getCommandsList()) {
                entries.add(
                        LogEntry.of(++index, promotion.getTerm(), EntryType.COMMAND, command.asReadOnlyByteBuffer()));
            }
            log.append(entries);
            hasUnsyncedWrites = true;
        }
        flush();
    }

    @Override
    public void close() throws IOException {
        try (store) {
            stateStore.close();
        }
    }
}
