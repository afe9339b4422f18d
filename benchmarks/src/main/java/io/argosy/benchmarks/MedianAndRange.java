package io.argosy.benchmarks;

import java.util.List;

/** The median and the range of some values. */
public record MedianAndRange(double median, double min, double max) {

    /** @param values the values; must not be empty */
    public static MedianAndRange of(List<Double> values) {
        List<Double> sorted = values.stream().sorted().toList();
        double median = (sorted.get((sorted.size() - 1) / 2) + sorted.get(sorted.size() / 2)) / 2;
        return new MedianAndRange(median, sorted.get(0), sorted.get(sorted.size() - 1));
    }
}
