package io.argosy.broker.simulation.leader;

import io.argosy.broker.leader.retention.LogCapacity;
import io.argosy.broker.log.HistoryDirectory;
import io.argosy.broker.state.store.InMemoryStateStore;
import io.argosy.raft.ReplicaId;
import io.argosy.raft.storage.FaultyDisk;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Optional;
import java.util.SplittableRandom;

/** One machine of the group: a disk, a time of day, and while it is up the process of a broker. */
final class Machine implements InstantSource {

    static final long EPOCH_MILLIS = 1_700_000_000_000L;
    static final Path DATA_DIRECTORY = Path.of("/data");

    private final BrokerSimulation simulation;
    private final ReplicaId id;
    private final SplittableRandom random;
    private final Optional<SharedDisk> sharedDisk;
    private InMemoryStateStore store;
    /** Holds the history files. */
    private FaultyDisk disk;

    private Runnable onDiskInterrupted = () -> {};
    private long firstIndex = 1;
    private Optional<BrokerProcess> process = Optional.empty();

    private long clockSkewMillis;
    private long pausedUntilNanos;
    private long logFullUntilNanos;
    private long slowUntilNanos;
    private long applyStalledUntilNanos;
    private boolean isolated;

    Machine(BrokerSimulation simulation, int number, SplittableRandom random) {
        this.simulation = simulation;
        this.id = new ReplicaId(number);
        this.random = random;
        this.store = new InMemoryStateStore(simulation.snapshotDisk());
        this.disk = new FaultyDisk(new SplittableRandom(simulation.script().seed() + number));
        long limitBytes = simulation.script().logBytesMax();
        if (simulation.script().hasSharedDisks()) {
            double size = random.nextBoolean() ? 1 : random.nextDouble(0.7, 1.5);
            this.sharedDisk = Optional.of(new SharedDisk(simulation, this, (long) (size * limitBytes)));
        } else {
            this.sharedDisk = Optional.empty();
            simulation.checker().space().capacities().set(number, 0, limitBytes);
        }
    }

    /** Returns the disk that determines this replica's capacity; empty if the storage limit is configured. */
    Optional<SharedDisk> sharedDisk() {
        return sharedDisk;
    }

    LogCapacity capacity() {
        return sharedDisk.isPresent()
                ? sharedDisk.get()
                : LogCapacity.fixed(simulation.script().logBytesMax());
    }

    ReplicaId id() {
        return id;
    }

    Optional<BrokerProcess> process() {
        return process;
    }

    Optional<ReplicaLog> log() {
        return process.map(BrokerProcess::log);
    }

    boolean isUp() {
        return process.isPresent();
    }

    void start() {
        if (process.isEmpty()) {
            BrokerProcess begun = new BrokerProcess(simulation, this, store, firstIndex, random.split());
            process = Optional.of(begun);
            begun.start();
        }
    }

    /** The process dies; what was not flushed comes from the log again. */
    void kill() {
        Optional<BrokerProcess> dying = process;
        process = Optional.empty();
        pausedUntilNanos = 0;
        dying.ifPresent(BrokerProcess::terminate);
        store = store.crashAndReopen();
        disk.afterProcessCrash();
    }

    /** As {@link #kill}, and the disk also loses data and names that were not synced. */
    void losePower() {
        kill();
        disk = disk.crash();
    }

    FaultyDisk disk() {
        return disk;
    }

    HistoryDirectory openHistoryDirectory() {
        try {
            return HistoryDirectory.open(disk, DATA_DIRECTORY);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Stops the disk in its n-th operation from now on, and then runs a fault that must end the process. */
    void interruptDiskOperation(int n, Runnable fault) {
        if (isUp()) {
            disk.losePowerAt(n);
            onDiskInterrupted = fault;
        }
    }

    void onTaskEnded() {
        if (disk.powerLost()) {
            onDiskInterrupted.run();
        }
    }

    /** Starts a stopped machine from the snapshot instead of its own state. */
    void restore(ReplicaLog.Snapshot snapshot) {
        store = new InMemoryStateStore(simulation.snapshotDisk());
        start();
        log().orElseThrow().installSnapshot(snapshot);
    }

    void pause(long nanos) {
        pausedUntilNanos = Math.max(pausedUntilNanos, simulation.time().nanos() + nanos);
    }

    boolean isPaused() {
        return pausedUntilNanos > simulation.time().nanos();
    }

    long pausedUntilNanos() {
        return pausedUntilNanos;
    }

    /** No other replica reaches it; clients do. */
    void isolate(boolean isolate) {
        isolated = isolate;
    }

    boolean isIsolated() {
        return isolated;
    }

    /** Its log takes no entries for a while. */
    void simulateFullLogFor(long nanos) {
        logFullUntilNanos = simulation.time().nanos() + nanos;
        simulation.checker().onLogStalled(nanos / VirtualTime.MILLI);
    }

    boolean isLogFull() {
        return logFullUntilNanos > simulation.time().nanos();
    }

    /** It applies entries late for a while. */
    void slowDownApplyFor(long nanos) {
        slowUntilNanos = simulation.time().nanos() + nanos;
        simulation.checker().allowConsumerDelay(nanos / VirtualTime.MILLI);
    }

    void stallApplyFor(long nanos) {
        applyStalledUntilNanos = simulation.time().nanos() + nanos;
        simulation.checker().allowConsumerDelay(nanos / VirtualTime.MILLI);
    }

    long applyDelayNanos(SplittableRandom random) {
        if (applyStalledUntilNanos > simulation.time().nanos()) {
            return applyStalledUntilNanos - simulation.time().nanos();
        }
        return slowUntilNanos > simulation.time().nanos()
                ? random.nextLong(800 * VirtualTime.MILLI)
                : 20_000 + random.nextLong(VirtualTime.MILLI);
    }

    /** Its time of day is wrong by so much from now on. */
    void setClockSkew(long offMillis) {
        clockSkewMillis = offMillis;
    }

    void heal() {
        disk.losePowerAt(0);
        disk.setQuota(Long.MAX_VALUE);
        sharedDisk.ifPresent(
                shared -> shared.setAvailableBytes(2 * simulation.script().logBytesMax()));
        isolated = false;
        logFullUntilNanos = 0;
        slowUntilNanos = 0;
        clockSkewMillis = 0;
    }

    void firstIndex(long index) {
        firstIndex = index;
    }

    @Override
    public Instant instant() {
        return Instant.ofEpochMilli(millis());
    }

    @Override
    public long millis() {
        return simulation.timeOfDayMillis() + clockSkewMillis;
    }
}
