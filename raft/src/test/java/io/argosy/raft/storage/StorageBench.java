package io.argosy.raft.storage;

import static io.argosy.raft.storage.TestStores.appendAndSync;

import io.argosy.raft.EntryType;
import io.argosy.raft.LogEntry;
import io.argosy.raft.RaftConfig;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.UUID;
import java.util.stream.Stream;

/**
 * Append and sync on a real disk, by hand: {@code StorageBench <folder> [seconds per row]}. Prints batches per second,
 * payload throughput and latency of append plus sync, with and without the keeper's zeros ahead.
 */
final class StorageBench {

    private StorageBench() {}

    public static void main(String[] args) throws IOException {
        Path root = Path.of(args[0]);
        long nanosPerRow = (args.length > 1 ? Long.parseLong(args[1]) : 3) * 1_000_000_000L;
        System.out.println("entries  bytes  keeper   batches/s     MB/s   p50 us   p99 us  max us");
        for (int[] shape : new int[][] {{1, 3900}, {64, 1024}, {1024, 1024}, {16, 65536}}) {
            for (boolean keeper : new boolean[] {false, true}) {
                measureAppends(root, shape[0], shape[1], keeper, nanosPerRow);
            }
        }
        measureOpenTime(root);
    }

    private static DiskReplicaStore open(Path directory, boolean keeper, long segmentBytes) throws IOException {
        RaftConfig.StorageConfig config = TestStores.fsyncConfig(segmentBytes);
        return keeper
                ? DiskReplicaStore.open(new FileSystemDisk(), directory, config, UUID::randomUUID)
                : DiskReplicaStore.openWithoutMaintenanceThread(
                        new FileSystemDisk(), directory, config, UUID::randomUUID);
    }

    private static List<LogEntry> batch(long from, int count, ByteBuffer payload, int crc) {
        List<LogEntry> result = new ArrayList<>(count);
        for (int i = 0; i < count; i++) {
            result.add(LogEntry.of(from + i, 1, EntryType.COMMAND, payload, crc));
        }
        return result;
    }

    private static void measureAppends(Path root, int count, int bytes, boolean keeper, long nanos) throws IOException {
        Path directory = root.resolve("bench-" + UUID.randomUUID());
        ByteBuffer payload = ByteBuffer.allocate(bytes);
        Arrays.fill(payload.array(), (byte) 7);
        int crc = LogEntry.crcOf(payload);
        List<Long> took = new ArrayList<>();
        try (DiskReplicaStore store = open(directory, keeper, 1L << 30)) {
            long start = System.nanoTime();
            long warm = start + nanos / 4;
            long end = warm + nanos;
            long now = start;
            while (now < end) {
                List<LogEntry> entries = batch(store.log().lastIndex() + 1, count, payload, crc);
                long before = System.nanoTime();
                appendAndSync(store, entries);
                now = System.nanoTime();
                if (before > warm) {
                    took.add(now - before);
                }
            }
        }
        TestFiles.deleteRecursively(directory);
        took.sort(Comparator.naturalOrder());
        double seconds = nanos / 1e9;
        System.out.printf(
                Locale.ROOT,
                "%7d %6d  %6b  %10.0f %8.1f %8d %8d %7d%n",
                count,
                bytes,
                keeper,
                took.size() / seconds,
                took.size() / seconds * count * bytes / 1e6,
                took.get(took.size() / 2) / 1000,
                took.get(took.size() * 99 / 100) / 1000,
                took.get(took.size() - 1) / 1000);
    }

    /** How long a start takes: 4 GiB in 16 segments, with and without their indexes. */
    private static void measureOpenTime(Path root) throws IOException {
        Path directory = root.resolve("bench-open");
        ByteBuffer payload = ByteBuffer.allocate(8192);
        int crc = LogEntry.crcOf(payload);
        try (DiskReplicaStore store = open(directory, false, 256L << 20)) {
            while (store.log().sizeBytes() < 4L << 30) {
                appendAndSync(store, batch(store.log().lastIndex() + 1, 128, payload, crc));
            }
        }
        printOpenTime("open 4 GiB, 16 segments with indexes", directory);
        try (Stream<Path> files = Files.list(directory)) {
            for (Path file : files.filter(f -> f.toString().endsWith(".index")).toList()) {
                Files.delete(file);
            }
        }
        printOpenTime("open 4 GiB, all indexes lost", directory);
        TestFiles.deleteRecursively(directory);
    }

    private static void printOpenTime(String what, Path directory) throws IOException {
        long before = System.nanoTime();
        try (DiskReplicaStore store = open(directory, false, 256L << 20)) {
            System.out.printf(
                    Locale.ROOT,
                    "%s: %d ms, lastIndex %d%n",
                    what,
                    (System.nanoTime() - before) / 1_000_000,
                    store.log().lastIndex());
        }
    }
}
