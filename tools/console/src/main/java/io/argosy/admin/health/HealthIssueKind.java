package io.argosy.admin.health;

import java.util.List;
import java.util.Locale;

/**
 * The kinds of health issue, most severe first. The console's overview and menu, {@code argosy cluster status} and
 * {@code argosy group explain} display {@link HealthIssue}s and have no rules of their own.
 *
 * <p>A new kind needs a detection rule, texts in {@code web/troubles.js}, an alert, and a scenario in
 * {@code HealthIssueCoverageTest}, which fails if one is missing. A threshold shared by a rule and its alert is a
 * {@link AlertThreshold}. The constant names appear in JSON and must not change.
 */
public enum HealthIssueKind {
    NO_BROKER(Severity.WRONG, ConsolePage.CLUSTER, ExitCodeEffect.FAILS, "ArgosyNothingScraped", "ArgosyProcessDown"),
    NO_LEADER(Severity.WRONG, ConsolePage.CLUSTER, ExitCodeEffect.FAILS, "ArgosyNoLeader"),
    NO_ROOM(Severity.WRONG, ConsolePage.CLUSTER, ExitCodeEffect.FAILS, "ArgosyNoRoom"),
    TOPIC_FULL(Severity.WRONG, ConsolePage.CLUSTER, ExitCodeEffect.FAILS, "ArgosyTopicFull"),
    REPLICA_DOWN(
            Severity.WRONG,
            ConsolePage.CLUSTER,
            ExitCodeEffect.FAILS,
            "ArgosyReplicaUnreachable",
            "ArgosyReplicaFailed",
            "ArgosyReplicaStopped"),
    REPLICA_UNASKED(Severity.WRONG, ConsolePage.CLUSTER, ExitCodeEffect.FAILS, "ArgosyProcessDown"),
    DATA_LOST(Severity.WRONG, ConsolePage.CLUSTER, ExitCodeEffect.FAILS, "ArgosyReplicaLags"),
    DAMAGE(Severity.WRONG, ConsolePage.CLUSTER, ExitCodeEffect.FAILS, "ArgosyDamage", "ArgosyHistoryFilesMissing"),
    NAME_TAKEN(Severity.WRONG, ConsolePage.CLUSTER, ExitCodeEffect.FAILS, "ArgosyNameTaken"),
    SECRETS_DIFFER(Severity.WRONG, ConsolePage.CLUSTER, ExitCodeEffect.FAILS, "ArgosySecretsDiffer"),
    CLOCK_WRONG(Severity.WRONG, ConsolePage.CLUSTER, ExitCodeEffect.FAILS, "ArgosyClockWrong"),
    BROKER_GROUP_FENCED(Severity.WRONG, ConsolePage.BACKUP, ExitCodeEffect.FAILS, "ArgosyBrokerGroupFenced"),
    BACKUP_BROKEN(Severity.WRONG, ConsolePage.BACKUP, ExitCodeEffect.FAILS, "ArgosyBackupBroken"),
    BACKUP_GAP(Severity.WRONG, ConsolePage.BACKUP, ExitCodeEffect.FAILS, "ArgosyBackupGap"),
    OFFLOADED_FILES_MISSING(Severity.WRONG, ConsolePage.BACKUP, ExitCodeEffect.FAILS, "ArgosyOffloadedFilesMissing"),
    OFFLOAD_STORE_FAILING(Severity.WRONG, ConsolePage.BACKUP, ExitCodeEffect.FAILS, "ArgosyOffloadStoreFailing"),
    DISK_SLOW(Severity.WRONG, ConsolePage.CLUSTER, ExitCodeEffect.NOTES, "ArgosyDiskSlow"),
    ADDRESS_UNREACHABLE(Severity.WRONG, ConsolePage.CLUSTER, ExitCodeEffect.NOTES, "ArgosyAddressUnreachable"),
    PART_MISSING(Severity.WRONG, ConsolePage.CLUSTER, ExitCodeEffect.NOTES),
    PART_WITHOUT_OWNER(Severity.WRONG, ConsolePage.CLUSTER, ExitCodeEffect.NOTES),
    PINNED_TOPIC_SPLIT(Severity.WRONG, ConsolePage.CLUSTER, ExitCodeEffect.NOTES),
    FIFO_TOPIC_SPLIT(Severity.WRONG, ConsolePage.CLUSTER, ExitCodeEffect.NOTES),
    COMPACTED_TOPIC_SPLIT(Severity.WRONG, ConsolePage.CLUSTER, ExitCodeEffect.NOTES),
    PRIORITY_TOPIC_SPLIT(Severity.WRONG, ConsolePage.CLUSTER, ExitCodeEffect.NOTES),
    DELAYED_LATE(Severity.WRONG, ConsolePage.TIMERS, ExitCodeEffect.NOTES, "ArgosyDelayedMessagesLate"),
    ALL_FAIL(Severity.WRONG, ConsolePage.GROUPS, ExitCodeEffect.NOTES, "ArgosyEverythingFails"),
    NO_CONSUMER(Severity.WRONG, ConsolePage.GROUPS, ExitCodeEffect.NOTES, "ArgosyConsumerGroupLags"),
    FEWER(Severity.WRONG, ConsolePage.GROUPS, ExitCodeEffect.NOTES, "ArgosyConsumerGroupLags"),
    GROWS(
            Severity.WRONG,
            ConsolePage.GROUPS,
            ExitCodeEffect.NOTES,
            "ArgosyConsumerGroupLags",
            "ArgosyConsumerGroupSoonLate"),
    STANDS(Severity.WRONG, ConsolePage.GROUPS, ExitCodeEffect.NOTES, "ArgosyConsumerGroupLags"),
    REFUSED_FILTER(Severity.WRONG, ConsolePage.GROUPS, ExitCodeEffect.NOTES, "ArgosyFilterRefused"),
    DIFFERENT_FILTERS(Severity.WRONG, ConsolePage.GROUPS, ExitCodeEffect.NOTES),
    DIFFERENT_TOPICS(Severity.WRONG, ConsolePage.GROUPS, ExitCodeEffect.NOTES, "ArgosyConsumerGroupLags"),
    SAME_CLIENT_ID(Severity.WRONG, ConsolePage.GROUPS, ExitCodeEffect.NOTES),

