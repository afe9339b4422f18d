package io.argosy.client.internal.queues;

import io.argosy.client.QueueRef;
import java.util.OptionalLong;

/** Fetches messages from a pull consumer's queues ahead of the application's polls. Thread-safe. */
public interface PullQueuePrefetcher {

    /** Starts reading the queue at the offset, or restarts it there if it is already being read. */
    void startQueue(QueueRef queue, long offset);

    /**
     * Stops reading the queue, and returns the offset after the last polled message. Returns empty if the queue was not
     * being read. Also returns empty if the offset is no longer valid, because the broker group was recreated or
     * restored from a backup.
     */
    OptionalLong stopQueue(QueueRef queue);

    /** Wakes an application thread that is blocked in the consumer's poll, so that it checks for work again. */
    void wakeUpPoll();
}
