package io.argosy.client;

import io.argosy.client.internal.ClusterLink;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/** Groups a push consumer's messages into the batches of its listener calls. Thread-safe. */
final class BatchCollector {

    private final ClusterLink link;
    private final int messagesMax;
    private final Duration waitMax;
    private final Consumer<List<ReceivedMessage>> sink;
    private final List<ReceivedMessage> pending = new ArrayList<>();
    private long deadlineNanos;

    /** When the running timers fire, earliest first. They cannot be canceled, so later batches reuse them. */
    private final Deque<Long> timerNanos = new ArrayDeque<>();

    /** @param sink receives each batch, and must not block */
    BatchCollector(ClusterLink link, int messagesMax, Duration waitMax, Consumer<List<ReceivedMessage>> sink) {
        this.link = link;
        this.messagesMax = messagesMax;
        this.waitMax = waitMax;
        this.sink = sink;
    }

    /** @param waitMillis how long these messages may wait, if that is less than the listener's maximum */
    synchronized void add(List<ReceivedMessage> messages, long waitMillis) {
        long dueNanos = link.nanoTime() + Math.min(waitMax.toNanos(), TimeUnit.MILLISECONDS.toNanos(waitMillis));
        for (ReceivedMessage message : messages) {
            if (messagesMax == 1) {
                sink.accept(List.of(message));
                continue;
            }
            pending.add(message);
            if (pending.size() == messagesMax) {
                flush();
            } else if (pending.size() == 1 || dueNanos - deadlineNanos < 0) {
                deadlineNanos = dueNanos;
            }
        }
        flushWhenDue();
    }

    /** Passes on the incomplete batch, if there is one. */
    synchronized void flush() {
        if (!pending.isEmpty()) {
            List<ReceivedMessage> batch = List.copyOf(pending);
            pending.clear();
            sink.accept(batch);
        }
    }

    private void flushWhenDue() {
        long dueNanos = deadlineNanos;
        long leftNanos = pending.isEmpty() ? 0 : dueNanos - link.nanoTime();
        if (leftNanos <= 0) {
            flush();
        } else if (timerNanos.isEmpty() || dueNanos - timerNanos.getFirst() < 0) {
            timerNanos.addFirst(dueNanos);
            if (!link.tryScheduleNanos(leftNanos, this::onTimer)) {
                flush();
            }
        }
    }

    private synchronized void onTimer() {
        timerNanos.removeFirst();
        flushWhenDue();
    }
}
