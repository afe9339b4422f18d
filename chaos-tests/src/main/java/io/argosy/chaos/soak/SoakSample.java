package io.argosy.chaos.soak;

import java.util.List;
import java.util.Map;
import java.util.function.ToDoubleFunction;

/**
 * The measurements of one interval.
 *
 * @param elapsedSeconds the end of the interval, since the start of the main load
 * @param rate the acknowledged sends per second to the main topic
 * @param backlog the messages that were sent and are still to be consumed
 * @param completedMessageCounts {@link MessageTracker#completedMessageCounts} of all topics
 */
record SoakSample(
        double elapsedSeconds,
        double rate,
        double p99Millis,
        double maxMillis,
        long backlog,
        Map<String, Long> completedMessageCounts,
        List<ReplicaSample> replicas) {

    double maxOverReplicas(ToDoubleFunction<ReplicaSample> value) {
        return replicas.stream().mapToDouble(value).max().orElseThrow();
    }

    double maxMetric(String series) {
        return maxOverReplicas(replica -> replica.metric(series));
    }

    long rejectedSends() {
        return replicas.stream()
                .flatMap(sample -> sample.rejectedSends().values().stream())
                .mapToLong(Double::longValue)
                .sum();
    }

    long term() {
        return (long) maxMetric("argosy_raft_term");
    }
}
