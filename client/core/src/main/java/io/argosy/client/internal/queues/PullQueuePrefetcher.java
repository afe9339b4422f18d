package io.argosy.client.internal.queues;

import io.argosy.client.QueueRef;
import java.util.OptionalLong;

/** Prefetches queues for a pull consumer. Thread-safe. */
public interface PullQueuePrefetcher {

    /** Starts reading the queue at the offset, or restarts it there if it is already being read. */
    void begin(QueueRef queue, long offset);

    /** Stops reading the queue. Returns the offset after the last polled message, or empty if it was not being read. */
    OptionalLong end(QueueRef queue);

    /** Wakes a blocked poll, so that it rechecks its conditions. */
    void wake();
}
