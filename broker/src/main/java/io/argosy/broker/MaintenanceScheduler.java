package io.argosy.broker;

import io.argosy.broker.leader.retention.LogRetention;
import io.argosy.broker.state.store.BrokerStateMachine;
import io.argosy.wire.grpc.AlignedTasks;
import io.argosy.wire.grpc.DaemonThreads;
import java.time.Duration;
import java.time.Instant;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.function.LongSupplier;

/**
 * Runs periodic tasks that may block on disk I/O: flushing the state store and enforcing log retention.
 *
 * <p>A flush leaves a restart with few log entries to replay. It is due after 256 MiB of log has been applied, or after
 * a minute if anything has changed (design decision D10).
 *
 * <p>Retention is checked on a timer. A fast producer can fill the log between two ticks, so the volume of data written
 * also triggers a check. All other periodic work has its own thread, because it may visit every queue.
 */
final class MaintenanceScheduler implements AutoCloseable {

    static final long FLUSH_THRESHOLD_BYTES = 256L << 20;
    static final long FLUSH_INTERVAL_NANOS = TimeUnit.MINUTES.toNanos(1);
    /** How often to retry flushing the state store on a full disk. Success shows that there is space again. */
    private static final long DISK_FULL_RETRY_NANOS = TimeUnit.SECONDS.toNanos(2);

    private static final Duration CHECK_INTERVAL = Duration.ofMillis(500);
    private static final long RETENTION_CHECK_INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(5);
    /** The delay before log retention is checked again while the Raft log is still deleting old segments. */
    private static final long RETENTION_RECHECK_MILLIS = 20;

    private final BrokerStateMachine stateMachine;
    private final LogRetention retention;
    private final Runnable metricsSamplingTask;
    private final LongSupplier nanoClock;
    private final Consumer<Throwable> onFatal;
    private final ScheduledThreadPoolExecutor thread;
    private final ScheduledThreadPoolExecutor metricsSamplingThread =
            new ScheduledThreadPoolExecutor(1, DaemonThreads.named("housekeeping"));
    private final AtomicBoolean retentionRequested = new AtomicBoolean();
    private long lastFlushNanos;
    private long lastRetentionNanos;

    /**
     * Creates the scheduler.
     *
     * @param metricsSamplingTask additional periodic work, such as sampling metrics, which runs twice a second
     * @param onFatal stops the replica when a task fails, because a state store that cannot be flushed cannot be
     *     trusted
     */
    MaintenanceScheduler(
            BrokerStateMachine stateMachine,
            LogRetention retention,
            Runnable metricsSamplingTask,
            LongSupplier nanoClock,
            Consumer<Throwable> onFatal) {
        this.stateMachine = stateMachine;
        this.retention = retention;
        this.metricsSamplingTask = metricsSamplingTask;
        this.nanoClock = nanoClock;
        this.onFatal = onFatal;
        this.lastFlushNanos = nanoClock.getAsLong();
        this.lastRetentionNanos = lastFlushNanos;
        this.thread = new ScheduledThreadPoolExecutor(1, DaemonThreads.named("log-retention"));
        thread.setExecuteExistingDelayedTasksAfterShutdownPolicy(false);
    }

    void start() {
        AlignedTasks tasks = AlignedTasks.ofProcess();
        tasks.schedule(
                thread,
                CHECK_INTERVAL,
                () -> runTreatingFailureAsFatal(() -> runDueMaintenance(nanoClock.getAsLong())));
        tasks.schedule(metricsSamplingThread, CHECK_INTERVAL, () -> runTreatingFailureAsFatal(metricsSamplingTask));
        retention.setCheckRequester(this::requestRetentionCheck);
        stateMachine.onApplied(entries -> {
            if (retention.isCheckDueAfterApplying(entries)) {
                requestRetentionCheck();
            }
        });
    }

    private void requestRetentionCheck() {
        if (retentionRequested.compareAndSet(false, true)) {
            schedule(0, () -> {
                retentionRequested.set(false);
                checkRetention();
            });
        }
    }

    private void schedule(long delayMillis, Runnable task) {
        try {
            var _ = thread.schedule(() -> runTreatingFailureAsFatal(task), delayMillis, TimeUnit.MILLISECONDS);
        } catch (RejectedExecutionException e) {
            // Safe to ignore: during shutdown, the replica may apply its last log entries and request a retention check
            // after this scheduler has been closed.
        }
    }

    private void runTreatingFailureAsFatal(Runnable task) {
        try {
            task.run();
        } catch (RuntimeException | Error e) {
            onFatal.accept(e);
        }
    }

    private void checkRetention() {
        lastRetentionNanos = nanoClock.getAsLong();
        retention.check();
        if (retention.isDeletingSegments()) {
            schedule(RETENTION_RECHECK_MILLIS, this::checkRetention);
        }
    }

    private void runDueMaintenance(long nowNanos) {
        if (flushIsDue(nowNanos - lastFlushNanos)) {
            stateMachine.flush();
            lastFlushNanos = nowNanos;
        }
        // Check retention on every tick while log space is short, because a full log rejects sends until a retention
        // check frees space.
        if (retention.isShortOfSpace() || nowNanos - lastRetentionNanos >= RETENTION_CHECK_INTERVAL_NANOS) {
            checkRetention();
        }
    }

    /** Runs {@link LogRetention#deleteExpired} on the retention thread. Callable from any thread. */
    CompletableFuture<Boolean> deleteExpired(Instant time) {
        return CompletableFuture.supplyAsync(() -> retention.deleteExpired(time), thread);
    }

    private boolean flushIsDue(long sinceLastNanos) {
        if (!stateMachine.hasFreeDiskSpace()) {
            return sinceLastNanos >= DISK_FULL_RETRY_NANOS;
        }
        long bytes = stateMachine.unflushedBytes();
        return bytes >= FLUSH_THRESHOLD_BYTES || (bytes > 0 && sinceLastNanos >= FLUSH_INTERVAL_NANOS);
    }

    /** Stops the scheduler, and waits for a running state store flush or retention check to finish. */
    @Override
    public void close() {
        thread.shutdown();
        metricsSamplingThread.shutdown();
        try {
            if (!thread.awaitTermination(1, TimeUnit.MINUTES)
                    || !metricsSamplingThread.awaitTermination(1, TimeUnit.MINUTES)) {
                throw new IllegalStateException(
                        "a flush of the state store or another periodic task has been running for a minute");
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
