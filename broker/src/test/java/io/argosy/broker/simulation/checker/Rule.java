package io.argosy.broker.simulation.checker;

/** The guarantees that the history checker verifies, each with the section of the documentation that states it. */
public enum Rule {
    DURABLE(
            "concepts/guarantees.md#durability",
            "An acknowledged message is stored at the offset that the response names."),
    REJECTED("concepts/guarantees.md#failed-sends", "A message that is rejected as not stored is not in any queue."),
    ONCE("concepts/guarantees.md#duplicate-sends", "A retried send with the same message ID is stored once."),
    SENT_IN_ORDER(
            "concepts/guarantees.md#ordering", "Messages from one producer to one queue are stored in send order."),
    NOT_EARLY(
            "concepts/guarantees.md#delayed-and-transactional-messages",
            "A delayed or transactional message is added to its queue once, and never before its delivery time."),
    DELIVERED_LATER(
            "guides/delayed-messages.md#recall-a-delayed-message",
            "A delayed message is delivered unless it was recalled, and never after a successful recall."),
    COMMITTED(
            "guides/transactions.md#send-a-transactional-message",
            "A transactional message is delivered only if its transaction commits."),
    ENDED(
            "guides/transactions.md#repeated-commits-and-rollbacks",
            "A transaction has one outcome, and a repeated request for that outcome succeeds."),
    STATUS_CHECK(
            "guides/transactions.md#status-checks",
            "A producer receives a status check for a transaction that stays open."),
    NO_REDELIVERY(
            "concepts/consumers.md#leases-and-the-acknowledgement-timeout",
            "A message is not redelivered while its lease lasts or after it was acknowledged."),
    AT_LEAST_ONCE(
            "concepts/guarantees.md#at-least-once-delivery",
            "A message is delivered until it is acknowledged or moves to the dead-letter queue."),
    ACKNOWLEDGED(
            "internals/protocol.md#acknowledgements",
            "A consumer that holds the lease of a message can acknowledge it."),
    FIFO_ORDER(
            "guides/ordering.md#how-message-groups-are-delivered",
            "A message group is delivered in order, to one consumer at a time while its leases last."),
    FIFO_PROGRESS(
            "guides/ordering.md#how-message-groups-are-delivered",
            "A blocked message group does not block other message groups."),
    MAX_ATTEMPTS(
            "guides/retries-and-dlq.md#what-counts-as-an-attempt",
            "A message moves to the dead-letter queue after the configured number of attempts."),
    DLQ_ONCE(
            "guides/retries-and-dlq.md#dead-letter-queue",
            "A message moves to the dead-letter queue once, and is not redelivered afterwards."),
    FILTERED(
            "guides/filtering.md#different-filters-in-one-consumer-group",
            "A consumer receives only messages that match its filter."),
    START_POSITION(
            "concepts/guarantees.md#starting-position",
            "A consumer group that starts at the latest offset receives no older messages."),
    OFFSET_RESET(
            "guides/offsets.md#reset-offsets",
            "After an offset reset, a consumer group receives no message below the new offset."),
    PAUSED("guides/offsets.md#pause-a-consumer-group", "A paused consumer group receives no messages."),
    KEPT(
            "concepts/retention.md#when-messages-are-deleted",
            "A message is kept for the retention period unless the log is nearly full."),
    PROTECTED(
            "concepts/retention.md#when-messages-are-deleted",
            "A reserve or a small backlog loses no unread message for lack of space."),
    RETAINED(
            "concepts/guarantees.md#retention",
            "A lack of space deletes only beyond 70% of the limit, never from a forever topic, and unread messages only from the largest topics."),
    RECLAIM_ORDER(
            "concepts/guarantees.md#retention",
            "Space is reclaimed from deleted, expired, replaced, acknowledged and aborted messages before a needed one is cut or a small table is blocked."),
    LARGEST_FIRST(
            "concepts/guarantees.md#retention",
            "Only the largest topics lose unread messages, or read messages with a retention above ten days."),
    UNDELETABLE(
            "concepts/guarantees.md#retention",
            "A lack of space deletes no unread message and no dead-letter message of a refuse or forever topic, however long a consumer group is absent."),
    SHARE_ENFORCED(
            "concepts/guarantees.md#retention",
            "A refuse or forever topic rejects sends once its undeletable messages, including its dead-letter messages, fill its share."),
    POSITION_KEPT(
            "concepts/guarantees.md#retention",
            "A consumer group with stored or counted unread messages continues at its offsets, after an absence and after a cut."),
    NO_SILENT_SKIP("concepts/guarantees.md#retention", "A Kafka fetch skips only cuts that were counted as a loss."),
    TXN_NOT_CUT(
            "guides/kafka-transactions.md#rules",
            "A lack of space aborts an open Kafka transaction exactly if it cuts its records."),
    MAJORITY_LIMIT(
            "concepts/guarantees.md#retention",
            "Messages are cut only if a majority of replicas has lacked the space for them throughout the grace period."),
    JOB_SPACE(
            "concepts/guarantees.md#retention",
            "A compaction adds at most a small overhead, and no background job causes a cut."),
    START_OFFSET(
            "concepts/guarantees.md#retention", "A queue's start offset never falls, and is the same on all replicas."),
    READABLE(
            "concepts/guarantees.md#retention",
            "A retained message keeps its offset and ID on every replica, and no reader skips it."),
    FILE_MAJORITY(
            "concepts/guarantees.md#retention",
            "A history file replaces log entries only once a majority of replicas has it on disk."),
    FILE_STORED(
            "concepts/guarantees.md#retention",
            "The backup's store has an offloaded file from its commit until it is dropped."),
    FILES_CONVERGE(
            "concepts/guarantees.md#retention",
            "After faults, every replica again has an intact copy of each live history file, and no other file."),
    COMPACTED(
            "concepts/guarantees.md#retention",
            "Compaction keeps the newest value of each key, and every message that is younger than the minimum lag."),
    REVIVED(
            "concepts/guarantees.md#retention",
            "Neither a deleted key nor a removed message returns, on any replica or after a restore."),
    TOMBSTONE_KEPT(
            "concepts/guarantees.md#retention",
            "A tombstone outlasts the older values of its key by the delete retention, unless the key is written again."),
    COMPACTION_ENDS(
            "concepts/guarantees.md#retention",
            "Replaced messages and expired tombstones are removed even if the topic receives no more messages."),
    GAP_PASSED(
            "concepts/guarantees.md#retention", "Every consumer of a compacted topic reaches the end of each queue."),
    COUNTED(
            "concepts/retention.md#messages-deleted-unread",
            "For every consumer group, a message is acknowledged, skipped, dead-lettered, still stored, or counted as deleted."),
    NOT_BLOCKED(
            "concepts/retention.md#when-messages-are-deleted",
            "A topic stops accepting sends only if its own undeletable messages fill its reserve or share."),
    PULLED("concepts/guarantees.md#ordering", "A pull consumer receives every message of a queue, in order."),
    BACKOFF(
            "guides/retries-and-dlq.md#backoff-when-all-messages-fail",
            "A consumer group that backs off receives one message every 10 seconds, and its failures do not count as attempts."),
    UNDELETED(
            "operate/undelete.md#restore-a-deleted-topic-or-consumer-group", "A restored topic has all its messages."),
    SHORTENED(
            "concepts/retention.md#shorten-the-retention-period",
            "A shorter retention period deletes nothing for an hour."),
    FULL_SPEED(
            "guides/retries-and-dlq.md#backoff-when-all-messages-fail",
            "After a message succeeds, its consumer group is served at full speed."),
    ATOMIC(
            "concepts/guarantees.md#at-least-once-delivery",
            "Atomic sends store at most one output for an input message."),
    LOST_RESPONSE(
            "concepts/consumers.md#leases-and-the-acknowledgement-timeout",
            "The messages of a lost response are redelivered when their lease ends, even if the connection stays open."),
    LATE_ACK(
            "concepts/consumers.md#leases-and-the-acknowledgement-timeout",
            "A late acknowledgement from a push consumer is accepted unless the offsets were reset."),
    DEPOSED("concepts/guarantees.md#failover", "A leader that was deposed before a request arrived delivers nothing."),
    CURRENT_OFFSETS(
            "concepts/guarantees.md#failover",
            "The offsets that a Kafka client looks up include every earlier acknowledged send and commit."),
    RESTORED(
            "concepts/guarantees.md#restore-and-forced-recovery",
            "A consumer that runs through a restore skips no message that is acknowledged afterwards."),
    TXN_ISOLATED(
            "guides/kafka-transactions.md#rules",
            "No consumer receives a record of an open or aborted Kafka transaction."),
    TXN_COMPLETE(
            "guides/kafka-transactions.md#rules",
            "Every consumer receives all records of a committed Kafka transaction, each at one offset."),
    TXN_OFFSETS(
            "guides/kafka-transactions.md#rules",
            "A Kafka transaction commits its consumer offsets exactly if it commits its records."),
    TXN_OUTCOME(
            "guides/kafka-transactions.md#rules",
            "A Kafka producer learns the true outcome of its transaction, and gets no fatal error unless it is fenced."),
    TXN_STABLE_OFFSET(
            "guides/kafka-transactions.md#rules", "The stable offset passes no record of an open Kafka transaction."),
    TXN_PROGRESS(
            "guides/kafka-transactions.md#rules",
            "Every Kafka transaction ends, and the stable offset and all consumers then pass its records."),
    PRIORITY(
            "concepts/guarantees.md#ordering",
            "A receive gets no message of a priority topic while one of a higher level waits."),
    EXPIRED(
            "concepts/guarantees.md#at-least-once-delivery",
            "A push or simple consumer gets no message whose time to live has ended."),
    NOT_EXPIRED(
            "concepts/guarantees.md#at-least-once-delivery",
            "A message expires neither before its time to live has ended nor while it is in flight."),
    CHOSEN_ID(
            "concepts/guarantees.md#duplicate-sends",
            "A send is deduplicated exactly if a producer of the same name has stored its ID within the window."),
    BACKUP_PREFIX(
            "concepts/guarantees.md#backup",
            "A backup contains exactly the committed log entries, in order, apart from its gaps."),
    BACKUP_RETAINED("concepts/guarantees.md#backup", "Retention waits for the backup unless the log is nearly full."),
    BACKUP_NO_WAIT("concepts/guarantees.md#backup", "Sends never wait for the backup store."),
    BACKUP_GAP(
            "concepts/guarantees.md#backup",
            "An entry that is written while backup is on, and deleted before it is in the backup, is reported as a gap."),
    BACKUP_RESUMES(
            "concepts/guarantees.md#backup",
            "After a failure or a gap, the backup catches up and becomes restorable again."),
    BACKUP_WINDOW("concepts/guarantees.md#backup", "A restorable time stays restorable until it leaves the window."),
    BACKUP_HAND_OVER(
            "concepts/guarantees.md#backup",
            "A completed hand-over has everything that was acknowledged in the backup."),
    BACKUP_FENCED(
            "concepts/guarantees.md#backup",
            "A broker group that was taken over stops serving clients, even if it is idle.");

    private final String documentationSection;
    private final String guaranteeText;

    Rule(String documentationSection, String guaranteeText) {
        this.documentationSection = documentationSection;
        this.guaranteeText = guaranteeText;
    }

    /** Returns {@code page#anchor}, where the page is relative to {@code docs/}. */
    public String documentationSection() {
        return documentationSection;
    }

    /** Returns the guarantee in one sentence. */
    public String guaranteeText() {
        return guaranteeText;
    }
}
