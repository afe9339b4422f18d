package io.argosy.raft.sim;

import io.argosy.raft.EntryType;
import io.argosy.raft.LogEntry;
import io.argosy.raft.MembershipChange;
import io.argosy.raft.RaftRole;
import io.argosy.raft.ReplicaId;
import io.argosy.raft.core.RaftCore;
import io.argosy.raft.core.RaftCoreConfig;
import io.argosy.raft.core.RaftMessage;
import io.argosy.raft.core.RaftOutput;
import io.argosy.raft.core.RaftOutput.LogRead;
import io.argosy.raft.core.RaftOutput.OutboundMessage;
import io.argosy.raft.core.RaftOutput.PersistRequest;
import io.argosy.raft.core.RaftOutput.ReadReady;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** One replica: the core, a driver, a disk writer and an applier. Only the disk survives a crash. */
public final class SimulatedReplica {

    private static final long TICK_NANOS = 10_000_000;

    private final SimulatedCluster cluster;
    private final EventQueue events;
    private final SplittableRandom random;
    private final int replicaIndex;
    private final ReplicaId id;
    private final RaftCoreConfig config;
    private final SimulatedDisk disk;
    /** Replicas don't share a clock. */
    private final long clockOffsetNanos;

    private @Nullable RaftCore core;
    private int incarnation;
    private boolean electable = true;
    private long pausedUntilNanos;
    private boolean effectsScheduled;
    private final ArrayDeque<Consumer<RaftCore>> deferredInputs = new ArrayDeque<>();

    private final ArrayDeque<PersistRequest> persistQueue = new ArrayDeque<>();
    private List<PersistRequest> syncingRequests = List.of();
    private long syncStartedNanos;
    private long diskStallUntilNanos;

    /** The log as the driver wrote or is about to write it. */
    private List<LogEntry> writtenEntries = new ArrayList<>();

    private long appliedIndex;
    private long nextReadIndexRequestId;

    SimulatedReplica(
            SimulatedCluster cluster,
            EventQueue events,
            SplittableRandom random,
            int replicaIndex,
            RaftCoreConfig config) {
        this.cluster = cluster;
        this.events = events;
        this.random = random;
        this.replicaIndex = replicaIndex;
        this.id = config.self();
        this.config = config;
        this.disk = new SimulatedDisk(cluster.membership());
        this.clockOffsetNanos = random.nextLong(1L << 40) - (1L << 39);
    }

    public ReplicaId id() {
        return id;
    }

    int replicaIndex() {
        return replicaIndex;
    }

    SimulatedDisk disk() {
        return disk;
    }

    List<LogEntry> writtenEntries() {
        return writtenEntries;
    }

    public long appliedIndex() {
        return appliedIndex;
    }

    public boolean isUp() {
        return core != null;
    }

    public boolean isLeader() {
        return core != null && core.role() == RaftRole.LEADER;
    }

    public RaftCore core() {
        if (core == null) {
            throw new IllegalStateException("replica " + id + " is down");
        }
        return core;
    }

    boolean isPaused() {
        return pausedUntilNanos > events.nowNanos();
    }

    private long localClockNanos() {
        return events.nowNanos() + clockOffsetNanos;
    }

    // ------------------------------------------------------------------------------------------ life and death

    public void start() {
        incarnation++;
        writtenEntries = disk.copyOfEntries();
        appliedIndex = disk.flushedAppliedIndex();
        core = new RaftCore(config, disk.restore(electable), random.split(), localClockNanos());
        cluster.invariants().onRestarted(this);
        int startIncarnation = incarnation;
        events.schedule(random.nextLong(TICK_NANOS), () -> tick(startIncarnation));
        cluster.openStreams(this);
    }

    /** As kill -9: of what was being written, some may have reached the disk. */
    public void crash() {
        if (!syncingRequests.isEmpty()) {
            int whole = random.nextInt(syncingRequests.size() + 1);
            for (int i = 0; i < whole; i++) {
                disk.write(syncingRequests.get(i));
            }
            if (whole < syncingRequests.size()) {
                disk.writeTorn(syncingRequests.get(whole), random);
            }
        }
        long flushed = disk.flushedAppliedIndex();
        disk.flushAppliedIndex(flushed + random.nextLong(appliedIndex - flushed + 1));
        core = null;
        persistQueue.clear();
        syncingRequests = List.of();
        deferredInputs.clear();
        effectsScheduled = false;
        pausedUntilNanos = 0;
    }

    /** As SIGSTOP: what arrives waits. */
    void pause(long spanNanos) {
        pausedUntilNanos = Math.max(pausedUntilNanos, events.nowNanos() + spanNanos);
    }

    void resume() {
        pausedUntilNanos = 0;
        diskStallUntilNanos = 0;
        runDeferredInputs();
    }

    void stallDisk(long spanNanos) {
        diskStallUntilNanos = events.nowNanos() + spanNanos;
    }

    void electable(boolean value) {
        electable = value;
        submitToCore(c -> c.electable(value));
    }

    void trim(long firstIndex) {
        if (core != null && firstIndex <= Math.min(appliedIndex, disk.flushedAppliedIndex()) + 1) {
            disk.trim(firstIndex);
            core.onTrimmed(firstIndex);
        }
    }

    // ------------------------------------------------------------------------------------------------- inputs

    void receive(ReplicaId from, RaftMessage message) {
        submitToCore(c -> c.receive(from, message, localClockNanos()));
    }

    void onPeerStreamOpened(ReplicaId peer, long session) {
        submitToCore(c -> c.onPeerStreamOpened(peer, session));
    }

    void onPeerUnreachable(ReplicaId peer) {
        submitToCore(c -> c.onPeerUnreachable(peer));
    }

