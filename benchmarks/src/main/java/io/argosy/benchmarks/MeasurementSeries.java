package io.argosy.benchmarks;

import java.util.ArrayList;
import java.util.List;

/**
 * The measurement intervals of one benchmark run. The result includes only quiet intervals, in which unrelated
 * processes used little CPU. If no interval was quiet, all are included and the result is marked as noisy.
 */
final class MeasurementSeries {

    private final List<IntervalMeasurements> intervals = new ArrayList<>();

    void add(IntervalMeasurements slice) {
        intervals.add(slice);
    }

    int count() {
        return intervals.size();
    }

    int undisturbedIntervalCount() {
        return (int) intervals.stream()
                .filter(IntervalMeasurements::hasLowExternalCpuLoad)
                .count();
    }

    double undisturbedSeconds() {
        return intervals.stream()
                .filter(IntervalMeasurements::hasLowExternalCpuLoad)
                .mapToDouble(IntervalMeasurements::seconds)
                .sum();
    }

    /** Returns whether other processes used little CPU in at least one interval. */
    boolean hasUndisturbedInterval() {
        return undisturbedIntervalCount() > 0;
    }

    List<IntervalMeasurements> undisturbedIntervalsOrAll() {
        return hasUndisturbedInterval()
                ? intervals.stream()
                        .filter(IntervalMeasurements::hasLowExternalCpuLoad)
                        .toList()
                : List.copyOf(intervals);
    }

    /** Returns the totals of the undisturbed intervals, or of all intervals if every one was disturbed. */
    IntervalMeasurements total() {
        return undisturbedIntervalsOrAll().stream()
                .reduce(IntervalMeasurements::plus)
                .orElseThrow(() -> new IllegalStateException("nothing measured"));
    }

    /** Returns the failed messages of all intervals, including the disturbed ones. */
    long failures() {
        return intervals.stream().mapToLong(IntervalMeasurements::failures).sum();
    }
}
