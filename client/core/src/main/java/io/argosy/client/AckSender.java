package io.argosy.client;

import io.argosy.client.LeaseRenewer.Lease;
import io.argosy.client.ReceiveAndAckRpcs.MessageHandle;
import io.argosy.client.ReceiveAndAckRpcs.TopicLocation;
import io.argosy.client.internal.CallFailure;
import io.argosy.client.internal.ClusterLink;
import io.argosy.proto.v2.Code;
import io.argosy.wire.protocol.LeaseRenewalTerms;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Sends a push consumer's acknowledgements and negative acknowledgements, and retries each until the broker confirms
 * it. Until then the consumer keeps renewing the message's lease, so that the message is not redelivered.
 * Acknowledgements that arrive while a request is in flight are batched into the next request. Thread-safe: listener
 * threads and network threads both call this class.
 */
@SuppressWarnings("FutureReturnValueIgnored") // Safe: failures are handled in whenComplete callbacks.
final class AckSender {

    private static final Logger log = LoggerFactory.getLogger(AckSender.class);

    private static final int ACKS_PER_REQUEST_MAX = 512;
    private static final long RETRY_BACKOFF_MILLIS_MIN = 250;
    private static final long RETRY_BACKOFF_MILLIS_MAX = 8_000;

    private static final class AckQueue {
        final Deque<Lease> pendingAcks = new ArrayDeque<>();
        boolean inFlight;
    }

    private final ClusterLink link;
    private final ReceiveAndAckRpcs rpcs;
    private final LeaseRenewer leases;
    private final BooleanSupplier closed;
    private final Map<TopicLocation, AckQueue> ackQueues = new HashMap<>();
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

    void ack(Lease lease) {
        List<Lease> batch;
        AckQueue lane;
        synchronized (this) {
            incrementOutstanding();
            lane = ackQueues.computeIfAbsent(lease.handle.location(), location -> new AckQueue());
            lane.pendingAcks.add(lease);
            batch = takeBatch(lane);
        }
        send(lane, batch);
    }

    /**
     * Negatively acknowledges a message, so that the broker redelivers it after the delay.
     *
     * @param reason a description of the processing failure, which is sent to the broker
     */
    void nack(Lease lease, Duration delay, String reason) {
        incrementOutstanding();
        callWithRetry(() -> rpcs.changeInvisibleDuration(lease.handle, delay, reason), () -> {
            leases.release(lease);
            decrementOutstanding(1);
        });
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

    private List<Lease> takeBatch(AckQueue lane) {
        if (lane.inFlight || lane.pendingAcks.isEmpty()) {
            return List.of();
        }
        lane.inFlight = true;
        List<Lease> batch = new ArrayList<>(Math.min(ACKS_PER_REQUEST_MAX, lane.pendingAcks.size()));
        while (!lane.pendingAcks.isEmpty() && batch.size() < ACKS_PER_REQUEST_MAX) {
            batch.add(lane.pendingAcks.remove());
        }
        return batch;
    }

    private void send(AckQueue lane, List<Lease> batch) {
        if (batch.isEmpty()) {
            return;
        }
        List<MessageHandle> handles = batch.stream().map(lease -> lease.handle).toList();
        callWithRetry(() -> rpcs.ackOrFail(handles), () -> {
            batch.forEach(leases::release);
            List<Lease> next;
            synchronized (this) {
                decrementOutstanding(batch.size());
                lane.inFlight = false;
                next = takeBatch(lane);
            }
            send(lane, next);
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
