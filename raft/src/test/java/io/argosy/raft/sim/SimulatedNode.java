package io.argosy.raft.sim;

import io.argosy.raft.LogEntry;
import io.argosy.raft.Membership;
import io.argosy.raft.RaftConfig;
import io.argosy.raft.RaftRole;
import io.argosy.raft.RaftStatus;
import io.argosy.raft.RaftStatus.CorruptRange;
import io.argosy.raft.ReplicaId;
import io.argosy.raft.RoleChange;
import io.argosy.raft.ScrubStatus;
import io.argosy.raft.StateMachine;
import io.argosy.raft.core.RaftCore;
import io.argosy.raft.core.RestoredRaftState.IndexedMembership;
import io.argosy.raft.node.FatalErrorHandler;
import io.argosy.raft.node.SteppedReplica;
import io.argosy.raft.node.SteppedReplica.WakeCallbacks;
import io.argosy.raft.node.TestEnvironments;
import io.argosy.raft.storage.CorruptStoreException;
import io.argosy.raft.storage.DiskReplicaStore;
import io.argosy.raft.storage.FaultyDisk;
import io.argosy.raft.storage.ReplicaStore;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.UUID;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** One machine: a disk, a clock and, while it is up, one replica whose workers it steps. */
public final class SimulatedNode {

    private static final long MILLI = SeedParameters.MILLI;
    private static final long WAKEUP_DELAY_NANOS_MAX = 50_000;

    private final RaftSimulation simulation;
    private final EventQueue events;
    private final SplittableRandom random;
    private final int nodeIndex;
    private final RaftConfig config;
    private final Workload workload;
    private SimulatedStateMachine machine;
    private DurabilityRecorder durability;
    /** The record of the disk that was replaced, if any. */
    private Optional<DurabilityRecorder> recorderOfReplacedDisk = Optional.empty();

    private Optional<Membership> membership = Optional.empty();
    private Optional<UUID> storeUuid = Optional.empty();
    private final double clockDrift;
    private long clockOffsetNanos;

    private FaultyDisk disk;
    private @Nullable NodeProcess process;
    private long pausedUntilNanos;
    private long diskStalledUntilNanos;
    private long applyStalledUntilNanos;
    private boolean corruptible;
    private boolean unableToStart;
    private boolean errorInjected;
    private boolean diskFailed;
    private boolean statePartiallyRestored;
    private long lastLeaderTerm;

    SimulatedNode(
            RaftSimulation simulation, SplittableRandom random, int nodeIndex, RaftConfig config, Workload workload) {
        this.simulation = simulation;
        this.events = simulation.events();
        this.random = random;
        this.nodeIndex = nodeIndex;
        this.config = config;
        this.workload = workload;
        this.machine = workload.createStateMachine(nodeIndex, new CurrentDisk(() -> this.disk));
        this.disk = new FaultyDisk(random.split()).enableDirectWrites(simulation.parameters().directIoBlockBytes);
        this.durability = new DurabilityRecorder(this, simulation.checks());
        this.clockOffsetNanos = random.nextLong(1L << 40) - (1L << 39);
        this.clockDrift = simulation.parameters().hasFault(FaultClass.CLOCK)
                ? (random.nextDouble() * 2 - 1) * simulation.parameters().clockDriftMax
                : 0;
    }

    public ReplicaId id() {
        return config.self();
    }

    int nodeIndex() {
        return nodeIndex;
    }

    DurabilityRecorder durability() {
        return durability;
    }

    RunStatistics statistics() {
        return simulation.statistics();
    }

    FaultyDisk disk() {
        return disk;
    }

    Path directory() {
        return config.dataDir();
    }

    SimulatedStateMachine machine() {
        return machine;
    }

    public boolean isUp() {
        return process != null;
    }

    boolean isPaused() {
        return pausedUntilNanos > events.nowNanos();
    }

    public boolean isLeader() {
        return process != null && core().role() == RaftRole.LEADER;
    }

    public SteppedReplica replica() {
        if (process == null) {
            throw new IllegalStateException("replica " + id() + " is down");
        }
        return process.replica;
    }

