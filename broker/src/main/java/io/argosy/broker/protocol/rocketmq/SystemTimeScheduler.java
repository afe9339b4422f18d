package io.argosy.broker.protocol.rocketmq;

import io.argosy.broker.leader.core.MonotonicScheduler;
import io.argosy.broker.state.store.StoreClosedException;
import io.argosy.wire.grpc.DaemonThreads;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.ThreadPoolExecutor.DiscardPolicy;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Implements {@link MonotonicScheduler} with a dedicated daemon thread. Delays elapse in real time, even if a test has
 * stopped the given clock.
 */
public final class SystemTimeScheduler implements MonotonicScheduler, AutoCloseable {

    private static final Logger log = LoggerFactory.getLogger(SystemTimeScheduler.class);

    private final ScheduledThreadPoolExecutor executor;
    private final LongSupplier nanoClock;

    public SystemTimeScheduler(String threadName, LongSupplier nanoClock) {
        this.nanoClock = nanoClock;
        executor = new ScheduledThreadPoolExecutor(1, DaemonThreads.named(threadName), new DiscardPolicy());
        executor.setRemoveOnCancelPolicy(true);
        executor.setExecuteExistingDelayedTasksAfterShutdownPolicy(false);
    }

    @Override
    public long nanoTime() {
        return nanoClock.getAsLong();
    }

    @Override
    public Handle schedule(long delayNanos, Runnable action) {
        ScheduledFuture<?> future = executor.schedule(() -> run(action), delayNanos, TimeUnit.NANOSECONDS);
        return () -> future.cancel(false);
    }

    /** Runs an action and reports its failure, which would otherwise be lost in a future that nobody reads. */
    private static void run(Runnable action) {
        try {
            action.run();
        } catch (StoreClosedException e) {
            log.debug("timer action ended by shutdown action={}", action);
        } catch (RuntimeException e) {
            log.error("timer action failed action={}", action, e);
        } catch (Error e) {
            Thread thread = Thread.currentThread();
            thread.getUncaughtExceptionHandler().uncaughtException(thread, e);
        }
    }

    @Override
    public void close() {
        executor.shutdownNow();
    }
}
