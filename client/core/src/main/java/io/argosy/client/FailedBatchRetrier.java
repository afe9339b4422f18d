package io.argosy.client;

import io.argosy.client.internal.ClusterLink;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.function.Consumer;

/**
 * Retries the messages of a batch that a listener has failed. It tries one message at a time, with growing pauses, until
 * one succeeds. An outage thus causes few calls, and the remaining messages are still a batch when it ends. Thread-safe.
 *
 * @param calls the listener's threads
 */
record FailedBatchRetrier(ClusterLink link, Executor calls, ListenerCall listener) {

    private static final long FIRST_PAUSE_MILLIS = 10;

    /** About 10 seconds in all. Longer outages are left to the broker's retry delays and backoff. */
    private static final int PAUSES_MAX = 10;

    interface ListenerCall {
        /**
         * Calls the listener, and returns false if it failed. The result is reported to the broker, unless several
         * messages failed together. Those are passed to {@code retry}.
         */
        boolean consume(List<ReceivedMessage> messages, Consumer<List<ReceivedMessage>> retry);
    }

    void retry(List<ReceivedMessage> batch) {
        calls.execute(() -> tryFirst(batch, 0));
    }

    private void tryFirst(List<ReceivedMessage> messages, int pauses) {
        boolean succeeded = false;
        try {
            succeeded = listener.consume(List.of(messages.get(0)), this::tryEachAlone);
        } finally {
            if (messages.size() > 1) {
                tryRest(messages.subList(1, messages.size()), succeeded, pauses);
            }
        }
    }

    private void tryRest(List<ReceivedMessage> rest, boolean firstSucceeded, int pauses) {
        if (firstSucceeded) {
            calls.execute(() -> listener.consume(rest, this::tryEachAlone));
        } else if (pauses == PAUSES_MAX
                || !link.trySchedule(
                        FIRST_PAUSE_MILLIS << pauses, () -> calls.execute(() -> tryFirst(rest, pauses + 1)))) {
            tryEachAlone(rest);
        }
    }

    private void tryEachAlone(List<ReceivedMessage> messages) {
        messages.forEach(message -> calls.execute(() -> listener.consume(List.of(message), this::tryEachAlone)));
    }
}
