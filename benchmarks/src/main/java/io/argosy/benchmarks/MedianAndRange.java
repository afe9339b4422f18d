package io.argosy.benchmarks;

import java.util.List;

/** The median and the range of some values. */
record MedianAndRange(double median, double min, double max) {

    /** @param values the values; must not be empty */
    static MedianAndRange of(List<Double> values) {
        List<Double> sorted = values.stream().sorted().toList();
        return new MedianAndRange(
                BenchmarkReport.median(sorted).orElseThrow(), sorted.get(0), sorted.get(sorted.size() - 1));
    }
}