    NOT_KNOWN(Severity.LATE, ConsolePage.CLUSTER, ExitCodeEffect.NOTES),
    WAITING_PRODUCER(Severity.LATE, ConsolePage.TRANSACTIONS, ExitCodeEffect.NOTES, "ArgosyKafkaTransactionOld"),
    PARKED(Severity.LATE, ConsolePage.TRANSACTIONS, ExitCodeEffect.NOTES, "ArgosyTransactionsParked"),
    OLD_KAFKA_TRANSACTION(Severity.LATE, ConsolePage.TRANSACTIONS, ExitCodeEffect.NOTES, "ArgosyKafkaTransactionOld"),
    BLOCKING_TRANSACTION(Severity.LATE, ConsolePage.GROUPS, ExitCodeEffect.NOTES, "ArgosyKafkaTransactionOld"),
    EXPIRED_BACKLOG(Severity.LATE, ConsolePage.GROUPS, ExitCodeEffect.NOTES, "ArgosyConsumerGroupLags"),
    LETTERS_AGAIN(Severity.LATE, ConsolePage.DEAD, ExitCodeEffect.NOTES, "ArgosyNewDeadLetters"),
    LETTERS(Severity.LATE, ConsolePage.DEAD, ExitCodeEffect.NOTES, "ArgosyNewDeadLetters"),
    FAILURE(Severity.LATE, ConsolePage.GROUPS, ExitCodeEffect.NOTES, "ArgosyConsumerGroupLags"),
    FAILING(Severity.LATE, ConsolePage.GROUPS, ExitCodeEffect.NOTES, "ArgosyConsumerGroupLags"),
    PENDING_RETRIES(Severity.LATE, ConsolePage.GROUPS, ExitCodeEffect.NOTES, "ArgosyRetriesPending"),
    ABSENT_FILTER(Severity.LATE, ConsolePage.GROUPS, ExitCodeEffect.NOTES, "ArgosyConsumerGroupLags"),
    LEFT_TOPIC(Severity.LATE, ConsolePage.GROUPS, ExitCodeEffect.NOTES, "ArgosyConsumerGroupLags"),
    STARVED_LEVEL(Severity.LATE, ConsolePage.GROUPS, ExitCodeEffect.NOTES, "ArgosyConsumerGroupLags"),
    WILDCARD_TAG(Severity.LATE, ConsolePage.GROUPS, ExitCodeEffect.NOTES),
    DISJOINT_SUBSCRIPTIONS(Severity.LATE, ConsolePage.GROUPS, ExitCodeEffect.NOTES),
    STAYS(Severity.LATE, ConsolePage.GROUPS, ExitCodeEffect.NOTES, "ArgosyConsumerGroupLags"),
    LATE(Severity.LATE, ConsolePage.GROUPS, ExitCodeEffect.NOTES, "ArgosyConsumerGroupLags"),
    SHRINKS(Severity.LATE, ConsolePage.GROUPS, ExitCodeEffect.NOTES, "ArgosyConsumerGroupLags"),
    REPLICA_CATCHES_UP(Severity.LATE, ConsolePage.CLUSTER, ExitCodeEffect.FAILS, "ArgosyReplicaLags"),
    REPLICA_LAGS(Severity.LATE, ConsolePage.CLUSTER, ExitCodeEffect.NOTES, "ArgosyReplicaLags"),
    BACKUP_LAGS(Severity.LATE, ConsolePage.BACKUP, ExitCodeEffect.FAILS, "ArgosyBackupLags"),
    OFFLOADED_FILES_EXPIRING(Severity.LATE, ConsolePage.BACKUP, ExitCodeEffect.NOTES, "ArgosyOffloadedFilesExpire"),
    PARTLY_OFFLOADED(Severity.LATE, ConsolePage.BACKUP, ExitCodeEffect.NOTES),
    RECENT_LOSS(Severity.LATE, ConsolePage.CLUSTER, ExitCodeEffect.NOTES, "ArgosyMessagesLostUnread"),
    CAPACITY_LOW(Severity.LATE, ConsolePage.CLUSTER, ExitCodeEffect.NOTES, "ArgosyReplicaCapacityLow"),
    LIMIT_FALLS_SOON(Severity.LATE, ConsolePage.CLUSTER, ExitCodeEffect.NOTES, "ArgosyStorageLimitFallsSoon"),
    RETENTION_BLOCKED(Severity.LATE, ConsolePage.CLUSTER, ExitCodeEffect.NOTES, "ArgosyRetentionBlocked"),
    UNREAD_EXPIRING(Severity.LATE, ConsolePage.CLUSTER, ExitCodeEffect.NOTES, "ArgosyUnreadMessagesExpireSoon"),
    GROUP_EXPIRING(Severity.LATE, ConsolePage.CLUSTER, ExitCodeEffect.NOTES, "ArgosyConsumerGroupExpiresSoon"),
    COMPACTION_FAILED(Severity.LATE, ConsolePage.CLUSTER, ExitCodeEffect.NOTES, "ArgosyCompactionFailed"),
    COMPACTION_OVERDUE(Severity.LATE, ConsolePage.CLUSTER, ExitCodeEffect.NOTES, "ArgosyCompactionOverdue"),
    TOPIC_AT_RISK(Severity.LATE, ConsolePage.CLUSTER, ExitCodeEffect.NOTES, "ArgosyTopicAtRisk"),
    RETENTION_AT_RISK(Severity.LATE, ConsolePage.CLUSTER, ExitCodeEffect.NOTES, "ArgosyRetentionAtRisk"),
    DISK_NEARLY_FULL(Severity.LATE, ConsolePage.CLUSTER, ExitCodeEffect.NOTES, "ArgosyDiskNearlyFull"),
    LEADER_CHANGES(Severity.LATE, ConsolePage.CLUSTER, ExitCodeEffect.NOTES, "ArgosyLeaderChangesOften"),
    LEADERS_UNEVEN(Severity.LATE, ConsolePage.CLUSTER, ExitCodeEffect.NOTES),
    NAME_SERVER_MISSING(Severity.LATE, ConsolePage.CLUSTER, ExitCodeEffect.NOTES, "ArgosyNameServerMissing"),
    CERTIFICATE_ENDS(Severity.LATE, ConsolePage.CLUSTER, ExitCodeEffect.NOTES, "ArgosyCertificateEnds"),
    CONNECTIONS_FULL(Severity.LATE, ConsolePage.CLUSTER, ExitCodeEffect.NOTES, "ArgosyConnectionsNearlyFull"),
    CLIENT_MEMORY_FULL(Severity.LATE, ConsolePage.CLUSTER, ExitCodeEffect.NOTES, "ArgosyClientMemoryFull"),
    HELD_MEMORY_FULL(Severity.LATE, ConsolePage.CLUSTER, ExitCodeEffect.NOTES, "ArgosyHeldMemoryFull"),

