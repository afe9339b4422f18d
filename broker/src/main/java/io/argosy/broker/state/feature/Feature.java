package io.argosy.broker.state.feature;

import io.argosy.broker.state.store.Layout;

/** What a group can do once all of its replicas know the level that brought it. */
public enum Feature {

    /** Settings of topics beyond queues and retention, changes of them, and consumer groups that can be removed. */
    SETTINGS(2, "settings"),

    /** Settings of consumer groups, an end of attempts, dead letters, and groups that go back or ahead. */
    ATTEMPTS(3, "attempts"),

    /** Types and permissions of topics, queues that are added, and messages in order. */
    ORDER(4, "order"),

    /** Messages that are delivered at a later time. */
    DELAY(4, "delay"),

    /** Messages that wait for the end of a transaction. */
    TRANSACTIONS(4, "transactions"),

    /** Messages for several topics in one step, together with acknowledgements. */
    TOGETHER(5, "messages sent together"),

    /** What consumers want waits for them while they are away. */
    KEPT_FILTERS(6, "filters of absent consumers"),

    /** Users and their rights, shared by the whole cluster. */
    SHARED_SETTINGS(7, "users and rights"),

    /** What operators change is noted. */
    AUDIT(7, "audit of changes"),

    /** Each kind of what operators do is noted in a room of its own, and that of each user apart. */
    AUDIT_ROOMS(8, "audit with room for each user"),

    /** A consumer group can forget one of its topics. */
    FORGET_TOPIC(8, "groups that forget a topic"),

    /** The log names the users of clients that have messages. */
    USERS_OF_CLIENTS(8, "clients that belong to users"),

    /** The log says why a consumer refused a message. */
    FAILURES(8, "why consumers refuse messages"),

    /**
     * Settings of topics and consumer groups have a time and are copied, and a topic is spread together with its
     * readers.
     */
    SPREAD(9, "settings over broker groups"),

    /** Half and delayed messages wait in the log, and the state has one row for an entry of them. */
    WAITING_IN_LOG(9, "messages that wait in the log"),

    /** A consumer group in which everything fails waits, unless its settings say otherwise. */
    GROUPS_WAIT(9, "groups that wait if everything fails"),

    /** A broker group can be drained and removed. */
    LEAVING(9, "broker groups that leave"),

    /** A consumer group is in the log before its members get queues, so that a new one waits for no earlier member. */
    KNOWN_SHARERS(9, "new groups share at once"),

    /** Deleted topics and consumer groups can come back for a day, and a shorter retention counts an hour later. */
    UNDO(9, "deletions that can be undone"),

    /** Our own client sends messages that wait, or are in order, in compact batches. */
    BATCH_VERSION_2(9, "batches that wait or keep an order"),

    /** A batch with new message ids is no repetition, so a topic that comes back can keep its producers. */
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

    /** The log records broadcast groups, groups with connected pull consumers, and the topics that clients read. */
    CONSUMER_RECORDS(14, "facts about pull and remoting consumers that survive a failover");

    /** Of the first format, which brought no feature. */
    public static final int LEVEL_FIRST = 1;

    /** The highest one that this program knows. */
    public static final int LEVEL_KNOWN = Layout.KNOWN;

    private final int level;
    private final String label;

    Feature(int level, String label) {
        this.level = level;
        this.label = label;
    }

    /** The lowest level that brings it. */
    public int level() {
        return level;
    }

    /** For people. */
    public String label() {
        return label;
    }
}
