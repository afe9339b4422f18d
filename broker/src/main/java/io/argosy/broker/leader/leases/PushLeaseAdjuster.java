package io.argosy.broker.leader.leases;

import io.argosy.broker.state.group.Lease;
import io.argosy.wire.protocol.LeaseRenewalTerms;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;

/**
 * Extends and shortens the leases on the messages that one consumer group's push consumers have received from one topic
 * (docs/adr/0027). A message is redelivered when its lease expires.
 *
 * <p>A lease expires unless its consumer renews it by receipt handle. Polls and open connections do not extend it,
 * because they do not show whether the consumer is still working on the message or never received it.
 *
 * <p>Some consumers cannot renew leases, so their leases are long. To redeliver lost messages sooner, a lease counts as
 * unconfirmed until it is renewed or is older than {@link #LOST_DELIVERY_DETECTION_PERIOD}. When a connection of its consumer ends or the
 * leader changes, an unconfirmed lease is cut to {@link #SHORTENED_LEASE}. A lost message that this rule misses is still
 * redelivered after the acknowledgement timeout.
 *
 * <p>All methods run on the event loop.
 */
public final class PushLeaseAdjuster {

    /**
     * For this long after a message is sent to a push consumer, the broker assumes that the message may have been lost
     * in transit. A dead connection is detected within this time, because each connection is pinged once a minute and
     * has 20 s to respond.
     */
    static final Duration LOST_DELIVERY_DETECTION_PERIOD = Duration.ofSeconds(90);

    /** The time to acknowledge a message whose response to a push consumer may have been lost. */
    static final Duration SHORTENED_LEASE = Duration.ofSeconds(30);

    private final LeaseTable leases;
    private final LeaseIndex index;
    private final ConsumerCrashTracker consumerCrashTracker;

    PushLeaseAdjuster(LeaseTable leases, LeaseIndex index, ConsumerCrashTracker consumerCrashTracker) {
        this.leases = leases;
        this.index = index;
        this.consumerCrashTracker = consumerCrashTracker;
    }

    /**
     * Extends a push consumer's lease on a message, so that it expires {@link LeaseRenewalTerms#LEASE_DURATION} from now. This
     * also works for a message that was delivered before an offset reset, because it must block later messages with the
     * same ordering key while the consumer is processing it.
     *
     * @return false if the lease has already ended
     */
    public boolean renew(ReceiptHandle handle, String clientId, long nowMillis) {
        if (!handle.autoRenew() || !leases.owns(handle)) {
            return false;
        }
        leases.adjustForClockJump(nowMillis);
        long untilMillis = nowMillis + LeaseRenewalTerms.LEASE_DURATION.toMillis();
        Optional<UnackedRange> known = leases.find(handle.queueId(), handle.offset())
                .filter(delivery -> delivery.lease.receiptHandleNonce() == handle.nonce());
        if (known.isPresent()) {
            UnackedRange delivery = known.get();
            boolean inFlight = delivery.state == UnackedRange.State.IN_FLIGHT
                    && !delivery.lease.clientId().isEmpty();
            if (inFlight) {
                delivery.clearSignsOfLoss();
                leases.lease(delivery, delivery.lease.renewed(untilMillis));
            }
            return inFlight;
        }
        if (leases.validate(handle, nowMillis) != LeaseTable.HandleStatus.VALID) {
            return false;
        }
        // The receipt handle is valid but has no lease on record, because an earlier leader delivered the message and
        // failed before it replicated the lease. Create the lease now.
        Lease lease = new Lease(handle.attempt(), untilMillis, handle.nonce(), clientId, 0, Lease.Kind.RENEWABLE, "");
        leases.lease(leases.queue(handle.queueId()), handle.offset(), 1, lease);
        return true;
    }

    /** Returns when the lease of a message that a push consumer holds ends; 0 if none holds it. */
    public long heldUntilMillis(ReceiptHandle handle) {
        return handle.autoRenew() && leases.owns(handle)
                ? leases.find(handle.queueId(), handle.offset())
                        .filter(delivery -> !delivery.lease.clientId().isEmpty())
                        .map(delivery -> delivery.lease.visibleAtMillis())
                        .orElse(0L)
                : 0;
    }

    /**
     * Marks messages as received if they were sent to a push consumer so long ago that a lost response would have been
     * noticed. Unlike recently sent messages, they are then not redelivered early if the consumer disconnects. Call
     * this method every few seconds.
     */
    void markOldDeliveriesAsReceived() {
        long nowNanos = consumerCrashTracker.nanoTime();
        index.unexpiredRanges(known -> known.lease.isDeliveryUnconfirmed()
                        && nowNanos - known.leasedAtNanos >= LOST_DELIVERY_DETECTION_PERIOD.toNanos())
                .forEach(known -> leases.lease(known, known.lease.withDeliveryConfirmed()));
    }

    /**
     * Returns the send times of recent deliveries that may not have reached their consumers, by lease nonce (ID). These
     * times exist only in memory, so the caller must save them before it discards the lease table.
     */
    Map<Long, Long> deliveryTimesByLeaseNonce() {
        return index.unexpiredRanges(known -> known.lease.isDeliveryUnconfirmed()).stream()
                .collect(Collectors.toMap(
                        known -> known.lease.receiptHandleNonce(), known -> known.leasedAtNanos, Math::max));
    }

