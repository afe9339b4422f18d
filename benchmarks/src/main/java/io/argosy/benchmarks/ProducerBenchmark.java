package io.argosy.benchmarks;

import io.argosy.benchmarks.Driver.LogWrites;
import io.argosy.benchmarks.Driver.Sender;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** Benchmarks sends at maximum speed, at a fixed rate, or one message at a time. */
final class ProducerBenchmark {

    private final BenchmarkContext context;

    ProducerBenchmark(BenchmarkContext context) {
        this.context = context;
    }

    /**
     * Runs the send benchmark.
     *
     * @param producers the number of clients over which the sending threads are spread
     * @param diskDirectory a directory in which to measure raw disk throughput afterward for comparison, using as many
     *     bytes per fsync as the broker wrote during the benchmark
     */
    BenchmarkResult run(LoadGenerator.LoadProfile profile, int producers, Optional<Path> diskDirectory)
            throws Exception {
        context.createTopics(profile.target());
        LoadStatistics counters = new LoadStatistics();
        List<Sender> senders = new ArrayList<>();
        try {
            for (int i = 0; i < producers; i++) {
                senders.add(context.driver().sender());
            }
            BenchmarkContext.LoadMeasurement measured;
            Optional<LogWrites> before;
            Optional<LogWrites> after;
            LoadGenerator load = LoadGenerator.start(profile, senders, counters);
            try {
                context.warmUp();
                before = context.driver().logWriteStats();
                measured = context.measureAfterWarmUp(counters);
                after = context.driver().logWriteStats();
            } finally {
                load.stop();
            }
            load.requireAnyMessageAcknowledged();
            BenchmarkResult result = new BenchmarkResult().withMetric(measured.intervals(), profile.bodyBytes());
            if (measured.latencies().getTotalCount() > 0) {
                result.withMetric(measured.latencies());
            }
            result.withMemory(context.meter().residentMebibytes());
            counters.firstFailure().ifPresent(failure -> context.printProgress("first failure: %s", failure));
            for (Sender sender : senders) {
                sender.close();
            }
            senders.clear();
            if (before.isPresent() && after.isPresent()) {
                addDiskMetrics(result, before.get(), after.get(), diskDirectory);
            }
            return result;
        } finally {
            for (Sender sender : senders) {
                sender.close();
            }
        }
    }

    private void addDiskMetrics(BenchmarkResult result, LogWrites before, LogWrites after, Optional<Path> directory)
            throws Exception {
        double messages = after.messages() - before.messages();
        double bytes = after.bytes() - before.bytes();
        double fsyncs = after.fsyncs() - before.fsyncs();
        if (messages <= 0 || bytes <= 0) {
            return;
        }
        result.withMetric("logBytesPerMessage", bytes / messages);
        if (fsyncs <= 0) {
            return;
        }
        result.withMetric("messagesPerFsync", messages / fsyncs);
        if (directory.isPresent()) {
            int batchBytes = (int) Math.min(DiskWriteBenchmark.BATCH_BYTES_MAX, Math.max(1, bytes / fsyncs));
            context.printProgress("raw disk throughput: three writers, %,d bytes and an fsync at a time", batchBytes);
            DiskWriteBenchmark.DiskResult limit = DiskWriteBenchmark.measure(directory.get(), batchBytes);
            result.withMetric("diskLimitBatchBytes", batchBytes);
            result.withMetric("diskLimitMegabytesPerSecond", limit.writerBytesPerSecond() / 1e6);
            result.withMetric("diskLimitMessagesPerSecond", limit.writerBytesPerSecond() * messages / bytes);
        }
    }
}