    public RaftCore core() {
        return replica().core();
    }

    long appliedIndex() {
        return machine.appliedIndex();
    }

    /** The disk may hold bytes that no program wrote. */
    boolean corruptible() {
        return corruptible;
    }

    /** Its group may acknowledge before it syncs. */
    boolean usesAsyncFlush() {
        return simulation.parameters().hasFault(FaultClass.ASYNC);
    }

    void markCorruptible() {
        corruptible = true;
    }

    /** The log may be damaged: until it is repaired, it need not equal the others. */
    boolean mayBeCorrupt() {
        return corruptible || durability.hasPossiblyTornRanges();
    }

    /** The disk was replaced: the group knows another store under this id. */
    boolean isWiped() {
        return recorderOfReplacedDisk.isPresent();
    }

    /** In force here, as far as it ever knew. */
    Optional<Membership> membership() {
        return membership;
    }

    /** Returns whether the node belongs to no group, or its replica ID belongs to another store. */
    boolean isNonMember() {
        return membership
                .filter(m -> storeUuid
                        .filter(uuid -> !m.isMemberWithDifferentStoreUuid(id(), uuid))
                        .isPresent())
                .isEmpty();
    }

    /** Synced here once, if only on a disk that was taken out since. */
    boolean everStored(long index, long term) {
        return durability.everStored(index, term)
                || recorderOfReplacedDisk
                        .filter(g -> g.hasSyncedEntry(index, term))
                        .isPresent();
    }

    /** An operator replaces the disk by an empty one. */
    void wipe() {
        crash("is wiped", false);
        disk = new FaultyDisk(random.split()).enableDirectWrites(simulation.parameters().directIoBlockBytes);
        recorderOfReplacedDisk = Optional.of(durability);
        durability = new DurabilityRecorder(this, simulation.checks());
        machine = workload.createStateMachine(nodeIndex, new CurrentDisk(() -> this.disk));
        membership = Optional.empty();
        storeUuid = Optional.empty();
        statePartiallyRestored = false;
    }

    /** For a while no more than these bytes can be written. */
    void fillDisk(int freeBytes, long spanNanos) {
        FaultyDisk filled = disk;
        filled.limitFreeSpace(freeBytes);
        simulation
                .trace()
                .add(
                        nodeIndex,
                        "disk full",
                        "for " + spanNanos / MILLI + " ms, " + freeBytes + " bytes free",
                        spanNanos);
        events.schedule(spanNanos, () -> disk.setQuota(Long.MAX_VALUE));
    }

    /** Returns whether the node correctly fails to start because its disk is corrupt. */
    boolean unableToStart() {
        return unableToStart;
    }

    /** The last term that it led in this life. */
    long lastLeaderTerm() {
        return lastLeaderTerm;
    }

    void onBecameLeader(long term) {
        lastLeaderTerm = term;
    }

    /** Term of an entry in this replica's log as it stands in memory. */
    long termAt(long index) {
        return core().cachedEntry(index).map(LogEntry::term).orElseGet(() -> durability.termAt(index));
    }

    int incarnation() {
        return process == null ? -1 : process.incarnation;
    }

    // ------------------------------------------------------------------------------------------ life and death

    private int startCount;
    private int startCountAtScrub;
    private long expectedScrubPassCount;

