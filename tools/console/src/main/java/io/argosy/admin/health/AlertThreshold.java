package io.argosy.admin.health;

import java.util.List;

/**
 * The thresholds shared by the health checks and the Prometheus alerts. {@code argosy generate alerts} writes them into
 * each alert in declaration order. After a change, regenerate {@code packaging/monitoring/alerts.yaml} with that command.
 */
public enum AlertThreshold {
    CONNECTIONS_SHARE(0.9, "ArgosyConnectionsNearlyFull"),
    REQUEST_MEMORY_SHARE(0.9, "ArgosyClientMemoryFull"),
    ANSWER_MEMORY_SHARE(0.9, "ArgosyClientMemoryFull"),
    /**
     * The fraction of a broker's working memory that one kind of use may take before the alert fires. The broker caps
     * each kind of use at half of that memory.
     */
    HELD_MEMORY_USE_SHARE(0.45, "ArgosyHeldMemoryFull"),
    HELD_MEMORY_SHARE(0.9, "ArgosyHeldMemoryFull"),
    /** The minimum fraction of free disk space. */
    DISK_FREE_SHARE(0.15, "ArgosyDiskNearlyFull"),
    /** The maximum number of leader changes in ten minutes. A rolling restart of three replicas stays within it. */
    LEADER_CHANGES(3, "ArgosyLeaderChangesOften"),
    REPLICA_LAG_SECONDS(10, "ArgosyReplicaLags"),
    /** The clock skew, in seconds, beyond which replicas treat a clock as wrong. */
    CLOCK_SECONDS(5, "ArgosyClockWrong"),
    OVERDUE_SECONDS(60, "ArgosyDelayedMessagesLate"),
    /** The lag age at which the alert fires; the health checks report lag much earlier. {@code --late} overrides it. */
    GROUP_LAG_SECONDS(900, "ArgosyConsumerGroupLags", "ArgosyConsumerGroupSoonLate");

    private final double value;

    @SuppressWarnings("ImmutableEnumChecker") // The list is immutable.
    private final List<String> alerts;

    AlertThreshold(double value, String... alerts) {
        this.value = value;
        this.alerts = List.of(alerts);
    }

    public double value() {
        return value;
    }

    public List<String> alerts() {
        return alerts;
    }
}
