package io.argosy.chaos.run;

import java.util.ArrayList;
import java.util.List;
import java.util.Random;

/** Chooses the order of faults from the seed. Every fault is injected once before any is repeated. */
final class ChaosFaultSchedule {

    private static final int PAUSE_MILLIS = 500;
    private static final int PAUSE_JITTER_MILLIS = 1_500;

    private final boolean randomOrder;
    private final List<ChaosFault> allFaults;
    private final Random random;
    private final List<ChaosFault> remainingFaults = new ArrayList<>();

    /** @param randomOrder whether to inject the faults in random order instead of the order of {@code allFaults} */
    ChaosFaultSchedule(List<ChaosFault> allFaults, long seed, boolean randomOrder) {
        this.randomOrder = randomOrder;
        this.allFaults = List.copyOf(allFaults);
        this.random = new Random(seed);
    }

    /** Returns the number of distinct faults in this schedule. */
    int size() {
        return allFaults.size();
    }

    ChaosFault next() {
        if (remainingFaults.isEmpty()) {
            remainingFaults.addAll(allFaults);
        }
        return remainingFaults.remove(randomOrder ? random.nextInt(remainingFaults.size()) : 0);
    }

    /** Returns a random pause before the next fault, during which the clients can make progress. */
    long nextPauseMillis() {
        return (long) PAUSE_MILLIS + random.nextInt(PAUSE_JITTER_MILLIS);
    }
}
