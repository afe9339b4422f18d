package io.argosy.broker.leader.backup;

import io.argosy.archive.Archive;
import io.argosy.archive.ArchiveKeys;
import io.argosy.archive.InMemoryStore;
import io.argosy.archive.ObjectStore;
import io.argosy.broker.SingleNodeRaft;
import io.argosy.broker.leader.core.BackupFence;
import io.argosy.broker.leader.core.CommandProposer;
import io.argosy.broker.leader.core.CommandProposer.Outcome;
import io.argosy.broker.leader.core.LeadershipView;
import io.argosy.broker.leader.timer.ScheduledTaskThread;
import io.argosy.broker.log.HistoryDirectory;
import io.argosy.broker.log.MessageLog;
import io.argosy.broker.state.ReplicatedState;
import io.argosy.broker.state.command.Command;
import io.argosy.broker.state.command.ConfigureBackup;
import io.argosy.broker.state.command.RecordAuditEvent;
import io.argosy.broker.state.command.UpdateConsumerMetadata;
import io.argosy.broker.state.feature.Feature;
import io.argosy.broker.state.store.InMemoryStateStore;
import io.argosy.proto.v1.BackupInfo;
import io.argosy.raft.LogEntry;
import io.argosy.raft.ReplicaId;
import io.argosy.raft.storage.FileSystemDisk;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.PriorityQueue;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicReference;

/** The leader of a one-replica broker group with only its archiver, on virtual time and on the test's thread. */
final class ArchivingReplica implements ScheduledTaskThread {

    static final int CHECKPOINT_LOG_BYTES = 200_000;

    private record Task(long atMillis, long sequence, Runnable action) {}

    final ReplicatedState state;
    final SingleNodeRaft raft;
    final CommandProposer proposer;
    final Archiver archiver;

    /** The store in {@link BackupConfig#originUrl}. */
    final InMemoryStore origin = new InMemoryStore();

    /** Whether new I/O tasks never run. */
    boolean ioStalled;

    long term = 1;

    ArchiveKeys keys = ArchiveKeys.NONE;

    /** Whether all snapshots have the same content, so that checkpoints share their only piece. */
    boolean snapshotsAreIdentical;

    /** The number of bytes that are added to each snapshot. */
    int snapshotPaddingBytes;

    /** How often an upload has paused. */
    int uploadPauseCount;

    private final PriorityQueue<Task> tasks =
            new PriorityQueue<>(Comparator.comparingLong(Task::atMillis).thenComparingLong(Task::sequence));
    private final List<Runnable> leadershipListeners = new ArrayList<>();
    private long nowMillis;
    private long nextTaskSequence;

    /** @param log the entries that the replica starts with */
    ArchivingReplica(ObjectStore store, BackupConfig config, Path directory, List<LogEntry> log, long recoveryEpoch) {
        this(store, config, directory, log, recoveryEpoch, Feature.LEVEL_SUPPORTED);
    }

    ArchivingReplica(
            ObjectStore store,
            BackupConfig config,
            Path directory,
            List<LogEntry> log,
            long recoveryEpoch,
            int featureLevel) {
        try {
            state = ReplicatedState.of(
                    new InMemoryStateStore(featureLevel), HistoryDirectory.open(new FileSystemDisk(), directory));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        raft = new SingleNodeRaft(state.machine(), log);
        nowMillis = Math.max(1_700_000_000_000L, state.machine().entryTimeMillis() + 1);
        BackupFence fence = new BackupFence("g1", () -> state.backup().current().mode());
        proposer = new CommandProposer(raft, state.machine()::result, fence);
        BackupEnvironment environment = new BackupEnvironment(
                new AtomicReference<>(config),
                () -> new Archive(store, keys, "g1"),
                config.originUrl().map(url -> () -> new Archive(origin, keys, "g1")),
                target -> {
                    long index = raft.status().appliedIndex();
                    Files.writeString(
                            Files.createDirectory(target).resolve("state"),
                            snapshotsAreIdentical ? "state" : "state at " + index + " ".repeat(snapshotPaddingBytes));
                    return index;
                },
                directory,
                task -> {
                    if (!ioStalled) {
                        execute(task);
                    }
                },
                () -> uploadPauseCount++,
                () -> recoveryEpoch,
                UUID::randomUUID,
                CHECKPOINT_LOG_BYTES);
        LeadershipView leading = new LeadershipView() {
            @Override
            public View view() {
                return new View(term, Optional.of(new ReplicaId(1)), true);
            }

            @Override
            public void onChange(Runnable listener) {
                leadershipListeners.add(listener);
            }
        };
        archiver = new Archiver(
                new Archiver.Dependencies(
                        raft,
                        new MessageLog(raft::log),
                        state,
                        proposer,
                        leading,
                        fence,
                        () -> false,
                        environment,
                        () -> Instant.ofEpochMilli(nowMillis),
                        () -> nowMillis * 1_000_000),
                this);
        // A new leader begins with an entry of its own.
        commit(new RecordAuditEvent(nowMillis, RecordAuditEvent.NEW_EVENT_NUMBER, ByteBuffer.allocate(0)));
        leadershipListeners.forEach(Runnable::run);
    }

    long nowMillis() {
        return nowMillis;
    }

    /** Commits a command without passing the fence. */
    void commit(Command command) {
        ByteBuffer payload = command.encode();
        raft.propose(payload, LogEntry.crcOf(payload), result -> {});
    }

    void configureBackup(ConfigureBackup.Action action, Duration window) {
        commit(new ConfigureBackup(nowMillis, action, window));
    }

    /** Starts an operator's change with all its checks. */
    CompletableFuture<Outcome<Optional<String>>> requestBackupChange(
            ConfigureBackup.Action action, boolean acceptTwoPrimaries) {
        return archiver.control()
                .applyChangeRequest(
                        new BackupControl.Request(action, Duration.ZERO, acceptTwoPrimaries),
                        archiver.storeProbe()::probeAsFollower);
    }

    /** Returns a command of about the given size, at most 60,000 bytes, that a closed fence rejects. */
    Command dataCommand(int bytes) {
        return new UpdateConsumerMetadata(
                nowMillis,
                List.of(new UpdateConsumerMetadata.Change("x".repeat(bytes), new UUID(1, 1), ++nextTaskSequence)));
    }

    BackupInfo status() {
        return archiver.status();
    }

    /** Runs all tasks of the next period. */
    void runFor(Duration time) {
        long endMillis = nowMillis + time.toMillis();
        while (!tasks.isEmpty() && tasks.peek().atMillis <= endMillis) {
            Task task = tasks.remove();
            nowMillis = Math.max(nowMillis, task.atMillis);
            task.action.run();
        }
        nowMillis = endMillis;
    }

    /** Advances the time without running a task. */
    void advanceClockWithoutRunningTasks(Duration time) {
        nowMillis += time.toMillis();
    }

    boolean hasScheduledTasks() {
        return !tasks.isEmpty();
    }

    @Override
    public void execute(Runnable task) {
        scheduleAfter(0, task);
    }

    @Override
    public Runnable scheduleAfter(long millis, Runnable action) {
        Task task = new Task(nowMillis + millis, nextTaskSequence++, action);
        tasks.add(task);
        return () -> tasks.remove(task);
    }

    @Override
    public void close() {}
}
