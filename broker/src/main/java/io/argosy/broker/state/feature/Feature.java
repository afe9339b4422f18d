package io.argosy.broker.state.feature;

import io.argosy.broker.state.store.StateLayoutVersion;

/** The features that a broker group can use once all of its replicas support the feature level that introduced them. */
public enum Feature {

    /** Topic settings beyond queue count and retention, changes of topic settings, and deletion of consumer groups. */
    SETTINGS(2, "topic setting changes, the when-full policy and consumer group deletion", "settings"),

    /** Consumer group settings, delivery attempt limits, dead-letter queues and offset resets. */
    DELIVERY_ATTEMPTS(
            3, "consumer group settings, maximum delivery attempts, dead-letter queues and offset resets", "attempts"),

    /** Topic types and permissions, adding queues to a topic, and ordered (FIFO) messages. */
    ORDER(4, "FIFO topics, read/write permissions of topics, and adding queues", "order"),

    /** Delayed messages. */
    DELAY(4, "delayed messages", "delay"),

    /** Transactional messages. */
    TRANSACTIONS(4, "transactional messages", "transactions"),

    /** Atomic sends: messages for several topics and acknowledgements in one step. */
    ATOMIC_SEND(5, "atomic sends", "messages sent together"),

    /** Consumer filters that still apply while their consumers are offline. */
    RETAINED_FILTERS(6, "keeping messages for the filters of offline consumers", "filters of absent consumers"),

    /** Cluster-wide users and permissions. */
    CLUSTER_SETTINGS(7, "users and permissions", "users and rights"),

    /** The audit log of operator changes. */
    AUDIT(7, "audit log of administrative changes", "audit of changes"),

    /**
     * The audit log has a separate retention limit for each kind of action and each user, so that one user or kind of
     * action cannot evict the events of another.
     */
    AUDIT_PER_USER(
            8, "more kinds of audit events, with separate retention for each user", "audit with room for each user"),

    /** Removing a consumer group's progress for a single topic. */
    DELETE_TOPIC_PROGRESS(8, "removing a consumer group's offsets for one topic", "groups that forget a topic"),

    /**
     * The replicated record of an in-flight message identifies its consumer by user name and client ID, instead of by
     * client ID alone.
     */
    USER_SCOPED_CLIENTS(
            8, "clients identified by user and client ID; RocketMQ remoting clients", "clients that belong to users"),

    /** The log records the reason that a consumer gave for a negative acknowledgement. */
    FAILURE_REASONS(8, "stored failure reasons of consumers", "why consumers refuse messages"),

    /**
     * The settings of topics and consumer groups have modification times, and are synchronized across the cluster. When
     * a topic is extended to further brokers, its consumer groups are created there too.
     */
    SETTINGS_SYNC(
            9, "settings synchronized between broker groups, and spreading topics", "settings over broker groups"),

    /**
     * Delayed and uncommitted transactional messages stay in the Raft log instead of being copied to the state store,
     * which keeps only one row per log entry.
     */
    PENDING_IN_LOG(
            9,
            "delayed and half messages stored in the log instead of the state store",
            "messages that wait in the log"),

    /**
     * Delivery to a consumer group slows down while its consumers fail on every message, unless its settings disable
     * that.
     */
    CONSUMER_BACKOFF(9, "backoff when all messages of a consumer group fail", "groups that wait if everything fails"),

    /** A broker group can be drained and removed. */
    BROKER_GROUP_DRAIN(9, "draining and removing broker groups", "broker groups that leave"),

    /**
     * A consumer group is recorded in the log before queues are assigned to its members. If a consumer group has no
     * such record, no earlier leader can have assigned its queues. A new leader can then assign them immediately,
     * instead of waiting after the failover.
     */
    IMMEDIATE_ASSIGNMENT(
            9, "immediate queue assignment for pull consumers of a new consumer group", "new groups share at once"),

    /**
     * Deleted topics and consumer groups can be restored for a day, and a shortened retention takes effect after an
     * hour.
     */
    UNDELETE(
            9,
            "restoring deleted topics and consumer groups; a one-hour grace period for a shorter retention",
            "deletions that can be undone"),

    /** The batch format of the Argosy Java client can also carry delayed, transactional and ordered messages. */
    BATCH_VERSION_2(
            9, "compact batches for ordered, delayed and transactional messages", "batches that wait or keep an order"),

