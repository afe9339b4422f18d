package io.argosy.admin.health;

import java.util.List;

/**
 * Beyond which value something is a trouble, and its alert comes. The rules of troubles read it here, and
 * {@code argosy generate alerts} writes it into the alert: those of one alert in this order. After a change, that
 * command makes {@code monitoring/alerts.yaml} again.
 */
public enum Limit {
    CONNECTIONS_SHARE(0.9, "ArgosyConnectionsNearlyFull"),
    REQUEST_MEMORY_SHARE(0.9, "ArgosyClientMemoryFull"),
    ANSWER_MEMORY_SHARE(0.9, "ArgosyClientMemoryFull"),
    /** One use of the working memory gets half of it at most. */
    HELD_MEMORY_USE_SHARE(0.45, "ArgosyHeldMemoryFull"),
    HELD_MEMORY_SHARE(0.9, "ArgosyHeldMemoryFull"),
    /** The trouble is below it. */
    DISK_FREE_SHARE(0.15, "ArgosyDiskNearlyFull"),
    /** In ten minutes. A restart of three replicas, one after the other, is ordinary. */
    LEADER_CHANGES(3, "ArgosyLeaderChangesOften"),
    REPLICA_LAG_SECONDS(10, "ArgosyReplicaLags"),
    /** From there on replicas do not trust a clock. */
    CLOCK_SECONDS(5, "ArgosyClockWrong"),
    OVERDUE_SECONDS(60, "ArgosyDelayedMessagesLate"),
    /** The alert's waiting time: the group is a trouble long before. {@code --late} sets another one. */
    GROUP_LAG_SECONDS(900, "ArgosyConsumerGroupLags", "ArgosyConsumerGroupSoonLate");

    private final double value;

    @SuppressWarnings("ImmutableEnumChecker") // Made by List.of.
    private final List<String> alerts;

    Limit(double value, String... alerts) {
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
