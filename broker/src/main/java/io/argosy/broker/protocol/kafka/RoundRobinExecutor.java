package io.argosy.broker.protocol.kafka;

import java.util.ArrayDeque;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.Executor;

/** Runs the tasks of several users in turns, so that a user gains nothing from having many connections. Thread-safe. */
final class RoundRobinExecutor {
    private final Executor threads;

    /** The users that have tasks, in the order of their turns. */
    private final Map<String, Queue<Runnable>> tasksByUser = new LinkedHashMap<>();

    RoundRobinExecutor(Executor threads) {
        this.threads = threads;
    }

    void execute(String user, Runnable task) {
        synchronized (this) {
            tasksByUser.computeIfAbsent(user, absent -> new ArrayDeque<>()).add(task);
        }
        threads.execute(() -> takeNext().run());
    }

    private synchronized Runnable takeNext() {
        var first = tasksByUser.entrySet().iterator().next();
        String user = first.getKey();
        Queue<Runnable> tasks = first.getValue();
        tasksByUser.remove(user);
        if (tasks.size() > 1) {
            tasksByUser.put(user, tasks);
        }
        return tasks.remove();
    }
}
