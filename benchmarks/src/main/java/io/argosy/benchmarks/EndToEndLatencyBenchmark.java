package io.argosy.benchmarks;

import io.argosy.benchmarks.Driver.Sender;
import java.io.Closeable;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.function.Consumer;

/** Measures the time from a message's scheduled send to its arrival at a consumer in the same process. */
final class EndToEndLatencyBenchmark {

    private static final double CONSUMER_START_SECONDS_MAX = 60;

    private final BenchmarkContext context;

    EndToEndLatencyBenchmark(BenchmarkContext context) {
        this.context = context;
    }

    /**
     * Returns the body of the initial message, which is sent only to auto-create a topic. Like all other bodies, it
     * starts with a send timestamp, because a consumer may receive this message and compute its latency.
     */
    private static byte[] firstMessageBody(int bodyBytes) {
        return ByteBuffer.allocate(bodyBytes).putLong(System.nanoTime()).array();
    }

    BenchmarkResult run(LoadGenerator.LoadProfile profile) throws Exception {
        context.createTopics(profile.target());
        LoadStatistics sent = new LoadStatistics();
        LoadStatistics received = new LoadStatistics();
        Consumer<ByteBuffer> receiver = body -> received.recordCompletion(body.getLong(body.position()));
        try (Sender sender = context.driver().sender()) {
            // Send one message to each topic before the consumers start. This auto-creates the topics if the driver
            // could not create them.
            for (String topic : profile.target().topics()) {
                sender.sendAndWait(topic, firstMessageBody(profile.bodyBytes()));
            }
            Closeable consumer = context.startConsumers(profile.target(), false, receiver);
            LoadGenerator load = LoadGenerator.start(profile.withTimestamps(), List.of(sender), sent);
            try {
                // Wait for the consumers, because a consumer group can take seconds to form and that delay must not be
                // measured as latency.
                double deadline = System.nanoTime() + CONSUMER_START_SECONDS_MAX * 1e9;
                while (received.completedCount() == 0 && System.nanoTime() < deadline) {
                    DeadlineSleeper.sleepSeconds(0.1);
                }
                BenchmarkContext.LoadMeasurement measured = context.measure(received);
                BenchmarkResult result = new BenchmarkResult()
                        .withMetric(measured.intervals(), profile.bodyBytes())
                        .withMetric(measured.latencies());
                result.withMetric("failures", (double) sent.failedCount());
                sent.firstFailure().ifPresent(failure -> context.printProgress("first failure: %s", failure));
                return result.withMemory(context.meter().residentMebibytes());
            } finally {
                load.stop();
                consumer.close();
            }
        }
    }
}
