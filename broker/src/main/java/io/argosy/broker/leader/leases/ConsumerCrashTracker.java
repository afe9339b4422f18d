package io.argosy.broker.leader.leases;

import io.argosy.broker.state.group.Lease;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;

/**
 * Tracks each consumer's connection state and its number of unacknowledged messages, across all consumer groups and
 * topics. This information decides whether a failed delivery counts toward a message's attempt limit. A consumer's
 * crash counts against a message if it was the only message that the consumer was processing. Runs on the event loop.
 */
public final class ConsumerCrashTracker {

    /**
     * How long a consumer is observed after it gets a suspected poison message. The period is short, because a message
     * that crashes its consumer does so quickly.
     */
    private static final long POISON_PROBE_NANOS = TimeUnit.SECONDS.toNanos(10);

    /** How long a disconnected consumer is remembered. This is longer than it takes to detect a crash. */
    private static final long RETENTION_NANOS = TimeUnit.MINUTES.toNanos(10);

    private static final class ConsumerState {
        int leaseCount;
        /**
         * Whether the consumer has sent a receive request to this leader, and has not lost a connection since its
         * latest request.
         */
        boolean polling;
        /**
         * The time when the consumer last lost a connection. Responses that were sent shortly before that time may not
         * have arrived.
         */
        Optional<Long> disconnectedNanos = Optional.empty();
        /**
         * The number of unacknowledged messages that the consumer had when it lost its connection. Reset to 0 when it
         * polls again.
         */
        int unackedAtDisconnect;
        /**
         * The message that this consumer is processing and that is suspected of crashing consumers. A consumer gets
         * only one suspected message at a time, so that a crash identifies the cause.
         */
        Optional<UnackedMessage> poisonSuspect = Optional.empty();

        long poisonProbeStartNanos;
    }

    private final EventLoop loop;
    private final Predicate<String> closedGracefully;
    private final Map<String, ConsumerState> consumers = new HashMap<>();
    private long term;
    private long clockAdvanceMillis;

    /**
     * @param closedGracefully tests whether a consumer shut down cleanly, in which case none of its messages is suspected of
     *     having crashed it
     */
    ConsumerCrashTracker(EventLoop loop, Predicate<String> closedGracefully) {
        this.loop = loop;
        this.closedGracefully = closedGracefully;
    }

    /**
     * Forgets all consumers when this replica becomes the leader in a new Raft term. Earlier disconnections do not
     * matter, because they cannot have lost any response of the new term.
     */
    void startTerm(long newTerm) {
        consumers.clear();
        term = newTerm;
    }

    /**
     * Returns whether the lease was granted in the current Raft term. If so, its expiry time is based on this replica's
     * clock and not on an earlier leader's.
     */
    boolean isOfThisTerm(Lease lease) {
        return lease.receiptHandleNonce() >>> Integer.SIZE == term;
    }

    private ConsumerState consumer(String clientId) {
        return consumers.computeIfAbsent(clientId, first -> new ConsumerState());
    }

    void addLease(String clientId) {
        if (!clientId.isEmpty()) {
            consumer(clientId).leaseCount++;
        }
    }

    void removeLease(String clientId) {
        if (!clientId.isEmpty()) {
            consumer(clientId).leaseCount--;
        }
    }

    public void onPolled(String clientId) {
        ConsumerState consumer = consumer(clientId);
        if (!consumer.polling) {
            consumer.poisonSuspect = Optional.empty(); // The consumer is back, so stop watching it for a crash.
        }
        consumer.polling = true;
        consumer.unackedAtDisconnect = 0;
    }

    /** Records that the consumer has lost a connection or has terminated. */
    public void onDisconnected(String clientId) {
        ConsumerState consumer = consumer(clientId);
        if (!isInPoisonProbe(clientId)) {
            consumer.poisonSuspect = Optional.empty();
        }
        consumer.polling = false;
        consumer.unackedAtDisconnect = Math.max(consumer.unackedAtDisconnect, consumer.leaseCount);
        consumer.disconnectedNanos = Optional.of(loop.nanoTime());
    }

