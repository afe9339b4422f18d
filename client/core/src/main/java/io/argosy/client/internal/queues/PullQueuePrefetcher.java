package io.argosy.client.internal.queues;

import io.argosy.client.QueueRef;
import java.util.OptionalLong;

/** Fetches messages from a pull consumer's queues ahead of the application's polls. Thread-safe. */
public interface PullQueuePrefetcher {

    /** Starts reading the queue at the offset, or restarts it there if it is already being read. */
    void begin(QueueRef queue, long offset);

    /** Stops reading the queue. Returns the offset after the last polled message, or empty if it was not being read. */
    OptionalLong end(QueueRef queue);

    /**
     * Wakes an application thread that is blocked in the consumer's poll, so that it checks again whether it has work
     * to do.
     */
    void wake();
}
