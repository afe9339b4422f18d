package io.argosy.benchmarks.harness;

import static io.argosy.benchmarks.harness.BackupBenchmark.print;

import io.argosy.benchmarks.DeadlineSleeper;
import io.argosy.benchmarks.Driver;
import io.argosy.benchmarks.LoadGenerator;
import io.argosy.benchmarks.LoadStatistics;
import io.argosy.benchmarks.SendTargetSelector;
import io.argosy.client.PullConsumer;
import java.io.Closeable;
import java.io.IOException;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.atomic.AtomicLong;
import org.HdrHistogram.Histogram;
import org.HdrHistogram.Recorder;

/**
 * Compares the latency from sending to receiving new messages while the store works and while it hangs. benchmarks/README.md describes
 * the method.
 *
 * @param durationFactor the factor by which the length of a turn is multiplied
 */
record StoreOutageBenchmark(BackupBenchmarkCluster cluster, SlowS3Server store, double durationFactor) {

    private static final String TOPIC = "tail";
    private static final int QUEUES = 4;
    private static final int BODY_BYTES = 1024;
    private static final int MESSAGES_PER_SECOND = 2000;

    /** Longer than {@code backup.interval}, so that each outage also blocks an upload. */
    private static final double TURN_SECONDS = 6;

    private static final long WAITING_READER_BUFFER_BYTES = 1 << 20;

    /** @param uncachedOffsets the topic's messages below this offset are only in the store */
    void measure(NumberedTopic offloaded, long uncachedOffsets, int rounds) throws Exception {
        var latencies = new Recorder(3);
        var receivedCount = new AtomicLong();
        var statistics = new LoadStatistics();
        try (Driver driver = cluster.primary().openDriver()) {
            driver.createTopic(TOPIC, QUEUES);
            try (Driver.Sender sender = driver.sender();
                    Closeable _ = driver.consumer(TOPIC, true, body -> {
                        latencies.recordValue(System.nanoTime() - body.getLong(body.position()));
                        receivedCount.incrementAndGet();
                    })) {
                var target = new SendTargetSelector(List.of(TOPIC), QUEUES, false);
                var timestamped = new LoadGenerator.LoadProfile(target, BODY_BYTES, MESSAGES_PER_SECOND, 1, 0, true, 0);
                LoadGenerator load = LoadGenerator.start(timestamped, List.of(sender), statistics);
                try {
                    alternate(latencies, offloaded, uncachedOffsets, rounds);
                } finally {
                    load.finish();
                }
                if (statistics.firstFailure().isPresent()) {
                    throw new IOException(
                            "a send has failed", statistics.firstFailure().get());
                }
                MeasuredCluster.await("all new messages", () -> receivedCount.get() == statistics.completedCount());
            }
        }
    }

    private void alternate(Recorder latencies, NumberedTopic offloaded, long uncachedOffsets, int rounds)
            throws Exception {
        var allAvailable = new Histogram(3);
        var allHanging = new Histogram(3);
        for (int round = 0; round <= rounds; round++) {
            Histogram available = measureTurn(latencies);
            Histogram hanging;
            store.beginOutage();
            long offset = uncachedOffsets * round / (rounds + 1);
            try (PullConsumer _ =
                    offloaded.openConsumer(NumberedTopic.ALL_QUEUES, offset, WAITING_READER_BUFFER_BYTES)) {
                hanging = measureTurn(latencies);
            }
            long blockedRequests = store.endOutage();
            print(
                    "%s, tail reads: store available %s; store hanging %s, %d blocked requests",
                    round > 0 ? "round " + round : "warm-up", describe(available), describe(hanging), blockedRequests);
            if (round > 0) {
                allAvailable.add(available);
                allHanging.add(hanging);
            }
            // The next turn must not pay for the downloads that the outage has delayed.
            MeasuredCluster.await(
                    "the delayed downloads", () -> cluster.leaderMetric("argosy_offload_awaited_files") == 0);
        }
        print("all tail reads: store available %s; store hanging %s", describe(allAvailable), describe(allHanging));
    }

    private Histogram measureTurn(Recorder latencies) {
        latencies.reset();
        DeadlineSleeper.sleepSeconds(TURN_SECONDS * durationFactor);
        return latencies.getIntervalHistogram();
    }

    private static String describe(Histogram nanos) {
        return String.format(
                Locale.ROOT,
                "p50 %.1f ms, p99 %.1f ms of %d messages",
                nanos.getValueAtPercentile(50) / 1e6,
                nanos.getValueAtPercentile(99) / 1e6,
                nanos.getTotalCount());
    }
}
