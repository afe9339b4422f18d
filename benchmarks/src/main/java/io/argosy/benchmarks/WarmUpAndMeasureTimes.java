package io.argosy.benchmarks;

import java.time.Duration;

/**
 * The durations of a benchmark run.
 *
 * @param warmUp the time before the measurement starts
 * @param measurementDuration how much time to measure, counting only intervals that other processes did not disturb; on a busy
 *     machine, the measurement takes up to {@link #durationMax()}
 * @param intervalDuration the length of one measurement interval, which is included in the result or excluded as a whole
 */
record WarmUpAndMeasureTimes(Duration warmUp, Duration measurementDuration, Duration intervalDuration) {

    private static final double MEASUREMENT_DURATION_FACTOR_MAX = 1.5;

    WarmUpAndMeasureTimes {
        if (measurementDuration.compareTo(intervalDuration) < 0) {
            intervalDuration = measurementDuration;
        }
    }

    Duration durationMax() {
        return Duration.ofNanos((long) (measurementDuration.toNanos() * MEASUREMENT_DURATION_FACTOR_MAX));
    }
}
