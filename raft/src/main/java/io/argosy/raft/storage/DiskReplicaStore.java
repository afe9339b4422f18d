package io.argosy.raft.storage;

import io.argosy.raft.EntryType;
import io.argosy.raft.LogEntry;
import io.argosy.raft.Membership;
import io.argosy.raft.RaftConfig;
import io.argosy.raft.core.HardState;
import io.argosy.raft.core.IndexRange;
import io.argosy.raft.core.RestoredRaftState;
import io.argosy.raft.core.RestoredRaftState.IndexedMembership;
import io.argosy.raft.core.RestoredRaftState.TermStart;
import io.argosy.raft.storage.StoreIdentity.JoinedGroup;
import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The {@link ReplicaStore} in a data directory on a {@link Disk}. */
public final class DiskReplicaStore implements ReplicaStore {

    private static final Logger logger = LoggerFactory.getLogger(DiskReplicaStore.class);

    private static final UUID NO_BOOT_ID = new UUID(0, 0);

    private final Disk disk;
    private final Path directory;
    private final Closeable lock;
    private final HardStateFile hardState;
    private final SegmentedLog log;
    private final Optional<LogMaintenanceThread> maintenance;
    private final Optional<SnapshotManifest> publishedSnapshot;
    private volatile StoreIdentity identity;

    private DiskReplicaStore(
            Disk disk,
            Path directory,
            Closeable lock,
            StoreIdentity identity,
            HardStateFile hardState,
            SegmentedLog log,
            Optional<SnapshotManifest> publishedSnapshot,
            boolean attended) {
        this.disk = disk;
        this.directory = directory;
        this.lock = lock;
        this.identity = identity;
        this.hardState = hardState;
        this.log = log;
        this.publishedSnapshot = publishedSnapshot;
        log.onFailed(this::recordPossibleAckedEntryLoss);
        this.maintenance = attended ? Optional.of(LogMaintenanceThread.start(log, directory)) : Optional.empty();
    }

    /**
     * Opens the store in the directory, or creates one if the directory is empty. Starts a background thread that
     * preallocates log space and records how far the log is durable.
     *
     * @param uuids generates random UUIDs
     * @throws Disk.StoreLockedException if another replica is using the directory
     * @throws CorruptStoreException if the store is too corrupt to start
     */
    public static DiskReplicaStore open(
            Disk disk, Path directory, RaftConfig.StorageConfig config, Supplier<UUID> uuids) throws IOException {
        return open(disk, directory, config, uuids, true);
    }

    /**
     * Opens the store like {@link #open}, but starts no background maintenance thread. The caller, such as the
     * simulator, must call {@link #runMaintenance} instead.
     */
    public static DiskReplicaStore openWithoutMaintenanceThread(
            Disk disk, Path directory, RaftConfig.StorageConfig config, Supplier<UUID> uuids) throws IOException {
        return open(disk, directory, config, uuids, false);
    }

