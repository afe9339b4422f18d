package io.argosy.broker.protocol.stream;

import io.argosy.broker.state.queue.QueueAppendListener;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.IntPredicate;

/**
 * Tracks the long-polling fetch requests that wait at the end of each queue, and wakes them when a message arrives.
 * Thread-safe; waking only schedules work on another thread.
 */
final class ParkedFetchRegistry implements QueueAppendListener {

    /** A fetch request that waits for new messages. It is woken at most once per registration. */
    interface Waiter {
        void wake();
    }

    private final ConcurrentHashMap<Long, List<Waiter>> byQueue = new ConcurrentHashMap<>();

    /** Registers a waiter. The caller must then check the queue again, because a message may have arrived meanwhile. */
    void add(int topicId, int queueId, Waiter waiter) {
        byQueue.compute(key(topicId, queueId), (key, waiters) -> {
            List<Waiter> all = waiters == null ? new ArrayList<>(2) : waiters;
            all.add(waiter);
            return all;
        });
    }

    void remove(int topicId, int queueId, Waiter waiter) {
        byQueue.computeIfPresent(key(topicId, queueId), (key, waiters) -> {
            waiters.remove(waiter);
            return waiters.isEmpty() ? null : waiters;
        });
    }

    @Override
    public void advanced(int topicId, int queueId, long maxOffset) {
        wake(key(topicId, queueId));
    }

    /** Wakes the waiters of all topics whose ID matches the predicate. */
    void wakeTopics(IntPredicate topics) {
        for (Long key : Set.copyOf(byQueue.keySet())) {
            if (topics.test((int) (key >> 32))) {
                wake(key);
            }
        }
    }

    private void wake(Long key) {
        List<Waiter> waiters = byQueue.remove(key);
        if (waiters != null) {
            waiters.forEach(Waiter::wake);
        }
    }

    private static Long key(int topicId, int queueId) {
        return (long) topicId << 32 | queueId;
    }
}
