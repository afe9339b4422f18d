package io.argosy.raft.node;

import static org.awaitility.Awaitility.await;

import io.argosy.raft.LogEntry;
import io.argosy.raft.ProposeResult;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.Locale;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Three replicas in this JVM over gRPC and real files: proposals per second, latency of one proposal at a time, and
 * the gap that a stopped leader leaves. Run it by hand; an argument names the folder.
 */
final class RaftBench {

    private static final Duration WARM_UP = Duration.ofSeconds(5);
    private static final Duration MEASURE_TIME = Duration.ofSeconds(10);

    private RaftBench() {}

    public static void main(String[] arguments) throws IOException, InterruptedException {
        Path base = arguments.length > 0 ? Files.createDirectories(Path.of(arguments[0])) : Path.of("target");
        Path directory = Files.createTempDirectory(base, "raft-bench");
        try (Replicas replicas = Replicas.overGrpc(directory, 3)
                .machines(NoOpStateMachine::new)
                .storage(io.argosy.raft.RaftConfig.StorageConfig.DEFAULT)
                .limits(io.argosy.raft.RaftConfig.ReplicationLimits.DEFAULT)
                .bootstrapped()) {
            measureLatency(replicas, 1024);
            measureThroughput(replicas, 1024, 4096);
            measureThroughput(replicas, 64 << 10, 256);
            measureLatency(replicas, 1024);
            for (int i = 0; i < 10; i++) {
                measureFailover(replicas);
            }
        }
    }

    private static RaftServer leader(Replicas replicas) {
        return replicas.leaderNode();
    }

    private static void measureThroughput(Replicas replicas, int payloadBytes, int inFlight)
            throws InterruptedException {
        RaftServer leader = leader(replicas);
        ByteBuffer payload = ByteBuffer.allocate(payloadBytes);
        int crc = LogEntry.crcOf(payload);
        Semaphore window = new Semaphore(inFlight);
        AtomicLong committed = new AtomicLong();
        AtomicLong rejected = new AtomicLong();
        long end = System.nanoTime() + WARM_UP.toNanos();
        long before = 0;
        long started = System.nanoTime();
        long cpuBefore = 0;
        for (int phase = 0; phase < 2; phase++) {
            before = committed.get();
            started = System.nanoTime();
            cpuBefore = cpuNanos();
            while (System.nanoTime() - end < 0) {
                window.acquire();
                if (!leader.status().isLeader()) {
                    leader = leader(replicas);
                }
                leader.propose(payload, crc, result -> {
                    (result instanceof ProposeResult.Committed ? committed : rejected).incrementAndGet();
                    window.release();
                });
            }
            end = System.nanoTime() + MEASURE_TIME.toNanos();
        }
        long count = committed.get() - before;
        double seconds = (System.nanoTime() - started) / 1e9;
        double cpu = (cpuNanos() - cpuBefore) / 1e9;
        window.acquire(inFlight);
        System.out.printf(
                Locale.ROOT,
                "throughput payload=%d inFlight=%d: %.0f proposals/s, %.1f MB/s, %.2f cores, %.2f us CPU each,"
                        + " refused=%d, term=%d%n",
                payloadBytes,
                inFlight,
                count / seconds,
                count * (double) payloadBytes / seconds / 1e6,
                cpu / seconds,
                cpu * 1e6 / count,
                rejected.get(),
                leader.status().term());
    }

    private static long cpuNanos() {
        return java.lang.management.ManagementFactory.getOperatingSystemMXBean()
                        instanceof com.sun.management.OperatingSystemMXBean os
                ? os.getProcessCpuTime()
                : 0;
    }

    private static void measureLatency(Replicas replicas, int payloadBytes) {
        RaftServer leader = leader(replicas);
        ByteBuffer payload = ByteBuffer.allocate(payloadBytes);
        long[] nanos = new long[3000];
        for (int i = -2000; i < nanos.length; i++) {
            long begin = System.nanoTime();
            Replicas.propose(leader, payload).join();
            if (i >= 0) {
                nanos[i] = System.nanoTime() - begin;
            }
        }
        Arrays.sort(nanos);
        System.out.printf(
                Locale.ROOT,
                "latency payload=%d one in flight: p50=%.0f us p99=%.0f us max=%.0f us%n",
                payloadBytes,
                nanos[nanos.length / 2] / 1e3,
                nanos[nanos.length * 99 / 100] / 1e3,
                nanos[nanos.length - 1] / 1e3);
    }

    /** Stops the leader without farewell, as far as one process allows: its transport just ends. */
    private static void measureFailover(Replicas replicas) throws IOException {
        int old = replicas.leader();
        CompletableFuture<ProposeResult> last = Replicas.propose(replicas.node(old), "before");
        last.join();
        long begin = System.nanoTime();
        replicas.isolate(old);
        await().pollInSameThread()
                .pollDelay(Duration.ZERO)
                .pollInterval(Duration.ofMillis(1))
                .until(() -> replicas.servers().stream()
                        .filter(node ->
                                node.status().isLeader() && node.status().self().value() != old)
                        .anyMatch(node -> Replicas.propose(node, "after").join() instanceof ProposeResult.Committed));
        System.out.printf(Locale.ROOT, "leader cut off: %.0f ms without a commit%n", (System.nanoTime() - begin) / 1e6);
        replicas.stop(old);
        replicas.start(old);
        await().atMost(Replicas.TIMEOUT)
                .until(() -> replicas.node(old).status().appliedIndex()
                        >= leader(replicas).status().commitIndex());
    }

    /** Applies nothing, so that the log is what is measured. */
    private static final class NoOpStateMachine implements io.argosy.raft.StateMachine {
        @Override
        public long snapshot(Path directory) {
            throw new UnsupportedOperationException("nothing to write");
        }

        @Override
        public void restore(Path directory) {
            throw new UnsupportedOperationException("nothing was written");
        }

        @Override
        public long durableAppliedIndex() {
            return 0;
        }

        @Override
        public void apply(java.util.List<LogEntry> entries) {}
    }
}
