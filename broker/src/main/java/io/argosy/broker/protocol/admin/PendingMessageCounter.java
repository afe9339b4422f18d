package io.argosy.broker.protocol.admin;

import io.argosy.broker.state.pending.PendingMessage.State;
import io.argosy.broker.state.pending.PendingMessageTable;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.IntConsumer;
import java.util.function.Predicate;

/**
 * Counts delayed messages and open transactions by scanning their index in the state store. The index also keeps
 * canceled messages and ended transactions for a while, so the message of each index row must be looked up.
 *
 * @param scanLimit the maximum number of lookups per request
 */
record PendingMessageCounter(PendingMessageTable pendingTable, int scanLimit) {

    /** The ratio of a scan's row limit to its lookup limit. Visiting a row costs much less than a lookup. */
    private static final int ROWS_PER_LOOKUP = 20;

    /**
     * The delayed messages and open transactions of one topic, which are lost if the topic is deleted.
     *
     * @param truncated whether the lookup limit was reached, so that both counts are lower bounds
     */
    record TopicCounts(long messages, long transactions, boolean truncated) {}

    TopicCounts countInTopic(int topicId) {
        long withKnownTopic = pendingTable.totalsByTopic().values().stream()
                .mapToLong(PendingMessageTable.Totals::messages)
                .sum();
        if (!pendingTable.totalsByTopic().containsKey(topicId)
                && pendingTable.totals().messages() <= withKnownTopic) {
            return new TopicCounts(0, 0, false);
        }
        LongAdder messages = new LongAdder();
        LongAdder transactions = new LongAdder();
        int[] looks = {0};
        Predicate<PendingMessageTable.DueTicket> look = due -> {
            if (looks[0] == scanLimit) {
                return false;
            }
            looks[0]++;
            pendingTable
                    .find(due.ticket())
                    .filter(message -> message.topicId() == topicId && message.isPending())
                    .ifPresent(message -> (message.state() == State.HALF ? transactions : messages).increment());
            return true;
        };
        pendingTable.scanHalfMessages(0, Long.MAX_VALUE, look);
        pendingTable.scan(0, Long.MAX_VALUE, look);
        return new TopicCounts(messages.sum(), transactions.sum(), looks[0] == scanLimit);
    }

    /**
     * The total number of delayed messages, regardless of their due time.
     *
     * @param isUpperBound whether the number is too high, because it still includes uncommitted transactional messages.
     *     Those are normally counted and subtracted, unless there are too many
     */
    record DelayedCount(long messages, boolean isUpperBound) {}

    DelayedCount countDelayed() {
        long[] halves = {0};
        pendingTable.scanHalfMessages(0, Long.MAX_VALUE, half -> ++halves[0] <= rowsMax());
        long subtracted = Math.min(halves[0], rowsMax());
        return new DelayedCount(Math.max(0, pendingTable.totals().messages() - subtracted), halves[0] > rowsMax());
    }

    /** The accuracy of the counts of delayed messages per time bucket. */
    enum Accuracy {
        EXACT,
        /**
         * The limit on message lookups was reached, so the counts of the later time buckets include canceled messages.
         */
        INCLUDES_RECALLED,
        /**
         * The limit on scanned index rows was reached, so the last time buckets miss messages. Later buckets may also
         * include canceled messages.
         */
        TRUNCATED
    }

    /** Passes the bucket index of each message due within the buckets. Overdue ones belong to the first bucket. */
    Accuracy countPerBucket(long fromMillis, long spanMillis, int spans, IntConsumer message) {
        long[] rows = {0};
        pendingTable.scan(0, fromMillis + spanMillis * spans, due -> {
            if (++rows[0] > rowsMax()) {
                return false;
            }
            boolean waits = rows[0] > scanLimit
                    || pendingTable
                            .find(due.ticket())
                            .filter(found -> found.state() == State.DELAYED)
                            .isPresent();
            if (waits) {
                message.accept((int) Math.max(0, (due.millis() - fromMillis) / spanMillis));
            }
            return true;
        });
        if (rows[0] > rowsMax()) {
            return Accuracy.TRUNCATED;
        }
        return rows[0] > scanLimit ? Accuracy.INCLUDES_RECALLED : Accuracy.EXACT;
    }

    /** Tells the operator which counts are inexact; an empty string if all are exact. */
    String accuracyWarning(Accuracy accuracy, DelayedCount delayed) {
        List<String> caveats = new ArrayList<>();
        if (accuracy != Accuracy.EXACT) {
            caveats.add("more than " + scanLimit
                    + " messages are due in this time range, so the counts for later times include recalled messages");
        }
        if (accuracy == Accuracy.TRUNCATED) {
            caveats.add("only the first " + rowsMax()
                    + " messages were counted, so the counts for the times furthest in the future may be too low");
        }
        if (delayed.isUpperBound()) {
            caveats.add("more than " + rowsMax()
                    + " transactions are open, so the total of delayed messages also includes some transactional"
                    + " messages");
        }
        return String.join("; ", caveats);
    }

    private long rowsMax() {
        return (long) ROWS_PER_LOOKUP * scanLimit;
    }
}