    void start() {
        if (process != null || unableToStart) {
            return;
        }
        machine.restart();
        errorInjected = false;
        if (simulation.shouldLosePower(random, 12)) {
            disk.losePowerAt(1 + random.nextInt(25));
        }
        NodeProcess begun = new NodeProcess(++startCount);
        try {
            DiskReplicaStore store = DiskReplicaStore.openWithoutMaintenanceThread(
                    disk, directory(), config.storage(), this::randomUuid);
            ReplicaStore watched = durability.verifyAndWrapStore(store, corruptible);
            diskFailed = false;
            if (store.publishedSnapshot().isEmpty()) {
                requireConsistentState(store.log().firstIndex());
            }
            begun.store = store;
            storeUuid = Optional.of(store.storeUuid());
            begun.replica = new SteppedReplica(
                    config,
                    disk,
                    watched,
                    begun,
                    simulation.network().transport(this),
                    TestEnvironments.of(begun, random.split(), this::randomUuid, Thread::new, begun),
                    begun.wakeCallbacks());
        } catch (CorruptStoreException e) {
            if (!corruptible) {
                throw simulation.checks().violation(this, "R3 refuses to start: " + e.getMessage());
            }
            unableToStart = true;
            simulation.trace().add(nodeIndex, "refuses to start:", e, 1);
            return;
        } catch (IOException e) {
            if (!disk.powerLost()) {
                throw new Violation("starting replica " + id(), e);
            }
            simulation.trace().add(nodeIndex, "loses power", "while it starts", 3);
            begun.ended = true;
            disk = disk.crash();
            simulation.restartLater(this);
            return;
        } catch (DiedException e) {
            begun.ended = true;
            disk = disk.crash();
            simulation.restartLater(this);
            return;
        }
        process = begun;
        lastLeaderTerm = 0;
        simulation
                .trace()
                .add(
                        nodeIndex,
                        "starts",
                        "with entries up to " + durability.lastIndex() + ", "
                                + TraceFormatter.formatEvent(durability.hardState()),
                        2);
        simulation.checks().onStarted(this);
        begun.start();
    }

    /** R23, D11: what the log no longer has is in the state, and the state is whole. */
    private void requireConsistentState(long firstIndex) {
        simulation.checks().require(!statePartiallyRestored, this, "R24 starts with a state that was half restored");
        simulation
                .checks()
                .require(
                        firstIndex - 1 <= machine.durableAppliedIndex(),
                        this,
                        "R23 log begins at " + firstIndex + ", state ends at " + machine.durableAppliedIndex());
    }

    /** Power is lost in the middle of one of the next disk operations, whichever thread runs it. */
    void losePowerSoon(int operations) {
        disk.losePowerAt(1 + random.nextInt(operations));
        simulation.trace().add(nodeIndex, "loses power", "soon", 3);
    }

    private UUID randomUuid() {
        return new UUID(random.nextLong(), random.nextLong());
    }

    /** The process dies, the machine lives on. */
    void kill() {
        crash("is killed", random.nextInt(3) == 0);
        disk.afterProcessCrash();
    }

    /** The machine loses power: what was not synced may be gone. */
    void losePower() {
        crash("loses power", random.nextInt(3) == 0);
        durability.onPowerLoss();
        disk = disk.crash();
    }

    private void crash(String how, boolean inTheMiddleOfAWrite) {
        NodeProcess dying = process;
        if (dying == null) {
            return;
        }
        if (inTheMiddleOfAWrite) {
            dying.losePowerDuringWrite(1 + random.nextInt(6));
        }
        simulation.trace().add(nodeIndex, how, "", 3);
        dying.ended = true;
        process = null;
        pausedUntilNanos = 0;
        diskStalledUntilNanos = 0;
        applyStalledUntilNanos = 0;
        errorInjected = false;
        simulation.network().onNodeDied(this);
        simulation.clients().onNodeDied(this);
    }

    void pause(long spanNanos) {
        pausedUntilNanos = Math.max(pausedUntilNanos, events.nowNanos() + spanNanos);
        simulation.trace().add(nodeIndex, "pauses", "for " + spanNanos / MILLI + " ms", spanNanos);
    }

    void stallDisk(long spanNanos) {
        diskStalledUntilNanos = Math.max(diskStalledUntilNanos, events.nowNanos() + spanNanos);
        simulation.trace().add(nodeIndex, "disk hangs", "for " + spanNanos / MILLI + " ms", spanNanos);
    }

    void stallApply(long spanNanos) {
        applyStalledUntilNanos = Math.max(applyStalledUntilNanos, events.nowNanos() + spanNanos);
    }

    void jumpClock(long spanNanos) {
        clockOffsetNanos += spanNanos;
        simulation.trace().add(nodeIndex, "clock", "jumps " + spanNanos / MILLI + " ms", spanNanos);
    }

    /** In an asynchronous group: its log has an unknown end, or will have one after its next start. */
    boolean mayHaveLostEntries() {
        return errorInjected
                || diskFailed
                || durability.hardState().highestLogEnd().isUnknown();
    }

