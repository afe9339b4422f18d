package io.argosy.broker.leader.backup;

import io.argosy.archive.Archive;
import io.argosy.archive.Seal;
import io.argosy.broker.leader.backup.SessionContext.AppliedEnd;
import io.argosy.broker.leader.core.BackupFence;
import io.argosy.broker.leader.core.CommandProposer;
import io.argosy.broker.leader.core.LeadershipView;
import io.argosy.broker.leader.timer.ScheduledTaskThread;
import io.argosy.broker.log.HistoryFileName;
import io.argosy.broker.log.MessageLog;
import io.argosy.broker.state.ReplicatedState;
import io.argosy.broker.state.backup.BackupState;
import io.argosy.proto.v1.BackupInfo;
import io.argosy.proto.v1.OffloadingInfo;
import io.argosy.raft.LogEntry;
import io.argosy.raft.RaftNode;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs the continuous backup while it is enabled and this replica is the leader. Also reports the backup's status, on
 * any replica. While the backup is disabled, only checks whether a standby has taken over its last timeline. Public methods are callable from any thread.
 */
public final class Archiver implements AutoCloseable {

    private static final Logger log = LoggerFactory.getLogger(Archiver.class);

    /** The interval at which the running backup checks for new log entries and for tasks that are due. */
    private static final long TICK_MILLIS = 100;

    /**
     * The components that the backup uses.
     *
     * @param blocksRetention whether retention would delete entries now if they were in the backup
     */
    public record Dependencies(
            RaftNode raft,
            MessageLog log,
            ReplicatedState state,
            CommandProposer proposer,
            LeadershipView leadership,
            BackupFence fence,
            BooleanSupplier blocksRetention,
            BackupEnvironment environment,
            InstantSource clock,
            LongSupplier nanoClock) {

        /** Opens the backup, such that any read of the seal of a take-over closes the fence at once. May block. */
        Archive openArchive() throws IOException {
            return environment.archive().open().withSealListener((owner, seal) -> {
                if (seal.reason() == Seal.Reason.TAKE_OVER
                        && raft.status().groupUuid().equals(Optional.of(owner.groupUuid()))) {
                    fence.closeForTakeOver();
                }
            });
        }
    }

    /**
     * Identifies one uninterrupted run (session) of the backup on the leader. When either value changes, the running
     * session is ended.
     *
     * @param generation the number of times that the backup has changed its mode, or has started a new history of the
     *     log (a timeline)
     */
    private record SessionKey(long term, long generation) {}

    private record RunningSession(SessionKey key, ArchiveSession session) {}

    /**
     * The replicated state of the backup, with a change counter. The counter grows whenever the backup changes its mode
     * or starts a new history of the log (a timeline).
     */
    private record ObservedState(BackupState state, long generation) {}

    private final Dependencies dependencies;
    private final ScheduledTaskThread loop;
    private final BackupControl control;
    private final BackupOffloadStore offloadStore;
    private volatile Supplier<Optional<OffloadingInfo>> offloadingStatus = Optional::empty;
    private final AtomicLong errorCount = new AtomicLong();

    /** Keeps a session from starting with settings that are about to be replaced. */
    private final Object configLock = new Object();

    // The next two fields are written by the thread that applies Raft log entries.
    private volatile AppliedEnd applied = new AppliedEnd(0, 0);
    private volatile ObservedState observed;

    // The next three fields are written by the backup's event loop.
    private volatile Optional<RunningSession> runningSession = Optional.empty();
    private volatile boolean suspended;
    private boolean tickScheduled;

    /** Creates the archiver. Call this before the Raft node starts. */
    public Archiver(Dependencies dependencies, ScheduledTaskThread loop) {
        this.dependencies = dependencies;
        this.loop = loop;
        this.control = new BackupControl(this, dependencies, loop);
        this.offloadStore = new BackupOffloadStore(this, dependencies);
        this.observed = new ObservedState(dependencies.state.backup().current(), 0);
        dependencies.state.machine().onApplied(this::onEntriesApplied);
        dependencies.state.backup().onChange(this::onStateChanged);
        dependencies.leadership.onChange(this::wake);
    }

