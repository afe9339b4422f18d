package io.argosy.broker.leader.leases;

import io.argosy.broker.state.group.Lease;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;

/**
 * What consumers have, of all groups and topics: a message that was alone when its consumer ended is to blame for that.
 * On the loop.
 */
public final class ConsumersAtWork {

    /** A message that ends its consumer does so soon. */
    private static final long TRIED_NANOS = TimeUnit.SECONDS.toNanos(10);

    /** Longer than it takes to see that a consumer has ended. */
    private static final long REMEMBERED_NANOS = TimeUnit.MINUTES.toNanos(10);

    private static final class Consumer {
        int messages;
        /** It has asked this leader for messages, and has not lost its connection since. */
        boolean asks;
        /** When it lost its connection last: its last answers may be lost with it. */
        Optional<Long> lostNanos = Optional.empty();
        /** So many it had when it lost its connection; 0 once it asks again. */
        int hadMessages;
        /** The one that it tries apart from others like it. */
        Optional<Delivery> tries = Optional.empty();

        long triesSinceNanos;
    }

    private final EventLoop loop;
    private final Predicate<String> saidGoodbye;
    private final Map<String, Consumer> consumers = new HashMap<>();
    private long term;
    private long passedMillis;

    /** @param saidGoodbye a consumer ended in good order: no message did that */
    ConsumersAtWork(EventLoop loop, Predicate<String> saidGoodbye) {
        this.loop = loop;
        this.saidGoodbye = saidGoodbye;
    }

    /** Begins a term as the leader. Connections that ended here before then carried none of this leader's responses. */
    void lead(long newTerm) {
        consumers.clear();
        term = newTerm;
    }

    /** This leader gave the message out, by its clock. */
    boolean isOfThisTerm(Lease lease) {
        return lease.handleNonce() >>> Integer.SIZE == term;
    }

    private Consumer consumer(String clientId) {
        return consumers.computeIfAbsent(clientId, first -> new Consumer());
    }

    void takes(String clientId) {
        if (!clientId.isEmpty()) {
            consumer(clientId).messages++;
        }
    }

    void givesBack(String clientId) {
        if (!clientId.isEmpty()) {
            consumer(clientId).messages--;
        }
    }

    /** It asks for more. */
    public void asks(String clientId) {
        Consumer consumer = consumer(clientId);
        if (!consumer.asks) {
            consumer.tries = Optional.empty(); // What it tried did not end it.
        }
        consumer.asks = true;
        consumer.hadMessages = 0;
    }

    /** It has lost its connection, or has ended. */
    public void left(String clientId) {
        Consumer consumer = consumer(clientId);
        if (!tries(clientId)) {
            consumer.tries = Optional.empty();
        }
        consumer.asks = false;
        consumer.hadMessages = Math.max(consumer.hadMessages, consumer.messages);
        consumer.lostNanos = Optional.of(loop.nanoTime());
    }

    /** Returns the time since the consumer lost a connection; empty if it has not, or has polled since. */
    Optional<Duration> disconnectedFor(String clientId) {
        return Optional.ofNullable(consumers.get(clientId))
                .filter(consumer -> !consumer.asks)
                .flatMap(consumer -> consumer.lostNanos)
                .map(nanos -> Duration.ofNanos(loop.nanoTime() - nanos));
    }

    /**
     * Call it now and then: a consumer that ended is forgotten once it has nothing any more. For a while it may only
     * seem to have nothing, because its topic is being changed.
     */
    public void forgetEnded() {
        long nowNanos = loop.nanoTime();
        consumers
                .values()
                .removeIf(consumer -> !consumer.asks
                        && consumer.messages <= 0
                        && consumer.lostNanos
                                .filter(nanos -> nowNanos - nanos < REMEMBERED_NANOS)
                                .isEmpty());
    }

    // ---- suspects

    /** It tries one that may end it, and has not had it for long. */
    public boolean tries(String clientId) {
        Consumer consumer = consumer(clientId);
        return consumer.tries.isPresent()
                && (!consumer.asks || loop.nanoTime() - consumer.triesSinceNanos < TRIED_NANOS);
    }

    void begins(String clientId, Delivery suspect) {
        Consumer consumer = consumer(clientId);
        consumer.tries = Optional.of(suspect);
        consumer.triesSinceNanos = loop.nanoTime();
    }

    /** It is done with the message, or has given it back: it lives. */
    void survived(String clientId, Delivery message) {
        Consumer consumer = consumer(clientId);
        if (consumer.tries.filter(message::equals).isPresent()) {
            consumer.tries = Optional.empty();
        }
    }

    // ---- ends

    /** Nobody acknowledged the message in its time. */
    End atItsTime(Delivery message) {
        Consumer consumer = consumer(message.lease.clientId());
        boolean reconnected = consumer.lostNanos
                .filter(nanos -> nanos - message.heardNanos >= 0)
                .isPresent();
        boolean answerLost = message.doubted || (consumer.asks && (message.lease.autoRenew() || reconnected));
        return answerLost ? End.ANSWER_LOST : consumer.asks ? End.TIME_OVER : atItsEnd(message);
    }

    /** Its consumer has ended, perhaps because of this very message. */
    End atItsEnd(Delivery message) {
        String clientId = message.lease.clientId();
        Consumer consumer = consumer(clientId);
        if (saidGoodbye.test(clientId)) {
            return End.TAKEN_BACK;
        }
        boolean alone = Math.max(consumer.hadMessages, consumer.messages) <= 1;
        boolean tried =
                tries(clientId) && consumer.tries.filter(message::equals).isPresent();
        return alone || tried ? End.CONSUMER_ENDED : End.CONSUMER_ENDED_WITH_SEVERAL;
    }

    /** For leases so much time has passed, in a test of an application. */
    public void pass(Duration time) {
        passedMillis += time.toMillis();
    }

    /** The time by which leases end. Setting a clock does not change it. */
    long steadyMillis() {
        return TimeUnit.NANOSECONDS.toMillis(loop.nanoTime()) + passedMillis;
    }

    long nanoTime() {
        return loop.nanoTime();
    }
}
