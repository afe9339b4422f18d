package io.argosy.benchmarks;

import java.util.ArrayList;
import java.util.List;

/**
 * The intervals of one benchmark run. Only quiet intervals, which had little other load, are included in the result. If
 * none was quiet, all are included, and the result is marked as noisy.
 */
final class MeasurementSeries {

    private final List<MeasurementInterval> all = new ArrayList<>();

    void add(MeasurementInterval slice) {
        all.add(slice);
    }

    int count() {
        return all.size();
    }

    int quietCount() {
        return (int) all.stream().filter(MeasurementInterval::quiet).count();
    }

    double quietSeconds() {
        return all.stream()
                .filter(MeasurementInterval::quiet)
                .mapToDouble(MeasurementInterval::seconds)
                .sum();
    }

    /** Returns whether at least one interval was quiet. */
    boolean quiet() {
        return quietCount() > 0;
    }

    List<MeasurementInterval> counted() {
        return quiet() ? all.stream().filter(MeasurementInterval::quiet).toList() : List.copyOf(all);
    }

    /** Returns the sum of the included intervals. */
    MeasurementInterval total() {
        return counted().stream()
                .reduce(MeasurementInterval::plus)
                .orElseThrow(() -> new IllegalStateException("nothing measured"));
    }

    /** Returns the failures of all intervals, including the noisy ones. */
    long failures() {
        return all.stream().mapToLong(MeasurementInterval::failures).sum();
    }
}
