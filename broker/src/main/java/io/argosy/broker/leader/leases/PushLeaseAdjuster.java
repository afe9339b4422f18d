package io.argosy.broker.leader.leases;

import io.argosy.broker.state.group.Lease;
import io.argosy.wire.protocol.LeaseRenewalTerms;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;

/**
 * Extends and shortens the leases that push consumers of one consumer group hold in one topic (docs/adr/0027).
 *
 * <p>A lease expires unless its consumer renews it by receipt handle. Polls and open connections do not extend it,
 * because they do not show whether the consumer is still working on the message or never received it.
 *
 * <p>Some consumers cannot renew. To redeliver their lost messages sooner, a lease counts as unconfirmed until it is
 * renewed or is {@link #UNCONFIRMED} old. When a connection of its consumer ends or the leader changes, an unconfirmed
 * lease is cut to {@link #SHORTENED}. A loss that this rule misses is still recovered at the acknowledgement timeout.
 *
 * <p>All methods run on the event loop.
 */
public final class PushLeaseAdjuster {

    /**
     * How long a new lease stays unconfirmed, meaning that its response may still turn out to be lost. A dead
     * connection is detected within this time: it is pinged once a minute and has 20 s to respond.
     */
    static final Duration UNCONFIRMED = Duration.ofSeconds(90);

    /** The time that a consumer has left to acknowledge a message whose response may be lost. */
    static final Duration SHORTENED = Duration.ofSeconds(30);

    private final LeaseTable held;
    private final LeaseIndex index;
    private final ConsumerCrashTracker consumers;

    PushLeaseAdjuster(LeaseTable held, LeaseIndex index, ConsumerCrashTracker consumers) {
        this.held = held;
        this.index = index;
        this.consumers = consumers;
    }

    /**
     * Extends a lease to {@link LeaseRenewalTerms#LEASE} from now. This includes a lease from before an offset reset, which
     * must block its message group for as long as the consumer works on the message.
     *
     * @return false if the lease has ended
     */
    public boolean renew(ReceiptHandle handle, String clientId, long nowMillis) {
        if (!handle.autoRenew() || !held.owns(handle)) {
            return false;
        }
        held.followClock(nowMillis);
        long untilMillis = nowMillis + LeaseRenewalTerms.LEASE.toMillis();
        Optional<UnackedMessage> known = held.find(handle.queueId(), handle.offset())
                .filter(delivery -> delivery.lease.handleNonce() == handle.nonce());
        if (known.isPresent()) {
            UnackedMessage delivery = known.get();
            boolean inFlight = delivery.state == UnackedMessage.State.OUT
                    && !delivery.lease.clientId().isEmpty();
            if (inFlight) {
                delivery.maybeLost = false;
                held.lease(delivery, delivery.lease.renewed(untilMillis));
            }
            return inFlight;
        }
        if (held.validate(handle, nowMillis) != LeaseTable.HandleStatus.VALID) {
            return false;
        }
        // An earlier leader delivered the message and failed before the lease reached the log.
        Lease lease = new Lease(handle.attempt(), untilMillis, handle.nonce(), clientId, 0, Lease.Kind.RENEWABLE, "");
        held.lease(held.queue(handle.queueId()), handle.offset(), 1, lease);
        return true;
    }

    /**
     * Marks leases as confirmed once they are so old that a lost response would have been noticed. Call it every few
     * seconds.
     */
    void confirmOld() {
        long nowNanos = consumers.nanoTime();
        index.unexpired(known -> known.lease.isUnconfirmed() && nowNanos - known.leasedNanos >= UNCONFIRMED.toNanos())
                .forEach(known -> held.lease(known, known.lease.confirmed()));
    }

    /** Returns the delivery time of each unconfirmed lease by its nonce. The log does not store these times. */
    Map<Long, Long> deliveryNanos() {
        return index.unexpired(known -> known.lease.isUnconfirmed()).stream()
                .collect(Collectors.toMap(known -> known.lease.handleNonce(), known -> known.leasedNanos, Math::max));
    }

    /** Restores the {@link #deliveryNanos} of the same subscription, which was closed earlier in this term. */
    void restoreDeliveryNanos(Map<Long, Long> nanosByNonce) {
        index.unexpired(known -> known.lease.isUnconfirmed())
                .forEach(known ->
                        known.leasedNanos = nanosByNonce.getOrDefault(known.lease.handleNonce(), known.leasedNanos));
        confirmOld();
    }

    /**
     * Shortens the unconfirmed leases of a client, if one of its connections has ended since its last poll.
     *
     * @return whether the client has such an ended connection and holds a message
     */
    boolean shortenIfDisconnected(String clientId, long nowMillis) {
        Optional<Duration> ago = consumers.disconnectedFor(clientId);
        if (ago.isEmpty() || !index.hasAutoRenewing(clientId)) {
            return false;
        }
        held.followClock(nowMillis);
        index.unexpired(known ->
                        known.lease.isUnconfirmed() && known.lease.clientId().equals(clientId))
                .forEach(known -> shorten(known, nowMillis - ago.get().toMillis()));
        return true;
    }

    /** Shortens the leases of messages that did not fit into the response to a retried request. */
    public void leftOut(LeasedBatch.LeasedRange slice, long nowMillis) {
        held.followClock(nowMillis);
        held.of(slice).stream()
                .filter(known -> known.lease.isUnconfirmed())
                .forEach(known -> shorten(known, nowMillis));
    }

    /**
     * Adjusts the leases that earlier leaders granted, because their responses may have been lost and consumers could
     * not renew while there was no leader. Call it once per term.
     *
     * @param beganMillis when this leader began to serve consumers
     * @param graceEndMillis the time until which renewable leases last at least
     */
    void takeOver(long beganMillis, long graceEndMillis) {
        for (UnackedMessage known : index.unexpired(each -> !consumers.isOfThisTerm(each.lease))) {
            if (known.lease.isUnconfirmed()) {
                shorten(known, beganMillis);
            }
            if (known.lease.kind() == Lease.Kind.RENEWABLE && known.lease.visibleAtMillis() < graceEndMillis) {
                held.lease(known, known.lease.visibleAt(graceEndMillis));
            }
        }
    }

    /**
     * Extends renewable leases when a test advances the clock, because their consumers would have renewed them during
     * that time.
     */
    void skipTime(Duration time) {
        index.unexpired(known -> known.lease.kind() == Lease.Kind.RENEWABLE)
                .forEach(known ->
                        held.lease(known, known.lease.visibleAt(known.lease.visibleAtMillis() + time.toMillis())));
    }

    private void shorten(UnackedMessage delivery, long fromMillis) {
        long untilMillis = fromMillis + SHORTENED.toMillis();
        delivery.maybeLost = true;
        if (delivery.lease.visibleAtMillis() > untilMillis) {
            held.lease(delivery, delivery.lease.visibleAt(untilMillis));
        }
    }
}
