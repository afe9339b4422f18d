package io.argosy.client.internal.send;

import io.argosy.client.ArgosyException;
import io.argosy.client.internal.CallFailure;
import io.argosy.client.internal.CallbackDeadlockGuard;
import io.argosy.client.internal.ClusterLink;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The base class of the components that turn a producer's messages into requests. A sender queues messages in lanes,
 * which are FIFO lists with at most one request in flight. With two requests in flight, order would be lost if the
 * first failed and the second succeeded. Throughput comes from batching: messages that arrive while a request is in
 * flight share the next request.
 *
 * <p>A sender's state is guarded by the lock of {@link InFlightLimiter}. There is no sender thread, because a hand-off
 * to another thread would add latency to every synchronous send.
 *
 * @param <M> the element of a lane, which is one message or a batch
 */
public abstract class LaneSender<M extends PendingSend, L extends SendLane<M>>
        implements InFlightLimiter.RequestSource {

    /**
     * How long a message is retried against an unavailable broker group before it is sent to another broker group.
     * Waiting avoids duplicates, because only the original broker group can recognize a retry.
     */
    protected static final long FAILOVER_DELAY_NANOS = Duration.ofSeconds(2).toNanos();

    protected final ClusterLink link;
    protected final SenderToProducerCallbacks producerCallbacks;
    protected final SendOptions options;
    protected final InFlightLimiter limiter;
    protected final ReentrantLock lock;
    protected final int firstQueueSeed;
    protected final long lingerNanos;
    protected final long deliveryTimeoutNanos;
    /** A tenth of the delivery timeout. An unsent message this close to its deadline fails without being sent. */
    protected final long deliveryDeadlineMarginNanos;

    protected FlushTracker flushTracker = new FlushTracker();
    protected boolean closed;
    /** The time at which the queued messages were last checked against their delivery timeouts. */
    protected long lastExpiryCheckNanos;

    private record FailedAttempt(String reason, long atNanos) {}

    private volatile @Nullable FailedAttempt lastFailedAttempt;

    private CompletableFuture<Void> lastFlush = CompletableFuture.completedFuture(null);
    private Runnable stopExpiryCheck = () -> {};

    protected LaneSender(SenderContext context) {
        this.link = context.link();
        this.producerCallbacks = context.producerCallbacks();
        this.options = context.options();
        this.limiter = context.limiter();
        this.lock = limiter.lock();
        this.firstQueueSeed = context.firstQueueSeed();
        this.lingerNanos = options.linger().toNanos();
        this.deliveryTimeoutNanos = options.deliveryTimeout().toNanos();
        this.deliveryDeadlineMarginNanos = deliveryTimeoutNanos / 10;
        this.lastExpiryCheckNanos = link.nanoTime();
    }

    /**
     * Starts the timer that fails timed-out messages, and registers this sender with the producer's limiter of requests
     * in flight. Subclasses call this at the end of their constructor.
     */
    protected final void start() {
        stopExpiryCheck = link.schedulePeriodic(
                Duration.ofNanos(deliveryDeadlineMarginNanos / 2).plusMillis(1), this::failExpiredSends);
        limiter.addSource(this);
    }

    /** Returns how much longer the lane may wait for a larger batch, or at most 0 if it must send now. */
    protected abstract long lingerLeftNanos(L lane);

    /** Lets the lane send as soon as the limit on requests in flight allows. */
    protected abstract void markReadyToSend(L lane);

    /** Lets the lane wait for a larger batch, and checks it again after the given time at the latest. */
    protected abstract void startLinger(L lane, long nanos);

    /** Marks all queued messages as ready to send, without waiting for their linger time to end. */
    protected abstract void skipLinger();

    /**
     * Removes and returns the unsent messages or batches that match the predicate, oldest first. The search stops
     * early, so the predicate must be like "has timed out": if it does not match an element, it must not match a newer
     * one.
     */
    protected abstract List<M> takeUnsentMessages(Predicate<M> meant);

    /** Runs {@code change} with the producer's lock held, then sends all ready requests outside the lock. */
    protected final void runLockedThenSendReady(Runnable change) {
        List<InFlightLimiter.Request> leaving;
        lock.lock();
        try {
            change.run();
            leaving = limiter.takeReadyRequests();
        } finally {
            lock.unlock();
        }
        InFlightLimiter.sendAll(leaving);
    }

    protected final void requireOpen() {
        if (closed) {
            throw new CallFailure(CallFailure.Kind.CLOSED, 0, "the producer is closed");
        }
    }

    /** Marks the lane as ready if its linger time is over, and otherwise lets it wait for a larger batch. */
    protected final void markReadyIfDue(L lane) {
        if (lane.isBusy() || lane.queuedSends.isEmpty()) {
            return;
        }
        long leftNanos = lingerLeftNanos(lane);
        if (leftNanos <= 0) {
            markReadyToSend(lane);
        } else {
            startLinger(lane, leftNanos);
        }
    }

    protected final void releaseBuffer(List<M> sends) {
        long bytes = 0;
        for (M send : sends) {
            bytes += send.bufferedBytes;
        }
        producerCallbacks.releaseBuffer(bytes);
    }

    /** Runs the application's callbacks. They may be slow, so callers send the next request first. */
    protected final void runCallbacks(List<M> sends, Runnable outcomes) {
        try {
            CallbackDeadlockGuard.run(outcomes);
        } finally {
            sends.forEach(send -> send.flushTracker.onSendFinished());
        }
    }

    protected final void fail(List<M> sends, CallFailure reason) {
        if (!sends.isEmpty()) {
            ArgosyException failure = producerCallbacks.toException(reason);
            releaseBuffer(sends);
            runCallbacks(sends, () -> sends.forEach(send -> send.completeWithFailure(producerCallbacks, failure)));
        }
    }

    /**
     * Fails the unsent messages that have less than a tenth of their delivery timeout left. If they were sent now, they
     * would reach the cluster but time out before the response arrives. Under overload, all messages would then time
     * out with an unknown outcome.
     */
    private void failExpiredSends() {
        List<M> late;
        lock.lock();
        try {
            lastExpiryCheckNanos = link.nanoTime();
            late = takeUnsentMessages(
                    send -> lastExpiryCheckNanos + deliveryDeadlineMarginNanos - send.deadlineNanos >= 0);
        } finally {
            lock.unlock();
        }
        fail(
                late,
                new CallFailure(
                        CallFailure.Kind.BUSY,
                        0,
                        "the message waited for its turn for nine tenths of its delivery timeout: " + reasonForWait()));
    }

    /** Remembers why messages are being retried, for the error of those that expire while they wait. */
    protected final void recordFailedAttempt(RuntimeException failure) {
        lastFailedAttempt = new FailedAttempt(String.valueOf(failure.getMessage()), link.nanoTime());
    }

    private String reasonForWait() {
        FailedAttempt last = lastFailedAttempt;
        if (last == null || link.nanoTime() - last.atNanos > deliveryTimeoutNanos) {
            return "the cluster cannot be reached or is too slow";
        }
        return "earlier requests were retried; last: " + last.reason;
    }

    /** Sends all accepted messages without lingering. The future completes when each has succeeded or failed. */
    public final CompletableFuture<Void> flush() {
        List<InFlightLimiter.Request> leaving;
        CompletableFuture<Void> all;
        FlushTracker ended;
        lock.lock();
        try {
            ended = flushTracker;
            flushTracker = new FlushTracker();
            lastFlush =
                    lastFlush.isDone() ? ended.completion() : CompletableFuture.allOf(lastFlush, ended.completion());
            all = lastFlush;
            skipLinger();
            leaving = limiter.takeReadyRequests();
        } finally {
            lock.unlock();
        }
        ended.markNoMoreSends();
        InFlightLimiter.sendAll(leaving);
        return all;
    }

    /** Stops accepting messages, and fails those that are unsent. Requests in flight complete normally. */
    public void close() {
        List<M> dropped;
        lock.lock();
        try {
            closed = true;
            dropped = takeUnsentMessages(send -> true);
        } finally {
            lock.unlock();
        }
        stopExpiryCheck.run();
        fail(dropped, producerClosedFailure());
    }

    protected static CallFailure producerClosedFailure() {
        return new CallFailure(CallFailure.Kind.CLOSED, 0, "the producer was closed before the message could be sent");
    }
}
