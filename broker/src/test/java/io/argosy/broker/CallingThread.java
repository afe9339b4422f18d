package io.argosy.broker;

import io.argosy.broker.leader.timer.ScheduledTaskThread;
import java.util.ArrayDeque;
import java.util.Deque;

/** Runs tasks on the thread that submits the first of them, in order and without their delays. */
public final class CallingThread implements ScheduledTaskThread {

    private final Deque<Runnable> tasks = new ArrayDeque<>();

    @Override
    public void execute(Runnable task) {
        tasks.addLast(task);
        for (boolean isFirst = tasks.size() == 1; isFirst && !tasks.isEmpty(); tasks.removeFirst()) {
            tasks.getFirst().run();
        }
    }

    @Override
    public Runnable scheduleAfter(long millis, Runnable task) {
        execute(task);
        return () -> {};
    }

    @Override
    public void close() {}
}
