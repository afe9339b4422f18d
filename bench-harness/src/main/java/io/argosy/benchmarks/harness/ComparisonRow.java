package io.argosy.benchmarks.harness;

/**
 * One workload on Argosy and on one other system.
 *
 * @param results the lines of the two systems and the machine, all from one run, because runs are not comparable
 */
record ComparisonRow(ComparisonWorkload workload, String other, ComparisonResults results) {

    boolean hasTrend() {
        return results.hasTrend(workload, ComparisonResultLine.ARGOSY) || results.hasTrend(workload, other);
    }
}