    private static DiskReplicaStore open(
            Disk disk, Path directory, RaftConfig.StorageConfig config, Supplier<UUID> uuids, boolean attended)
            throws IOException {
        disk.createDirectories(directory);
        Closeable lock = disk.lock(directory);
        try {
            FileNameDigitMigration.migrate(disk, directory);
            SegmentedLog.LogDirectory files = new SegmentedLog.LogDirectory(
                    disk,
                    directory,
                    config.segmentBytes(),
                    () -> uuids.get().getLeastSignificantBits(),
                    new SpareSegmentPool(disk, directory, config.segmentBytes()));
            Optional<StoreIdentity> identity = StoreIdentity.load(disk, directory);
            if (identity.isEmpty()) {
                return create(files, lock, uuids.get(), attended);
            }
            // The previous process may have created or renamed files without an fsync of the directory. A power failure
            // would undo those changes.
            disk.syncDirectory(directory);
            HardStateFile hardState = HardStateFile.open(disk, directory);
            IncomingSnapshot.deleteDirectory(disk, directory.resolve(OutgoingSnapshot.DIRECTORY));
            IncomingSnapshot.deleteDirectory(disk, directory.resolve(ReplacementSegment.DIRECTORY));
            Optional<SnapshotManifest> publishedSnapshot = IncomingSnapshot.recover(disk, directory);
            // If a snapshot installation was interrupted and the snapshot replaces the log, start a new log after it.
            // No entry is lost, because none is appended during an installation.
            SegmentedLog log =
                    publishedSnapshot.isPresent() && !IncomingSnapshot.installKeepsExistingLog(disk, directory)
                            ? SegmentedLog.createAfter(
                                    files,
                                    publishedSnapshot.get().index(),
                                    publishedSnapshot.get().term(),
                                    SegmentHeader.PreviousSegment.NONE,
                                    publishedSnapshot.get().membership())
                            : SegmentedLog.open(files, publishedSnapshot);
            if (hardState.bootIdOfUnsyncedWrites().isPresent()
                    && !disk.bootId().equals(hardState.bootIdOfUnsyncedWrites())) {
                // The machine has restarted while the log was being written without fsync. Record that acknowledged
                // entries may have been lost (D3).
                hardState.save(hardState.state().withUnknownLogEnd());
            }
            if (hardState.bootIdOfUnsyncedWrites().isPresent()) {
                hardState.saveBootIdOfUnsyncedWrites(Optional.empty()); // Opening the log has fsynced its contents.
            }
            DiskReplicaStore store = new DiskReplicaStore(
                    disk, directory, lock, identity.get(), hardState, log, publishedSnapshot, attended);
            store.finishGroupJoin();
            store.initialMembership().ifPresent(log::addInitialMembership);
            return store;
        } catch (IOException | RuntimeException e) {
            lock.close();
            throw e;
        }
    }

    /**
     * Creates a new store in the directory. The identity file, which marks the store as existing, is written last, so
     * an interrupted creation is simply repeated at the next startup.
     */
    private static DiskReplicaStore create(
            SegmentedLog.LogDirectory files, Closeable lock, UUID storeUuid, boolean attended) throws IOException {
        Disk disk = files.disk();
        Path directory = files.directory();
        for (String name : disk.list(directory)) {
            if (LogSegment.parseFirstIndex(name).filter(first -> first != 1).isPresent()
                    || name.endsWith(LogSegment.INDEX_SUFFIX)
                    || name.endsWith(SpareSegmentPool.SUFFIX)) {
                throw new CorruptStoreException(
                        directory.resolve(StoreIdentity.FILE_NAME)
                                + " is missing, but the directory contains a log: restore the file, or use an empty directory.");
            }
        }
        Path first = directory.resolve(LogSegment.baseFileName(1) + LogSegment.SUFFIX);
        if (disk.exists(first)) {
            try (Disk.DiskFile file = disk.open(first, false)) {
                if (file.sizeBytes() > SegmentHeader.BYTES) {
                    throw new CorruptStoreException(
                            directory.resolve(StoreIdentity.FILE_NAME)
                                    + " is missing, but the directory contains a log: restore the file, or use an empty directory.");
                }
            }
            disk.delete(first);
        }
        HardStateFile hardState = HardStateFile.create(disk, directory);
        SegmentedLog log = SegmentedLog.create(files);
        StoreIdentity identity = new StoreIdentity(storeUuid, Optional.empty(), 0);
        identity.save(disk, directory);
        return new DiskReplicaStore(disk, directory, lock, identity, hardState, log, Optional.empty(), attended);
    }

    @Override
    public UUID storeUuid() {
        return identity.storeUuid();
    }

    @Override
    public Optional<UUID> groupUuid() {
        return identity.joinedGroup().map(a -> a.membership().groupUuid());
    }

    @Override
    public Optional<Membership> initialMembership() {
        return identity.joinedGroup().map(JoinedGroup::membership);
    }

    /** Returns the latest membership in the log on disk, whether committed or not. May be called from any thread. */
    public Optional<Membership> membership() {
        List<IndexedMembership> memberships = log.memberships();
        return memberships.isEmpty()
                ? Optional.empty()
                : Optional.of(memberships.get(memberships.size() - 1).membership());
    }

    /** Returns the display name that the Raft group had when this replica joined it. */
    public Optional<String> groupName() {
        return identity.joinedGroup().map(JoinedGroup::groupName);
    }

    @Override
    public HardState hardState() {
        return hardState.state();
    }

