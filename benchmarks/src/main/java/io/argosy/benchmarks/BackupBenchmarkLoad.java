package io.argosy.benchmarks;

import java.io.IOException;
import java.util.List;
import java.util.Optional;
import org.HdrHistogram.Histogram;

/** The load of the backup benchmark: one producer that sends random 1 KiB bodies at a fixed rate. */
final class BackupBenchmarkLoad implements AutoCloseable {

    static final String TOPIC = "backup-benchmark";
    static final int BODY_BYTES = 1024;

    private static final int QUEUES = 4;

    private final LoadStatistics statistics = new LoadStatistics();
    private final Driver driver;
    private final Driver.Sender sender;
    private Optional<LoadGenerator> generator = Optional.empty();

    /** Creates the topic and the producer, without sending yet. */
    BackupBenchmarkLoad(BackupBenchmarkCluster cluster) throws Exception {
        driver = cluster.primary().openDriver();
        driver.createTopic(TOPIC, QUEUES);
        sender = driver.sender();
    }

    BackupBenchmarkLoad start(double megabytesPerSecond) {
        generator = Optional.of(LoadGenerator.start(
                LoadGenerator.LoadProfile.paced(
                        new SendTargetSelector(List.of(TOPIC), QUEUES, false),
                        BODY_BYTES,
                        megabytesPerSecond * 1e6 / BODY_BYTES),
                List.of(sender),
                statistics));
        return this;
    }

    /** Stops sending, and waits until the messages in flight are acknowledged. The load can then be started again. */
    void finish() throws Exception {
        generator.orElseThrow().finish();
        requireNoFailure();
    }

    /** Throws if any send has failed, because the latency results would omit it. */
    long acknowledgedCount() throws IOException {
        requireNoFailure();
        return statistics.completedCount();
    }

    void requireNoFailure() throws IOException {
        if (statistics.firstFailure().isPresent()) {
            throw new IOException(
                    statistics.failedCount() + " sends have failed",
                    statistics.firstFailure().get());
        }
    }

    /** Returns the latencies since the last call, in nanoseconds. */
    Histogram takeLatencies() {
        return statistics.takeLatencies().copy();
    }

    /** Stops sending new messages, without waiting for those that are in flight. */
    void stop() {
        generator.ifPresent(LoadGenerator::stop);
    }

    @Override
    public void close() throws IOException {
        stop();
        try (driver) {
            sender.close();
        }
    }
}