    PAUSED(Severity.REST, ConsolePage.GROUPS, ExitCodeEffect.NOTES, "ArgosyConsumerGroupPaused"),
    COMPACTION_PAUSED(Severity.REST, ConsolePage.CLUSTER, ExitCodeEffect.NOTES, "ArgosyCompactionPaused"),
    LOST_UNREAD(Severity.NOTE, ConsolePage.GROUPS, ExitCodeEffect.NOTES, "ArgosyMessagesLostUnread"),
    DEAD_LETTERS_DELETED(Severity.NOTE, ConsolePage.DEAD, ExitCodeEffect.NOTES, "ArgosyDeadLettersDeleted"),
    DELETED_WITHOUT_GROUP(
            Severity.NOTE, ConsolePage.CLUSTER, ExitCodeEffect.NOTES, "ArgosyMessagesDeletedWithoutGroup"),
    REPLICA_MOVES(Severity.NOTE, ConsolePage.CLUSTER, ExitCodeEffect.NOTES),
    UNPROTECTED(Severity.NOTE, ConsolePage.CLUSTER, ExitCodeEffect.NOTES),

    /** Not an issue: the result of {@code argosy group explain} for a consumer group that keeps up. */
    KEEPS(Severity.WELL, ConsolePage.GROUPS, ExitCodeEffect.NOTES);

