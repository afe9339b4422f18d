package io.argosy.broker.metrics;

import io.argosy.broker.leader.timer.TransactionCheckScheduler;
import io.argosy.broker.state.pending.PendingMessageTable;
import java.time.InstantSource;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Computes the gauges for overdue delayed messages and for parked transactions (open transactions that have used up
 * their status checks). It scans the state store, so it runs only during a scrape. Each scan starts near the first row
 * that the previous scan found, to avoid iterating over deleted rows.
 */
final class OverdueMessageGauges {

    /**
     * The maximum number of parked transactions (open, with no status checks left) to count. Counting more would make a
     * scrape too slow.
     */
    static final int PARKED_MAX = 10_000;

    /**
     * Each scan of the state store starts this long before the time at which the previous scan found its first message.
     * The margin allows for clock skew, which can make a new message due earlier than that.
     */
    private static final long CLOCK_SKEW_MILLIS = 60_000;

    private final PendingMessageTable waiting;
    private final InstantSource clock;
    private long dueFromMillis;
    private long halvesFromMillis;

    OverdueMessageGauges(PendingMessageTable waiting, InstantSource clock) {
        this.waiting = waiting;
        this.clock = clock;
    }

    /** Returns how many seconds ago the earliest delayed message became due, or 0 if none is overdue. */
    synchronized double overdueSeconds() {
        if (waiting.totals().messages() == 0) {
            return 0;
        }
        long nowMillis = clock.millis();
        long nextMillis = waiting.nextTime(dueFromMillis).orElse(nowMillis);
        dueFromMillis = Math.max(dueFromMillis, Math.min(nextMillis, nowMillis) - CLOCK_SKEW_MILLIS);
        return Math.max(0, nowMillis - nextMillis) / 1e3;
    }

    /** Counts the open transactions that are old enough to have used up all their status checks. */
    synchronized int parked() {
        AtomicInteger parked = new AtomicInteger();
        if (waiting.totals().messages() > 0) {
            long nowMillis = clock.millis();
            AtomicLong firstMillis = new AtomicLong(nowMillis);
            waiting.scanHalves(halvesFromMillis, nowMillis, half -> {
                firstMillis.accumulateAndGet(half.millis(), Math::min);
                return TransactionCheckScheduler.isParked(nowMillis - half.millis())
                        && parked.incrementAndGet() < PARKED_MAX;
            });
            halvesFromMillis = Math.max(halvesFromMillis, firstMillis.get() - CLOCK_SKEW_MILLIS);
        }
        return parked.get();
    }
}
