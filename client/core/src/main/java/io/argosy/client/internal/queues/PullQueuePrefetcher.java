package io.argosy.client.internal.queues;

import io.argosy.client.QueueRef;
import java.util.OptionalLong;

/** Fetches messages from a pull consumer's queues ahead of the application's polls. Thread-safe. */
public interface PullQueuePrefetcher {

    /** Starts reading the queue at the offset, or restarts it there if it is already being read. */
    void begin(QueueRef queue, long offset);

    /**
     * Stops reading the queue. Returns the offset after the last polled message; empty if the queue was not being read,
     * or if that offset refers to a broker group that has been replaced.
     */
    OptionalLong end(QueueRef queue);

    /**
     * Wakes an application thread that is blocked in the consumer's poll, so that it checks again whether it has work
     * to do.
     */
    void wake();
}
