package io.argosy.broker.simulation.leading;

import io.argosy.broker.state.store.InMemoryStateStore;
import io.argosy.raft.ReplicaId;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Optional;
import java.util.SplittableRandom;

/** One machine of the group: a disk, a time of day, and while it is up the process of a broker. */
final class Machine implements InstantSource {

    static final long EPOCH_MILLIS = 1_700_000_000_000L;

    private final World world;
    private final ReplicaId id;
    private final SplittableRandom random;
    private InMemoryStateStore store;
    private long firstIndex = 1;
    private Optional<Life> life = Optional.empty();

    private long clockOffMillis;
    private long pausedUntilNanos;
    private long fullUntilNanos;
    private long slowUntilNanos;
    private boolean isolated;

    Machine(World world, int number, SplittableRandom random) {
        this.world = world;
        this.id = new ReplicaId(number);
        this.random = random;
        this.store = new InMemoryStateStore(world.snapshots());
    }

    ReplicaId id() {
        return id;
    }

    Optional<Life> life() {
        return life;
    }

    Optional<ReplicaLog> log() {
        return life.map(Life::log);
    }

    boolean isUp() {
        return life.isPresent();
    }

    void start() {
        if (life.isEmpty()) {
            Life begun = new Life(world, this, store, firstIndex, random.split());
            life = Optional.of(begun);
            begun.begin();
        }
    }

    /** The process dies; what was not flushed comes from the log again. */
    void kill() {
        Optional<Life> dying = life;
        life = Optional.empty();
        pausedUntilNanos = 0;
        dying.ifPresent(Life::end);
        store = store.crash();
    }

    void pause(long nanos) {
        pausedUntilNanos = Math.max(pausedUntilNanos, world.time().nanos() + nanos);
    }

    boolean isPaused() {
        return pausedUntilNanos > world.time().nanos();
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
    void fill(long nanos) {
        fullUntilNanos = world.time().nanos() + nanos;
        world.judge().logTakesNothing(nanos / VirtualTime.MILLI);
    }

    boolean isFull() {
        return fullUntilNanos > world.time().nanos();
    }

    /** It applies entries late for a while. */
    void slowDown(long nanos) {
        slowUntilNanos = world.time().nanos() + nanos;
        world.judge().delaysConsumers(nanos / VirtualTime.MILLI);
    }

    long applyDelayNanos(SplittableRandom dice) {
        return slowUntilNanos > world.time().nanos()
                ? dice.nextLong(800 * VirtualTime.MILLI)
                : 20_000 + dice.nextLong(VirtualTime.MILLI);
    }

    /** Its time of day is wrong by so much from now on. */
    void setClock(long offMillis) {
        clockOffMillis = offMillis;
    }

    void heal() {
        isolated = false;
        fullUntilNanos = 0;
        slowUntilNanos = 0;
        clockOffMillis = 0;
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
        return world.timeOfDayMillis() + clockOffMillis;
    }
}
