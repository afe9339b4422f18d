package io.argosy.benchmarks;

import java.time.Duration;

/**
 * The durations of a benchmark run.
 *
 * @param warmUp the time before the measurement starts
 * @param counted the wanted measurement time without other load; on a busy machine, the measurement takes up to
 *     {@link #longest()}
 * @param slice the length of one interval, which is included or excluded as a whole
 */
record BenchmarkDurations(Duration warmUp, Duration counted, Duration slice) {

    private static final double PATIENCE = 1.5;

    BenchmarkDurations {
        if (counted.compareTo(slice) < 0) {
            slice = counted;
        }
    }

    Duration longest() {
        return Duration.ofNanos((long) (counted.toNanos() * PATIENCE));
    }
}
