package io.argosy.admin.health;

import java.util.List;

/**
 * The thresholds shared by the health checks and the Prometheus alerts. Each constant names the alerts that use it, and
 * {@code argosy generate alerts} writes its value into their expressions. If an expression has several thresholds, they
 * must appear in the order of the constants. After a change, regenerate {@code packaging/monitoring/alerts.yaml} with
 * that command.
 */
public enum AlertThreshold {
    CONNECTIONS_SHARE(0.9, "ArgosyConnectionsNearlyFull"),
    REQUEST_MEMORY_SHARE(0.9, "ArgosyClientMemoryFull"),
    ANSWER_MEMORY_SHARE(0.9, "ArgosyClientMemoryFull"),
    /**
     * The alert fires if one category of work uses more than this fraction of a broker's working memory. It warns
     * shortly before the broker's own limit, which is one half per category.
     */
    HELD_MEMORY_USE_SHARE(0.45, "ArgosyHeldMemoryFull"),
    HELD_MEMORY_SHARE(0.9, "ArgosyHeldMemoryFull"),
    /** The fraction of free disk space below which a disk is reported as nearly full. */
    DISK_FREE_SHARE(0.15, "ArgosyDiskNearlyFull"),
    /** The leader changes tolerated in ten minutes. A rolling restart of three replicas does not exceed it. */
    LEADER_CHANGES(3, "ArgosyLeaderChangesOften"),
    REPLICA_LAG_SECONDS(10, "ArgosyReplicaLags"),
    /** The clock skew, in seconds, beyond which replicas treat a clock as wrong. */
    CLOCK_SECONDS(5, "ArgosyClockWrong"),
    BACKUP_LAG_SECONDS(300, "ArgosyBackupLags"),
    STANDBY_LAG_SECONDS(300, "ArgosyStandbyLags"),
    /** The fraction of its retention after which an unread message is reported. */
    UNREAD_AGE_SHARE(0.75, "ArgosyUnreadMessagesExpireSoon"),
    /** The fraction of group.expiry after which a consumer group without consumers is reported. */
    GROUP_ABSENCE_SHARE(0.75, "ArgosyConsumerGroupExpiresSoon"),
    OVERDUE_SECONDS(60, "ArgosyDelayedMessagesLate"),
    KAFKA_TRANSACTION_SECONDS(600, "ArgosyKafkaTransactionOld"),
    /** The average wait for a retry at which the alert fires. The built-in health checks report every pending retry. */
    RETRY_WAIT_SECONDS(60, "ArgosyRetriesPending"),
    /**
     * The age in seconds of a consumer group's oldest unread message at which the Prometheus alert fires. The
     * {@code --lag-threshold} option overrides it. The built-in health checks report lag much earlier.
     */
    GROUP_LAG_SECONDS(900, "ArgosyConsumerGroupLags", "ArgosyConsumerGroupSoonLate");

    private final double value;

    @SuppressWarnings("ImmutableEnumChecker") // The list is immutable.
    private final List<String> alertNames;

    AlertThreshold(double value, String... alertNames) {
        this.value = value;
        this.alertNames = List.of(alertNames);
    }

    public double value() {
        return value;
    }

    public List<String> alertNames() {
        return alertNames;
    }
}