    @Override
    public void saveHardState(HardState state) throws IOException {
        log.requireHealthy();
        try {
            hardState.save(state);
        } catch (IOException e) {
            // It is unknown whether the vote is on disk, so the replica must stop (R2).
            throw log.recordFatalIoError(e);
        }
    }

    @Override
    public void allowUnsyncedAcks(boolean allowed) throws IOException {
        try {
            if (!allowed) {
                log.sync();
            }
            // Store the machine's boot ID while fsync is skipped, so that the next startup can detect a reboot. If the
            // system has no boot ID, store a placeholder, so that every restart of the replica counts as a reboot.
            hardState.saveBootIdOfUnsyncedWrites(
                    allowed ? Optional.of(disk.bootId().orElse(NO_BOOT_ID)) : Optional.empty());
        } catch (IOException e) {
            throw log.recordFatalIoError(e);
        }
    }

    /**
     * Records after a write failure that acknowledged entries may be lost. This matters only with asynchronous flush,
     * which acknowledges before fsync. After a failed fsync, the kernel may drop such entries from the page cache. Best
     * effort, because this write can fail too.
     */
    private void recordPossibleAckedEntryLoss() {
        if (hardState.bootIdOfUnsyncedWrites().isEmpty()) {
            return;
        }
        try {
            hardState.saveBootIdOfUnsyncedWrites(Optional.of(NO_BOOT_ID));
        } catch (IOException e) {
            logger.error(
                    "cannot record that unsynced entries may be lost: replace this replica directory={}", directory, e);
        }
    }

    @Override
    public RaftLog log() {
        return log;
    }

    @Override
    public RestoredRaftState restoredState(long appliedIndex) throws IOException {
        log.markLostUpTo(appliedIndex, "applied by the state machine, but not in the log");
        // Save the newest Raft memberships to the file that backs them up. This is safe only now that recovery has
        // determined where the log ends. Until then, the file's old contents were needed to replace lost membership
        // entries.
        log.saveMembershipFile();
        List<TermStart> terms = log.terms();
        return new RestoredRaftState(
                hardState.state(),
                log.memberships(),
                log.firstIndex(),
                log.lastIndex(),
                terms,
                appliedIndex,
                log.corruptRanges().isEmpty());
    }

    @Override
    public long recoveryEpoch() {
        return identity.recoveryEpoch();
    }

    /**
     * Durably raises the recovery epoch, which counts how often the Raft group was forcibly recovered after losing its
     * majority. Replicas with an older epoch can no longer communicate with this one. Must be called only while the
     * replica is stopped.
     */
    public void raiseRecoveryEpoch(long recoveryEpoch) throws IOException {
        if (recoveryEpoch <= identity.recoveryEpoch()) {
            throw new IllegalArgumentException(
                    "recovery epoch " + recoveryEpoch + " after " + identity.recoveryEpoch());
        }
        StoreIdentity recovered = new StoreIdentity(identity.storeUuid(), identity.joinedGroup(), recoveryEpoch);
        recovered.save(disk, directory);
        identity = recovered;
    }

    @Override
    public void joinGroup(String groupName, Membership membership) throws IOException {
        joinGroup(groupName, membership, 0);
    }

    @Override
    public void joinGroup(String groupName, Membership membership, long recoveryEpoch) throws IOException {
        JoinedGroup adoption = new JoinedGroup(groupName, membership);
        if (identity.joinedGroup().isPresent()) {
            JoinedGroup before = identity.joinedGroup().get();
            if (!before.membership().equals(membership)) {
                throw new IllegalStateException("store " + identity.storeUuid() + " already belongs to group "
                        + before.membership().groupUuid() + " (" + before.groupName() + ")");
            }
            return;
        }
        if (log.lastIndex() > 0) {
            throw new IllegalStateException("store " + identity.storeUuid() + " already holds entries of a group");
        }
        StoreIdentity adopted = new StoreIdentity(identity.storeUuid(), Optional.of(adoption), recoveryEpoch);
        adopted.save(disk, directory);
        identity = adopted;
        finishGroupJoin();
    }