    /** One of the next operations of the disk fails. */
    void failDisk(int operations) {
        errorInjected = true;
        disk.failNthOperation(1 + random.nextInt(operations));
        simulation.trace().add(nodeIndex, "disk errs", "soon", 4);
    }

    /** A pause ends by itself: what came meanwhile waits for its end, and must not be overtaken. */
    void heal() {
        diskStalledUntilNanos = 0;
        applyStalledUntilNanos = 0;
        disk.failNthOperation(-disk.operationCount() - 1);
        disk.losePowerAt(-disk.operationCount() - 1);
        disk.setQuota(Long.MAX_VALUE);
    }

    /** Runs the action as the process of this moment would: later if it is stopped, never if it is dead by then. */
    void runInCurrentProcess(Runnable action) {
        NodeProcess now = process;
        if (now != null) {
            now.runOrDeferIfPaused(action);
        }
    }

    @Override
    public String toString() {
        if (process == null) {
            return id() + (unableToStart ? " broken" : " down") + " synced=" + durability.syncedIndex();
        }
        RaftCore core = core();
        return id() + " " + core.role() + " term=" + core.term() + " last=" + core.lastIndex() + " durable="
                + core.durableIndex() + " commit=" + core.commitIndex() + " applied=" + appliedIndex()
                + (isPaused() ? " paused" : "")
                + (corruptible ? " damageable" : "")
                + (isWiped() ? " wiped" : "")
                + (isLeader() ? " " + core.peers() : "");
    }

    /** The process from start to death. */
    private final class NodeProcess implements FatalErrorHandler, StateMachine, LongSupplier {
        private final int incarnation;
        private final SimulatedWorker loop = new SimulatedWorker("loop", this::stepEventLoop, () -> true);
        private final SimulatedWorker writer = new SimulatedWorker("log-writer", this::stepWriter, this::writerHasWork);
        private final SimulatedWorker applier = new SimulatedWorker("applier", this::stepApplier, this::applierHasWork);
        private final SimulatedWorker bulkTransferWorker =
                new SimulatedWorker("bulk", this::stepBulkTransfer, () -> true);
        private @Nullable DiskReplicaStore store;
        private SteppedReplica replica;
        private boolean ended;
        private boolean writing;
        /** The tasks that arrived during a pause. */
        private final ArrayDeque<Runnable> deferredTasks = new ArrayDeque<>();

        @SuppressWarnings("NullAway.Init")
        NodeProcess(int incarnation) {
            this.incarnation = incarnation;
        }

        WakeCallbacks wakeCallbacks() {
            return new WakeCallbacks(
                    loop::wake, writer::wake, applier::wake, bulkTransferWorker::wake, this::scheduleDiskRead);
        }

        void start() {
            runReportingWorkerFailure("start", () -> {
                replica.start();
            });
            loop.wake();
            writer.wake();
            applier.wake();
            schedule(simulation.parameters().maintenanceIntervalNanos, this::runMaintenance);
            schedule(random.nextLong(2 * simulation.parameters().meanStateFlushIntervalNanos), this::flushStateMachine);
            if (!simulation.parameters().isScrubEnabled()) {
                schedule(
                        random.nextLong(1_000 * MILLI),
                        () -> runReportingWorkerFailure("verify", () -> {
                            replica.verifyLog();
                        }));
            }
        }

        private void schedule(long delayNanos, Runnable action) {
            events.schedule(delayNanos, () -> {
                if (!ended) {
                    runOrDeferIfPaused(action);
                }
            });
        }

        private void runOrDeferIfPaused(Runnable action) {
            if (ended) {
                return;
            }
            if (deferredTasks.isEmpty() && !isPaused()) {
                action.run();
                return;
            }
            deferredTasks.add(action);
            if (deferredTasks.size() == 1) {
                events.schedule(pausedUntilNanos - events.nowNanos(), this::runDeferredTasks);
            }
        }

