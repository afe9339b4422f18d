package io.argosy.client;

import io.argosy.client.LeasedRange.Slice;
import io.argosy.client.ReceiveAndAckRpcs.MessageHandle;
import io.argosy.client.ReceiveAndAckRpcs.TopicLocation;
import io.argosy.client.internal.CallFailure;
import io.argosy.client.internal.ClusterLink;
import io.argosy.wire.protocol.LeaseRenewalTerms;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Renews the leases of a push consumer's messages, so that the broker does not redeliver them while they are being
 * processed. Renewal starts when a message arrives and ends when the broker confirms its acknowledgement. If a receive
 * response is lost, its messages are never renewed, so the broker redelivers them. Thread-safe.
 */
@SuppressWarnings("FutureReturnValueIgnored") // Safe: failures are handled in whenComplete callbacks.
final class LeaseRenewer implements AutoCloseable {

    private static final Logger log = LoggerFactory.getLogger(LeaseRenewer.class);

    /**
     * The timeout of a renewal request. It is short, so that a request that hangs can be retried several times before
     * the leases expire.
     */
    private static final Duration REQUEST_TIMEOUT = Duration.ofSeconds(4);

    private static final long RETRY_MILLIS = 250;

    /** Younger leases wait for the next round, because a busy consumer is about to acknowledge them. */
    private static final Duration AGE_MIN = Duration.ofSeconds(2);

    private final ClusterLink link;
    private final ReceiveAndAckRpcs rpcs;
    private final Map<LeasedRange, Long> receivedNanos = new ConcurrentHashMap<>();
    private final Runnable stopTimer;

    LeaseRenewer(ClusterLink link, ReceiveAndAckRpcs rpcs) {
        this.link = link;
        this.rpcs = rpcs;
        this.stopTimer = link.schedulePeriodic(LeaseRenewalTerms.INTERVAL, this::renewAll);
    }

    void startRenewing(LeasedRange range, long nowNanos) {
        receivedNanos.put(range, nowNanos);
    }

    /** Stops renewing the leases of the messages. */
    void release(Slice slice) {
        if (slice.range().release(slice.from(), slice.to())) {
            receivedNanos.remove(slice.range());
        }
    }

    private void renewAll() {
        long nowNanos = link.nanoTime();
        Map<TopicLocation, List<Slice>> byLocation = new LinkedHashMap<>();
        long overdue = 0;
        for (Map.Entry<LeasedRange, Long> entry : receivedNanos.entrySet()) {
            LeasedRange range = entry.getKey();
            long ageNanos = nowNanos - entry.getValue();
            Stream<Slice> held = range.all().singles().filter(Slice::isHeld);
            if (ageNanos >= LeaseRenewalTerms.TOTAL_LEASE_MAX.toNanos()) {
                overdue += held.count();
                release(range.all());
            } else if (ageNanos >= AGE_MIN.toNanos()) {
                held.forEach(byLocation.computeIfAbsent(range.location(), location -> new ArrayList<>())::add);
            }
        }
        if (overdue > 0) {
            log.warn(
                    "{} messages were not processed within {} hours and will be redelivered",
                    overdue,
                    LeaseRenewalTerms.TOTAL_LEASE_MAX.toHours());
        }
        long nextRoundNanos = nowNanos + LeaseRenewalTerms.INTERVAL.toNanos();
        for (List<Slice> leases : byLocation.values()) {
            for (int from = 0; from < leases.size(); from += LeaseRenewalTerms.RECEIPT_HANDLES_MAX) {
                renew(
                        leases.subList(from, Math.min(leases.size(), from + LeaseRenewalTerms.RECEIPT_HANDLES_MAX)),
                        nextRoundNanos);
            }
        }
    }

    /**
     * Sends one request that renews the leases of the given messages, which all belong to one topic in one broker
     * group. Retries a failed request until the next periodic renewal is due.
     */
    private void renew(List<Slice> candidates, long nextRoundNanos) {
        List<Slice> leases = candidates.stream().filter(Slice::isHeld).toList();
        if (leases.isEmpty() || link.nanoTime() - nextRoundNanos >= 0) {
            return;
        }
        List<MessageHandle> handles = leases.stream().map(Slice::handle).toList();
        rpcs.renewLeases(handles, REQUEST_TIMEOUT).whenComplete((response, failure) -> {
            if (failure == null) {
                response.getEndedList().forEach(position -> release(leases.get(position)));
                return;
            }
            // Log only at debug level: older brokers reject every renewal request, but their leases last three hours
            // anyway.
            log.debug("leases not renewed count={} reason={}", leases.size(), failure.getMessage());
            if (!(failure instanceof CallFailure call && call.kind() == CallFailure.Kind.REFUSED)) {
                link.trySchedule(RETRY_MILLIS, () -> renew(leases, nextRoundNanos));
            }
        });
    }

    @Override
    public void close() {
        stopTimer.run();
        receivedNanos.keySet().forEach(range -> release(range.all()));
    }
}
