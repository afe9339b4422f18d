package io.argosy.broker.protocol.admin;

import io.argosy.broker.state.pending.WaitingMessage.State;
import io.argosy.broker.state.pending.WaitingMessages;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.IntConsumer;
import java.util.function.Predicate;

/**
 * Counts what waits for its time, or for the end of its transaction. The index of times has more than that: recalled
 * messages and ended transactions are remembered there for a while, so that each must be looked up.
 *
 * @param looksMax the lookup budget of one request
 */
record WaitingCounts(WaitingMessages waiting, int looksMax) {

    /** Stepping over an index row costs much less than looking up its message. */
    private static final int ROWS_PER_LOOKUP = 20;

    /**
     * What is deleted with a topic.
     *
     * @param more there may be more of both: not all were looked at
     */
    record OfTopic(long messages, long transactions, boolean more) {}

    OfTopic ofTopic(int topicId) {
        if (waiting.totals().messages() == 0) {
            return new OfTopic(0, 0, false);
        }
        LongAdder messages = new LongAdder();
        LongAdder transactions = new LongAdder();
        int[] looks = {0};
        Predicate<WaitingMessages.Due> look = due -> {
            if (looks[0] == looksMax) {
                return false;
            }
            looks[0]++;
            waiting.find(due.ticket())
                    .filter(message -> message.topicId() == topicId && message.isPending())
                    .ifPresent(message -> (message.state() == State.HALF ? transactions : messages).increment());
            return true;
        };
        waiting.scanHalves(0, Long.MAX_VALUE, look);
        waiting.scan(0, Long.MAX_VALUE, look);
        return new OfTopic(messages.sum(), transactions.sum(), looks[0] == looksMax);
    }

    /**
     * The number of delayed messages, whenever they are due.
     *
     * @param upperBound there were too many half messages to subtract them all, so the number includes some
     */
    record Delayed(long messages, boolean upperBound) {}

    Delayed delayed() {
        long[] halves = {0};
        waiting.scanHalves(0, Long.MAX_VALUE, half -> ++halves[0] <= rowsMax());
        long subtracted = Math.min(halves[0], rowsMax());
        return new Delayed(Math.max(0, waiting.totals().messages() - subtracted), halves[0] > rowsMax());
    }

    /** How far the counts of {@link #perSpan} can be trusted. */
    enum Accuracy {
        EXACT,
        /** Not every message was looked up, so the later counts include recalled messages. */
        INCLUDES_RECALLED,
        /** As {@link #INCLUDES_RECALLED}, and the scan ended early, so the last counts are lower bounds. */
        TRUNCATED
    }

    /** Reports the time span of each message that is due before the end; overdue messages belong to the first span. */
    Accuracy perSpan(long fromMillis, long spanMillis, int spans, IntConsumer message) {
        long[] rows = {0};
        waiting.scan(0, fromMillis + spanMillis * spans, due -> {
            if (++rows[0] > rowsMax()) {
                return false;
            }
            boolean waits = rows[0] > looksMax
                    || waiting.find(due.ticket())
                            .filter(found -> found.state() == State.WAITS)
                            .isPresent();
            if (waits) {
                message.accept((int) Math.max(0, (due.millis() - fromMillis) / spanMillis));
            }
            return true;
        });
        if (rows[0] > rowsMax()) {
            return Accuracy.TRUNCATED;
        }
        return rows[0] > looksMax ? Accuracy.INCLUDES_RECALLED : Accuracy.EXACT;
    }

    /** Tells the operator which numbers are not exact; empty if all are. */
    String caveats(Accuracy accuracy, Delayed delayed) {
        List<String> caveats = new ArrayList<>();
        if (accuracy != Accuracy.EXACT) {
            caveats.add("more than " + looksMax
                    + " messages are due in this time range, so the counts for later times include recalled messages");
        }
        if (accuracy == Accuracy.TRUNCATED) {
            caveats.add("only the first " + rowsMax()
                    + " messages were counted, so the counts for the times furthest in the future may be too low");
        }
        if (delayed.upperBound()) {
            caveats.add("more than " + rowsMax()
                    + " transactions are open, so the total of delayed messages also includes some transactional"
                    + " messages");
        }
        return String.join("; ", caveats);
    }

    /** The row budget of one scan. */
    private long rowsMax() {
        return (long) ROWS_PER_LOOKUP * looksMax;
    }
}
