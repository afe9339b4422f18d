package io.argosy.benchmarks.harness;

import io.argosy.benchmarks.DeadlineSleeper;
import io.argosy.benchmarks.Driver;
import io.argosy.benchmarks.Driver.Completion;
import io.argosy.benchmarks.Driver.Sender;
import io.argosy.benchmarks.LoadStatistics;
import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.BooleanSupplier;

/**
 * A producer together with a consumer of its topic. At maximum speed, sends wait while the consumer lags, so that the
 * rate of deliveries is one that the system can sustain. Bodies must be timestamped, and are modified.
 */
final class ConsumingSender implements Sender {

    private static final int TIMEOUT_SECONDS = 70;

    /** The lag limits are a fraction of a second of work, for batching clients and for the others. */
    private static final int BATCHED_LAG_MAX = 50_000;

    private static final int LAG_MAX_PER_SEND_IN_FLIGHT = 4;
    private static final int SENDS_PER_LAG_CHECK = 64;

    private final DeliveryTracker tracker = new DeliveryTracker();
    private final LoadStatistics deliveries = new LoadStatistics();
    private final boolean paced;
    private final int lagMax;
    private final Sender sender;
    private final Closeable consumer;
    private volatile boolean consuming;

    ConsumingSender(Driver driver, Workload workload) throws Exception {
        paced = workload.ratePerSecond() > 0;
        lagMax = workload.inFlight() > 0 ? LAG_MAX_PER_SEND_IN_FLIGHT * workload.inFlight() : BATCHED_LAG_MAX;
        sender = driver.sender();
        consumer = driver.consumer(workload.topic(), true, this::onDelivery);
    }

    private void onDelivery(ByteBuffer body) {
        if (!tracker.onDelivery(body)) {
            consuming = true;
        } else if (paced) {
            long sendNanos = body.getLong(body.position());
            deliveries.recordCompletion(sendNanos);
        } else {
            deliveries.countCompleted(1);
        }
    }

    @Override
    public void send(String topic, int queue, byte[] body, Completion completion) throws InterruptedException {
        long sequence = tracker.assignSequence(body);
        Completion tracked = (messages, failure) -> {
            if (failure != null) {
                tracker.onSendFailure(sequence);
            }
            completion.done(messages, failure);
        };
        try {
            if (!paced && sequence % SENDS_PER_LAG_CHECK == 0) {
                await(() -> tracker.pendingCount() <= lagMax);
            }
            sender.send(topic, queue, body, tracked);
        } catch (InterruptedException e) {
            tracker.onSendFailure(sequence);
            throw e;
        } catch (Exception e) {
            tracked.done(1, e);
        }
    }

    /** Sends uncounted messages until the consumer receives one. A new consumer group may skip the first ones. */
    @Override
    public void sendAndWait(String topic, byte[] body) throws Exception {
        for (int seconds = 0; !consuming; seconds++) {
            if (seconds == TIMEOUT_SECONDS) {
                throw new TimeoutException("the consumer received nothing within " + seconds + " s");
            }
            sender.sendAndWait(topic, new byte[body.length]);
            DeadlineSleeper.sleepSeconds(1);
        }
    }

    /** Also waits for the delivery of every acknowledged send, so that a lost message fails the run. */
    @Override
    public void flush() throws Exception {
        sender.flush();
        await(() -> tracker.pendingCount() == 0);
    }

    private void await(BooleanSupplier condition) throws InterruptedException, TimeoutException {
        long startNanos = System.nanoTime();
        while (!condition.getAsBoolean()) {
            if (System.nanoTime() - startNanos > TimeUnit.SECONDS.toNanos(TIMEOUT_SECONDS)) {
                throw new TimeoutException("waited " + TIMEOUT_SECONDS + " s for the consumer; "
                        + tracker.pendingCount() + " messages are undelivered");
            }
            Thread.sleep(2);
        }
    }

    /** Returns the first deliveries. A paced load also records their latency from the scheduled send time. */
    LoadStatistics deliveries() {
        return deliveries;
    }

    double takeDuplicateCount() {
        return (double) tracker.takeDuplicateCount();
    }

    @Override
    public void close() throws IOException {
        try (sender) {
            consumer.close();
        }
    }
}
