package io.argosy.broker.leader.group.kafka;

import io.argosy.broker.api.Completion;
import io.argosy.broker.api.ErrorCode;
import io.argosy.broker.api.PendingRequest;
import io.argosy.broker.leader.leases.EventLoop;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/**
 * Keeps one consumer group's state in the log, and delays responses until it is there. One write is in flight at a
 * time, and the changes made meanwhile share the next. A failed write is repeated with the latest state.
 */
final class GenerationWriter {
    private static final long RETRY_NANOS = TimeUnit.MILLISECONDS.toNanos(50);

    /** Shorter than any session, because a member sends no heartbeats while it waits. */
    private static final long WAIT_NANOS_MAX = TimeUnit.MILLISECONDS.toNanos(2500);

    private record DelayedResponse(long version, long sinceNanos, PendingRequest request, Runnable send) {}

    private final EventLoop loop;
    private final Consumer<Consumer<Boolean>> write;
    private final Runnable onCurrent;
    private final Deque<DelayedResponse> responses = new ArrayDeque<>();
    private long version;
    private long storedVersion;
    private boolean closed;

    /**
     * @param write stores the current state, and tells its argument whether that succeeded
     * @param onCurrent runs whenever the log has caught up
     */
    GenerationWriter(EventLoop loop, Consumer<Consumer<Boolean>> write, Runnable onCurrent) {
        this.loop = loop;
        this.write = write;
        this.onCurrent = onCurrent;
    }

    boolean isCurrent() {
        return storedVersion == version;
    }

    /** The write starts in a later task, so that it never sees half of a transition. */
    void markChanged() {
        if (isCurrent()) {
            loop.execute(this::startWrite);
        }
        version++;
    }

    <R> void completeWhenStored(Completion<R> completion, R result) {
        if (isCurrent()) {
            completion.complete(result);
        } else {
            responses.add(new DelayedResponse(version, loop.nanoTime(), completion, () -> completion.complete(result)));
        }
    }

    void close() {
        closed = true;
        responses.forEach(response -> response.request.notLeader());
        responses.clear();
    }

    private void startWrite() {
        if (closed) {
            return;
        }
        long written = version;
        write.accept(stored -> {
            if (stored && !closed) {
                onStored(written);
            } else if (!closed) {
                retryLater();
            }
        });
    }

    private void onStored(long written) {
        storedVersion = written;
        while (!responses.isEmpty() && responses.getFirst().version <= written) {
            responses.removeFirst().send.run();
        }
        if (isCurrent()) {
            onCurrent.run();
        } else {
            startWrite();
        }
    }

    private void retryLater() {
        while (!responses.isEmpty() && loop.nanoTime() - responses.getFirst().sinceNanos >= WAIT_NANOS_MAX) {
            responses
                    .removeFirst()
                    .request
                    .reject(ErrorCode.HA_NOT_AVAILABLE, "the log accepts no entries now; retry the request");
        }
        loop.scheduleAt(loop.nanoTime() + RETRY_NANOS, this::startWrite);
    }
}
