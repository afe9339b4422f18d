package io.argosy.client;

import io.argosy.client.internal.ClusterLink;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;

/** Groups a push consumer's messages into the batches of its listener calls. Thread-safe. */
final class BatchCollector {

    private final ClusterLink link;
    private final int messagesMax;
    private final Duration waitMax;
    private final Consumer<List<ReceivedMessage>> sink;
    private final List<ReceivedMessage> pending = new ArrayList<>();
    private long deadlineNanos;
    private boolean timerRunning;

    /** @param sink receives each batch, and must not block */
    BatchCollector(ClusterLink link, int messagesMax, Duration waitMax, Consumer<List<ReceivedMessage>> sink) {
        this.link = link;
        this.messagesMax = messagesMax;
        this.waitMax = waitMax;
        this.sink = sink;
    }

    synchronized void add(List<ReceivedMessage> messages) {
        for (ReceivedMessage message : messages) {
            if (messagesMax == 1 || message.deliveryAttempt() > 1) {
                sink.accept(List.of(message));
                continue;
            }
            pending.add(message);
            if (pending.size() == messagesMax) {
                flush();
            } else if (pending.size() == 1) {
                deadlineNanos = link.nanoTime() + waitMax.toNanos();
            }
        }
        if (!timerRunning) {
            flushWhenDue();
        }
    }

    /** Passes on the incomplete batch, if there is one. */
    synchronized void flush() {
        if (!pending.isEmpty()) {
            List<ReceivedMessage> batch = List.copyOf(pending);
            pending.clear();
            sink.accept(batch);
        }
    }

    private synchronized void flushWhenDue() {
        long leftNanos = pending.isEmpty() ? 0 : deadlineNanos - link.nanoTime();
        timerRunning = leftNanos > 0 && link.tryScheduleNanos(leftNanos, this::flushWhenDue);
        if (!timerRunning) {
            flush();
        }
    }
}
