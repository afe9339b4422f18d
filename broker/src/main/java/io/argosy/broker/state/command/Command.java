package io.argosy.broker.state.command;

import java.nio.ByteBuffer;

/**
 * A state machine command: the payload of a COMMAND log entry. Every payload begins with a header of
 * {@link #HEADER_BYTES} bytes: {@link Kind#code()}, the layout version of that kind, and the timestamp (big endian).
 * The package documentation specifies the body of each kind.
 */
public interface Command {

    /** The size of the header: kind, layout version and timestamp. */
    int HEADER_BYTES = 10;

    /**
     * The command types. Their codes are stored in the log and never change meaning. A replica stops at an entry whose
     * code it does not know (R60).
     */
    enum Kind {
        PUBLISH(1),
        CREATE_TOPIC(2),
        DELETE_TOPIC(3),
        /** Records a batch of deliveries, acknowledgements, visibility changes and committed offsets. */
        CONSUME(4),
        TRIM_LOG(5),
        /**
         * Publishes one producer's messages to one queue, in the batch format of the Argosy client
         * ({@link io.argosy.wire.batch.CompactBatch}).
         */
        PUBLISH_COMPACT(6),
        /**
         * Raises the feature level, which enables newer formats in all later log entries; see
         * {@code io.argosy.broker.state.feature}.
         */
        RAISE_LEVEL(7),
        /** Changes the settings of a topic, or whether the broker group is serving, being drained or removed. */
        CONFIGURE(8),
        /**
         * Stores delayed or uncommitted transactional messages. They get a queue offset only when they are due or
         * committed.
         */
        HOLD(9),
        /**
         * Appends messages to their queue atomically with the triggering event, such as the end of a delay or a
         * transaction commit. The gaps in the codes of this enum are reserved.
         */
        RELEASE(10),
        /** Deletes a consumer group and its progress. */
        DELETE_GROUP(12),
        /** Changes the settings of a consumer group. */
        CONFIGURE_GROUP(13),
        /** Cancels a delayed message, or rolls back an uncommitted transactional message. */
        WITHDRAW(14),
        /**
         * Deletes expired outcome records, which remember whether a delayed or transactional message was canceled,
         * rolled back or committed.
         */
        FORGET(15),
        /** Stores the filters of a consumer group, so that they still apply while its consumers are offline. */
        KEEP_FILTERS(16),
        /** Replaces the cluster-wide settings. */
        REPLACE_SETTINGS(17),
        /** Records an operator action, or its outcome, in the audit log. */
        NOTE_CHANGE(18),
        /** Removes a consumer group's progress and filters for one topic. */
        FORGET_TOPIC(19),
        /** Restores or purges a soft-deleted topic. */
        DELETED_TOPIC(20),
        /** Restores or purges a soft-deleted consumer group. */
        DELETED_GROUP(21),
        /**
         * Copies delayed and uncommitted transactional messages into the state store, so that their log entries can be
         * deleted.
         */
        KEEP(22),
        /**
         * Appends a whole batch of delayed or transactional messages to its queue. An earlier {@link #HOLD_COMPACT}
         * entry stored the batch.
         */
        RELEASE_COMPACT(24),
        /**
         * Stores delayed or uncommitted transactional messages in the batch format of the Argosy client. They get a
         * queue offset only when they are due or committed.
         */
        HOLD_COMPACT(25),
        /** Publishes small message batches to several queues of one topic in a single log entry. */
        PUBLISH_MULTI(26),
        /**
         * Updates consumer metadata that must survive a leader change, such as which consumer groups have connected
         * pull consumers.
         */
        RECORD_CONSUMERS(27),
        /** Enables, disables or changes the continuous backup. */
        CONFIGURE_BACKUP(28),
        /** Records how far the backup has come, or that another broker group has taken it over. */
        BACKUP_PROGRESS(29),
        /** Begins a new timeline in the backup. A timeline is one history of the broker group, with its own ID. */
        BACKUP_TIMELINE(30),
        /**
         * Marks the end of the log entries that were restored from a backup. The original broker group may have issued
         * receipt handles, and IDs of delayed or transactional messages, after that point. This command invalidates
         * them.
         */
        RESTORED(31),
        /** Copies unread messages into the state store, so that their log entries can be deleted. */
        SAVE(32),
        /** Deletes messages that {@link #SAVE} has copied. */
        RELEASE_SAVED(33),
        /** Records that a salvage could not read log entries from a damaged backup. */
        LOST(36),
        /** Publishes Kafka record batches to queues of one topic. */
        PUBLISH_RECORDS(37),
        /** Stores the members of a Kafka consumer group and their assignments. */
        STORE_GENERATION(38),
        /** Adds to the stored list of the cluster's broker groups. */
        MERGE_DIRECTORY(39),
        /** Raises the start offsets of queues, which deletes the messages below them. */
        DELETE_BEFORE(40),
        /** Stages a history file. */
        ADD_FILE(41),
        /** Makes staged history files live, in place of log entries or of other files. */
        COMMIT_FILES(42),
        /** Deletes a history file. */
        DROP_FILE(43),
        /** Begins or ends a transaction of a Kafka producer, or changes that producer. */
        PRODUCER_TRANSACTION(44),
        /** Changes members of a Kafka consumer group whose partitions the broker assigns. */
        STORE_MEMBERS(45),
        /** Sets the storage limit of the broker group. */
        STORAGE_LIMIT(46),
        /** A step of a Kafka transaction that involves several broker groups. */
        BRANCH(47),
        /** Changes the coordinator's copy of the Kafka consumer offsets in another broker group. */
        OFFSET_COPY(48),
        /** Records which immovable topics another broker group hosts. */
        PEER_TOPICS(49),
        /** A step of a topic's import from RocketMQ, other than its messages. */
        IMPORT(50),
        /** Sets whether new history files are stored only in the backup's store. */
        OFFLOADING(51);

        private static final Kind[] VALUES = values();

        private final byte code;

        Kind(int code) {
            this.code = (byte) code;
        }

        public byte code() {
            return code;
        }

        /** @throws IllegalArgumentException if no kind has this code */
        public static Kind ofCode(byte code) {
            for (Kind kind : VALUES) {
                if (kind.code == code) {
                    return kind;
                }
            }
            throw new IllegalArgumentException("unknown command kind " + code);
        }
    }

    Kind kind();

    /**
     * Returns the leader's clock at proposal, in epoch milliseconds. The state machine clamps this value so that its
     * time never decreases.
     */
    long timestampMillis();

    /** Serializes this command as the payload of a log entry. */
    ByteBuffer encode();

    /**
     * Returns the command kind in a payload's header.
     *
     * @throws IllegalArgumentException if the header is incomplete or the kind is unknown
     */
    static Kind kindOf(ByteBuffer payload) {
        if (payload.remaining() < HEADER_BYTES) {
            throw new IllegalArgumentException("command of " + payload.remaining() + " bytes");
        }
        return Kind.ofCode(payload.get(payload.position()));
    }

    /** Returns the layout version in a payload's header, which must be complete. */
    static byte versionOf(ByteBuffer payload) {
        return payload.get(payload.position() + 1);
    }

    /** Returns the timestamp in a payload's header, which must be complete. */
    static long timestampMillisOf(ByteBuffer payload) {
        return payload.getLong(payload.position() + 2);
    }

    /** Writes a command header at the target buffer's position. */
    static void putHeader(ByteBuffer target, Kind kind, byte version, long timestampMillis) {
        target.put(kind.code()).put(version).putLong(timestampMillis);
    }
}