    public enum Severity {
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
        public boolean needsAttention() {
            return this == WRONG || this == LATE;
        }
    }

    public enum ConsolePage {
        CLUSTER,
        BACKUP,
        GROUPS,
        DEAD,
        TIMERS,
        TRANSACTIONS;

        boolean isAboutConsumerGroups() {
            return this == GROUPS || this == DEAD;
        }
    }

    /**
     * Whether an issue makes {@code argosy cluster status} exit with an error ({@code FAILS}) or is only printed
     * ({@code NOTES}). New kinds of issue must use {@code NOTES}, so that they do not break scripts that wait for exit
     * code 0. Only an issue of a feature that is off by default, such as backup, may use {@code FAILS}.
     */
    private enum ExitCodeEffect {
        FAILS,
        NOTES
    }

    private final Severity severity;
    private final ConsolePage page;
    private final ExitCodeEffect exitCodeEffect;

    @SuppressWarnings("ImmutableEnumChecker") // The list is immutable.
    private final List<String> alertNames;

    HealthIssueKind(Severity severity, ConsolePage page, ExitCodeEffect exitCodeEffect, String... alertNames) {
        this.severity = severity;
        this.page = page;
        this.exitCodeEffect = exitCodeEffect;
        this.alertNames = List.of(alertNames);
    }

    public Severity severity() {
        return severity;
    }

    public ConsolePage page() {
        return page;
    }

    /** Returns whether the issue makes {@code argosy cluster status} exit with code 5. */
    public boolean affectsExitCode() {
        return exitCodeEffect == ExitCodeEffect.FAILS;
    }

    /** Returns the alerts in {@code packaging/monitoring/alerts.yaml} that fire if the issue persists. */
    public List<String> alertNames() {
        return alertNames;
    }

    /** Returns the lower-case name of a severity or console page, as used in JSON and URLs. */
    public static String label(Enum<?> value) {
        return value.name().toLowerCase(Locale.ROOT);
    }
}
