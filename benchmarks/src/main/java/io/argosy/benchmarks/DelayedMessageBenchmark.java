package io.argosy.benchmarks;

import io.argosy.client.ArgosyClient;
import io.argosy.client.ArgosyException;
import io.argosy.client.Message;
import io.argosy.client.Producer;
import io.argosy.client.PullConsumer;
import io.argosy.client.ReceivedMessage;
import io.argosy.client.SendListener;
import io.argosy.client.SendReceipt;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.BitSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.IntFunction;
import org.HdrHistogram.Histogram;

/** Measures the time from a delayed message's due time to its arrival at a consumer in the same process. */
final class DelayedMessageBenchmark {

    /**
     * A conservative estimate of how many messages can be sent per second. It is used to choose due times so late that
     * all messages are stored before the first becomes due.
     */
    private static final int ESTIMATED_SENDS_PER_SECOND = 15_000;

    private static final Duration MONTH = Duration.ofDays(30);
    private static final Duration RECEIVE_TIMEOUT = Duration.ofMinutes(2);

    /**
     * The workload of the delayed-message benchmark.
     *
     * @param rate the number of messages that become due per second
     * @param pendingCount the number of additional messages that are due in a month, as background load
     * @param halfMessageCount the number of additional transactional messages that are never committed or rolled back, as
     *     background load
     */
    record DelayWorkload(int rate, int dueSeconds, int sizeBytes, int pendingCount, int halfMessageCount) {}

    private final BenchmarkContext context;
    private final Driver.Setup setup;
    private final AtomicLong failures = new AtomicLong();

    DelayedMessageBenchmark(BenchmarkContext context, Driver.Setup setup) {
        this.context = context;
        this.setup = setup;
    }

    BenchmarkResult run(DelayWorkload workload) {
        String topic = "bench-delay-" + Long.toString(System.currentTimeMillis(), 36);
        BenchmarkResult result = new BenchmarkResult();
        try (ArgosyClient client = ArgosyDriver.client(setup).build();
                Producer producer = client.producer().build()) {
            Instant month = Instant.now().plus(MONTH);
            result.withMetric(
                    "waitingPerSecond",
                    sendAndMeasureRate(workload.pendingCount, i -> sendDelayed(producer, topic, workload, i, month)));
            result.withMetric(
                    "halfPerSecond",
                    sendAndMeasureRate(workload.halfMessageCount, i -> sendHalfMessage(producer, topic, workload, i)));
            producer.send(Message.of(topic, new byte[workload.sizeBytes])); // The first message auto-creates the topic.
            try (PullConsumer consumer = client.pullConsumer("bench-delay").build()) {
                client.queues(topic).forEach(queue -> consumer.assign(queue, consumer.endOffset(queue)));
                measure(producer, consumer, topic, workload, result);
            }
        }
        return result.withMetric("failures", (double) failures.get())
                .withMemory(context.meter().residentMebibytes());
    }

    /** Sends the given number of messages, and returns the rate in messages per second. */
    private double sendAndMeasureRate(int count, IntFunction<CompletableFuture<?>> send) {
        if (count == 0) {
            return 0;
        }
        long begun = System.nanoTime();
        CompletableFuture<?>[] under = new CompletableFuture<?>[Math.min(count, 8192)];
        for (int i = 0; i < count; i++) {
            CompletableFuture<?> before = under[i % under.length];
            if (before != null) {
                before.join();
            }
            under[i % under.length] = send.apply(i).exceptionally(failure -> {
                failed(failure);
                return null;
            });
        }
        CompletableFuture.allOf(under).join();
        double rate = count / ((System.nanoTime() - begun) / 1e9);
        context.printProgress("%,d messages stored, %,.0f/s", count, rate);
        return rate;
    }

    private void failed(Throwable failure) {
        if (failures.incrementAndGet() == 1) {
            context.printProgress("first failure: %s", failure);
        }
    }

    private static byte[] body(DelayWorkload workload, int number, Instant due) {
        return ByteBuffer.allocate(Math.max(16, workload.sizeBytes))
                .putLong(due.toEpochMilli())
                .putLong(number)
                .array();
    }

    private static CompletableFuture<?> sendDelayed(
            Producer producer, String topic, DelayWorkload workload, int number, Instant due) {
        return producer.sendAsync(Message.builder(topic, body(workload, number, due))
                .deliverAt(due)
                .build());
    }

    private static CompletableFuture<?> sendHalfMessage(
            Producer producer, String topic, DelayWorkload workload, int number) {
        return producer.sendInTransactionAsync(Message.of(topic, body(workload, number, Instant.EPOCH)));
    }

    private void measure(
            Producer producer, PullConsumer consumer, String topic, DelayWorkload workload, BenchmarkResult result) {
        int count = workload.rate * workload.dueSeconds;
        Instant first =
                Instant.now().truncatedTo(ChronoUnit.MILLIS).plusSeconds(10 + count / ESTIMATED_SENDS_PER_SECOND);
        long begun = System.nanoTime();
        SendListener told = new SendListener() {
            @Override
            public void stored(SendReceipt receipt) {}

            @Override
            public void failed(ArgosyException failure) {
                DelayedMessageBenchmark.this.failed(failure);
            }
        };
        for (int i = 0; i < count; i++) {
            Instant due = first.plusMillis(i * 1000L / workload.rate);
            producer.sendAsync(
                    Message.builder(topic, body(workload, i, due))
                            .deliverAt(due)
                            .build(),
                    told);
        }
        producer.flush();
        double rate = count / ((System.nanoTime() - begun) / 1e9);
        result.withMetric("filledPerSecond", rate);
        long leftMillis = Duration.between(Instant.now(), first).toMillis();
        context.printProgress("%,d messages stored, %,.0f/s; the first is due in %,d ms", count, rate, leftMillis);
        if (leftMillis < 0) {
            context.printProgress(
                    "filling took too long: some were due before they were stored; choose a lower --rate");
        }
        receive(consumer, count, first.plusSeconds(workload.dueSeconds).plus(RECEIVE_TIMEOUT), result);
    }

    private static void receive(PullConsumer consumer, int count, Instant until, BenchmarkResult result) {
        Histogram lateNanos = new Histogram(3);
        BitSet seen = new BitSet(count);
        long early = 0;
        long twice = 0;
        while (seen.cardinality() < count && Instant.now().isBefore(until)) {
            for (ReceivedMessage message : consumer.poll(Duration.ofSeconds(1))) {
                ByteBuffer body = message.bodyBuffer();
                long dueMillis = body.getLong(body.position());
                int number = (int) body.getLong(body.position() + 8);
                long late = Duration.between(Instant.ofEpochMilli(dueMillis), Instant.now())
                        .toNanos();
                early += late < 0 ? 1 : 0;
                twice += seen.get(number) ? 1 : 0;
                seen.set(number);
                lateNanos.recordValue(Math.max(0, late));
            }
        }
        result.withMetric(lateNanos)
                .withMetric("early", (double) early)
                .withMetric("twice", (double) twice)
                .withMetric("missing", (double) count - seen.cardinality());
    }
}
