package io.argosy.broker.metrics;

import io.argosy.broker.leader.timer.OrphanChecks;
import io.argosy.broker.state.pending.WaitingMessages;
import java.time.InstantSource;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;

/**
 * What waits for longer than it should. Looks into the store, so it is asked only for a scrape. Each look begins where
 * the last one found something: before that lie only messages that are gone, and the store would have to pass them.
 */
final class WaitingTrouble {

    /** A look at more takes too long for a scrape, and says no more. */
    static final int PARKED_MAX = 10_000;

    /** So much earlier than the clock of this process says may a message be due that comes now. */
    private static final long CLOCKS_DIFFER_MILLIS = 60_000;

    private final WaitingMessages waiting;
    private final InstantSource clock;
    private long dueFromMillis;
    private long halvesFromMillis;

    WaitingTrouble(WaitingMessages waiting, InstantSource clock) {
        this.waiting = waiting;
        this.clock = clock;
    }

    /** Since the first message should have been delivered; 0 if none is late. */
    synchronized double overdueSeconds() {
        if (waiting.totals().messages() == 0) {
            return 0;
        }
        long nowMillis = clock.millis();
        long nextMillis = waiting.nextTime(dueFromMillis).orElse(nowMillis);
        dueFromMillis = Math.max(dueFromMillis, Math.min(nextMillis, nowMillis) - CLOCKS_DIFFER_MILLIS);
        return Math.max(0, nowMillis - nextMillis) / 1e3;
    }

    /** Transactions whose producers could have had all questions. */
    synchronized int parked() {
        AtomicInteger parked = new AtomicInteger();
        if (waiting.totals().messages() > 0) {
            long nowMillis = clock.millis();
            AtomicLong firstMillis = new AtomicLong(nowMillis);
            waiting.scanHalves(halvesFromMillis, nowMillis, half -> {
                firstMillis.accumulateAndGet(half.millis(), Math::min);
                return OrphanChecks.isParked(nowMillis - half.millis()) && parked.incrementAndGet() < PARKED_MAX;
            });
            halvesFromMillis = Math.max(halvesFromMillis, firstMillis.get() - CLOCKS_DIFFER_MILLIS);
        }
        return parked.get();
    }
}
