package io.argosy.chaos.run;

import java.util.ArrayList;
import java.util.List;
import java.util.Random;

/** Chooses the order of faults from the seed. Every fault is injected once before any is repeated. */
final class ChaosFaultSchedule {

    private static final int REST_MILLIS = 500;
    private static final int REST_MORE_MILLIS = 1_500;

    private final boolean mixed;
    private final List<ChaosFault> possible;
    private final Random random;
    private final List<ChaosFault> remaining = new ArrayList<>();

    /** @param mixed whether to inject the faults in random order instead of the order of {@code possible} */
    ChaosFaultSchedule(List<ChaosFault> possible, long seed, boolean mixed) {
        this.mixed = mixed;
        this.possible = List.copyOf(possible);
        this.random = new Random(seed);
    }

    /** Returns the number of distinct faults in this schedule. */
    int size() {
        return possible.size();
    }

    ChaosFault next() {
        if (remaining.isEmpty()) {
            remaining.addAll(possible);
        }
        return remaining.remove(mixed ? random.nextInt(remaining.size()) : 0);
    }

    /** Returns a random pause before the next fault, during which the clients can make progress. */
    long restMillis() {
        return (long) REST_MILLIS + random.nextInt(REST_MORE_MILLIS);
    }
}
