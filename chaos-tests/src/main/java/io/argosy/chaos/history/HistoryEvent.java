package io.argosy.chaos.history;

import java.util.Locale;

/**
 * An event that a client performed or observed. The factory methods show which fields each kind uses.
 *
 * @param groupOrMessageKindOrdinal the ordinal of a {@link ChaosMessageKind} or a {@link ChaosConsumerGroup}
 * @param queueKey the run-wide queue number, or a negative number if unknown
 * @param id the message ID
 * @param offset the queue offset; for {@link Kind#SENT}, the number of the message group or atomic send; for a
 *     consumer's events, the client number
 * @param startNanos when the request started
 * @param endedNanos when the request completed
 * @param wallClockMillis the wall-clock time
 */
@SuppressWarnings("EnumOrdinal") // Enum ordinals are safe, because they are not kept beyond one test run.
public record HistoryEvent(
        Kind kind,
        int groupOrMessageKindOrdinal,
        int queueKey,
        long id,
        long offset,
        long startNanos,
        long endedNanos,
        long wallClockMillis) {

    /** The type of an event. See the factory methods of {@link HistoryEvent}. */
    public enum Kind {
        /** Takes ordinal 0, so that the unwritten bytes of a history file are not read as an event. */
        NOTHING,
        SENT,
        STORED,
        NEVER,
        UNKNOWN,
        UNSURE,
        ENDING,
        DELIVERED,
        ACKNOWLEDGING,
        ACKNOWLEDGED,
        FAILED,
        BEGINS,
        POLLED,
        COMMITTED,
        RESUMED,
        FOUND,
        LETTER,
        BROKEN
    }

    private static HistoryEvent ofMessage(Kind kind, long id, long startNanos, long endedNanos) {
        return new HistoryEvent(kind, 0, -1, id, -1, startNanos, endedNanos, 0);
    }

    // ---- producers

    /**
     * Records the start of a send.
     *
     * @param tag the number that identifies the message's FIFO message group or its atomic send
     * @param dueMillis the delivery time, or 0 if the message is not delayed
     */
    public static HistoryEvent sent(long id, ChaosMessageKind kind, long tag, long nowNanos, long dueMillis) {
        return new HistoryEvent(Kind.SENT, kind.ordinal(), -1, id, tag, nowNanos, 0, dueMillis);
    }

    /** Records an acknowledged send. The checker then requires the message to be in the log. */
    public static HistoryEvent stored(long id, long nowNanos) {
        return ofMessage(Kind.STORED, id, 0, nowNanos);
    }

    /** Records an acknowledged send, with the queue and offset that the broker returned. */
    public static HistoryEvent stored(long id, int queueKey, long offset, long nowNanos) {
        return new HistoryEvent(Kind.STORED, 0, queueKey, id, offset, 0, nowNanos, 0);
    }

    /**
     * Records that a message was rejected, recalled (canceled before its delivery time) or rolled
     * back. The checker then requires the message to be absent from all queues.
     */
    public static HistoryEvent notStored(long id, long nowNanos) {
        return ofMessage(Kind.NEVER, id, 0, nowNanos);
    }

    /** Records a send with an unknown outcome. The message may or may not be stored. */
    public static HistoryEvent sendOutcomeUnknown(long id, long nowNanos) {
        return ofMessage(Kind.UNKNOWN, id, 0, nowNanos);
    }

    /** Records a recall with an unknown outcome. The delayed message may or may not be delivered. */
    public static HistoryEvent recallOutcomeUnknown(long id, long nowNanos) {
        return ofMessage(Kind.UNSURE, id, 0, nowNanos);
    }

    /** Records the start of a transaction commit, from which on the message may be delivered. */
    public static HistoryEvent transactionCommitStarted(long id, long nowNanos) {
        return ofMessage(Kind.ENDING, id, nowNanos, 0);
    }

    // ---- consumers

    /**
     * Records the delivery of a message to a consumer.
     *
     * @param askedNanos when the consumer sent its receive request, or 0 if unknown
     */
    public static HistoryEvent delivered(
            ChaosConsumerGroup group, long id, long askedNanos, long nowNanos, long nowMillis) {
        return new HistoryEvent(Kind.DELIVERED, group.ordinal(), -1, id, -1, askedNanos, nowNanos, nowMillis);
    }

    /** Records that a consumer is about to acknowledge a message. */
    public static HistoryEvent ackStarted(ChaosConsumerGroup group, long id, long nowNanos) {
        return new HistoryEvent(Kind.ACKNOWLEDGING, group.ordinal(), -1, id, -1, nowNanos, 0, 0);
    }

    /** Records the broker's confirmation of a consumer's acknowledgement. */
    public static HistoryEvent acknowledged(ChaosConsumerGroup group, long id, long startNanos, long nowNanos) {
        return new HistoryEvent(Kind.ACKNOWLEDGED, group.ordinal(), -1, id, -1, startNanos, nowNanos, 0);
    }

    /** Records that a consumer is about to nack the message, or that an operator has taken it from the consumer. */
    public static HistoryEvent processingFailed(ChaosConsumerGroup group, long id, long nowNanos) {
        return new HistoryEvent(Kind.FAILED, group.ordinal(), -1, id, -1, nowNanos, 0, 0);
    }

    /** Returns a copy of this event that is attributed to the given client process. */
    public HistoryEvent withClient(long client) {
        return new HistoryEvent(
                kind, groupOrMessageKindOrdinal, queueKey, id, client, startNanos, endedNanos, wallClockMillis);
    }

    private boolean isConsumerEvent() {
        return switch (kind) {
            case DELIVERED, ACKNOWLEDGING, ACKNOWLEDGED, FAILED -> true;
            default -> false;
        };
    }

    /** Records the offset at which a pull consumer starts reading a queue. */
    public static HistoryEvent readStarted(ChaosConsumerGroup group, long reader, int queueKey, long offset) {
        return new HistoryEvent(Kind.BEGINS, group.ordinal(), queueKey, reader, offset, 0, 0, 0);
    }

    /** Records the offset that a pull consumer received. A separate {@link #delivered} event has the message ID. */
    public static HistoryEvent polled(ChaosConsumerGroup group, long reader, int queueKey, long offset) {
        return new HistoryEvent(Kind.POLLED, group.ordinal(), queueKey, reader, offset, 0, 0, 0);
    }

    /** Records an offset commit that the broker has confirmed. */
    public static HistoryEvent offsetCommitted(ChaosConsumerGroup group, int queueKey, long offset, long nowNanos) {
        return new HistoryEvent(Kind.COMMITTED, group.ordinal(), queueKey, -1, offset, 0, nowNanos, 0);
    }

    /** Records the offset at which the broker told a consumer group to resume. */
    public static HistoryEvent resumedAtOffset(ChaosConsumerGroup group, int queueKey, long offset, long askedNanos) {
        return new HistoryEvent(Kind.RESUMED, group.ordinal(), queueKey, -1, offset, askedNanos, 0, 0);
    }

    // ---- events from reading all queues at the end of the test

    /** Records a message found by the final read. The events of each queue must be reported in offset order. */
    public static HistoryEvent foundInQueue(int queueKey, long offset, long id) {
        return new HistoryEvent(Kind.FOUND, 0, queueKey, id, offset, 0, 0, 0);
    }

    /** Records a message found in a consumer group's dead-letter queue. */
    public static HistoryEvent deadLettered(ChaosConsumerGroup group, long id) {
        return new HistoryEvent(Kind.LETTER, group.ordinal(), -1, id, -1, 0, 0, 0);
    }

    /** Records a received message with a corrupt body. */
    public static HistoryEvent corruptMessageReceived(int queueKey, long offset) {
        return new HistoryEvent(Kind.BROKEN, 0, queueKey, -1, offset, 0, 0, 0);
    }

    /** Formats this event for the report, with times relative to the start of the run. */
    String describe(long baseNanos) {
        StringBuilder text = new StringBuilder(kind.name().toLowerCase(Locale.ROOT));
        if (kind == Kind.SENT) {
            text.append(' ')
                    .append(ChaosMessageKind.values()[groupOrMessageKindOrdinal]
                            .name()
                            .toLowerCase(Locale.ROOT));
        } else if (isConsumerEvent()) {
            text.append(" by ").append(ChaosConsumerGroup.values()[groupOrMessageKindOrdinal].groupName());
            if (offset >= 0) {
                text.append(" in client ").append(offset);
            }
        }
        if (queueKey >= 0) {
            text.append(" at ").append(queueKey).append('@').append(offset);
        }
        if (startNanos != 0) {
            text.append(String.format(Locale.ROOT, ", began %.3f s", (startNanos - baseNanos) / 1e9));
        }
        if (endedNanos != 0) {
            text.append(String.format(Locale.ROOT, ", ended %.3f s", (endedNanos - baseNanos) / 1e9));
        }
        return text.toString();
    }
}
