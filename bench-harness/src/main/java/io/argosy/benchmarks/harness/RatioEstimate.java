package io.argosy.benchmarks.harness;

import java.util.List;

/** The geometric mean of some ratios, with its 95% confidence interval. */
record RatioEstimate(double mean, double low, double high) {

    /** @param ratios at least four positive values */
    static RatioEstimate of(List<Double> ratios) {
        int count = ratios.size();
        double mean = ratios.stream().mapToDouble(Math::log).sum() / count;
        double variance = ratios.stream()
                        .mapToDouble(ratio -> Math.pow(Math.log(ratio) - mean, 2))
                        .sum()
                / (count - 1);
        // Within 1% of the quantile of Student's t distribution.
        double quantile = 1.96 + 2.4 / (count - 2);
        double margin = quantile * Math.sqrt(variance / count);
        return new RatioEstimate(Math.exp(mean), Math.exp(mean - margin), Math.exp(mean + margin));
    }
}
