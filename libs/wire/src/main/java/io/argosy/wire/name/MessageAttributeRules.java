package io.argosy.wire.name;

import io.argosy.proto.v2.Code;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * Validates the tag, keys and user properties of a message (docs/internals/protocol.md, section 5). Each rule has its
 * own error code.
 */
public final class MessageAttributeRules {

    public static final int PROPERTIES_MAX = 128;

    /** The maximum total size of the user properties, tag and keys. */
    public static final int BYTES_MAX = 16 << 10;

    /** The user property that holds a message's time to live in milliseconds. */
    public static final String TTL_PROPERTY = "ARGOSY_TTL_MS";

    /** The user property that is {@code true} in a tombstone: a message whose empty body stands for a null value. */
    public static final String NULL_PROPERTY = "kafka.null";

    /** 366 days. Replicas ignore a longer time to live, so changing the limit needs a new feature level. */
    public static final long TTL_MILLIS_MAX = 366L * 24 * 60 * 60 * 1000;

    /** The property names that RocketMQ servers use internally and reject as user properties. */
    private static final Set<String> RESERVED_KEYS = Set.of(
            "KEYS",
            "TAGS",
            "UNIQ_KEY",
            "DELAY",
            "RETRY_TOPIC",
            "REAL_TOPIC",
            "REAL_QID",
            "TRAN_MSG",
            "PGROUP",
            "MIN_OFFSET",
            "MAX_OFFSET",
            "BUYER_ID",
            "ORIGIN_MESSAGE_ID",
            "TRANSFER_FLAG",
            "CORRECTION_FLAG",
            "MQ2_FLAG",
            "RECONSUME_TIME",
            "MSG_REGION",
            "TRACE_ON",
            "MAX_RECONSUME_TIMES",
            "CONSUME_START_TIME",
            "POP_CK",
            "POP_CK_OFFSET",
            "1ST_POP_TIME",
            "TRAN_PREPARED_QUEUE_OFFSET",
            "DUP_INFO",
            "EXTEND_UNIQ_INFO",
            "INSTANCE_ID",
            "CORRELATION_ID",
            "REPLY_TO_CLIENT",
            "TTL",
            "ARRIVE_TIME",
            "PUSH_REPLY_TIME",
            "CLUSTER",
            "MSG_TYPE",
            "INNER_MULTI_QUEUE_OFFSET",
            "WAIT",
            "__BORNHOST",
            "BORN_TIMESTAMP",
            "__CRC32#",
            "TIMER_DELAY_MS",
            "TIMER_DELAY_SEC",
            "TIMER_DELAY_LEVEL",
            "TIMER_DELIVER_MS",
            "TIMER_ENQUEUE_MS",
            "TIMER_DEQUEUE_MS",
            "TIMER_ROLL_TIMES",
            "TIMER_OUT_MS",
            "TIMER_DEL_UNIQKEY",
            DeadLetterProperties.ORIGIN_TOPIC,
            DeadLetterProperties.ORIGIN_MESSAGE_ID);

    private MessageAttributeRules() {}

    public record Violation(Code code, String reason) {

        /** Returns the name of the code, for callers that do not depend on RocketMQ's types. */
        public String codeName() {
            return code.name();
        }
    }

    public static Optional<Violation> checkTag(String tag) {
        if (tag.isBlank()) {
            return violation(Code.ILLEGAL_MESSAGE_TAG, "the tag is blank");
        }
        if (tag.indexOf('|') >= 0) {
            return violation(Code.ILLEGAL_MESSAGE_TAG, "the tag contains |");
        }
        if (hasControlCharacter(tag)) {
            return violation(Code.ILLEGAL_MESSAGE_TAG, "the tag contains a control character");
        }
        return Optional.empty();
    }

    public static Optional<Violation> checkKey(String key) {
        return key.isBlank() || hasControlCharacter(key)
                ? violation(Code.ILLEGAL_MESSAGE_KEY, "a message key is blank or contains a control character")
                : Optional.empty();
    }

    public static Optional<Violation> checkProperty(String name, String value) {
        if (RESERVED_KEYS.contains(name)) {
            return violation(Code.ILLEGAL_MESSAGE_PROPERTY_KEY, "user property " + name + " is reserved");
        }
        if (name.equals(TTL_PROPERTY) && parseTtlMillis(value) == 0) {
            return violation(
                    Code.ILLEGAL_MESSAGE_PROPERTY_KEY,
                    "the time to live (" + TTL_PROPERTY + ") must be a whole number of milliseconds from 1 to "
                            + TTL_MILLIS_MAX + " (366 days)");
        }
        return hasControlCharacter(name) || hasControlCharacter(value)
                ? violation(Code.ILLEGAL_MESSAGE_PROPERTY_KEY, "a user property contains a control character")
                : Optional.empty();
    }

    /**
     * Validates the number of user properties and the total size of the attributes.
     *
     * @param bytes the UTF-8 size of the user properties, tag and keys
     */
    public static Optional<Violation> checkSizes(int propertyCount, long bytes) {
        if (propertyCount > PROPERTIES_MAX) {
            return violation(
                    Code.MESSAGE_PROPERTIES_TOO_LARGE,
                    propertyCount + " user properties, at most " + PROPERTIES_MAX + " are allowed");
        }
        return bytes > BYTES_MAX
                ? violation(
                        Code.MESSAGE_PROPERTIES_TOO_LARGE,
                        "user properties, tag and keys have " + bytes + " bytes, at most " + BYTES_MAX + " are allowed")
                : Optional.empty();
    }

    /**
     * Validates a message for a compacted topic.
     *
     * @param hasKey whether the message has a key or a message group
     */
    public static Optional<Violation> checkForCompaction(String topic, boolean hasKey, boolean hasTtl) {
        if (!hasKey) {
            return violation(Code.ILLEGAL_MESSAGE_KEY, "topic " + topic + " is compacted, so each message needs a key");
        }
        return hasTtl
                ? violation(
                        Code.MESSAGE_PROPERTY_CONFLICT_WITH_TYPE,
                        "topic " + topic + " is compacted, so a message cannot have a time to live; to delete a key,"
                                + " send a tombstone")
                : Optional.empty();
    }

    /** Returns whether an empty body with these user properties stands for a null value. */
    public static boolean marksTombstone(Map<String, String> properties) {
        return "true".equals(properties.get(NULL_PROPERTY));
    }

    /** Parses a value of {@link #TTL_PROPERTY}; returns 0 if it is invalid. */
    public static long parseTtlMillis(String value) {
        long millis = 0;
        for (int i = 0; i < value.length(); i++) {
            int digit = value.charAt(i) - '0';
            millis = millis * 10 + digit;
            if (digit < 0 || digit > 9 || millis > TTL_MILLIS_MAX) {
                return 0;
            }
        }
        return millis;
    }

    public static boolean hasControlCharacter(String text) {
        for (int i = 0; i < text.length(); i++) {
            if (Character.isISOControl(text.charAt(i))) {
                return true;
            }
        }
        return false;
    }

    private static Optional<Violation> violation(Code code, String reason) {
        return Optional.of(new Violation(code, reason));
    }
}
