package io.argosy.benchmarks.harness;

import java.util.stream.Stream;

/**
 * One workload on Argosy and on one other system.
 *
 * @param results the lines of the two systems and the machine, all from one run, because runs are not comparable
 */
record ComparisonRow(ComparisonWorkload workload, String other, ComparisonResults results) {

    boolean isPublished() {
        return Stream.of(ComparisonResultLine.ARGOSY, other)
                .allMatch(system -> results.isWarmedUp(workload, system) && !results.hasTrend(workload, system));
    }
}
