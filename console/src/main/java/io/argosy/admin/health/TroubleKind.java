package io.argosy.admin.health;

import java.util.List;
import java.util.Locale;

/**
 * The kinds of health issue, most severe first. The console's overview and menu, {@code argosy cluster status} and
 * {@code argosy group explain} display {@link Trouble}s and have no rules of their own.
 *
 * <p>A new kind needs a detection rule, texts in {@code web/troubles.js}, an alert, and a scenario in
 * {@code EveryTroubleTest}, which fails if one is missing. A threshold shared by a rule and its alert is a
 * {@link Limit}. The constant names appear in JSON and must not change.
 */
public enum TroubleKind {
    NO_BROKER(Level.WRONG, Page.CLUSTER, Status.FAILS, "ArgosyNothingScraped", "ArgosyProcessDown"),
    NO_LEADER(Level.WRONG, Page.CLUSTER, Status.FAILS, "ArgosyNoLeader"),
    NO_ROOM(Level.WRONG, Page.CLUSTER, Status.FAILS, "ArgosyNoRoom"),
    TOPIC_FULL(Level.WRONG, Page.CLUSTER, Status.FAILS, "ArgosyTopicFull"),
    REPLICA_DOWN(Level.WRONG, Page.CLUSTER, Status.FAILS, "ArgosyReplicaUnreachable"),
    REPLICA_UNASKED(Level.WRONG, Page.CLUSTER, Status.FAILS, "ArgosyProcessDown"),
    DATA_LOST(Level.WRONG, Page.CLUSTER, Status.FAILS, "ArgosyReplicaLags"),
    DAMAGE(Level.WRONG, Page.CLUSTER, Status.FAILS, "ArgosyDamage"),
    NAME_TAKEN(Level.WRONG, Page.CLUSTER, Status.FAILS, "ArgosyNameTaken"),
    SECRETS_DIFFER(Level.WRONG, Page.CLUSTER, Status.FAILS, "ArgosySecretsDiffer"),
    CLOCK_WRONG(Level.WRONG, Page.CLUSTER, Status.FAILS, "ArgosyClockWrong"),
    DISK_SLOW(Level.WRONG, Page.CLUSTER, Status.NOTES, "ArgosyDiskSlow"),
    ADDRESS_UNREACHABLE(Level.WRONG, Page.CLUSTER, Status.NOTES, "ArgosyAddressUnreachable"),
    FIFO_TOPIC_SPLIT(Level.WRONG, Page.CLUSTER, Status.NOTES),
    DELAYED_LATE(Level.WRONG, Page.TIMERS, Status.NOTES, "ArgosyDelayedMessagesLate"),
    ALL_FAIL(Level.WRONG, Page.GROUPS, Status.NOTES, "ArgosyEverythingFails"),
    NO_CONSUMER(Level.WRONG, Page.GROUPS, Status.NOTES, "ArgosyConsumerGroupLags"),
    FEWER(Level.WRONG, Page.GROUPS, Status.NOTES, "ArgosyConsumerGroupLags"),
    GROWS(Level.WRONG, Page.GROUPS, Status.NOTES, "ArgosyConsumerGroupLags", "ArgosyConsumerGroupSoonLate"),
    STANDS(Level.WRONG, Page.GROUPS, Status.NOTES, "ArgosyConsumerGroupLags"),
    REFUSED_FILTER(Level.WRONG, Page.GROUPS, Status.NOTES, "ArgosyFilterRefused"),
    DIFFERENT_FILTERS(Level.WRONG, Page.GROUPS, Status.NOTES),
    DIFFERENT_TOPICS(Level.WRONG, Page.GROUPS, Status.NOTES, "ArgosyConsumerGroupLags"),
    SAME_CLIENT_ID(Level.WRONG, Page.GROUPS, Status.NOTES),