    /**
     * Deduplication of producer batches compares message IDs as well as sequence numbers. A batch with newer IDs is
     * never a duplicate, even if its producer has restarted its sequence numbers. This makes it safe to keep the
     * deduplication state of a deleted topic when the topic is restored.
     */
    DEDUPLICATION_BY_ID(10, "deduplication of retried batches by message ID", "repetitions known by their ids"),

    /**
     * A push consumer can renew the lease on a message that it is processing. A lease that is not renewable ends at the
     * consumer group's acknowledgement timeout.
     */
    ACK_TIMEOUT(11, "acknowledgement timeouts and lease renewal"),

    /**
     * A dead-letter message can be moved back to its topic for only the consumer group that failed on it. All other
     * consumer groups skip it.
     */
    REDRIVE_TO_GROUP(12, "redrive to one consumer group"),

    /** A user can have quotas on topics and consumer groups, and administrative remoting requests can be disabled. */
    TENANT_LIMITS(13, "quotas on topics and consumer groups, and the remoting-admin setting"),

    /**
     * When a client of the remoting protocol sends a request-reply message, the reply address in that message is signed
     * and names the broker group.
     */
    SIGNED_REPLY_ADDRESSES(13, "signed reply addresses"),

    /**
     * The broker-generated message IDs for remoting clients, which encode where a message is stored, now include the
     * topic. They also mark delayed and transactional messages.
     */
    OFFSET_IDS_WITH_TOPIC(13, "offset message IDs that name their topic"),

    /** One log entry holds the small batches of many queues, and one row of the queue index holds several batches. */
    MULTI_QUEUE_ENTRIES(14, "log entries with batches for many queues"),

    /**
     * The log records consumer metadata that must survive a failover: which consumer groups use broadcast mode, which
     * have connected pull consumers, and which topics clients read.
     */
    CONSUMER_RECORDS(
            14,
            "replicated metadata of pull and remoting consumers",
            "facts about pull and remoting consumers that survive a failover"),

    /** The log records the settings and the progress of the continuous backup, and that a broker group was restored. */
    BACKUP(15, "continuous backup and restore"),

    /**
     * The state counts each topic's stored and unread bytes, topics and namespaces can have reserves, and protected
     * unread messages are saved before the log is trimmed.
     */
    RESERVES(16, "bytes per topic, reserves and saved messages"),

    /** A planned hand-over leaves a mark in the backup store, which the promotion of the standby can require. */
    HAND_OVER_MARK(17, "hand-over marks in the backup store"),

    /** A shortened backup window takes effect after an hour. */
    BACKUP_WINDOW_GRACE(17, "grace period for a shorter backup window"),

    /** A restored log can lack the messages of damaged backup objects. */
    SALVAGE(17, "salvage of a damaged backup"),

    /** The state counts the messages that retention deleted unread. */
    DELETION_COUNTS(17, "replicated counts of deleted messages"),

    /** The state counts the delayed and half messages of each topic. */
    PENDING_BY_TOPIC(17, "per-topic limits on delayed and transactional messages"),

    /** A user can have a quota on queues. */
    QUEUE_QUOTAS(17, "quotas on queues"),
    /** The topic type whose queues are priority levels, and the priority factor of consumer groups. */
    PRIORITY_TOPICS(18, "priority topics"),
    /** A message can have a time to live, a topic a default one, and a consumer group can discard expired messages. */
    MESSAGE_EXPIRY(18, "message expiry"),
    /** SQL filters can use {@code MATCHES}. An older leader would drop a stored filter that contains it. */
    TAG_PATTERNS(18, "MATCHES in SQL filters"),
    /** The message IDs that named producers choose are deduplicated for the topic's deduplication window. */
    CHOSEN_MESSAGE_IDS(18, "deduplication of message IDs that the application chooses"),
    /** Settings that are copied from another broker group do not recreate a consumer group that was deleted later. */
    DELETION_PRECEDENCE(18, "deletions of consumer groups take precedence over copied settings"),

    /** Kafka's record batches, idempotent producers and consumer groups; pinned topics; dots in names. */
    KAFKA_PROTOCOL(19, "Kafka clients, pinned topics and dots in names"),

    /** The directory of broker groups, and coordinator epochs. */
    KAFKA_BROKER_GROUPS(20, "Kafka clients on several broker groups"),
    /** A stored Kafka batch is marked if none of its records has a key, so that the search index can skip its records. */
    KEYLESS_BATCH_MARKS(20, "marks on Kafka batches without keys"),
    /** A full table of idempotent producers deletes the rows of the user that has the most. */
    PRODUCER_TABLE_SHARES(20, "per-user shares of the idempotent producer table"),

