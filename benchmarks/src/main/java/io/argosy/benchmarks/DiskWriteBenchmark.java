package io.argosy.benchmarks;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.Callable;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import org.HdrHistogram.Histogram;

/**
 * Measures raw disk throughput with one write and one fsync per batch. By default, it imitates three replicas: three
 * concurrent writers, each with a preallocated, zero-filled segment.
 */
public final class DiskWriteBenchmark {

    static final int BATCH_BYTES_MAX = 64 << 20;

    private static final int WRITERS = 3;
    private static final long SEGMENT_BYTES = 256L << 20;
    private static final Duration RUN_DURATION = Duration.ofSeconds(8);

    private DiskWriteBenchmark() {}

    /**
     * The result of a disk measurement with concurrent writers, each of which imitates a replica.
     *
     * @param writerBytesPerSecond the throughput of the median writer, which is the rate that a majority of the writers
     *     reaches
     * @param fsyncNanos the latencies of writing and fsyncing one batch
     */
    public record DiskResult(double writerBytesPerSecond, double fsyncsPerSecond, Histogram fsyncNanos) {}

    private record Writer(long bytes, long batches, double seconds, Histogram latencyNanos) {
        double bytesPerSecond() {
            return bytes / seconds;
        }
    }

    static DiskResult measure(Path directory, int batchBytes) throws Exception {
        return measure(directory, batchBytes, WRITERS, WriteMode.WRITTEN_BEFORE, RUN_DURATION);
    }

    /** Whether the benchmark overwrites disk blocks that are already allocated, or appends new ones. */
    public enum WriteMode {
        /** Overwrites preallocated blocks, so that an fsync writes only data. */
        WRITTEN_BEFORE,
        /** Appends to a growing file, so that an fsync also writes the file's size and block map. */
        NEW
    }

    public static DiskResult measure(Path directory, int batchBytes, int writers, WriteMode place, Duration time)
            throws Exception {
        Files.createDirectories(directory);
        ExecutorService threads = Executors.newFixedThreadPool(writers);
        try {
            CountDownLatch ready = new CountDownLatch(writers);
            List<Future<Writer>> running = new ArrayList<>();
            for (int i = 0; i < writers; i++) {
                Path file = directory.resolve("disk-limit-" + i + ".tmp");
                Callable<Writer> work = () -> write(file, batchBytes, place, time, ready);
                running.add(threads.submit(work));
            }
            List<Writer> done = new ArrayList<>();
            for (Future<Writer> future : running) {
                done.add(future.get());
            }
            List<Double> rates =
                    done.stream().map(Writer::bytesPerSecond).sorted().toList();
            Histogram nanos = new Histogram(3);
            done.forEach(writer -> nanos.add(writer.latencyNanos));
            double fsyncs = done.stream()
                    .mapToDouble(writer -> writer.batches / writer.seconds)
                    .sum();
            return new DiskResult(rates.get(rates.size() / 2), fsyncs, nanos);
        } finally {
            threads.shutdownNow();
        }
    }

    private static Writer write(Path file, int batchBytes, WriteMode place, Duration time, CountDownLatch ready)
            throws IOException, InterruptedException {
        ByteBuffer batch = ByteBuffer.allocateDirect(batchBytes);
        byte[] random = new byte[batchBytes];
        new Random(1).nextBytes(random);
        batch.put(random);
        try (FileChannel channel = FileChannel.open(
                file, StandardOpenOption.CREATE, StandardOpenOption.WRITE, StandardOpenOption.TRUNCATE_EXISTING)) {
            ByteBuffer zeroes = ByteBuffer.allocateDirect(1 << 20);
            for (long at = 0; place == WriteMode.WRITTEN_BEFORE && at < SEGMENT_BYTES; at += zeroes.capacity()) {
                writeFully(channel, zeroes.clear(), at);
            }
            channel.force(true);
            ready.countDown();
            ready.await();
            Histogram nanos = new Histogram(3);
            long startNanos = System.nanoTime();
            long position = 0;
            long bytes = 0;
            while (System.nanoTime() - startNanos < time.toNanos()) {
                if (position + batchBytes > SEGMENT_BYTES) {
                    position = 0;
                    if (place == WriteMode.NEW) {
                        channel.truncate(0);
                    }
                }
                long beginNanos = System.nanoTime();
                writeFully(channel, batch.clear(), position);
                channel.force(false);
                nanos.recordValue(System.nanoTime() - beginNanos);
                position += batchBytes;
                bytes += batchBytes;
            }
            return new Writer(bytes, nanos.getTotalCount(), (System.nanoTime() - startNanos) / 1e9, nanos);
        } finally {
            Files.deleteIfExists(file);
        }
    }

    private static void writeFully(FileChannel channel, ByteBuffer bytes, long position) throws IOException {
        long at = position;
        while (bytes.hasRemaining()) {
            at += channel.write(bytes, at);
        }
    }
}