    /** Deletes the local backup snapshots of an earlier process. Call this before creating an archiver. */
    public static void deleteStaleSnapshots(BackupEnvironment environment) {
        CheckpointUploader.delete(environment.checkpointDirectory());
    }

    private void onEntriesApplied(List<LogEntry> entries) {
        long bytes = applied.bytes();
        for (LogEntry entry : entries) {
            bytes += entry.frameBytes();
        }
        applied = new AppliedEnd(entries.get(entries.size() - 1).index(), bytes);
    }

    private void onStateChanged() {
        ObservedState before = observed;
        BackupState now = dependencies.state.backup().current();
        boolean same = now.mode() == before.state.mode()
                && now.timeline().equals(before.state.timeline())
                && now.sinceMillis() == before.state.sinceMillis();
        if (before.state.mode() == BackupState.Mode.TAKEN_OVER && !now.mode().isFenced()) {
            dependencies.fence.clearTakeOver();
        }
        synchronized (configLock) {
            observed = new ObservedState(now, before.generation + (same ? 0 : 1));
        }
        if (dependencies.leadership.view().isLeader()) {
            logChange(before.state, now);
        }
        if (!same) {
            wake();
        }
    }

    private static void logChange(BackupState before, BackupState now) {
        if (now.mode() != before.mode()) {
            log.info("the backup mode has changed mode={}", now.mode());
        }
        if (now.totalGapCount() > before.totalGapCount() && !now.gaps().isEmpty()) {
            BackupState.Gap gap = now.gaps().get(now.gaps().size() - 1);
            log.error(
                    "the backup has a gap: the log was nearly full, so entries were deleted before they were in the"
                            + " backup. Run 'argosy backup status' to see why it is behind firstIndex={} lastIndex={}",
                    gap.firstIndex(),
                    gap.lastIndex());
        }
    }

    private Optional<SessionKey> desiredSession(ObservedState now) {
        LeadershipView.View view = dependencies.leadership.view();
        // A standby can still take over the last timeline of a disabled backup, which must fence this broker group.
        boolean mayBeTakenOver = now.state.mode() == BackupState.Mode.OFF
                && (now.state.parent().isPresent() || dependencies.fence.mode() == BackupState.Mode.TAKEN_OVER)
                && dependencies.environment.config().url().isPresent();
        return view.isLeader() && !suspended && (now.state.mode().isArchiving() || mayBeTakenOver)
                ? Optional.of(new SessionKey(view.term(), now.generation))
                : Optional.empty();
    }

    /** Ends the session and starts no other, or allows sessions again. Runs on the event loop. */
    void setSuspended(boolean suspend) {
        suspended = suspend;
        runThenStartDueTasks(() -> {});
    }

    private void wake() {
        // Wake up the event loop if a backup is running or should start. For a running backup this only saves time,
        // because its periodic check would notice the change too.
        if (desiredSession(observed).isPresent() || runningSession.isPresent()) {
            post(() -> {});
        }
    }

    private void post(Runnable action) {
        loop.execute(() -> runThenStartDueTasks(action));
    }

    private void runThenStartDueTasks(Runnable action) {
        try {
            replaceSessionIfOutdated();
            action.run();
            runningSession.ifPresent(current -> current.session.startDueTasks());
        } catch (RuntimeException e) {
            // Do not stop the broker. A new backup session can resume from the object store and the replicated state.
            errorCount.incrementAndGet();
            log.error("the backup failed unexpectedly, and starts again from its journal", e);
            endSession();
        }
        if (!tickScheduled
                && (runningSession.isPresent() || desiredSession(observed).isPresent())) {
            tickScheduled = true;
            var _ = loop.scheduleAfter(TICK_MILLIS, () -> {
                tickScheduled = false;
                runThenStartDueTasks(() -> {});
            });
        }
    }

    private void replaceSessionIfOutdated() {
        ObservedState now = observed;
        Optional<SessionKey> wanted = desiredSession(now);
        if (!wanted.equals(runningSession
                .filter(current -> !current.session.hasLostJournal())
                .map(RunningSession::key))) {
            endSession();
            runningSession = wanted.map(key -> new RunningSession(
                    key,
                    new ArchiveSession(new SessionContext(dependencies, new SessionOwner(), key.term), now.state)));
        }
    }

