package io.argosy.chaos.soak;

import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.regex.Pattern;

/**
 * The state of one replica at the end of an interval.
 *
 * @param metrics the value of each series, by its name and labels
 * @param anonymousMemoryMib the anonymous resident memory, which excludes the page cache; 0 if the process has exited
 * @param heapMib the lowest heap use after a collection, in the latest interval that had a collection
 * @param residentHeapMib the part of the anonymous memory that belongs to the heap
 * @param jvmPauseMillis the longest JVM pause in the interval, including the time to reach the safepoint
 */
record ReplicaSample(
        Map<String, Double> metrics,
        double anonymousMemoryMib,
        double heapMib,
        double residentHeapMib,
        double jvmPauseMillis) {

    private static final Pattern REJECTED_SENDS_METRIC =
            Pattern.compile("argosy_refused_total.*method=\"(Produce|\\w*Send)");

    double metric(String series) {
        return Objects.requireNonNull(metrics.get(series), () -> "the broker does not export " + series);
    }

    /** Returns the series that begin with the pattern and are above 0. */
    Map<String, Double> positiveMetricsMatching(Pattern series) {
        Map<String, Double> found = new TreeMap<>(metrics);
        found.entrySet()
                .removeIf(entry ->
                        entry.getValue() <= 0 || !series.matcher(entry.getKey()).lookingAt());
        return found;
    }

    /** Excludes the response with which a follower redirects a new producer to the leader. */
    Map<String, Double> rejectedSends() {
        Map<String, Double> rejected = positiveMetricsMatching(REJECTED_SENDS_METRIC);
        rejected.remove("argosy_refused_total{method=\"Produce\",reason=\"HA_NOT_AVAILABLE\"}");
        return rejected;
    }
}
