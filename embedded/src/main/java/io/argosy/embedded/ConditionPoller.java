package io.argosy.embedded;

import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/** Polls until the servers in this process reach a condition. */
final class ConditionPoller {

    /** The maximum time to wait for a condition, which is long enough for a very busy machine. */
    static final Duration TIMEOUT = Duration.ofMinutes(2);

    private static final long POLL_MILLIS = 10;

    private ConditionPoller() {}

    /** Polls until the condition is true, with the same timeout as {@link #await}. */
    static void until(String what, BooleanSupplier condition) {
        await(what, () -> Optional.of(condition.getAsBoolean()).filter(holds -> holds));
    }

    /** Polls until {@code check} returns no problem. After a timeout, the exception names the last problem. */
    static void pollUntilCheckPasses(Supplier<Optional<String>> check) {
        AtomicReference<String> last = new AtomicReference<>("");
        await(() -> "the cluster to be ready (" + last.get() + ")", () -> {
            Optional<String> problem = check.get();
            problem.ifPresent(last::set);
            return problem.isEmpty() ? Optional.of(true) : Optional.empty();
        });
    }

    /**
     * Polls the supplier until it returns a value, and returns that value.
     *
     * @param what a description of the awaited event, for the error message
     * @throws IllegalStateException after {@link #TIMEOUT}, or if the thread is interrupted
     */
    static <T> T await(String what, Supplier<Optional<T>> look) {
        return await(() -> what, look);
    }

    private static <T> T await(Supplier<String> what, Supplier<Optional<T>> look) {
        long endNanos = System.nanoTime() + TIMEOUT.toNanos();
        try {
            while (true) {
                Optional<T> result = look.get();
                if (result.isPresent()) {
                    return result.get();
                }
                if (System.nanoTime() - endNanos >= 0) {
                    throw new IllegalStateException("timed out after " + TIMEOUT.toSeconds() + " s waiting for "
                            + what.get() + ": see the servers' log");
                }
                TimeUnit.MILLISECONDS.sleep(POLL_MILLIS);
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IllegalStateException("interrupted while waiting for " + what.get(), e);
        }
    }
}
