package io.argosy.client.internal;

import io.argosy.wire.grpc.DaemonThreads;
import io.grpc.Deadline;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The production scheduler, which uses the system's monotonic clock and one daemon thread. */
final class TimerThread implements ClientScheduler {

    private static final Logger log = LoggerFactory.getLogger(TimerThread.class);

    private final ScheduledThreadPoolExecutor timer;
    private final Set<Runnable> periodicTaskCancellers = ConcurrentHashMap.newKeySet();

    private volatile boolean stopped;

    TimerThread() {
        this.timer = new ScheduledThreadPoolExecutor(1, DaemonThreads.named("argosy-client-timer"));
        timer.setRemoveOnCancelPolicy(true);
    }

    @Override
    public Deadline.Ticker ticker() {
        return Deadline.getSystemTicker();
    }

    @Override
    @SuppressWarnings("FutureReturnValueIgnored") // The future is not needed: each task logs its own failure.
    public void schedule(long delayNanos, Runnable task) {
        timer.schedule(withFailureLogging(task), delayNanos, TimeUnit.NANOSECONDS);
    }

    @Override
    public Runnable schedulePeriodic(long periodNanos, Runnable task) {
        if (stopped) {
            return () -> {};
        }
        var scheduled =
                timer.scheduleAtFixedRate(withFailureLogging(task), periodNanos, periodNanos, TimeUnit.NANOSECONDS);
        Runnable cancel = () -> scheduled.cancel(false);
        periodicTaskCancellers.add(cancel);
        return () -> {
            cancel.run();
            periodicTaskCancellers.remove(cancel);
        };
    }

    /** An uncaught exception would go unnoticed, and would cancel all further runs of a periodic task. */
    private static Runnable withFailureLogging(Runnable task) {
        return () -> {
            try {
                task.run();
            } catch (RuntimeException | Error e) {
                log.error("a timed task of the client failed", e);
            }
        };
    }

    @Override
    public void stop() {
        stopped = true;
        periodicTaskCancellers.forEach(Runnable::run);
        timer.setKeepAliveTime(1, TimeUnit.SECONDS);
        timer.allowCoreThreadTimeOut(true);
    }
}