    private void endSession() {
        Optional<RunningSession> ended = runningSession;
        runningSession = Optional.empty();
        ended.ifPresent(running -> running.session.close());
    }

    private final class SessionOwner implements SessionContext.Owner {
        @Override
        public AppliedEnd appliedEnd() {
            return applied;
        }

        @Override
        public void post(Runnable action) {
            Archiver.this.post(action);
        }

        @Override
        public void countError() {
            errorCount.incrementAndGet();
        }
    }

    /** Returns the status of the backup. Only the leader knows the lag and the problems with the store. */
    public BackupInfo status() {
        ObservedState now = observed;
        Optional<SessionKey> wanted = desiredSession(now);
        BackupInfo backup = BackupStatus.describe(
                now.state,
                runningSession
                        .filter(current -> now.state.mode().isArchiving() && wanted.equals(Optional.of(current.key)))
                        .map(current -> current.session.status()),
                dependencies.environment.config(),
                dependencies.clock.millis());
        return offloadingStatus
                .get()
                .map(offloading -> backup.toBuilder().setOffloading(offloading).build())
                .orElse(backup);
    }

    /** Sets the source of the status of offloading. */
    public void setOffloadingStatus(Supplier<Optional<OffloadingInfo>> source) {
        offloadingStatus = source;
    }

    /** Returns the time from which another cluster may delete the objects of offloaded files; 0 if none can. */
    long readableUntilMillis() {
        BackupState state = observed.state;
        boolean hasSuccessor = state.mode() == BackupState.Mode.TAKEN_OVER
                || runningSession.filter(current -> current.session.hasRival()).isPresent();
        return hasSuccessor ? state.earliestFileExpiryMillis() : state.originExpiryMillis();
    }

    public BackupOffloadStore offloadStore() {
        return offloadStore;
    }

    boolean isArchiving() {
        return runningSession.filter(current -> current.session.isArchiving()).isPresent();
    }

    Optional<String> uploadObstacle() {
        return runningSession.flatMap(current -> current.session.uploadObstacle());
    }

    /** Uploads an offloaded file. The future is canceled if no session is archiving. */
    CompletableFuture<Void> offload(HistoryFileName name) {
        CompletableFuture<Void> result = new CompletableFuture<>();
        post(() -> runningSession.ifPresentOrElse(
                current -> current.session.offload(name, result), () -> result.cancel(false)));
        return result;
    }

    /**
     * Replaces the settings, unless the backup has ever been enabled. From then on, the store can hold a seal that must
     * fence this broker group.
     *
     * @return whether the settings were replaced
     */
    public boolean replaceUnusedConfig(BackupConfig config) {
        synchronized (configLock) {
            BackupState state = observed.state;
            if (state.mode() != BackupState.Mode.OFF
                    || state.parent().isPresent()
                    || dependencies.fence.mode().isFenced()) {
                return false;
            }
            // A reload does not change restore.from.
            dependencies.environment.settings().updateAndGet(before -> config.withOrigin(before.originUrl()));
            return true;
        }
    }

    /** Returns the number of failed backup tasks since this process started. */
    public long errorCount() {
        return errorCount.get();
    }

    /** Returns a checker that tests the object store before the backup is enabled. */
    public StoreProbe storeProbe() {
        return new StoreProbe(dependencies);
    }

    /** Installs a history file from the store on this replica, which need not lead. The future fails with the cause. */
    public CompletableFuture<Void> downloadHistoryFile(HistoryFileName name) {
        return CompletableFuture.runAsync(
                () -> {
                    try {
                        ByteBuffer content = dependencies
                                .environment
                                .archive()
                                .open()
                                .history()
                                .read(name.toString());
                        dependencies.state.localHistory().directory().install(name, content);
                    } catch (IOException e) {
                        throw new CompletionException(e);
                    }
                },
                dependencies.environment.ioExecutor());
    }

    public BackupControl control() {
        return control;
    }

    @Override
    public void close() {
        loop.close();
    }
}