        /** In the order in which it came: a pause may have been followed by another one. */
        private void runDeferredTasks() {
            if (isPaused()) {
                events.schedule(pausedUntilNanos - events.nowNanos(), this::runDeferredTasks);
                return;
            }
            List<Runnable> all = List.copyOf(deferredTasks);
            deferredTasks.clear();
            for (Runnable action : all) {
                runOrDeferIfPaused(action);
            }
        }

        @Override
        public long getAsLong() {
            return clockOffsetNanos + events.nowNanos() + (long) (events.nowNanos() * clockDrift);
        }

        private void runMaintenance() {
            if (diskStalledUntilNanos <= events.nowNanos()) {
                runReportingWorkerFailure("log-keeper", () -> {
                    try {
                        if (store != null) {
                            store.runMaintenance();
                        }
                    } catch (IOException e) {
                        // The keeper's thread ends the log, and the writer finds out.
                        if (!errorInjected && !disk.powerLost()) {
                            throw new Violation("maintaining the store of replica " + id(), e);
                        }
                        onFatalError(FatalErrorHandler.EXIT_DISK_FAILED, e);
                    }
                });
            }
            schedule(simulation.parameters().maintenanceIntervalNanos, this::runMaintenance);
        }

        private void flushStateMachine() {
            if (usesAsyncFlush()) {
                // The state must not be durable before the log.
                runReportingWorkerFailure("flush", () -> {
                    replica.syncLog();
                });
            }
            if (!ended) {
                machine.makeDurable();
            }
            schedule(random.nextLong(2 * simulation.parameters().meanStateFlushIntervalNanos), this::flushStateMachine);
        }

        private void scheduleDiskRead(Runnable task) {
            long delay = simulation.parameters().hasFault(FaultClass.READ_DELAY)
                    ? random.nextLong(50 * MILLI)
                    : random.nextLong(MILLI);
            schedule(
                    delay,
                    () -> runReportingWorkerFailure("reader", () -> {
                        task.run();
                    }));
        }

        private long stepEventLoop() {
            long wait = replica.stepEventLoop(simulation.parameters().hasFault(FaultClass.IDLE_SLEEP));
            if (!ended) {
                RaftCore core = replica.core();
                membership = core.membership().map(IndexedMembership::membership);
                simulation
                        .trace()
                        .addToHash(nodeIndex + (core.role() == RaftRole.LEADER ? 10 : 0) + core.term() * 100L);
                simulation.trace().addToHash(core.lastIndex() << 40 ^ core.durableIndex() << 20 ^ core.commitIndex());
                simulation.checks().afterStep(SimulatedNode.this);
            }
            return wait;
        }

        private long stepWriter() {
            if (!writing) {
                if (!replica.gatherWrites()) {
                    return replica.stepIdleWriter();
                }
                writing = true;
                return exponentialDelay(simulation.parameters().fsyncMeanNanos);
            }
            long stalled = diskStalledUntilNanos - events.nowNanos();
            if (stalled > 0) {
                return stalled;
            }
            writing = false;
            return replica.performWrites();
        }

        private boolean writerHasWork() {
            return replica.writerHasWork();
        }

        private boolean applierHasWork() {
            return replica.applierHasWork();
        }

        private long stepBulkTransfer() {
            return replica.stepBulkTransfer();
        }

        private long stepApplier() {
            long stalled = applyStalledUntilNanos - events.nowNanos();
            return stalled > 0 ? stalled : replica.stepApplier();
        }

        void losePowerDuringWrite(int operations) {
            if (writing) {
                disk.losePowerAt(operations);
                try {
                    replica.performWrites();
                } catch (RuntimeException e) {
                    simulation.trace().add(nodeIndex, "broke off", "after " + operations + " operations", operations);
                }
            }
        }

        private void runReportingWorkerFailure(String lane, Runnable step) {
            try {
                step.run();
            } catch (RuntimeException e) {
                replica.onWorkerFailed(lane, e);
            }
        }

