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

    /** How long a consumer is observed after it gets a suspected message. Short, because crashes come quickly. */
    private static final long POISON_MESSAGE_TEST_NANOS = TimeUnit.SECONDS.toNanos(10);

    /** How long a disconnected consumer is remembered. This is longer than it takes to detect a crash. */
    private static final long RETENTION_NANOS = TimeUnit.MINUTES.toNanos(10);

    private static final class ConsumerState {
        int leaseCount;
        /**
         * An estimate of the messages being processed: at least {@link #leaseCount}. It does not fall when the
         * broker ends a lease, as on expiry or retention, because the consumer does not notice that.
         */
        int heldCount;
        /** Whether the consumer has polled this leader and has lost no connection since its latest request. */
        boolean polling;
        /** When the consumer last lost a connection. Responses sent shortly before may not have arrived. */
        Optional<Long> disconnectedNanos = Optional.empty();
        /** A consumer gets only one suspected message at a time, so that a crash identifies the cause. */
        Optional<UnackedRange> suspectedPoisonMessage = Optional.empty();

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

    /** Forgets all consumers, because earlier disconnections cannot have lost a response of the new term. */
    void startTerm(long newTerm) {
        consumers.clear();
        term = newTerm;
    }

    /** A lease of the current term expires by this replica's clock and not by an earlier leader's. */
    boolean isOfThisTerm(Lease lease) {
        return lease.receiptHandleNonce() >>> Integer.SIZE == term;
    }

    private ConsumerState consumer(String clientId) {
        return consumers.computeIfAbsent(clientId, first -> new ConsumerState());
    }

    /** @param messages negative if leases have ended */
    void addLeases(String clientId, int messages) {
        if (!clientId.isEmpty()) {
            ConsumerState consumer = consumer(clientId);
            consumer.leaseCount += messages;
            consumer.heldCount = Math.max(consumer.heldCount, consumer.leaseCount);
        }
    }

    /** Returns the number of messages that are leased to the consumer, in all topics. */
    public int leaseCount(String clientId) {
        return consumer(clientId).leaseCount;
    }

    /** Records that the consumer is known not to hold messages whose leases have just ended. */
    void onNotHeld(String clientId, int messages) {
        ConsumerState consumer = consumer(clientId);
        consumer.heldCount = Math.max(consumer.heldCount - messages, consumer.leaseCount);
    }

    public void onPolled(String clientId) {
        ConsumerState consumer = consumer(clientId);
        if (!consumer.polling) {
            // The consumer is back, possibly after a restart, so stop watching it for a crash.
            consumer.suspectedPoisonMessage = Optional.empty();
            consumer.heldCount = consumer.leaseCount;
        }
        consumer.polling = true;
    }

    /** Records that the consumer has lost a connection or has terminated. */
    public void onDisconnected(String clientId) {
        ConsumerState consumer = consumer(clientId);
        if (!isTestingSuspectedPoisonMessage(clientId)) {
            consumer.suspectedPoisonMessage = Optional.empty();
        }
        consumer.polling = false;
        consumer.disconnectedNanos = Optional.of(loop.nanoTime());
    }

    /** Empty if the consumer has lost no connection, or has polled since. */
    Optional<Duration> timeSinceDisconnect(String clientId) {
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

    /** Returns whether the consumer is still being observed for a crash after a suspected poison message. */
    public boolean isTestingSuspectedPoisonMessage(String clientId) {
        ConsumerState consumer = consumer(clientId);
        return consumer.suspectedPoisonMessage.isPresent()
                && (!consumer.polling || loop.nanoTime() - consumer.poisonProbeStartNanos < POISON_MESSAGE_TEST_NANOS);
    }

    void startPoisonMessageTest(String clientId, UnackedRange suspect) {
        ConsumerState consumer = consumer(clientId);
        consumer.suspectedPoisonMessage = Optional.of(suspect);
        consumer.poisonProbeStartNanos = loop.nanoTime();
    }

    /** Records an ack or nack, which proves that the range is no poison message. */
    void onAckOrNack(String clientId, UnackedRange range) {
        endPoisonMessageTest(clientId, range);
    }

    /** A suspect that was never sent, as during its download, must not keep the consumer from getting it. */
    void onLeaseUndone(String clientId, UnackedRange range) {
        endPoisonMessageTest(clientId, range);
    }

    private void endPoisonMessageTest(String clientId, UnackedRange range) {
        ConsumerState consumer = consumer(clientId);
        if (consumer.suspectedPoisonMessage.filter(range::equals).isPresent()) {
            consumer.suspectedPoisonMessage = Optional.empty();
        }
    }

    // ---- attempt outcomes ----

    /** Determines why a lease expired: the response was lost, or the consumer was too slow or terminated. */
    DeliveryFailureKind classifyLeaseExpiry(UnackedRange message) {
        if (message.lease.kind() == Lease.Kind.SHARE) {
            return DeliveryFailureKind.ACK_TIMEOUT; // The end of its session would have released it.
        }
        ConsumerState consumer = consumer(message.lease.clientId());
        boolean reconnected = consumer.disconnectedNanos
                .filter(nanos -> nanos - message.leasedAtNanos >= 0)
                .isPresent();
        boolean responseLost =
                message.maybeUndelivered || (consumer.polling && (message.lease.autoRenew() || reconnected));
        return responseLost
                ? DeliveryFailureKind.RESPONSE_LOST
                : consumer.polling ? DeliveryFailureKind.ACK_TIMEOUT : classifyConsumerTermination(message);
    }

    /** Determines whether this unacknowledged message probably crashed its terminated consumer. */
    DeliveryFailureKind classifyConsumerTermination(UnackedRange message) {
        String clientId = message.lease.clientId();
        ConsumerState consumer = consumer(clientId);
        if (closedGracefully.test(clientId)) {
            return DeliveryFailureKind.CONSUMER_CLOSED;
        }
        if (message.reportedMissing) {
            return DeliveryFailureKind.RESPONSE_LOST;
        }
        boolean alone = consumer.heldCount <= 1;
        boolean tried = isTestingSuspectedPoisonMessage(clientId)
                && consumer.suspectedPoisonMessage.filter(message::equals).isPresent();
        return alone || tried ? DeliveryFailureKind.CONSUMER_DIED : DeliveryFailureKind.CONSUMER_DIED_WITH_SEVERAL;
    }

    /** Advances the lease expiry clock, so that application tests need not wait for redeliveries. */
    public void advanceTime(Duration time) {
        clockAdvanceMillis += time.toMillis();
    }

    /** The clock for lease expiry, unaffected by changes of the wall clock. */
    long monotonicMillis() {
        return TimeUnit.NANOSECONDS.toMillis(loop.nanoTime()) + clockAdvanceMillis;
    }

    long nanoTime() {
        return loop.nanoTime();
    }
}