    /**
     * Completes joining a Raft group: if the log is still empty, writes the initial membership as entry 1. That
     * membership is taken from the identity file. Also called at startup, in case a crash interrupted the join.
     */
    private void finishGroupJoin() throws IOException {
        if (identity.joinedGroup().isEmpty() || log.lastIndex() > 0) {
            return;
        }
        ByteBuffer payload = identity.joinedGroup().get().membership().encode();
        log.append(List.of(LogEntry.of(1, 0, EntryType.CONFIG, payload)));
        log.sync();
    }

    @Override
    public Optional<SnapshotManifest> publishedSnapshot() {
        return publishedSnapshot;
    }

    @Override
    public Path snapshotDirectory() {
        return directory.resolve(IncomingSnapshot.DIRECTORY);
    }

    @Override
    public IncomingSnapshot receiveSnapshot(SnapshotManifest manifest) throws IOException {
        return IncomingSnapshot.begin(disk, directory, manifest);
    }

    @Override
    public void resetLog(SnapshotManifest snapshot) throws IOException {
        log.resetAfter(snapshot.index(), snapshot.term(), snapshot.membership());
    }

    @Override
    public void recordSnapshotKeepingLog(SnapshotManifest snapshot) throws IOException {
        log.mergeMembership(snapshot);
    }

    @Override
    public void discardSnapshot() throws IOException {
        IncomingSnapshot.discard(disk, directory);
    }

    @Override
    public ReplacementSegment beginReplacementSegment(IndexRange range, long prevTerm) throws IOException {
        return log.beginReplacementSegment(range, prevTerm);
    }

    @Override
    public boolean insertSegment(ReplacementSegment patch) throws IOException {
        return log.insertReplacementSegment(patch);
    }

    @Override
    public void rollIfCorrupt() throws IOException {
        log.rollIfCorrupt();
    }

    @Override
    public LogVerifier newLogVerifier() {
        return new LogVerifier(log);
    }

    @Override
    public List<String> repairMetadata(List<String> indexes) throws IOException {
        List<String> renewed = new ArrayList<>(log.rewriteIndexes(indexes));
        if (!identity.matchesFile(disk, directory)) {
            identity.save(disk, directory);
            renewed.add(StoreIdentity.FILE_NAME);
        }
        try {
            if (hardState.repairIfCorrupt()) {
                renewed.add(HardStateFile.FILE_NAME);
            }
        } catch (IOException e) {
            throw log.recordFatalIoError(e);
        }
        if (log.repairLogEndCheckpoint()) {
            renewed.add(DurableLogEndMark.FILE_NAME);
        }
        if (log.repairMemberships()) {
            renewed.add(MembershipFile.FILE_NAME);
        }
        return renewed;
    }

    @Override
    public Path checkpointDirectory() throws IOException {
        Path checkpoint = directory.resolve(OutgoingSnapshot.DIRECTORY);
        IncomingSnapshot.deleteDirectory(disk, checkpoint);
        return checkpoint;
    }

    @Override
    public OutgoingSnapshot prepareOutgoingSnapshot(long index) throws IOException {
        if (index < log.firstIndex() - 1 || index > log.lastIndex()) {
            throw new IOException("the log does not know the term of index " + index + " of the snapshot");
        }
        Optional<IndexedMembership> config = LogRecovery.membershipBefore(index + 1, log.memberships());
        return OutgoingSnapshot.of(
                disk, directory.resolve(OutgoingSnapshot.DIRECTORY), index, log.termAt(index), config);
    }

    /**
     * Runs one round of the maintenance that a background thread normally does. It records how far the log is durable,
     * preallocates one chunk of the active segment, and shrinks a trimmed segment file that is not needed for reuse.
     * Must not run concurrently with writes.
     */
    public void runMaintenance() throws IOException {
        if (!log.logEndCheckpointSaved()) {
            log.saveLogEndCheckpoint();
        }
        log.preallocateAndShrinkSpares();
    }

    @Override
    public void close() throws IOException {
        maintenance.ifPresent(LogMaintenanceThread::close);
        try (lock;
                hardState;
                log) {
            // try-with-resources closes in reverse order, even after a failure, so the directory lock is released last.
            if (hardState.bootIdOfUnsyncedWrites().isPresent() && log.isHealthy()) {
                allowUnsyncedAcks(false);
            }
        }
    }
}