    /** A Kafka batch can restart the sequence of an idempotent producer. */
    SEQUENCE_RESTARTS(21, "forgotten Kafka producers continue their sequence"),
    /** The name of a consumer group can be almost any text. Older replicas would ignore its permissions. */
    KAFKA_GROUP_NAMES(21, "Kafka consumer group names with spaces, other special characters or over 120 characters"),
    /** Queues that only an offset reset has opened are marked, and a Kafka subscription counts only later deletions. */
    KAFKA_START_OFFSETS(21, "no assumed start in partitions without a committed offset"),
    /** A lease stores its push consumer's assignment. Older replicas announce other assignments. */
    LEASE_ASSIGNMENTS(21, "early redelivery of lost deliveries to RocketMQ push consumers"),
    /** Restores and forced recoveries are stored and remove Kafka members, and Kafka commits store their epoch. */
    RESTORE_POINTS(21, "consumers keep running through restores and forced recoveries"),
    /** Kafka producers can send records and commit consumer offsets in transactions. */
    KAFKA_TRANSACTIONS(21, "Kafka transactions"),
    /** The broker assigns the partitions of Kafka consumers, and stores each member separately (KIP-848). */
    KAFKA_CONSUMER_PROTOCOL(21, "Kafka consumers with group.protocol=consumer"),
    /** Each queue has a stored start offset, and retained messages move from the log to history files before a trim. */
    HISTORY_FILES(21, "retention per topic, truncation, compaction and history files"),

    /** Every deletion or commit of a consumer group's offset discards the offsets that open transactions have staged for it. */
    STAGED_OFFSET_DELETION(22, "deleted offsets stay deleted when a Kafka transaction commits"),
    /** A history file stores the records that compaction leaves of a batch in one row. */
    SPARSE_BATCHES(22, "compacted batches stay compressed"),
    /** The state records which offsets were deleted for lack of space, and when unread messages were deleted. */
    SPACE_CUTS(22, "Kafka consumers continue after a deletion for lack of space"),
    /** A transactional batch can restart the sequence of a forgotten producer, but cannot skip a part of a known sequence. */
    TRANSACTIONAL_SEQUENCE_RESTARTS(22, "forgotten transactional Kafka producers continue their sequence"),

    /** A new broker group stores a cluster ID, and adopts that of the cluster which it joins. */
    CLUSTER_ID(22, "new clusters have their own Kafka cluster ID"),

    /** A topic can have a lower size limit for messages than the broker. */
    TOPIC_MESSAGE_SIZE(22, "max.message.bytes of topics"),
    /** A topic stores the settings of Kafka's admin requests, and stored batches can have the broker's timestamp. */
    KAFKA_SETTINGS(22, "declared Kafka settings and LogAppendTime"),

