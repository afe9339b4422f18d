package io.argosy.client;

import io.argosy.client.LeasedRange.Slice;
import io.argosy.client.ReceiveAndAckRpcs.TopicLocation;
import io.argosy.client.internal.CallFailure;
import io.argosy.client.internal.ClusterLink;
import io.argosy.proto.v2.Code;
import io.argosy.wire.protocol.LeaseRenewalTerms;
import io.argosy.wire.protocol.RangeDelivery;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Sends a push consumer's acknowledgements and negative acknowledgements, and retries each until the broker confirms
 * it. Until then the consumer keeps renewing the message's lease, so that the message is not redelivered.
 * Acknowledgements are collected into ranges while requests are in flight, and for {@link #LINGER_MILLIS} unless the
 * broker waits for them. Thread-safe.
 */
@SuppressWarnings("FutureReturnValueIgnored") // Safe: failures are handled in whenComplete callbacks.
final class AckSender {

    private static final Logger log = LoggerFactory.getLogger(AckSender.class);

    /** Each request costs an fsync on every replica, which delays sends. */
    static final long LINGER_MILLIS = 20;

    /** The broker commits one request while it collects the next. */
    private static final int REQUESTS_IN_FLIGHT_MAX = 2;

    /** Each negative acknowledgement is a request, and a listener can fail much faster than the broker responds. */
    static final int NACKS_IN_FLIGHT_MAX = 256;

    private static final int RANGES_PER_REQUEST_MAX = 512;
    private static final long RETRY_BACKOFF_MILLIS_MIN = 250;
    private static final long RETRY_BACKOFF_MILLIS_MAX = 8_000;

    private static final class AckQueue {
        /** The indexes of the messages to acknowledge. */
        final Map<LeasedRange, BitSet> pending = new LinkedHashMap<>();

        final Queue<Runnable> waitingNacks = new ArrayDeque<>();
        int nacksInFlight;
        int requestsInFlight;
        boolean lingering;
        boolean due;
    }

    private final ClusterLink link;
    private final ReceiveAndAckRpcs rpcs;
    private final LeaseRenewer leases;
    private final BooleanSupplier closed;
    private final Map<TopicLocation, AckQueue> ackQueues = new ConcurrentHashMap<>();
    private int outstandingAckCount;
    private CompletableFuture<Void> allAcksCompleted = CompletableFuture.completedFuture(null);

    /**
     * Creates the sender for one push consumer.
     *
     * @param closed whether the consumer is closed, after which the broker redelivers its messages to other consumers
     */
    AckSender(ClusterLink link, ReceiveAndAckRpcs rpcs, LeaseRenewer leases, BooleanSupplier closed) {
        this.link = link;
        this.rpcs = rpcs;
        this.leases = leases;
        this.closed = closed;
    }

    void ack(ReceivedMessage message) {
        LeasedRange range = message.lease();
        AckQueue queue = ackQueues.computeIfAbsent(range.location(), location -> new AckQueue());
        boolean lingering;
        synchronized (this) {
            incrementOutstanding();
            queue.pending.computeIfAbsent(range, first -> new BitSet()).set(range.indexOf(message));
            if (!range.ackPromptly && !queue.lingering) {
                queue.lingering = link.trySchedule(LINGER_MILLIS, () -> endLinger(queue));
            }
            lingering = queue.lingering;
        }
        if (range.ackPromptly || !lingering) {
            send(queue, true);
        }
    }

    private void endLinger(AckQueue queue) {
        synchronized (this) {
            queue.lingering = false;
        }
        send(queue, true);
    }

    /** Sends the collected acknowledgements without further delay. */
    void flush() {
        ackQueues.values().forEach(queue -> send(queue, true));
    }

    /**
     * Negatively acknowledges a message, so that the broker redelivers it after the delay.
     *
     * @param reason a description of the processing failure, which is sent to the broker
     */
    void nack(Slice lease, Duration delay, String reason) {
        incrementOutstanding();
        flush(); // If the broker saw only the failures, the consumer group would back off.
        AckQueue queue = ackQueues.computeIfAbsent(lease.range().location(), location -> new AckQueue());
        Runnable nack = () -> callWithRetry(() -> rpcs.changeInvisibleDuration(lease.handle(), delay, reason), () -> {
            leases.release(lease);
            onNackCompleted(queue);
        });
        synchronized (this) {
            if (queue.nacksInFlight == NACKS_IN_FLIGHT_MAX) {
                queue.waitingNacks.add(nack);
                return;
            }
            queue.nacksInFlight++;
        }
        nack.run();
    }

    private synchronized void onNackCompleted(AckQueue queue) {
        decrementOutstanding(1);
        Runnable next = queue.waitingNacks.poll();
        if (next == null) {
            queue.nacksInFlight--;
        } else {
            link.trySchedule(0, next); // Fails only after the client has closed, and the broker then redelivers.
        }
    }

    private synchronized void incrementOutstanding() {
        if (outstandingAckCount++ == 0) {
            allAcksCompleted = new CompletableFuture<>();
        }
    }

    private synchronized void decrementOutstanding(int count) {
        outstandingAckCount -= count;
        if (outstandingAckCount == 0) {
            allAcksCompleted.complete(null);
        }
    }

    /** Returns a future that completes when every pending result is confirmed or abandoned. */
    synchronized CompletableFuture<Void> allAcksCompleted() {
        return allAcksCompleted;
    }

    private synchronized List<Slice> takeRequest(AckQueue queue, boolean due) {
        queue.due = (queue.due || due) && !queue.pending.isEmpty();
        if (!queue.due || queue.requestsInFlight == REQUESTS_IN_FLIGHT_MAX) {
            return List.of();
        }
        queue.requestsInFlight++;
        List<Slice> slices = new ArrayList<>();
        int space = RangeDelivery.ACK_MESSAGES_MAX;
        while (queue.due && space > 0 && slices.size() < RANGES_PER_REQUEST_MAX) {
            Map.Entry<LeasedRange, BitSet> oldest =
                    queue.pending.entrySet().iterator().next();
            BitSet indexes = oldest.getValue();
            int from = indexes.nextSetBit(0);
            int to = Math.min(indexes.nextClearBit(from), from + space);
            slices.add(new Slice(oldest.getKey(), from, to));
            space -= to - from;
            indexes.clear(from, to);
            if (indexes.isEmpty()) {
                queue.pending.remove(oldest.getKey());
            }
            queue.due = !queue.pending.isEmpty();
        }
        return slices;
    }

    /** @param due whether to end the delay of the collected acknowledgements */
    private void send(AckQueue queue, boolean due) {
        List<Slice> slices = takeRequest(queue, due);
        if (slices.isEmpty()) {
            return;
        }
        callWithRetry(() -> rpcs.ackRanges(slices), () -> {
            slices.forEach(leases::release);
            synchronized (this) {
                decrementOutstanding(slices.stream().mapToInt(Slice::count).sum());
                queue.requestsInFlight--;
            }
            send(queue, false);
        });
    }

    private void callWithRetry(Supplier<CompletableFuture<?>> call, Runnable then) {
        callWithRetry(call, link.nanoTime(), RETRY_BACKOFF_MILLIS_MIN, then);
    }

    private void callWithRetry(Supplier<CompletableFuture<?>> call, long startNanos, long pauseMillis, Runnable then) {
        call.get().whenComplete((response, thrown) -> {
            Throwable failure = thrown instanceof CompletionException ? thrown.getCause() : thrown;
            long nextMillis = Math.min(RETRY_BACKOFF_MILLIS_MAX, 2 * pauseMillis);
            if (failure == null || isLeaseEndedFailure(failure)) {
                then.run();
            } else if (closed.getAsBoolean()
                    || link.nanoTime() - startNanos > LeaseRenewalTerms.TOTAL_LEASE_MAX.toNanos()
                    || !link.trySchedule(pauseMillis, () -> callWithRetry(call, startNanos, nextMillis, then))) {
                log.warn("messages will be redelivered: {}", failure.getMessage());
                then.run();
            } else if (pauseMillis == RETRY_BACKOFF_MILLIS_MIN) {
                log.warn("trying again: {}", failure.getMessage());
            }
        });
    }

    /**
     * Returns whether an acknowledgement failed because the consumer's lease (temporary claim) on the message has
     * ended, or because the topic is gone. Retrying is pointless in both cases.
     */
    private static boolean isLeaseEndedFailure(Throwable failure) {
        return failure instanceof CallFailure known
                && (known.code() == Code.INVALID_RECEIPT_HANDLE_VALUE || known.code() == Code.TOPIC_NOT_FOUND_VALUE);
    }
}
