package io.argosy.broker.metrics;

import io.argosy.broker.leader.timer.TransactionCheckScheduler;
import io.argosy.broker.state.pending.PendingMessageTable;
import java.time.InstantSource;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Computes two gauges: overdue delayed messages, and parked transactions. A transaction is parked if it is still open
 * and the broker has stopped asking its producer for the outcome. Both gauges scan the state store, so they are
 * computed only during a scrape. Each scan starts near the first row that the previous scan found, to avoid iterating
 * over deleted rows.
 */
final class OverdueMessageGauges {

    /**
     * The maximum number of parked transactions to count, because counting more would make a scrape too slow. A
     * transaction is parked if it is still open and the broker has stopped asking its producer for the outcome.
     */
    static final int PARKED_TRANSACTIONS_MAX = 10_000;

    /** Scans start this long before the last scan's earliest message, as skew can make a new one even earlier. */
    private static final long CLOCK_SKEW_MILLIS = 60_000;

    private final PendingMessageTable pendingTable;
    private final InstantSource clock;
    private long delayedScanStartMillis;
    private long halfMessageScanStartMillis;

    OverdueMessageGauges(PendingMessageTable pendingTable, InstantSource clock) {
        this.pendingTable = pendingTable;
        this.clock = clock;
    }

    /** Returns how many seconds ago the earliest delayed message became due, or 0 if none is overdue. */
    synchronized double overdueSeconds() {
        if (pendingTable.totals().messages() == 0) {
            return 0;
        }
        long nowMillis = clock.millis();
        long nextMillis = pendingTable.nextDueTime(delayedScanStartMillis).orElse(nowMillis);
        delayedScanStartMillis = Math.max(delayedScanStartMillis, Math.min(nextMillis, nowMillis) - CLOCK_SKEW_MILLIS);
        return Math.max(0, nowMillis - nextMillis) / 1e3;
    }

    /** Counts the open transactions that are too old for further status checks. */
    synchronized int countTransactionsNoLongerChecked() {
        AtomicInteger parked = new AtomicInteger();
        if (pendingTable.totals().messages() > 0) {
            long nowMillis = clock.millis();
            AtomicLong firstMillis = new AtomicLong(nowMillis);
            pendingTable.scanHalfMessages(halfMessageScanStartMillis, nowMillis, half -> {
                firstMillis.accumulateAndGet(half.millis(), Math::min);
                return TransactionCheckScheduler.hasExhaustedChecks(nowMillis - half.millis())
                        && parked.incrementAndGet() < PARKED_TRANSACTIONS_MAX;
            });
            halfMessageScanStartMillis = Math.max(halfMessageScanStartMillis, firstMillis.get() - CLOCK_SKEW_MILLIS);
        }
        return parked.get();
    }
}
