package io.argosy.broker.leader.consume;

import io.argosy.broker.state.queue.QueueAppendListener;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.IntPredicate;

/**
 * Tracks the long-polling pulls and fetches that wait at the end of each queue, and wakes them when a message arrives.
 * Thread-safe; waking only schedules work on another thread.
 */
final class AppendWaiters implements QueueAppendListener {

    private final ConcurrentHashMap<Long, List<Runnable>> waitersByQueue = new ConcurrentHashMap<>();

    /** Registers a waiter, which runs at most once. Returns the action that removes it. */
    Runnable add(int topicId, int queueId, Runnable waiter) {
        waitersByQueue.compute(key(topicId, queueId), (key, waiters) -> {
            List<Runnable> all = waiters == null ? new ArrayList<>(2) : waiters;
            all.add(waiter);
            return all;
        });
        return () -> waitersByQueue.computeIfPresent(key(topicId, queueId), (key, waiters) -> {
            waiters.remove(waiter);
            return waiters.isEmpty() ? null : waiters;
        });
    }

    int count(int topicId, int queueId) {
        return waitersByQueue.getOrDefault(key(topicId, queueId), List.of()).size();
    }

    @Override
    public void onAppended(int topicId, int queueId, long maxOffset) {
        wake(key(topicId, queueId));
    }

    /** Wakes the waiters of all topics whose ID matches the predicate. */
    void wakeTopics(IntPredicate topics) {
        for (Long key : Set.copyOf(waitersByQueue.keySet())) {
            if (topics.test((int) (key >> 32))) {
                wake(key);
            }
        }
    }

    private void wake(Long key) {
        List<Runnable> waiters = waitersByQueue.remove(key);
        if (waiters != null) {
            waiters.forEach(Runnable::run);
        }
    }

    private static Long key(int topicId, int queueId) {
        return (long) topicId << 32 | queueId;
    }
}
