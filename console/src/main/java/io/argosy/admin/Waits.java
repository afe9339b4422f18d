package io.argosy.admin;

import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;

/** Blocking waits of commands and admin operations. */
public final class Waits {

    private Waits() {}

    /** @throws CommandFailure if the thread is interrupted */
    public static void sleep(Duration time) {
        try {
            TimeUnit.NANOSECONDS.sleep(time.toNanos());
        } catch (InterruptedException e) {
            throw CommandFailure.interrupted();
        }
    }

    /** Returns once a sender that began at {@code startNanos} may have sent so many messages at this rate. */
    public static void pace(long startNanos, long sent, int perSecond) {
        long dueNanos = startNanos + sent * 1_000_000_000L / perSecond;
        for (long left = dueNanos - System.nanoTime(); left > 0; left = dueNanos - System.nanoTime()) {
            LockSupport.parkNanos(left);
        }
    }
}