        @Override
        public void onFatalError(int exitCode, Throwable cause) {
            if (ended) {
                return;
            }
            if (disk.powerLost()) {
                losePower();
                simulation.restartLater(SimulatedNode.this);
                return;
            }
            if (exitCode != FatalErrorHandler.EXIT_DISK_FAILED || !errorInjected) {
                throw new Violation(
                        "replica " + id() + " stopped itself: " + cause + "; " + simulation.describe(), cause);
            }
            simulation.statistics().diskErrorsHit++;
            diskFailed = true;
            // Halts at once, so that nothing of this step has any effect any more.
            crash("halts", false);
            disk.afterProcessCrash();
            simulation.restartLater(SimulatedNode.this);
        }

        // The state machine, watched.

        @Override
        public long durableAppliedIndex() {
            return machine.durableAppliedIndex();
        }

        @Override
        public void apply(List<LogEntry> entries) {
            for (LogEntry entry : entries) {
                simulation.checks().onApplied(SimulatedNode.this, entry);
            }
            machine.apply(entries);
            simulation.stateHashChecker().compareHashIfSampled(SimulatedNode.this);
        }

        @Override
        public long snapshot(Path toDirectory) throws IOException {
            long index = machine.snapshot(toDirectory);
            simulation.statistics().snapshotsTaken++;
            simulation.stateHashChecker().compareHashWithOtherNodes(SimulatedNode.this);
            simulation.trace().add(nodeIndex, "snapshot", "up to entry " + index, index);
            return index;
        }

        /** A power failure in the middle leaves a state that is neither the old one nor the new one. */
        @Override
        public void restore(Path fromDirectory) throws IOException {
            boolean dies = simulation.shouldLosePower(random, 4);
            if (dies && random.nextBoolean()) {
                statePartiallyRestored = true;
                throw crashDuringRestore();
            }
            machine.restore(fromDirectory);
            statePartiallyRestored = false;
            simulation.statistics().snapshotsRestored++;
            simulation.stateHashChecker().compareHashWithOtherNodes(SimulatedNode.this);
            simulation
                    .trace()
                    .add(
                            nodeIndex,
                            "restores",
                            "the state up to entry " + machine.appliedIndex(),
                            machine.appliedIndex());
            if (dies) {
                throw crashDuringRestore();
            }
        }

        private DiedException crashDuringRestore() {
            if (process == this) {
                losePower();
                simulation.restartLater(SimulatedNode.this);
            }
            return new DiedException();
        }

        @Override
        public long firstNeededIndex() {
            return SimulatedNode.this.firstNeededIndex();
        }

        @Override
        public void onRoleChanged(RoleChange change) {
            simulation.trace().add(nodeIndex, "becomes", change, change.term());
            machine.onRoleChanged(change);
        }

        /** One worker on virtual time. At most one of its scheduled events is valid. */
        private final class SimulatedWorker {
            private final String name;
            private final LongSupplier step;
            private final BooleanSupplier hasWork;
            private final EventQueue.Event nextStep = new EventQueue.Event(this::onDue);
            /** Waits for the disk, or a fault has stopped it: new work does not wake it. */
            private boolean busy;

            SimulatedWorker(String name, LongSupplier step, BooleanSupplier hasWork) {
                this.name = name;
                this.step = step;
                this.hasWork = hasWork;
            }

            void wake() {
                if (!busy) {
                    schedule(events.nowNanos() + 1 + random.nextLong(WAKEUP_DELAY_NANOS_MAX));
                }
            }

            private void schedule(long atNanos) {
                if (!ended && (!nextStep.isScheduled() || atNanos < nextStep.atNanos())) {
                    events.scheduleAt(nextStep, atNanos);
                }
            }

            private void onDue() {
                if (!ended) {
                    busy = false;
                    run();
                }
            }

            private void run() {
                if (isPaused()) {
                    busy = true;
                    schedule(pausedUntilNanos);
                    return;
                }
                long wait;
                try {
                    wait = step.getAsLong();
                    if (wait == 0 && !ended && !hasWork.getAsBoolean()) {
                        // Nothing is left: it finds that out at once, and rests.
                        wait = step.getAsLong();
                    }
                } catch (RuntimeException e) {
                    replica.onWorkerFailed(name, e);
                    return;
                }
                if (wait != SteppedReplica.WORKER_STOPPED && !ended) {
                    busy = (writing && this == writer)
                            || (this == applier && applyStalledUntilNanos > events.nowNanos());
                    schedule(events.nowNanos() + Math.max(wait, 1 + random.nextLong(10_000)));
                }
            }
        }
    }

