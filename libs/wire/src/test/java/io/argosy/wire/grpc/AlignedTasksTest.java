package io.argosy.wire.grpc;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

final class AlignedTasksTest {

    private static final Duration INTERVAL = Duration.ofNanos(640);

    private long nowNanos = -12_345;
    private final long originNanos = nowNanos;
    private final AlignedTasks tasks = new AlignedTasks(() -> nowNanos);
    private final List<Long> runs = new ArrayList<>();

    @Test
    void tasksThatAreScheduledAtDifferentTimesStartTogether() {
        var first = new ManualExecutor();
        var second = new ManualExecutor();
        nowNanos += 100;
        tasks.schedule(first, INTERVAL, this::recordRun);
        nowNanos += 200;
        tasks.schedule(second, INTERVAL, this::recordRun);

        for (int round = 0; round < 2; round++) {
            first.runNext();
            second.runNext();
        }

        assertThat(runs).containsExactly(650L, 650L, 1300L, 1300L);
    }

    @Test
    void firstRunWaitsForHalfAnInterval() {
        var executor = new ManualExecutor();
        nowNanos += 600;
        tasks.schedule(executor, INTERVAL, this::recordRun);

        executor.runNext();
        executor.runNext();

        assertThat(runs).containsExactly(1300L);
    }

    @Test
    void runsThatAPauseHasMissedAreNotRepeated() {
        var executor = new ManualExecutor();
        tasks.schedule(executor, INTERVAL, this::recordRun);
        nowNanos += 2000;

        for (int due = 0; due < 4; due++) {
            executor.runNext();
        }

        assertThat(runs).containsExactly(2000L, 2600L);
    }

    @Test
    void slowTaskDoesNotRunContinuously() {
        var executor = new ManualExecutor();
        tasks.schedule(executor, INTERVAL, () -> {
            recordRun();
            nowNanos += 600;
        });

        for (int due = 0; due < 3; due++) {
            executor.runNext();
        }

        assertThat(runs).containsExactly(650L, 1950L);
    }

    private void recordRun() {
        runs.add(nowNanos - originNanos);
    }

    /** Runs one periodic task on the test's thread and clock. */
    private final class ManualExecutor extends ScheduledThreadPoolExecutor {
        private Runnable task = () -> {};
        private long dueNanos;
        private long periodNanos;

        ManualExecutor() {
            super(0);
        }

        @Override
        public ScheduledFuture<?> scheduleAtFixedRate(Runnable command, long delay, long period, TimeUnit unit) {
            task = command;
            dueNanos = nowNanos + unit.toNanos(delay);
            periodNanos = unit.toNanos(period);
            setRejectedExecutionHandler(new DiscardPolicy());
            shutdown();
            return super.scheduleAtFixedRate(command, delay, period, unit);
        }

        void runNext() {
            nowNanos = Math.max(nowNanos, dueNanos);
            dueNanos += periodNanos;
            task.run();
        }
    }
}
