package io.argosy.broker.state.feature;

import io.argosy.broker.state.store.StateLayoutVersion;

/** The features that a broker group can use once all of its replicas support the feature level that introduced them. */
public enum Feature {

    /** Topic settings beyond queue count and retention, changes of topic settings, and deletion of consumer groups. */
    SETTINGS(2, "settings"),

    /** Consumer group settings, delivery attempt limits, dead-letter queues and offset resets. */
    ATTEMPTS(3, "attempts"),

    /** Topic types and permissions, adding queues to a topic, and ordered (FIFO) messages. */
    ORDER(4, "order"),

    /** Delayed messages. */
    DELAY(4, "delay"),

    /** Transactional messages. */
    TRANSACTIONS(4, "transactions"),

    /** Atomic sends: messages for several topics and acknowledgements in one step. */
    TOGETHER(5, "messages sent together"),

    /** Consumer filters that still apply while their consumers are offline. */
    KEPT_FILTERS(6, "filters of absent consumers"),

    /** Cluster-wide users and permissions. */
    SHARED_SETTINGS(7, "users and rights"),

    /** The audit log of operator changes. */
    AUDIT(7, "audit of changes"),

    /**
     * The audit log has a separate retention limit for each kind of action and each user, so that one cannot evict the
     * events of another.
     */
    AUDIT_ROOMS(8, "audit with room for each user"),

    /** Removing a consumer group's progress for a single topic. */
    FORGET_TOPIC(8, "groups that forget a topic"),

    /** Leases in the log identify a client by its user as well as its client ID. */
    USERS_OF_CLIENTS(8, "clients that belong to users"),

    /** The log records the reason that a consumer gave for a negative acknowledgement. */
    FAILURES(8, "why consumers refuse messages"),

    /**
     * Topic and consumer group settings have modification times and are synchronized between broker groups. A topic is
     * extended to another broker group together with its consumer groups.
     */
    SPREAD(9, "settings over broker groups"),

    /** The bytes of half and delayed messages stay in the log, and the state store has one row per log entry. */
    WAITING_IN_LOG(9, "messages that wait in the log"),

    /** A consumer group backs off when all of its messages fail, unless its settings disable that. */
    GROUPS_WAIT(9, "groups that wait if everything fails"),

    /** A broker group can be drained and removed. */
    LEAVING(9, "broker groups that leave"),

    /**
     * A consumer group is recorded in the log before queues are assigned to its members, so that a new group need not
     * wait for members of a previous leader.
     */
    KNOWN_SHARERS(9, "new groups share at once"),

    /**
     * Deleted topics and consumer groups can be restored for a day, and a shortened retention takes effect after an
     * hour.
     */
    UNDO(9, "deletions that can be undone"),

    /** The Argosy Java client sends delayed, transactional and ordered messages in compact batches. */
    BATCH_VERSION_2(9, "batches that wait or keep an order"),

    /**
     * Batch deduplication also compares message ids, and never treats a batch with newer ids as a duplicate. A restored
     * topic can therefore keep its producers' deduplication state.
     */
    REPETITIONS_BY_ID(10, "repetitions known by their ids"),

    /** Leases of push consumers are renewable or end at the acknowledgement timeout of their consumer group. */
    ACK_TIMEOUT(11, "acknowledgement timeouts and lease renewal"),

    /** A dead-letter message can be redriven to its own consumer group, and all other groups skip it. */
    REDRIVE_TO_GROUP(12, "redrive to one consumer group"),

    /** A user can have quotas on topics and consumer groups, and administrative remoting requests can be disabled. */
    TENANT_LIMITS(13, "quotas on topics and consumer groups, and the remoting-admin setting"),

    /** The reply address in a request of a remoting client is signed, and names the broker group. */
    SIGNED_REPLY_ADDRESSES(13, "signed reply addresses"),

    /** Offset message IDs of remoting clients name the topic, and mark delayed and half messages. */
    OFFSET_IDS_WITH_TOPIC(13, "offset message IDs that name their topic"),

    /** One log entry holds the small batches of many queues, and one row of the queue index holds several batches. */
    MULTI_QUEUE_ENTRIES(14, "log entries with batches for many queues"),

    /**
     * The log records facts that must survive a failover: which groups broadcast, which have connected pull consumers,
     * and which topics clients read.
     */
    CONSUMER_RECORDS(14, "facts about pull and remoting consumers that survive a failover");

    /** The feature level of the original format, which has no optional features. */
    public static final int LEVEL_FIRST = 1;

    /** The highest feature level that this broker version supports. */
    public static final int LEVEL_SUPPORTED = StateLayoutVersion.SUPPORTED;

    private final int level;
    private final String label;

    Feature(int level, String label) {
        this.level = level;
        this.label = label;
    }

    /** Returns the feature level that introduced this feature. */
    public int level() {
        return level;
    }

    /** Returns a human-readable description of this feature. */
    public String label() {
        return label;
    }
}
