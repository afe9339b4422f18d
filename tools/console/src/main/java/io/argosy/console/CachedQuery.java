package io.argosy.console;

import io.argosy.admin.CommandFailure;
import java.time.Duration;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Caches a query's result or failure for a few seconds. Thread-safe; concurrent callers wait for one execution. */
final class CachedQuery<R> {

    private static final long TTL_NANOS = Duration.ofSeconds(4).toNanos();

    private final Supplier<R> query;
    private final LongSupplier nanoClock;

    private long cachedAtNanos;

    /** Returns the last result or rethrows the last failure. Null before the first query. */
    private @Nullable Supplier<R> cachedOutcome;

    CachedQuery(Supplier<R> query, LongSupplier nanoClock) {
        this.query = query;
        this.nanoClock = nanoClock;
    }

    synchronized R get() {
        if (cachedOutcome == null || nanoClock.getAsLong() - cachedAtNanos > TTL_NANOS) {
            try {
                R report = query.get();
                cachedOutcome = () -> report;
            } catch (CommandFailure e) {
                cachedOutcome = () -> {
                    throw e;
                };
            }
            cachedAtNanos = nanoClock.getAsLong();
        }
        return cachedOutcome.get();
    }
}