    /** The storage limit is replicated, and a hand-over does not suspend expiry. */
    STORAGE_LIMIT(22, "one storage limit for all replicas"),
    /** Brokers create trace topics, which older replicas would neither limit nor protect. */
    MESSAGE_TRACES(22, "message traces of RocketMQ remoting clients"),
    /** The leader redirects consumers to followers, which older replicas would reject. */
    FOLLOWER_READS(22, "reads from followers"),
    /** A topic stores the list of queues that producers hash into, and whether it is ordered. */
    QUEUE_LISTS(22, "ordered topics and stable queue lists"),
    /** The cluster settings hold the delays of RocketMQ's delay levels. */
    DELAY_LEVELS(22, "custom delay levels"),
    /** A broker group holds branches of the Kafka transactions that another one coordinates. */
    TRANSACTION_BRANCHES(22, "Kafka transactions across broker groups"),
    /** A topic stores the broker group of each Kafka partition. */
    PARTITION_MAPS(22, "Kafka topics on several broker groups"),
    /** The cluster settings hold token issuers and login rules, which older replicas would ignore. */
    TOKEN_LOGIN(22, "login with OpenID Connect tokens"),
    /** A token issuer has clients, aliases, a subject claim or a key address, which older replicas would ignore. */
    ISSUER_OPTIONS(23, "clients, aliases, subject claims and key addresses of token issuers"),
    /** The state records which deleted offsets were counted as a loss, and readers get an error for the others. */
    SKIP_FLOORS(23, "consumers skip only deletions that were counted as a loss"),
    /** A participant can ask the coordinator to abort a Kafka transaction. An older coordinator would reject the request. */
    ABORT_REQUESTS(23, "a Kafka transaction across broker groups is aborted when its records must be deleted"),
    /** A participant opens no branch of a replaced coordinator, and remembers the branches that it has aborted without their coordinator. */
    COORDINATOR_FENCING(23, "a replaced coordinator of Kafka transactions is fenced"),
    /** A full storage replaces acknowledged and aborted messages by gaps, and keeps the unread messages between them. */
    FINISHED_MESSAGE_GAPS(23, "a full storage deletes acknowledged messages behind an unacknowledged one"),
    /** A retry topic is deleted, restored and purged with its consumer group. An older replica would keep it. */
    RETRY_TOPIC_DELETION(23, "a retry topic is deleted and restored with its consumer group"),
    /** A replica passes several sends of a remoting client in one request. An older leader would treat them as a batch. */
    COMBINED_SENDS(23, "single sends of remoting clients share requests to the leader"),
    /** Kafka's first use maps a topic's copies. An older broker would reject the topic, or misread its partition numbers. */
    FIRST_USE_MAPS(23, "Kafka clients use spread topics, and all copies of dead-letter, retry and trace topics"),
    /** The coordinator copies the offsets of the other broker groups. An older host would not know the request for them. */
    OFFSET_COPY(23, "Kafka consumers continue on healthy partitions while another broker group is down"),
    /** The log records which broker group hosts each immovable topic. Each replica kept that in a file of its own. */
    PEER_TOPICS(23, "all replicas know the hosts of the FIFO topics of other broker groups"),
    /** The cluster settings hold the operations of Kafka's ACLs and SCRAM credentials, which older replicas would ignore. */
    KAFKA_USERS(23, "ACLs and SCRAM credentials from Kafka's tools"),
    /** A file marks the segments that were passed to {@code sendfile}. An older replica would reuse them. */
    ZERO_COPY_FETCHES(23, "large Kafka batches are sent from their files"),
    /** The state remembers recalls. An older replica would enqueue the other copies of a recalled message. */
    RECALL_OF_COPIES(23, "a recall cancels all copies of a delayed message"),
    /** The permanent deletion of a topic evicts its deduplication rows. An older replica would keep them until they expire. */
    SEQUENCE_PURGES(23, "a purged topic frees the deduplication state of its producers"),
    /** A replacement stores a restore point. An older replica would not store it, and would misread it in a snapshot. */
    REPLACEMENT_POINTS(23, "running consumers read a replacement of a lost broker group from its start"),
    /** An older replica would drop the end of the grace period from the command. */
    SPREAD_CLEANUP_GRACE(23, "a pending cleanup policy also waits on the new hosts of a spread"),
    /** The stored hosts of an ordered topic have UUIDs, and outlast its deletion. An older replica would drop them. */
    ORDERED_HOST_UUIDS(23, "an ordered topic keeps the queues of a replaced broker group"),
    /** The IMPORT command, and the imported forms of RELEASE and HOLD. */
    IMPORT(23, "migration from RocketMQ with messages and offsets"),
    /** The leases of share consumers, and of the messages that they reject. An older replica could not decode them. */
    SHARE_GROUPS(23, "Kafka share groups"),
    /** The OFFLOADING command, and the history files that are only in the backup's store. */
    OFFLOADING(23, "offloading old messages to the backup's store"),
    /** A topic stores its partial changes, and a CONFIGURE command can be one. */
    PARTIAL_CHANGES(23, "a change during an outage keeps the other settings of a topic's unavailable hosts");

    /** The feature level of the original format, which has no optional features. */
    public static final int LEVEL_FIRST = 1;

    /** The highest feature level that this broker version supports. */
    public static final int LEVEL_SUPPORTED = StateLayoutVersion.SUPPORTED;

    private final int level;
    private final String label;
    private final String jsonName;

    Feature(int level, String label) {
        this(level, label, label);
    }

    Feature(int level, String label, String jsonName) {
        this.level = level;
        this.label = label;
        this.jsonName = jsonName;
    }

    /** Returns the feature level that introduced this feature. */
    public int level() {
        return level;
    }

    /** Returns a human-readable description of this feature. */
    public String label() {
        return label;
    }

    /** Returns the name in JSON output. Scripts can rely on it, so it stays the same when the label is reworded. */
    public String jsonName() {
        return jsonName;
    }
}
