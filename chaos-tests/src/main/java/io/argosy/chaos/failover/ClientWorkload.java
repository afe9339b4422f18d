package io.argosy.chaos.failover;

import static io.argosy.chaos.failover.ClientAdapter.KEYS;

import io.argosy.chaos.PollingWaiter;
import io.argosy.chaos.failover.ClientAdapter.Ordering;
import io.argosy.chaos.failover.ClientAdapter.Sender;
import java.nio.ByteBuffer;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.LongSupplier;

/**
 * The producer and consumer of one {@link MeasuredClient}, on their own topic. A reference producer, which uses the
 * library that recovers fastest, also sends to that topic. Only its messages measure the consumer's pause, so that a
 * stalled producer neither hides nor lengthens that pause. All messages are checked for loss and order.
 */
final class ClientWorkload {

    static final long SEND_INTERVAL_MILLIS = 400;

    private static final long BURST_INTERVAL_MILLIS = 100;
    /** Makes it likely that a failure interrupts the delivery of a message group. */
    private static final long FIFO_BURST_INTERVAL_MILLIS = 10;

    private static final long RETRY_MILLIS = 100;
    private static final long SLOW_LISTENER_MILLIS = 12_000;
    private static final int BODY_BYTES = 1 + Long.BYTES;

    // The first byte of a body names its producer. It is 0 in the message that creates the topic.
    private static final byte MEASURED = 1;
    private static final byte REFERENCE = 2;

    /** The longest pauses of a period, and how many sends the application had to retry. */
    record Pauses(long producerMillis, long consumerMillis, int failedSends) {}

    /** The counts since the warm-up. */
    record Check(int delivered, int undelivered, int orderViolations) {}

    private final MeasuredClient client;
    private final SequenceTracker measured;
    private final SequenceTracker reference;
    private final AtomicInteger failedSends = new AtomicInteger();
    private final List<Thread> senders = new ArrayList<>();
    private volatile boolean burst;
    private volatile boolean stopped;

    ClientWorkload(MeasuredClient client, LongSupplier clockMillis) {
        this.client = client;
        measured = new SequenceTracker(client.isOrdered(), clockMillis);
        reference = new SequenceTracker(client.isOrdered(), clockMillis);
    }

    MeasuredClient client() {
        return client;
    }

    void connectReferenceProducer(ClientFactory factory, ClientFamily family) throws Exception {
        Ordering ordering = client.isOrdered() ? client.ordering() : Ordering.QUEUE;
        Sender sender = factory.start(family, client.topic(), ordering, true, (adapter, settings) -> {
            Sender started = adapter.producer(settings);
            started.send(0, new byte[BODY_BYTES]);
            return started;
        });
        if (!client.isSlow()) {
            senders.add(new Thread(() -> sendUntilStopped(sender, REFERENCE), "reference-" + client.topic()));
        }
    }

    void connect(ClientFactory factory) throws Exception {
        // A second consumer can receive a message whose lease or lock was released too early.
        for (int i = 0; i < (client.isSlow() ? 2 : 1); i++) {
            start(factory, (adapter, settings) -> {
                adapter.startConsumer(settings, this::onMessage);
                return adapter;
            });
        }
        Sender sender = start(factory, ClientAdapter::producer);
        senders.add(new Thread(() -> sendUntilStopped(sender, MEASURED), "send-" + client.topic()));
    }

    private <T> T start(ClientFactory factory, ClientFactory.Starter<T> starter) throws Exception {
        return factory.start(client.family(), client.topic(), client.ordering(), client.isTuned(), starter);
    }

    void startSending() {
        senders.forEach(Thread::start);
    }

    void stopSending() {
        stopped = true;
    }

    /** Sends faster, so that every queue gets a message soon after a failure. */
    void setBurst(boolean burst) {
        this.burst = burst;
    }

    private SequenceTracker tracker(byte producer) {
        return producer == MEASURED ? measured : reference;
    }

    private void sendUntilStopped(Sender sender, byte producer) {
        SequenceTracker tracker = tracker(producer);
        long burstMillis = producer == REFERENCE && client.ordering() == Ordering.MESSAGE_GROUP
                ? FIFO_BURST_INTERVAL_MILLIS
                : BURST_INTERVAL_MILLIS;
        while (!stopped) {
            if (!client.isSlow() || tracker.undelivered() < 2 * KEYS) {
                sendUntilAcknowledged(sender, producer, tracker.beginSend());
                tracker.endSend();
            }
            PollingWaiter.pause(burst ? burstMillis : SEND_INTERVAL_MILLIS);
        }
    }

    private void sendUntilAcknowledged(Sender sender, byte producer, long sequence) {
        byte[] body =
                ByteBuffer.allocate(BODY_BYTES).put(producer).putLong(sequence).array();
        while (true) {
            try {
                sender.send(SequenceTracker.keyOf(sequence), body);
                return;
            } catch (Exception e) {
                if (producer == REFERENCE || failedSends.getAndIncrement() == 0) {
                    System.err.println(
                            Instant.now() + " " + Thread.currentThread().getName() + " failed: " + e);
                }
                PollingWaiter.pause(RETRY_MILLIS);
            }
        }
    }

    private void onMessage(ByteBuffer body) {
        byte producer = body.get();
        long sequence = body.getLong();
        if (producer != 0) {
            tracker(producer).beginListener(sequence);
            if (client.isSlow()) {
                PollingWaiter.pause(SLOW_LISTENER_MILLIS);
            }
            tracker(producer).endListener(sequence);
        }
    }

    long waitMillis() {
        return Math.max(measured.waitMillis(), reference.waitMillis());
    }

    Pauses takePauses() {
        return new Pauses(
                measured.takeSendPauseMillis(), reference.takeDeliveryPauseMillis(), failedSends.getAndSet(0));
    }

    Check check() {
        return new Check(
                measured.delivered() + reference.delivered(),
                measured.undelivered() + reference.undelivered(),
                measured.orderViolations() + reference.orderViolations());
    }

    void stopWaiting() {
        measured.stopWaiting();
        reference.stopWaiting();
    }

    void forgetWarmUp() {
        measured.forgetWarmUp();
        reference.forgetWarmUp();
    }
}
