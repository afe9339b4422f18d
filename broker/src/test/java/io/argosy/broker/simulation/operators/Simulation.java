package io.argosy.broker.simulation.operators;

import io.argosy.archive.ArchiveKeys;
import io.argosy.broker.simulation.leader.VirtualTime;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;

/** The time, the randomness and the record of one seed. */
final class Simulation {
    static final String GROUP = "g1";
    private static final long START_MILLIS = 1_700_000_000_000L;

    /** @param failure the violated rule, or an unexpected exception */
    record Result(long seed, List<String> events, Set<Outcome> outcomes, Optional<Throwable> failure) {
        String describe() {
            return String.join("\n", events) + "\nTo repeat: -Dargosy.firstSeed=" + seed;
        }
    }

    final SplittableRandom random;
    final PlantedBug bug;

    /** Holds checkpoints during their upload and download, for which the archive needs real files. */
    final Path directory;

    /** Whether a majority of some site's clocks has been wrong, so that the times in a backup can be wrong too. */
    boolean hadMajorityClockSkew;

    /** The messages that any broker group has acknowledged. */
    final List<History.Message> acknowledgedMessages = new ArrayList<>();

    /** The key file of both sites. */
    ArchiveKeys keys = ArchiveKeys.NONE;

    private final VirtualTime time = new VirtualTime();
    private final List<String> events = new ArrayList<>();
    private final Set<Outcome> outcomes = EnumSet.noneOf(Outcome.class);
    private Optional<Throwable> failure = Optional.empty();
    private int lastUniqueNumber;
    private long skippedMillis;

    private Simulation(long seed, PlantedBug bug, Path directory) {
        this.random = new SplittableRandom(seed);
        this.bug = bug;
        this.directory = directory;
    }

    static boolean offloads(long seed) {
        return seed % 4 == 1;
    }

    static Result run(long seed, PlantedBug bug, Path directory) {
        Simulation simulation = new Simulation(seed, bug, directory.resolve(Long.toString(seed)));
        simulation.recordFailureOf(() -> {
            if (offloads(seed)) {
                new OffloadingOperator(simulation).run();
            } else {
                new Operator(simulation).run();
            }
        });
        return new Result(seed, simulation.events, simulation.outcomes, simulation.failure);
    }

    /** Keeps the first failure, also of an action that production code calls and whose exception it would catch. */
    void recordFailureOf(Runnable action) {
        try {
            action.run();
        } catch (Rule.Violation | RuntimeException e) {
            failure = failure.or(() -> Optional.of(e));
        }
    }

    /** Returns the correct time of day. */
    long millis() {
        return START_MILLIS + skippedMillis + time.millis();
    }

    long nanos() {
        return time.nanos();
    }

    void schedule(long millis, Runnable action) {
        time.schedule(TimeUnit.MILLISECONDS.toNanos(millis), action);
    }

    void advanceTime(long millis) {
        time.runUntil(time.nanos() + TimeUnit.MILLISECONDS.toNanos(millis));
    }

    /** Advances the time of day without running anything, as if all machines were suspended. */
    void skipTime(Duration duration) {
        log("the time advances by " + duration);
        skippedMillis += duration.toMillis();
    }

    /** Lets time pass until the condition holds, and returns false if it does not within the timeout. */
    boolean await(Duration timeout, BooleanSupplier condition) {
        long endMillis = millis() + timeout.toMillis();
        for (long pauseMillis = 50; !condition.getAsBoolean(); pauseMillis *= 2) {
            if (millis() >= endMillis) {
                return false;
            }
            advanceTime(Math.min(pauseMillis, endMillis - millis()));
        }
        return true;
    }

    boolean oneIn(int odds) {
        return random.nextInt(odds) == 0;
    }

    <T> T pick(List<T> choices) {
        return choices.get(random.nextInt(choices.size()));
    }

    UUID newUuid() {
        return new UUID(random.nextLong(), random.nextLong());
    }

    int nextUniqueNumber() {
        return ++lastUniqueNumber;
    }

    void log(String event) {
        if (failure.isEmpty()) {
            events.add(time.millis() + " ms: " + event);
        }
    }

    void recordOutcome(Outcome outcome) {
        outcomes.add(outcome);
    }

    void recordOutcomeIf(boolean condition, Outcome outcome) {
        if (condition) {
            recordOutcome(outcome);
        }
    }
}