    /**
     * Returns the time since the consumer lost a connection. Returns empty if it has lost none, or if it has polled for
     * messages since.
     */
    Optional<Duration> disconnectedFor(String clientId) {
        return Optional.ofNullable(consumers.get(clientId))
                .filter(consumer -> !consumer.polling)
                .flatMap(consumer -> consumer.disconnectedNanos)
                .map(nanos -> Duration.ofNanos(loop.nanoTime() - nanos));
    }

    /**
     * Forgets consumers that disconnected a while ago and have no unacknowledged messages. Call it periodically. A
     * count of 0 messages alone is not enough: the count also drops to 0 briefly while a consumer group's delivery
     * state is reloaded.
     */
    public void evictDisconnected() {
        long nowNanos = loop.nanoTime();
        consumers
                .values()
                .removeIf(consumer -> !consumer.polling
                        && consumer.leaseCount <= 0
                        && consumer.disconnectedNanos
                                .filter(nanos -> nowNanos - nanos < RETENTION_NANOS)
                                .isEmpty());
    }

    // ---- suspected poison messages ----

    /**
     * Returns whether the consumer has recently received a suspected poison message, and is still being observed for a
     * crash.
     */
    public boolean isInPoisonProbe(String clientId) {
        ConsumerState consumer = consumer(clientId);
        return consumer.poisonSuspect.isPresent()
                && (!consumer.polling || loop.nanoTime() - consumer.poisonProbeStartNanos < POISON_PROBE_NANOS);
    }

    void startPoisonProbe(String clientId, UnackedMessage suspect) {
        ConsumerState consumer = consumer(clientId);
        consumer.poisonSuspect = Optional.of(suspect);
        consumer.poisonProbeStartNanos = loop.nanoTime();
    }

    /**
     * Records that the consumer has acknowledged or negatively acknowledged the message, which proves that the message
     * did not crash it.
     */
    void onResponded(String clientId, UnackedMessage message) {
        ConsumerState consumer = consumer(clientId);
        if (consumer.poisonSuspect.filter(message::equals).isPresent()) {
            consumer.poisonSuspect = Optional.empty();
        }
    }

    // ---- attempt outcomes ----

    /**
     * Determines why a delivered message was not acknowledged before its lease expired: the response was lost, the
     * consumer was too slow, or the consumer terminated.
     */
    DeliveryFailureKind classifyExpiry(UnackedMessage message) {
        ConsumerState consumer = consumer(message.lease.clientId());
        boolean reconnected = consumer.disconnectedNanos
                .filter(nanos -> nanos - message.leasedNanos >= 0)
                .isPresent();
        boolean responseLost =
                message.maybeUndelivered || (consumer.polling && (message.lease.autoRenew() || reconnected));
        return responseLost
                ? DeliveryFailureKind.RESPONSE_LOST
                : consumer.polling ? DeliveryFailureKind.ACK_TIMEOUT : classifyTermination(message);
    }

    /**
     * Classifies a failed delivery whose consumer terminated without acknowledging the message. The result says whether
     * this message probably crashed the consumer.
     */
    DeliveryFailureKind classifyTermination(UnackedMessage message) {
        String clientId = message.lease.clientId();
        ConsumerState consumer = consumer(clientId);
        if (closedGracefully.test(clientId)) {
            return DeliveryFailureKind.CONSUMER_CLOSED;
        }
        boolean alone = Math.max(consumer.unackedAtDisconnect, consumer.leaseCount) <= 1;
        boolean tried = isInPoisonProbe(clientId)
                && consumer.poisonSuspect.filter(message::equals).isPresent();
        return alone || tried ? DeliveryFailureKind.CONSUMER_DIED : DeliveryFailureKind.CONSUMER_DIED_WITH_SEVERAL;
    }

    /**
     * Moves forward the monotonic clock that is used for lease expiry, so that application tests need not wait for
     * redeliveries.
     */
    public void advanceTime(Duration time) {
        clockAdvanceMillis += time.toMillis();
    }

    /**
     * Returns the current time in milliseconds on the monotonic clock that is used for lease expiry. Changes of the
     * wall clock do not affect it.
     */
    long monotonicMillis() {
        return TimeUnit.NANOSECONDS.toMillis(loop.nanoTime()) + clockAdvanceMillis;
    }

    long nanoTime() {
        return loop.nanoTime();
    }
}
