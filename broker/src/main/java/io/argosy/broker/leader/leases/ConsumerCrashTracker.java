package io.argosy.broker.leader.leases;

import io.argosy.broker.state.group.Lease;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;

/**
 * Tracks each consumer's connection state and number of in-flight messages, across all groups and topics. This decides
 * whether a failed attempt counts: a message is blamed for a consumer's crash only if the consumer held no other. Runs
 * on the event loop.
 */
public final class ConsumerCrashTracker {

    /**
     * How long a consumer is observed after it gets a suspected poison message. The period is short, because a message
     * that crashes its consumer does so quickly.
     */
    private static final long TRIED_NANOS = TimeUnit.SECONDS.toNanos(10);

    /** How long a disconnected consumer is remembered. This is longer than it takes to detect a crash. */
    private static final long REMEMBERED_NANOS = TimeUnit.MINUTES.toNanos(10);

    private static final class ConsumerState {
        int messages;
        /** Whether the consumer has polled this leader and has not lost a connection since. */
        boolean polling;
        /** The time when the consumer last lost a connection. Responses sent shortly before may not have arrived. */
        Optional<Long> lostNanos = Optional.empty();
        /** The number of messages that the consumer held when it lost its connection; 0 once it polls again. */
        int hadMessages;
        /** The suspected poison message that the consumer is processing, in isolation from other suspects. */
        Optional<UnackedMessage> trial = Optional.empty();

        long trialStartNanos;
    }

    private final EventLoop loop;
    private final Predicate<String> saidGoodbye;
    private final Map<String, ConsumerState> consumers = new HashMap<>();
    private long term;
    private long passedMillis;

    /** @param saidGoodbye tests whether a consumer closed in an orderly way, so that no message is to blame */
    ConsumerCrashTracker(EventLoop loop, Predicate<String> saidGoodbye) {
        this.loop = loop;
        this.saidGoodbye = saidGoodbye;
    }

    /**
     * Resets the tracker for a new leader term. Connections that ended earlier are irrelevant, because they carried
     * none of this leader's responses.
     */
    void startTerm(long newTerm) {
        consumers.clear();
        term = newTerm;
    }

    /** Returns whether this leader granted the lease, so that its expiry time is based on this leader's clock. */
    boolean isOfThisTerm(Lease lease) {
        return lease.handleNonce() >>> Integer.SIZE == term;
    }

    private ConsumerState consumer(String clientId) {
        return consumers.computeIfAbsent(clientId, first -> new ConsumerState());
    }

    void addLease(String clientId) {
        if (!clientId.isEmpty()) {
            consumer(clientId).messages++;
        }
    }

    void removeLease(String clientId) {
        if (!clientId.isEmpty()) {
            consumer(clientId).messages--;
        }
    }

    /** Records that the consumer polls for messages. */
    public void polled(String clientId) {
        ConsumerState consumer = consumer(clientId);
        if (!consumer.polling) {
            consumer.trial = Optional.empty(); // The consumer has survived the suspected message.
        }
        consumer.polling = true;
        consumer.hadMessages = 0;
    }

    /** Records that the consumer has lost a connection or has terminated. */
    public void left(String clientId) {
        ConsumerState consumer = consumer(clientId);
        if (!isInTrial(clientId)) {
            consumer.trial = Optional.empty();
        }
        consumer.polling = false;
        consumer.hadMessages = Math.max(consumer.hadMessages, consumer.messages);
        consumer.lostNanos = Optional.of(loop.nanoTime());
    }

    /** Returns the time since the consumer lost a connection; empty if it has not, or has polled since. */
    Optional<Duration> disconnectedFor(String clientId) {
        return Optional.ofNullable(consumers.get(clientId))
                .filter(consumer -> !consumer.polling)
                .flatMap(consumer -> consumer.lostNanos)
                .map(nanos -> Duration.ofNanos(loop.nanoTime() - nanos));
    }

    /**
     * Removes terminated consumers that hold no messages. Call it periodically. Removal is delayed, because a consumer
     * appears to hold nothing while its subscription is being reopened.
     */
    public void forgetEnded() {
        long nowNanos = loop.nanoTime();
        consumers
                .values()
                .removeIf(consumer -> !consumer.polling
                        && consumer.messages <= 0
                        && consumer.lostNanos
                                .filter(nanos -> nowNanos - nanos < REMEMBERED_NANOS)
                                .isEmpty());
    }

    // ---- suspected poison messages ----

    /**
     * Returns whether the consumer has recently received a suspected poison message, and is still being observed for a
     * crash.
     */
    public boolean isInTrial(String clientId) {
        ConsumerState consumer = consumer(clientId);
        return consumer.trial.isPresent()
                && (!consumer.polling || loop.nanoTime() - consumer.trialStartNanos < TRIED_NANOS);
    }

    void startTrial(String clientId, UnackedMessage suspect) {
        ConsumerState consumer = consumer(clientId);
        consumer.trial = Optional.of(suspect);
        consumer.trialStartNanos = loop.nanoTime();
    }

    /** Records that the consumer has acknowledged or returned the message, and thus survived it. */
    void survived(String clientId, UnackedMessage message) {
        ConsumerState consumer = consumer(clientId);
        if (consumer.trial.filter(message::equals).isPresent()) {
            consumer.trial = Optional.empty();
        }
    }

    // ---- attempt outcomes ----

    /** Classifies an attempt whose lease has expired. */
    DeliveryFailureKind onExpiry(UnackedMessage message) {
        ConsumerState consumer = consumer(message.lease.clientId());
        boolean reconnected = consumer.lostNanos
                .filter(nanos -> nanos - message.leasedNanos >= 0)
                .isPresent();
        boolean answerLost = message.maybeLost || (consumer.polling && (message.lease.autoRenew() || reconnected));
        return answerLost
                ? DeliveryFailureKind.ANSWER_LOST
                : consumer.polling ? DeliveryFailureKind.TIME_OVER : onTermination(message);
    }

    /** Classifies an attempt whose consumer has terminated, possibly because of this message. */
    DeliveryFailureKind onTermination(UnackedMessage message) {
        String clientId = message.lease.clientId();
        ConsumerState consumer = consumer(clientId);
        if (saidGoodbye.test(clientId)) {
            return DeliveryFailureKind.TAKEN_BACK;
        }
        boolean alone = Math.max(consumer.hadMessages, consumer.messages) <= 1;
        boolean tried =
                isInTrial(clientId) && consumer.trial.filter(message::equals).isPresent();
        return alone || tried ? DeliveryFailureKind.CONSUMER_ENDED : DeliveryFailureKind.CONSUMER_ENDED_WITH_SEVERAL;
    }

    /** Advances the clock by which leases expire. Used by tests of applications. */
    public void skipTime(Duration time) {
        passedMillis += time.toMillis();
    }

    /** Returns the monotonic time by which leases expire. Setting the wall clock does not change it. */
    long steadyMillis() {
        return TimeUnit.NANOSECONDS.toMillis(loop.nanoTime()) + passedMillis;
    }

    long nanoTime() {
        return loop.nanoTime();
    }
}
