package io.argosy.benchmarks;

import java.time.Duration;

/**
 * The durations of a benchmark run.
 *
 * @param warmUp the time before the measurement starts
 * @param measured how much time to measure, counting only intervals that other processes did not disturb; on a busy
 *     machine, the measurement takes up to {@link #durationMax()}
 * @param slice the length of one measurement interval, which is included in the result or excluded as a whole
 */
record WarmUpAndMeasureTimes(Duration warmUp, Duration measured, Duration slice) {

    private static final double EXTENSION_FACTOR = 1.5;

    WarmUpAndMeasureTimes {
        if (measured.compareTo(slice) < 0) {
            slice = measured;
        }
    }

    Duration durationMax() {
        return Duration.ofNanos((long) (measured.toNanos() * EXTENSION_FACTOR));
    }
}
