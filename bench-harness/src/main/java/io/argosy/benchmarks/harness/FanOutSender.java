package io.argosy.benchmarks.harness;

import io.argosy.benchmarks.Driver.Completion;
import io.argosy.benchmarks.Driver.Sender;
import io.argosy.benchmarks.InFlightSendCounter;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;

/** Sends through several producers in turn. A send completes when it is acknowledged and every consumer group has received it. */
final class FanOutSender implements Sender {
    private static final int MESSAGES_PER_TURN = 30;
    private static final Duration TIMEOUT = Duration.ofSeconds(60);

    /** @param awaited bit 0 for the acknowledgement, and bit N for consumer group N, so that duplicates do not count */
    private record Pending(AtomicInteger awaited, CompletableFuture<Boolean> outcome) {}

    private final Map<Long, Pending> pending = new ConcurrentHashMap<>();
    private final InFlightSendCounter inFlight = new InFlightSendCounter();
    private final Semaphore completions = new Semaphore(0);
    private final AtomicLong lastSequence = new AtomicLong();
    private final List<Sender> producers;
    private final int queues;
    private volatile int consumerGroups;
    private volatile int window;

    /** @param queues the number of queues to use in turn, or 0 to let the producers choose */
    FanOutSender(List<Sender> producers, int queues) {
        this.queues = queues;
        this.producers = producers;
    }

    /** Makes later sends wait for the consumer groups from 1 to {@code groups}, and limits the incomplete sends. */
    void configure(int groups, int messages) {
        consumerGroups = groups;
        window = messages;
    }

    @Override
    public void send(String topic, int queue, byte[] body, Completion completion) throws Exception {
        long sequence = lastSequence.incrementAndGet();
        // Waiting within a turn would split its batch, and batches would become ever smaller.
        while (sequence % MESSAGES_PER_TURN == 0 && pending.size() > window) {
            completions.acquire();
            completions.drainPermits();
        }
        var outcome = new CompletableFuture<Boolean>();
        pending.put(sequence, new Pending(new AtomicInteger((2 << consumerGroups) - 1), outcome));
        byte[] numbered = ByteBuffer.wrap(body.clone()).putLong(sequence).array();
        int turn = (int) (sequence / MESSAGES_PER_TURN);
        int target = queues == 0 ? queue : (turn + turn / queues) % queues;
        producers.get(turn % producers.size()).send(topic, target, numbered, (messages, failure) -> {
            if (failure == null) {
                onReceived(0, ByteBuffer.wrap(numbered));
            } else {
                outcome.completeExceptionally(failure);
            }
        });
        inFlight.begin();
        var _ = outcome.orTimeout(TIMEOUT.toSeconds(), TimeUnit.SECONDS).whenComplete((done, failure) -> {
            pending.remove(sequence);
            completions.release();
            completion.done(1, failure);
            inFlight.end();
        });
    }

    void onReceived(int consumerGroup, ByteBuffer body) {
        Pending message = pending.get(body.getLong(body.position()));
        if (message != null && message.awaited.updateAndGet(bits -> bits & ~(1 << consumerGroup)) == 0) {
            message.outcome.complete(true);
        }
    }

    @Override
    public void sendAndWait(String topic, byte[] body) throws Exception {
        producers.get(0).sendAndWait(topic, body);
    }

    @Override
    public void flush() throws Exception {
        inFlight.awaitNone(TIMEOUT.multipliedBy(2));
    }

    @Override
    public void close() {
        // The producers belong to the caller.
    }
}
