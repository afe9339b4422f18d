package io.argosy.broker.leader.cluster;

import io.argosy.broker.leader.cluster.BrokerGroupNetwork.HostedTopic;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;

/**
 * The topics in the report of a broker group.
 *
 * @param isComplete false if the report has only the changes since the caller's version
 * @param topics by name
 */
public record ReportedTopics(boolean isComplete, Map<String, HostedTopic> topics, Set<String> deleted) {
    public static final ReportedTopics UNCHANGED = new ReportedTopics(false, Map.of(), Set.of());

    public static ReportedTopics all(Map<String, HostedTopic> topics) {
        return new ReportedTopics(true, topics, Set.of());
    }

    public boolean isUnchanged() {
        return !isComplete && topics.isEmpty() && deleted.isEmpty();
    }

    /** Returns all topics of the broker group, given those of its previous report. */
    Map<String, HostedTopic> appliedTo(Map<String, HostedTopic> previous) {
        if (isComplete) {
            return topics;
        }
        if (isUnchanged()) {
            return previous;
        }
        Map<String, HostedTopic> current = new HashMap<>(previous);
        deleted.forEach(current::remove);
        current.putAll(topics);
        return current;
    }
}
