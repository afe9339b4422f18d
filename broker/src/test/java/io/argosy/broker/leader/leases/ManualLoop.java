package io.argosy.broker.leader.leases;

import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayDeque;
import java.util.Comparator;
import java.util.Deque;
import java.util.TreeSet;
import java.util.concurrent.Executor;

/** The loop on the test's thread, under virtual time; also the clock and the workers. */
public final class ManualLoop implements EventLoop, InstantSource, Executor {

    private record ScheduledTask(long nanoTime, long sequence, Runnable task) {}

    private final Deque<Runnable> tasks = new ArrayDeque<>();
    private final TreeSet<ScheduledTask> scheduledTasks =
            new TreeSet<>(Comparator.comparingLong(ScheduledTask::nanoTime).thenComparingLong(ScheduledTask::sequence));
    private Runnable afterIteration = () -> {};
    private long nanoTime = 1_000_000_000L;
    private long nextSequence;
    private long submittedTaskCount;
    private long epochMillis = 1_700_000_000_000L;

    @Override
    public void execute(Runnable task) {
        submittedTaskCount++;
        tasks.addLast(task);
    }

    /** A measure of work that does not depend on the speed of the host. */
    public long submittedTaskCount() {
        return submittedTaskCount;
    }

    @Override
    public Timer scheduleAt(long at, Runnable task) {
        ScheduledTask alarm = new ScheduledTask(at, nextSequence++, task);
        scheduledTasks.add(alarm);
        return () -> scheduledTasks.remove(alarm);
    }

    @Override
    public void onIterationEnd(Runnable action) {
        afterIteration = action;
    }

    @Override
    public long nanoTime() {
        return nanoTime;
    }

    @Override
    public Instant instant() {
        return Instant.ofEpochMilli(epochMillis + nanoTime / 1_000_000);
    }

    @Override
    public void start() {}

    @Override
    public void close() {}

    /** The operator, or another server, sets the clock. */
    public void setClockForward(Duration duration) {
        epochMillis += duration.toMillis();
    }

    /** Runs what can be run now, in turns, until nothing is left. */
    public void runUntilIdle() {
        do {
            while (!tasks.isEmpty()) {
                tasks.pollFirst().run();
            }
            afterIteration.run();
        } while (!tasks.isEmpty());
    }

    /** Lets time pass in which nothing runs, as in a pause of the process. */
    public void pause(Duration duration) {
        nanoTime += duration.toNanos();
    }

    /** Lets time pass, with everything that falls due meanwhile. */
    public void advance(Duration duration) {
        runUntilIdle();
        long until = nanoTime + duration.toNanos();
        while (!scheduledTasks.isEmpty() && scheduledTasks.first().nanoTime <= until) {
            ScheduledTask alarm = scheduledTasks.pollFirst();
            nanoTime = Math.max(nanoTime, alarm.nanoTime);
            alarm.task.run();
            runUntilIdle();
        }
        nanoTime = until;
        runUntilIdle();
    }
}
