package io.argosy.broker.state.command;

import java.nio.ByteBuffer;

/**
 * What a COMMAND entry of the log says. Every payload begins with {@link #HEADER_BYTES} bytes: {@link Kind#code()}, the
 * layout version of that kind, and the timestamp (big endian); what follows is the kind's own business, documented in
 * this package.
 */
public interface Command {

    /** Kind, layout version, timestamp. */
    int HEADER_BYTES = 10;

    /** Codes are stored in the log and never change meaning. A replica that does not know one stops there (R60). */
    enum Kind {
        PUBLISH(1),
        CREATE_TOPIC(2),
        DELETE_TOPIC(3),
        /** Hand-outs, acknowledgements, visibility changes and committed offsets, coalesced. */
        CONSUME(4),
        TRIM_LOG(5),
        /** One producer's messages for one queue, as {@link io.argosy.wire.batch.CompactBatch}. */
        PUBLISH_COMPACT(6),
        /** From here on a newer feature level is in force; see {@code io.argosy.broker.state.feature}. */
        RAISE_LEVEL(7),
        /** Changes settings of a topic, or the stage of the broker group. */
        CONFIGURE(8),
        /** Messages that come into their queue later. */
        HOLD(9),
        /** Messages together with their cause. Codes that are left out are taken by what is planned. */
        RELEASE(10),
        /** A consumer group and its progress are forgotten. */
        DELETE_GROUP(12),
        /** Changes settings of a consumer group. */
        CONFIGURE_GROUP(13),
        /** A message that waits is not to be delivered. */
        WITHDRAW(14),
        /** How some waiting messages ended needs to be remembered no longer. */
        FORGET(15),
        /** What consumers of a group want waits for them while they are away. */
        KEEP_FILTERS(16),
        /** What the whole cluster shares. */
        REPLACE_SETTINGS(17),
        /** What an operator is about to change, or how that ended. */
        NOTE_CHANGE(18),
        /** A consumer group forgets one of its topics. */
        FORGET_TOPIC(19),
        /** A topic that was deleted for a day comes back, or is gone for good. */
        DELETED_TOPIC(20),
        /** The same for a consumer group. */
        DELETED_GROUP(21),
        /** Messages that wait for longer than the log is kept move into the state. */
        KEEP(22),
        /** All messages of a {@link #HOLD_COMPACT} come into their queue. */
        RELEASE_COMPACT(24),
        /** A compact batch whose messages come into their queue later. */
        HOLD_COMPACT(25),
        /** Small compact batches for several queues of one topic. */
        PUBLISH_MULTI(26),
        /** Changes the facts about pull and remoting consumers that the next leader needs. */
        RECORD_CONSUMERS(27);

        private final byte code;

        Kind(int code) {
            this.code = (byte) code;
        }

        public byte code() {
            return code;
        }

        /** @throws IllegalArgumentException if no kind has this code */
        public static Kind ofCode(byte code) {
            for (Kind kind : values()) {
                if (kind.code == code) {
                    return kind;
                }
            }
            throw new IllegalArgumentException("unknown command kind " + code);
        }
    }

    Kind kind();

    /** The leader's clock when it proposed, milliseconds since 1970; entry time is this, clamped to never go back. */
    long timestampMillis();

    /** The payload of the entry. */
    ByteBuffer encode();

    /**
     * The kind that a payload names.
     *
     * @throws IllegalArgumentException if the payload has no whole header or an unknown kind
     */
    static Kind kindOf(ByteBuffer payload) {
        if (payload.remaining() < HEADER_BYTES) {
            throw new IllegalArgumentException("command of " + payload.remaining() + " bytes");
        }
        return Kind.ofCode(payload.get(payload.position()));
    }

    /** The layout version that a payload with a whole header names. */
    static byte versionOf(ByteBuffer payload) {
        return payload.get(payload.position() + 1);
    }

    /** The timestamp that a payload with a whole header carries. */
    static long timestampMillisOf(ByteBuffer payload) {
        return payload.getLong(payload.position() + 2);
    }

    /** Writes the header at the position of the target. */
    static void putHeader(ByteBuffer target, Kind kind, byte version, long timestampMillis) {
        target.put(kind.code()).put(version).putLong(timestampMillis);
    }
}
