package io.argosy.broker;

import java.time.Duration;
import java.util.OptionalLong;
import java.util.function.LongSupplier;

/** A monotonic clock that follows real time, except while a test has frozen it. */
final class FreezableClock implements LongSupplier {

    private OptionalLong frozenNanos = OptionalLong.empty();
    private long offsetNanos;

    synchronized void freeze() {
        frozenNanos = OptionalLong.of(getAsLong());
    }

    /** Moves the frozen clock forward. */
    synchronized void advance(Duration time) {
        frozenNanos = OptionalLong.of(frozenNanos.orElseThrow() + time.toNanos());
    }

    synchronized void resume() {
        offsetNanos = getAsLong() - System.nanoTime();
        frozenNanos = OptionalLong.empty();
    }

    @Override
    public synchronized long getAsLong() {
        return frozenNanos.orElse(System.nanoTime() + offsetNanos);
    }
}
