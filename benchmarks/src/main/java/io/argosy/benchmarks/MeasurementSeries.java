package io.argosy.benchmarks;

import java.util.ArrayList;
import java.util.List;

/**
 * The intervals of one benchmark run. Only quiet intervals, which had little other load, are included in the result. If
 * none was quiet, all are included, and the result is marked as noisy.
 */
final class MeasurementSeries {

    private final List<IntervalMeasurements> all = new ArrayList<>();

    void add(IntervalMeasurements slice) {
        all.add(slice);
    }

    int count() {
        return all.size();
    }

    int quietCount() {
        return (int) all.stream().filter(IntervalMeasurements::quiet).count();
    }

    double quietSeconds() {
        return all.stream()
                .filter(IntervalMeasurements::quiet)
                .mapToDouble(IntervalMeasurements::seconds)
                .sum();
    }

    /** Returns whether at least one interval was quiet. */
    boolean quiet() {
        return quietCount() > 0;
    }

    List<IntervalMeasurements> counted() {
        return quiet() ? all.stream().filter(IntervalMeasurements::quiet).toList() : List.copyOf(all);
    }

    /** Returns the sum of the included intervals. */
    IntervalMeasurements total() {
        return counted().stream()
                .reduce(IntervalMeasurements::plus)
                .orElseThrow(() -> new IllegalStateException("nothing measured"));
    }

    /** Returns the failures of all intervals, including the noisy ones. */
    long failures() {
        return all.stream().mapToLong(IntervalMeasurements::failures).sum();
    }
}
