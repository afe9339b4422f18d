package io.argosy.chaos;

import java.time.Duration;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;

/** Polls a condition until it holds or a timeout expires. */
public final class PollingWaiter {

    private static final Duration TIMEOUT = Duration.ofSeconds(90);
    private static final long POLL_MILLIS = 50;

    private PollingWaiter() {}

    /**
     * Waits until the condition holds.
     *
     * @throws IllegalStateException if the condition does not hold within 90 seconds
     */
    public static void await(String what, Callable<Boolean> condition) {
        if (!waitUntil(TIMEOUT, condition)) {
            throw new IllegalStateException("waited " + TIMEOUT.toSeconds() + " s without success: " + what);
        }
    }

    /** Waits for the condition, and returns whether it became true within the time limit. */
    public static boolean waitUntil(Duration limit, Callable<Boolean> condition) {
        long deadline = System.nanoTime() + limit.toNanos();
        try {
            while (!condition.call()) {
                if (System.nanoTime() - deadline > 0) {
                    return false;
                }
                pause(POLL_MILLIS);
            }
            return true;
        } catch (RuntimeException e) {
            throw e;
        } catch (Exception e) {
            throw new IllegalStateException(e);
        }
    }

    public static void pause(long millis) {
        try {
            TimeUnit.MILLISECONDS.sleep(millis);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