    NOT_KNOWN(Level.LATE, Page.CLUSTER, Status.NOTES),
    PARKED(Level.LATE, Page.TRANSACTIONS, Status.NOTES, "ArgosyTransactionsParked"),
    LETTERS_AGAIN(Level.LATE, Page.DEAD, Status.NOTES, "ArgosyNewDeadLetters"),
    LETTERS(Level.LATE, Page.DEAD, Status.NOTES, "ArgosyNewDeadLetters"),
    FAILURE(Level.LATE, Page.GROUPS, Status.NOTES, "ArgosyConsumerGroupLags"),
    FAILING(Level.LATE, Page.GROUPS, Status.NOTES, "ArgosyConsumerGroupLags"),
    ABSENT_FILTER(Level.LATE, Page.GROUPS, Status.NOTES, "ArgosyConsumerGroupLags"),
    LEFT_TOPIC(Level.LATE, Page.GROUPS, Status.NOTES, "ArgosyConsumerGroupLags"),
    DISJOINT_SUBSCRIPTIONS(Level.LATE, Page.GROUPS, Status.NOTES),
    STAYS(Level.LATE, Page.GROUPS, Status.NOTES, "ArgosyConsumerGroupLags"),
    LATE(Level.LATE, Page.GROUPS, Status.NOTES, "ArgosyConsumerGroupLags"),
    SHRINKS(Level.LATE, Page.GROUPS, Status.NOTES, "ArgosyConsumerGroupLags"),
    REPLICA_CATCHES_UP(Level.LATE, Page.CLUSTER, Status.FAILS, "ArgosyReplicaLags"),
    REPLICA_LAGS(Level.LATE, Page.CLUSTER, Status.NOTES, "ArgosyReplicaLags"),
    DISK_NEARLY_FULL(Level.LATE, Page.CLUSTER, Status.NOTES, "ArgosyDiskNearlyFull"),
    LEADER_CHANGES(Level.LATE, Page.CLUSTER, Status.NOTES, "ArgosyLeaderChangesOften"),
    NAME_SERVER_MISSING(Level.LATE, Page.CLUSTER, Status.NOTES, "ArgosyNameServerMissing"),
    CERTIFICATE_ENDS(Level.LATE, Page.CLUSTER, Status.NOTES, "ArgosyCertificateEnds"),
    CONNECTIONS_FULL(Level.LATE, Page.CLUSTER, Status.NOTES, "ArgosyConnectionsNearlyFull"),
    CLIENT_MEMORY_FULL(Level.LATE, Page.CLUSTER, Status.NOTES, "ArgosyClientMemoryFull"),
    HELD_MEMORY_FULL(Level.LATE, Page.CLUSTER, Status.NOTES, "ArgosyHeldMemoryFull"),

    PAUSED(Level.REST, Page.GROUPS, Status.NOTES, "ArgosyConsumerGroupPaused"),
    LOST_UNREAD(Level.NOTE, Page.GROUPS, Status.NOTES, "ArgosyMessagesLostUnread"),
    UNPROTECTED(Level.NOTE, Page.CLUSTER, Status.NOTES),

    /** Not an issue: the result of {@code argosy group explain} for a consumer group that keeps up. */
    KEEPS(Level.WELL, Page.GROUPS, Status.NOTES);

    /** The severity of a health issue. */
    public enum Level {
        /** Critical (red): something has stopped or is lost. */
        WRONG,
        /** Warning (amber): the issue may become critical, or needs an operator's decision. */
        LATE,
        /** Intentional, such as a paused consumer group. */
        REST,
        /** Informational: a past event or a configuration choice. */
        NOTE,
        WELL;

        /** Returns whether the issue is counted in the console's overview and flagged in its menu. */
        public boolean needsSomebody() {
            return this == WRONG || this == LATE;
        }
    }

    /** The console page that shows the details of an issue. */
    public enum Page {
        CLUSTER,
        GROUPS,
        DEAD,
        TIMERS,
        TRANSACTIONS;

        /** Returns whether this page's issues are about a consumer group. */
        boolean isOfGroups() {
            return this == GROUPS || this == DEAD;
        }
    }

    /**
     * Whether an issue makes {@code argosy cluster status} fail. New kinds must be notes, because scripts wait for exit
     * code 0.
     */
    private enum Status {
        FAILS,
        NOTES
    }

    private final Level level;
    private final Page page;
    private final Status status;

    @SuppressWarnings("ImmutableEnumChecker") // The list is immutable.
    private final List<String> alerts;

    TroubleKind(Level level, Page page, Status status, String... alerts) {
        this.level = level;
        this.page = page;
        this.status = status;
        this.alerts = List.of(alerts);
    }

    public Level level() {
        return level;
    }

    public Page page() {
        return page;
    }

    /** Returns whether the issue makes {@code argosy cluster status} exit with code 5. */
    public boolean failsStatus() {
        return status == Status.FAILS;
    }

    /** Returns the alerts in {@code monitoring/alerts.yaml} that fire if the issue persists. */
    public List<String> alerts() {
        return alerts;
    }

    /** Returns the lower-case name of a level or page, as used in JSON and URLs. */
    public static String word(Enum<?> value) {
        return value.name().toLowerCase(Locale.ROOT);
    }
}