    void onPeerProcessDied(ReplicaId peer) {
        submitToCore(c -> c.onPeerProcessDied(peer, localClockNanos()));
    }

    void resign() {
        submitToCore(RaftCore::resign);
    }

    void changeMembership(MembershipChange change) {
        submitToCore(c -> c.changeMembership(change, localClockNanos()));
    }

    void transferLeadership(Optional<ReplicaId> to) {
        submitToCore(c -> c.transferLeadership(to, localClockNanos()));
    }

    void propose(long number, int payloadBytes) {
        submitToCore(c -> {
            ByteBuffer payload = ByteBuffer.allocate(8 + payloadBytes).putLong(0, number);
            c.propose(EntryType.COMMAND, payload, LogEntry.crcOf(payload));
        });
    }

    void requestReadIndex() {
        submitToCore(c -> {
            long context = nextReadIndexRequestId++;
            cluster.invariants().onReadStarted(this, context);
            c.requestRead(context);
        });
    }

    private void tick(int startIncarnation) {
        if (startIncarnation != incarnation || core == null) {
            return;
        }
        events.schedule(TICK_NANOS, () -> tick(startIncarnation));
        if (!isPaused()) {
            core.tick(localClockNanos());
            core.onDiskLatency(syncingRequests.isEmpty() ? 0 : events.nowNanos() - syncStartedNanos, localClockNanos());
            scheduleEffects();
        }
    }

    private void submitToCore(Consumer<RaftCore> action) {
        if (core == null) {
            return;
        }
        if (isPaused()) {
            deferredInputs.add(action);
            int startIncarnation = incarnation;
            events.schedule(pausedUntilNanos - events.nowNanos(), () -> {
                if (startIncarnation == incarnation) {
                    runDeferredInputs();
                }
            });
            return;
        }
        action.accept(core);
        scheduleEffects();
    }

    /** Runs, in order, the inputs that arrived while the process was paused. */
    private void runDeferredInputs() {
        while (core != null && !isPaused() && !deferredInputs.isEmpty()) {
            deferredInputs.removeFirst().accept(core);
            scheduleEffects();
        }
    }

    // ------------------------------------------------------------------------------------------------- the driver

    /** A turn comes a little later, so that some inputs share it. */
    private void scheduleEffects() {
        if (!effectsScheduled) {
            effectsScheduled = true;
            int startIncarnation = incarnation;
            events.schedule(random.nextLong(100_000), () -> {
                if (startIncarnation == incarnation && core != null) {
                    effectsScheduled = false;
                    processEffects();
                }
            });
        }
    }

    private void processEffects() {
        RaftCore running = core();
        if (!running.hasEffects()) {
            return;
        }
        RaftOutput effects = running.takeEffects();
        effects.persist().ifPresent(this::enqueuePersistRequest);
        for (OutboundMessage outbound : effects.immediateMessages()) {
            cluster.send(this, outbound);
        }
        apply(effects.commitIndex());
        for (ReadReady ready : effects.readsReady()) {
            cluster.invariants().onReadConfirmed(this, ready);
        }
        for (long context : effects.failedReads()) {
            cluster.invariants().onReadFailed(this, context);
        }
        for (LogRead read : effects.logReads()) {
            readLog(read);
        }
        cluster.invariants().afterStep(this);
    }

    private void enqueuePersistRequest(PersistRequest persist) {
        cluster.invariants().onPersisting(this, persist);
        persist.truncateFrom()
                .ifPresent(index -> writtenEntries
                        .subList((int) index - 1, writtenEntries.size())
                        .clear());
        writtenEntries.addAll(persist.entries());
        persistQueue.add(persist);
        if (syncingRequests.isEmpty()) {
            sync();
        }
    }

    /** One fsync for all requests that wait. */
    private void sync() {
        syncingRequests = new ArrayList<>(persistQueue);
        persistQueue.clear();
        syncStartedNanos = events.nowNanos();
        finishSyncAfter(incarnation, 50_000 + random.nextLong(cluster.fsyncNanos()));
    }

    private void finishSyncAfter(int startIncarnation, long delayNanos) {
        events.schedule(delayNanos, () -> {
            if (startIncarnation != incarnation || core == null) {
                return;
            }
            long waitNanos = Math.max(diskStallUntilNanos, pausedUntilNanos) - events.nowNanos();
            if (waitNanos > 0) {
                finishSyncAfter(startIncarnation, waitNanos);
                return;
            }
            finishSync(core);
        });
    }

    private void finishSync(RaftCore running) {
        List<PersistRequest> done = syncingRequests;
        syncingRequests = List.of();
        for (PersistRequest persist : done) {
            disk.write(persist);
            running.onPersisted(persist.sequence());
            for (OutboundMessage outbound : persist.sendAfterDurable()) {
                cluster.send(this, outbound);
            }
        }
        cluster.invariants().onSynced(this);
        scheduleEffects();
        if (!persistQueue.isEmpty()) {
            sync();
        }
    }

    private void apply(long upTo) {
        while (appliedIndex < upTo) {
            appliedIndex++;
            cluster.invariants().onApplied(this, writtenEntries.get((int) appliedIndex - 1));
        }
        core().onApplied(appliedIndex);
        if (random.nextInt(50) == 0) {
            disk.flushAppliedIndex(appliedIndex);
        }
    }

    private void readLog(LogRead read) {
        int startIncarnation = incarnation;
        List<LogEntry> entries =
                cluster.shouldFailRead() ? List.<LogEntry>of() : disk.read(read.fromIndex(), read.bytesMax());
        events.schedule(random.nextLong(cluster.fsyncNanos()), () -> {
            if (startIncarnation == incarnation) {
                submitToCore(c -> c.onLogRead(read.peer(), read.session(), entries));
            }
        });
    }
}
