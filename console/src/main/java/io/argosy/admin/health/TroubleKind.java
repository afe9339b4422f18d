package io.argosy.admin.health;

import java.util.List;
import java.util.Locale;

/**
 * All that can be wrong, a row for each, the worst first. The overview, the menu, {@code argosy cluster status} and
 * {@code argosy group explain} show {@link Trouble}s and have no rules of their own.
 *
 * <p>A new kind needs its rule, its words in {@code web/troubles.js}, an alert, and a scene in
 * {@code EveryTroubleTest}, which fails without one of them. A number that rule and alert compare with is a
 * {@link Limit}. Programs know the names: none may change.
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

    /** No trouble: what {@code argosy group explain} says if nothing holds a group up. */
    KEEPS(Level.WELL, Page.GROUPS, Status.NOTES);

    /** How bad it is. */
    public enum Level {
        /** Red: something is stopped or lost. */
        WRONG,
        /** Amber: it will come to that, or something waits for a person. */
        LATE,
        /** Somebody wants it so. */
        REST,
        /** To know: it is over, or it is a choice. */
        NOTE,
        WELL;

        /** It counts in the overview's sentence, and marks the menu. */
        public boolean needsSomebody() {
            return this == WRONG || this == LATE;
        }
    }

    /** Where the console shows more of it. */
    public enum Page {
        CLUSTER,
        GROUPS,
        DEAD,
        TIMERS,
        TRANSACTIONS;

        /** Its troubles have the name of a consumer group as their thing. */
        boolean isOfGroups() {
            return this == GROUPS || this == DEAD;
        }
    }

    /** What it does to {@code argosy cluster status}. Scripts wait for 0: new kinds are notes. */
    private enum Status {
        FAILS,
        NOTES
    }

    private final Level level;
    private final Page page;
    private final Status status;

    @SuppressWarnings("ImmutableEnumChecker") // Made by List.of.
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

    /** Whether {@code argosy cluster status} ends with 5. */
    public boolean failsStatus() {
        return status == Status.FAILS;
    }

    /** Those of {@code monitoring/alerts.yaml} that come if it lasts. */
    public List<String> alerts() {
        return alerts;
    }

    /** A level or a page, as JSON and addresses have it. */
    public static String word(Enum<?> value) {
        return value.name().toLowerCase(Locale.ROOT);
    }
}
