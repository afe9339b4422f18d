package io.argosy.client;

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
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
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

    /**
     * The consumer's temporary exclusive claim on one delivered message. Leases are compared by identity, because a
     * message that is delivered twice has two separate leases.
     */
    static final class Lease {
        final MessageHandle handle;
        private final long receivedNanos;

        private Lease(MessageHandle handle, long receivedNanos) {
            this.handle = handle;
            this.receivedNanos = receivedNanos;
        }
    }

    private final ClusterLink link;
    private final ReceiveAndAckRpcs rpcs;
    private final Set<Lease> leases = ConcurrentHashMap.newKeySet();
    private final Runnable stopTimer;

    LeaseRenewer(ClusterLink link, ReceiveAndAckRpcs rpcs) {
        this.link = link;
        this.rpcs = rpcs;
        this.stopTimer = link.schedulePeriodic(LeaseRenewalTerms.INTERVAL, this::renewAll);
    }

    /** Starts renewing the lease of a message. */
    Lease startRenewing(ReceivedMessage message, long receivedNanos) {
        Lease lease = new Lease(MessageHandle.of(message), receivedNanos);
        leases.add(lease);
        return lease;
    }

    /**
     * Returns whether this consumer is still renewing the given lease (its temporary claim on a message). Renewal stops
     * when {@code release} is called, or when the broker reports that the lease has ended.
     */
    boolean isRenewing(Lease lease) {
        return leases.contains(lease);
    }

    /** Stops renewing the lease. */
    void release(Lease lease) {
        leases.remove(lease);
    }

    private void renewAll() {
        long nowNanos = link.nanoTime();
        Map<TopicLocation, List<Lease>> byPlace = new LinkedHashMap<>();
        int overdue = 0;
        for (Lease lease : leases) {
            if (nowNanos - lease.receivedNanos >= LeaseRenewalTerms.TOTAL_LEASE_MAX.toNanos()) {
                release(lease);
                overdue++;
            } else {
                byPlace.computeIfAbsent(lease.handle.location(), location -> new ArrayList<>())
                        .add(lease);
            }
        }
        if (overdue > 0) {
            log.warn(
                    "{} messages were not processed within {} hours and will be redelivered",
                    overdue,
                    LeaseRenewalTerms.TOTAL_LEASE_MAX.toHours());
        }
        long nextRoundNanos = nowNanos + LeaseRenewalTerms.INTERVAL.toNanos();
        for (List<Lease> leases : byPlace.values()) {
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
    private void renew(List<Lease> candidates, long nextRoundNanos) {
        List<Lease> leases = candidates.stream().filter(this::isRenewing).toList();
        if (leases.isEmpty() || link.nanoTime() - nextRoundNanos >= 0) {
            return;
        }
        List<MessageHandle> handles = leases.stream().map(lease -> lease.handle).toList();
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
        leases.clear();
    }
}
