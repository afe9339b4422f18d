package io.argosy.cli.migrate.source;

import java.util.Comparator;
import java.util.HexFormat;

/**
 * A pending message, without its content.
 *
 * @param dueMillis when the message is to be delivered, by the source's clock; for a message that is available
 *     already, when it became available
 * @param topic the topic to which the producer sent the message; empty if that was a retry or dead-letter topic
 * @param queueId the message's queue in that topic on this broker, or -1 if RocketMQ has not kept it
 * @param group the only consumer group that is to receive the message, or an empty string for all
 * @param rank orders the items of one due time and kind, together with {@code tieBreaker}
 * @param storedIn the queue that holds the record
 * @param sizeBytes the size of the record with an uncompressed body
 */
public record PendingItem(
        Kind kind,
        long dueMillis,
        String topic,
        int queueId,
        String group,
        long rank,
        long tieBreaker,
        SourceQueue storedIn,
        long storedOffset,
        int sizeBytes) {

    /** The order of {@link #sortKey}. */
    public static final Comparator<PendingItem> ORDER = Comparator.comparing(PendingItem::isDeadLetter)
            .thenComparing(PendingItem::dueMillis, Long::compareUnsigned)
            .thenComparingInt(item -> item.kind.code)
            .thenComparing(PendingItem::rank, Long::compareUnsigned)
            .thenComparing(PendingItem::tieBreaker, Long::compareUnsigned);

    public enum Kind {
        /** A message with a delay level. */
        DELAYED('d'),
        /** A message with a delivery time. */
        TIMER('t'),
        /** A message that a consumer sent back, whether it still waits or is unread in the retry topic. */
        RETRY('r'),
        /** A message that a POP consumer received and did not acknowledge. */
        POP_UNACKNOWLEDGED('u'),
        /** A message in a POP retry topic that was not acknowledged. */
        POP_RETRY('p'),
        DEAD_LETTER('x');

        /** Part of the stored sort keys. */
        private final char code;

        Kind(char code) {
            this.code = code;
        }
    }

    PendingItem withTieBreaker(long value) {
        return new PendingItem(kind, dueMillis, topic, queueId, group, rank, value, storedIn, storedOffset, sizeBytes);
    }

    /** Returns whether RocketMQ would have delivered the message to a POP consumer again. */
    public boolean isUnacknowledged() {
        return kind == Kind.POP_UNACKNOWLEDGED || kind == Kind.POP_RETRY;
    }

    private boolean isDeadLetter() {
        return kind == Kind.DEAD_LETTER;
    }

    /** Returns 50 ASCII characters that are unique in a scan, and that sort by due time, with dead letters last. */
    public String sortKey() {
        HexFormat hex = HexFormat.of();
        return (isDeadLetter() ? "1" : "0")
                + hex.toHexDigits(dueMillis)
                + kind.code
                + hex.toHexDigits(rank)
                + hex.toHexDigits(tieBreaker);
    }
}
