package io.argosy.benchmarks;

import io.argosy.benchmarks.DiskWriteBenchmark.WriteMode;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** The {@code argosy bench limits} command, which measures the machine's memory, loopback and disk throughput. */
@Command(
        name = "limits",
        description = "Measures the limits of this machine: memory copies, a gRPC stream over loopback, fsyncs and disk"
                + " writes.",
        footer = "argosy bench limits --dir /var/lib/argosy")
final class BenchMachineLimitsCommand extends BaseBenchmarkCommand {

    private static final int COPY_BYTES = 64 << 20;
    private static final int SMALL_WRITE_BYTES = 4 << 10;
    private static final int BATCH_BYTES = 256 << 10;
    private static final int LARGE_WRITE_BYTES = 8 << 20;

    @Option(names = "--dir", defaultValue = ".", description = "Directory on the disk to measure (default: .)")
    private Path folder = Path.of(".");

    @Override
    public Integer call() throws Exception {
        Duration time =
                benchmarkOptions.timing().measurementDuration().dividedBy(8).plusSeconds(1);
        BenchmarkResult result = new BenchmarkResult();
        result.withMetric("memcpyGigabytesPerSecond", measureCopyRate(time) / 1e9);
        result.withMetric("loopbackMegabytesPerSecond", GrpcLoopbackBenchmark.bytesPerSecond(time) / 1e6);
        DiskWriteBenchmark.DiskResult small =
                DiskWriteBenchmark.measure(folder, SMALL_WRITE_BYTES, 1, WriteMode.WRITTEN_BEFORE, time);
        result.withMetric("fsyncsPerSecond", small.fsyncsPerSecond());
        result.withMetric("fsyncP50Micros", fsyncMicros(small, 50));
        result.withMetric("fsyncP99Micros", fsyncMicros(small, 99));
        DiskWriteBenchmark.DiskResult growing =
                DiskWriteBenchmark.measure(folder, SMALL_WRITE_BYTES, 1, WriteMode.NEW, time);
        result.withMetric("growingFsyncP50Micros", fsyncMicros(growing, 50));
        DiskWriteBenchmark.DiskResult large =
                DiskWriteBenchmark.measure(folder, LARGE_WRITE_BYTES, 1, WriteMode.WRITTEN_BEFORE, time);
        result.withMetric("diskMegabytesPerSecond", large.writerBytesPerSecond() / 1e6);
        DiskWriteBenchmark.DiskResult three =
                DiskWriteBenchmark.measure(folder, BATCH_BYTES, 3, WriteMode.WRITTEN_BEFORE, time);
        result.withMetric("threeWritersMegabytesPerSecond", three.writerBytesPerSecond() / 1e6);
        result.withMetric("threeWritersFsyncP99Micros", fsyncMicros(three, 99));
        result.withMetric(
                "growingThreeWritersMegabytesPerSecond",
                DiskWriteBenchmark.measure(folder, BATCH_BYTES, 3, WriteMode.NEW, time)
                                .writerBytesPerSecond()
                        / 1e6);
        benchmarkOptions.printAndSaveResult(Map.of(), benchmarkOptions.timing(), result);
        return 0;
    }

    private static double fsyncMicros(DiskWriteBenchmark.DiskResult figures, double percentile) {
        return figures.fsyncNanos().getValueAtPercentile(percentile) / 1e3;
    }

    /** Measures the copy rate in bytes per second between two buffers that exceed the CPU caches. */
    private static double measureCopyRate(Duration time) {
        ByteBuffer from = ByteBuffer.allocateDirect(COPY_BYTES);
        ByteBuffer to = ByteBuffer.allocateDirect(COPY_BYTES);
        long bytes = 0;
        long startNanos = System.nanoTime();
        while (System.nanoTime() - startNanos < time.toNanos()) {
            to.clear().put(from.clear());
            bytes += COPY_BYTES;
        }
        return bytes / ((System.nanoTime() - startNanos) / 1e9);
    }
}
