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

/**
 * The base class of the producer's senders. A sender queues messages in lanes, which are FIFO lists with at most one
 * request in flight. With two requests in flight, order would be lost if the first failed and the second succeeded.
 * Throughput comes from batching: messages that arrive while a request is in flight share the next request.
 *
 * <p>The state is guarded by the lock of {@link InFlightLimiter}. There is no sender thread, because a hand-off to
 * another thread would add latency to every synchronous send.
 *
 * @param <M> the element of a lane, which is one message or a batch
 */
public abstract class LaneSender<M extends PendingSend, L extends SendLane<M>>
        implements InFlightLimiter.RequestSource {

    /**
     * How long a message waits for a broker group that is down before it fails over. The original group would
     * deduplicate the retry if it recovers in time; another group cannot.
     */
    protected static final long FAILOVER_NANOS = Duration.ofSeconds(2).toNanos();

    protected final ClusterLink link;
    protected final SenderToProducerCallbacks owner;
    protected final SendOptions options;
    protected final InFlightLimiter departures;
    protected final ReentrantLock lock;
    protected final int firstQueue;
    protected final long lingerNanos;
    protected final long deliveryNanos;
    /** A tenth of {@link #deliveryNanos}. */
    protected final long tenthNanos;

    protected FlushTracker flushing = new FlushTracker();
    protected boolean closed;
    /** The time of the last check for expired sends. */
    protected long sweptNanos;

    private CompletableFuture<Void> flushed = CompletableFuture.completedFuture(null);
    private Runnable stopSweep = () -> {};

    protected LaneSender(SenderContext origin) {
        this.link = origin.link();
        this.owner = origin.owner();
        this.options = origin.options();
        this.departures = origin.departures();
        this.lock = departures.lock();
        this.firstQueue = origin.firstQueue();
        this.lingerNanos = options.linger().toNanos();
        this.deliveryNanos = options.deliveryTimeout().toNanos();
        this.tenthNanos = deliveryNanos / 10;
        this.sweptNanos = link.nanoTime();
    }

    /** Starts the expiry timer and registers this sender. Subclasses call this at the end of their constructor. */
    protected final void begin() {
        stopSweep = link.every(Duration.ofNanos(tenthNanos / 2).plusMillis(1), this::failExpired);
        departures.join(this);
    }

    /**
     * Returns how much longer the messages queued in {@code lane} may wait for a larger batch. A result of 0 or less
     * means that they must be sent now.
     */
    protected abstract long leftNanos(L lane);

    /**
     * Marks the messages queued in {@code lane} as ready, so that they are sent as soon as the limit on requests in
     * flight allows.
     */
    protected abstract void makeReady(L lane);

    /**
     * Lets the messages queued in {@code lane} wait for a larger batch, and checks them again after the given time at
     * the latest.
     */
    protected abstract void linger(L lane, long nanos);

    /** Makes all queued messages ready without lingering. */
    protected abstract void skipLinger();

    /**
     * Removes and returns the unsent messages or batches that match, oldest first. In each list of queued sends, the
     * scan stops at the first element that does not match.
     */
    protected abstract List<M> takeWaiting(Predicate<M> meant);

    /** Runs the change with the lock held, and then sends the requests that are ready. */
    protected final void change(Runnable change) {
        List<InFlightLimiter.Request> leaving;
        lock.lock();
        try {
            change.run();
            leaving = departures.takeReady();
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

    /**
     * Marks the messages queued in {@code lane} as ready to send if their linger time is over. Otherwise lets them wait
     * for a larger batch.
     */
    protected final void consider(L lane) {
        if (lane.isBusy() || lane.waiting.isEmpty()) {
            return;
        }
        long leftNanos = leftNanos(lane);
        if (leftNanos <= 0) {
            makeReady(lane);
        } else {
            linger(lane, leftNanos);
        }
    }

    protected final void release(List<M> sends) {
        long bytes = 0;
        for (M send : sends) {
            bytes += send.heldBytes;
        }
        owner.release(bytes);
    }

    /** Runs the user callbacks. Called after the next request has been sent, because user code may be slow. */
    protected final void runCallbacks(List<M> sends, Runnable outcomes) {
        try {
            CallbackDeadlockGuard.run(outcomes);
        } finally {
            sends.forEach(send -> send.flushing.ended());
        }
    }

    protected final void fail(List<M> sends, CallFailure why) {
        if (!sends.isEmpty()) {
            ArgosyException failure = owner.exception(why);
            release(sends);
            runCallbacks(sends, () -> sends.forEach(send -> send.failed(owner, failure)));
        }
    }

    /**
     * Fails the unsent messages that have less than a tenth of their delivery timeout left. If they were sent, they
     * would reach the cluster but time out before the response. Under overload, that would happen to every message.
     */
    private void failExpired() {
        List<M> late;
        lock.lock();
        try {
            sweptNanos = link.nanoTime();
            late = takeWaiting(send -> sweptNanos + tenthNanos - send.deadlineNanos >= 0);
        } finally {
            lock.unlock();
        }
        fail(
                late,
                new CallFailure(
                        CallFailure.Kind.BUSY,
                        0,
                        "the message waited for its turn for nine tenths of its delivery timeout: the cluster cannot be"
                                + " reached or is too slow"));
    }

    /** Sends all accepted messages without lingering. The future completes when each has succeeded or failed. */
    public final CompletableFuture<Void> flush() {
        List<InFlightLimiter.Request> leaving;
        CompletableFuture<Void> all;
        FlushTracker ended;
        lock.lock();
        try {
            ended = flushing;
            flushing = new FlushTracker();
            flushed = flushed.isDone() ? ended.done() : CompletableFuture.allOf(flushed, ended.done());
            all = flushed;
            skipLinger();
            leaving = departures.takeReady();
        } finally {
            lock.unlock();
        }
        ended.complete();
        InFlightLimiter.sendAll(leaving);
        return all;
    }

    /** Stops accepting messages, and fails those that are unsent. Requests in flight complete normally. */
    public void close() {
        List<M> dropped;
        lock.lock();
        try {
            closed = true;
            dropped = takeWaiting(send -> true);
        } finally {
            lock.unlock();
        }
        stopSweep.run();
        fail(dropped, closedTooEarly());
    }

    protected static CallFailure closedTooEarly() {
        return new CallFailure(CallFailure.Kind.CLOSED, 0, "the producer was closed before the message could be sent");
    }
}