    /** Restores the previous lease table's {@link #deliveryTimesByLeaseNonce} after a rebuild within the same Raft term. */
    void restoreDeliveryNanos(Map<Long, Long> nanosByNonce) {
        index.unexpiredRanges(known -> known.lease.isDeliveryUnconfirmed())
                .forEach(known -> known.leasedAtNanos =
                        nanosByNonce.getOrDefault(known.lease.receiptHandleNonce(), known.leasedAtNanos));
        markOldDeliveriesAsReceived();
    }

    /**
     * Shortens the leases of the messages that were recently sent to a client, if one of its connections has ended
     * since its last poll. Those messages may have been lost, and are then redelivered sooner.
     *
     * @return whether the client has lost a connection and has unacknowledged messages
     */
    boolean shortenIfDisconnected(String clientId, long nowMillis) {
        Optional<Duration> ago = consumerCrashTracker.timeSinceDisconnect(clientId);
        if (ago.isEmpty() || !index.hasAutoRenewingLeases(clientId)) {
            return false;
        }
        leases.adjustForClockJump(nowMillis);
        index.unexpiredRanges(known -> known.lease.isDeliveryUnconfirmed()
                        && known.lease.clientId().equals(clientId))
                .forEach(known -> shorten(known, nowMillis - ago.get().toMillis()));
        return true;
    }

    /**
     * Makes messages due for early redelivery because they may never have reached the consumer. They were in the first
     * response to a receive request. The client then retried the request, and they did not fit in the second response.
     */
    public void shortenLeasesOfOmittedMessages(LeasedBatch.LeasedRange slice, long nowMillis) {
        leases.adjustForClockJump(nowMillis);
        leases.rangesStillLeased(slice).stream()
                .filter(known -> known.lease.isDeliveryUnconfirmed())
                .forEach(known -> shorten(known, nowMillis));
    }

    /** Makes the unacknowledged messages of a response due for redelivery now. */
    public void endLeasesOfStalledResponse(LeasedBatch response, long nowMillis) {
        leases.adjustForClockJump(nowMillis);
        for (LeasedBatch.LeasedRange slice : response.ranges()) {
            for (UnackedRange known : leases.rangesStillLeased(slice)) {
                if (known.lease.isDeliveryUnconfirmed() && known.lease.isInFlight(nowMillis)) {
                    known.maybeUndelivered = true;
                    leases.lease(known, known.lease.withVisibleAt(nowMillis));
                }
            }
        }
    }

    /**
     * Adjusts the message leases that this leader has inherited from earlier leaders. Leases of recently sent messages
     * are shortened, because the responses may have been lost. Renewable leases are extended, because consumers could
     * not renew them while there was no leader. Call this once per Raft term.
     *
     * @param startMillis when this leader began to serve consumers
     * @param graceEndMillis the earliest time at which a renewable lease may expire
     */
    void adjustPreviousTermLeases(long startMillis, long graceEndMillis) {
        for (UnackedRange known : index.unexpiredRanges(message -> !consumerCrashTracker.isOfThisTerm(message.lease))) {
            if (known.lease.isDeliveryUnconfirmed()) {
                shorten(known, startMillis);
            }
            if (known.lease.kind() == Lease.Kind.RENEWABLE && known.lease.visibleAtMillis() < graceEndMillis) {
                leases.lease(known, known.lease.withVisibleAt(graceEndMillis));
            }
        }
    }

    /**
     * Adjusts the inherited leases that this leader may have shortened or renewed by its own clock. Either leader may
     * have set the expiry, so each lease keeps the longer of the two remaining durations, up to its limit of 30 s.
     */
    void adjustInheritedLeasesForClockJump(long jumpMillis, long nowMillis) {
        for (UnackedRange known : index.unexpiredRanges(message -> !consumerCrashTracker.isOfThisTerm(message.lease))) {
            boolean renewable = known.lease.kind() == Lease.Kind.RENEWABLE;
            if (renewable || known.lease.isDeliveryUnconfirmed()) {
                Duration limit = renewable ? LeaseRenewalTerms.LEASE_DURATION : SHORTENED_LEASE;
                long untilMillis = known.lease.visibleAtMillis() + Math.max(0, jumpMillis);
                leases.lease(known, known.lease.withVisibleAt(Math.min(untilMillis, nowMillis + limit.toMillis())));
            }
        }
    }

    /** Extends renewable leases when a test advances the clock, as their consumers would have done meanwhile. */
    void advanceTime(Duration time) {
        index.unexpiredRanges(known -> known.lease.kind() == Lease.Kind.RENEWABLE)
                .forEach(known -> leases.lease(
                        known, known.lease.withVisibleAt(known.lease.visibleAtMillis() + time.toMillis())));
    }

    private void shorten(UnackedRange delivery, long fromMillis) {
        long untilMillis = fromMillis + SHORTENED_LEASE.toMillis();
        delivery.maybeUndelivered = true;
        if (delivery.lease.visibleAtMillis() > untilMillis) {
            leases.lease(delivery, delivery.lease.withVisibleAt(untilMillis));
        }
    }
}