    /** From now on nothing is damaged any more: what is must be found and repaired by the scrub alone. */
    void expectFullScrubPass() {
        // A scrub may be in progress, so only the next one is sure to read everything.
        expectedScrubPassCount = process == null ? 1 : replica().scrubStatus().completedPasses() + 2;
        startCountAtScrub = startCount;
    }

    private boolean isScrubbed() {
        ScrubStatus status = replica().scrubStatus();
        return !simulation.parameters().isScrubEnabled()
                || (status.completedPasses() >= (startCount == startCountAtScrub ? expectedScrubPassCount : 1)
                        && status.openIssues().stream().allMatch(this::isInCorruptFile));
    }

    /**
     * Damaged entries are judged by {@link #hasNoRepairableCorruption}. Those that all others have trimmed stay until they are
     * trimmed here as well, and until then their file can't be rewritten, whatever else it has lost.
     */
    private boolean isInCorruptFile(String open) {
        return replica().status().corruptRanges().stream().anyMatch(damage -> open.startsWith(damage.file() + ": "));
    }

    /** Nothing is damaged or missing here. */
    boolean isIntact() {
        RaftStatus status = replica().status();
        return !status.backfilling() && isScrubbed() && hasNoRepairableCorruption();
    }

    /** R32: all damage was found and repaired, so the next start finds none. */
    void restartAfterScrub() {
        if (simulation.parameters().isScrubEnabled()) {
            kill();
            start();
            simulation.checks().require(process != null, this, "R32 was scrubbed and does not start");
            simulation
                    .checks()
                    .require(hasNoRepairableCorruption(), this, "R32 was scrubbed and is damaged when it starts");
        }
    }

    private boolean hasNoRepairableCorruption() {
        return replica().status().corruptRanges().stream()
                .allMatch(damage -> damage.toIndex() < firstIndexHeldByPeers());
    }

    /**
     * From this index on other replicas hold the log. If a file has also lost earlier entries, it is not repaired while
     * a member is down that may have them: until an operator removes that member, no entry is left out.
     */
    private long firstIndexHeldByPeers() {
        long from = simulation.firstRepairableIndex(this);
        List<CorruptRange> corruptRanges = replica().status().corruptRanges();
        Set<String> waiting = corruptRanges.stream()
                .filter(d -> simulation.hasMemberUnableToStart() && d.fromIndex() < from)
                .map(CorruptRange::file)
                .collect(Collectors.toSet());
        return corruptRanges.stream()
                .filter(d -> waiting.contains(d.file()))
                .mapToLong(d -> d.toIndex() + 1)
                .reduce(from, Math::max);
    }

    /** Reads all of the log that is committed and that others have: it must be there, and be the same (E4). */
    void verifyCommittedLog() {
        long index = Math.max(replica().status().firstIndex(), firstIndexHeldByPeers());
        try {
            while (index <= appliedIndex()) {
                for (LogEntry entry : durability.read(index, 1 << 20)) {
                    if (entry.index() <= simulation.checks().committedIndex()) {
                        simulation.checks().checkCommittedEntry(this, entry, "the log in the end");
                    }
                    index = entry.index() + 1;
                }
            }
        } catch (IOException | RuntimeException e) {
            throw new Violation(
                    "replica " + id() + " cannot read entry " + index + " in the end: " + e + " "
                            + replica().status(),
                    e);
        }
    }

    /** Bodies that the state refers to; of no interest to most seeds. */
    long firstNeededIndex() {
        return simulation.parameters().hasFault(FaultClass.BACKFILL) ? machine.firstNeededIndex() : Long.MAX_VALUE;
    }

    /** Aborts an operation during which the process was killed. */
    private static final class DiedException extends RuntimeException {
        private static final long serialVersionUID = 1L;

        DiedException() {
            super("the power is gone", null, false, false);
        }
    }

    private long exponentialDelay(long meanNanos) {
        return (long) (-Math.log(1 - random.nextDouble()) * meanNanos);
    }
}
