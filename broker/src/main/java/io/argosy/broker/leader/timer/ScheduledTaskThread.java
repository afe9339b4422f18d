package io.argosy.broker.leader.timer;

import io.argosy.wire.grpc.DaemonThreads;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;

/** A single thread that runs tasks immediately or after a delay. */
public interface ScheduledTaskThread extends AutoCloseable {

    /** Submits a task from any thread. Does nothing after {@link #close}. */
    void execute(Runnable task);

    /** Schedules a task, and returns an action that cancels the task unless it has started. */
    Runnable scheduleAfter(long millis, Runnable task);

    @Override
    void close();

    static ScheduledTaskThread create(String name) {
        ScheduledExecutorService thread = Executors.newSingleThreadScheduledExecutor(DaemonThreads.named(name));
        return new ScheduledTaskThread() {
            @Override
            public void execute(Runnable task) {
                scheduleAfter(0, task);
            }

            @Override
            public Runnable scheduleAfter(long millis, Runnable task) {
                try {
                    Future<?> future = thread.schedule(task, millis, TimeUnit.MILLISECONDS);
                    return () -> future.cancel(false);
                } catch (RejectedExecutionException closed) {
                    return () -> {};
                }
            }

            @Override
            public void close() {
                thread.shutdownNow();
            }
        };
    }
}
