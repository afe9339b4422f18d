package io.argosy.broker.simulation;

import io.argosy.broker.state.store.InMemoryStateStore;
import io.argosy.broker.state.store.RocksStateStore;
import io.argosy.broker.state.store.StateStore;
import io.argosy.raft.sim.Violation;
import io.argosy.raft.storage.Disk;
import io.argosy.raft.storage.TestFiles;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.function.BiPredicate;
import java.util.stream.Stream;

/**
 * RocksDB and ordered maps in memory side by side: each read must find the same in both, and after each flush,
 * snapshot, restoration and crash all that they hold must be the same. RocksDB writes to real files, which survive a
 * kill of the process; what a loss of power does to them is not simulated.
 */
final class TwinStateStore implements StateStore {

    private static final long MEMORY_BYTES = 64 << 20;
    /** Marks RocksDB's files in a snapshot on the simulated disk. */
    private static final String ROCKSDB_FILE_PREFIX = "rocksdb-";

    /** RocksDB's own, among those of the family META. */
    private static final byte[] APPLIED_INDEX_KEY = "applied-index".getBytes(StandardCharsets.US_ASCII);

    private static final byte[] MIN_KEY = {};
    private static final byte[] MAX_KEY = new byte[64];

    static {
        Arrays.fill(MAX_KEY, (byte) 0xff);
    }

    private final Path directory;
    private final Disk disk;
    private final InMemoryStateStore inMemoryStore;
    private final RocksStateStore rocksDbStore;
    private int directoryCopyCount;

    /** @param directory real and of its own; what RocksDB holds there must be what the map holds */
    private TwinStateStore(Path directory, Disk disk, InMemoryStateStore inMemoryStore) {
        this.directory = directory;
        this.disk = disk;
        this.inMemoryStore = inMemoryStore;
        this.rocksDbStore = RocksStateStore.open(directory.resolve("state"), MEMORY_BYTES);
        assertStoresEqual("opening");
    }

    static TwinStateStore empty(Path directory, Disk disk) {
        return new TwinStateStore(directory, disk, new InMemoryStateStore(disk));
    }

    /** Returns both stores as a restarted process finds them. */
    TwinStateStore crashAndReopen() {
        rocksDbStore.close();
        return new TwinStateStore(directory, disk, inMemoryStore.crashAndReopen());
    }

    private static void require(boolean holds, String what) {
        if (!holds) {
            throw new Violation("E11 RocksDB and the map differ: " + what);
        }
    }

    private void assertStoresEqual(String after) {
        require(rocksDbStore.appliedIndex() == inMemoryStore.appliedIndex(), "applied index after " + after);
        require(
                rocksDbStore.durableAppliedIndex() == inMemoryStore.durableAppliedIndex(),
                "durable index after " + after);
        for (Family family : Family.values()) {
            scan(family, MIN_KEY, MAX_KEY, (key, value) -> true);
        }
    }

    @Override
    public Optional<byte[]> get(Family family, byte[] key) {
        Optional<byte[]> inMemory = inMemoryStore.get(family, key);
        Optional<byte[]> onDisk = rocksDbStore.get(family, key);
        require(Arrays.equals(inMemory.orElse(null), onDisk.orElse(null)), family + " " + Arrays.toString(key));
        return inMemory;
    }

    @FunctionalInterface
    private interface Scan {
        void scan(StateStore store, BiPredicate<byte[], byte[]> visitor);
    }

    @SuppressWarnings("ArrayRecordComponent") // compared as arrays
    private record Pair(byte[] key, byte[] value) {}

    private void scanBothStores(String what, Scan scan, BiPredicate<byte[], byte[]> visitor) {
        List<Pair> seen = new ArrayList<>();
        boolean[] stopped = new boolean[1];
        scan.scan(inMemoryStore, (key, value) -> {
            seen.add(new Pair(key.clone(), value.clone()));
            boolean on = visitor.test(key, value);
            stopped[0] |= !on;
            return on;
        });
        int[] next = new int[1];
        scan.scan(rocksDbStore, (key, value) -> {
            if (Arrays.equals(key, APPLIED_INDEX_KEY)) {
                return true;
            }
            require(next[0] < seen.size(), what + ", RocksDB has more: " + Arrays.toString(key));
            Pair pair = seen.get(next[0]++);
            require(
                    Arrays.equals(pair.key, key) && Arrays.equals(pair.value, value),
                    what + " at " + Arrays.toString(pair.key) + ", in RocksDB " + Arrays.toString(key));
            return !stopped[0] || next[0] < seen.size();
        });
        require(next[0] == seen.size(), what + ", RocksDB has less");
    }

    @Override
    public void scan(Family family, byte[] from, byte[] to, BiPredicate<byte[], byte[]> visitor) {
        scanBothStores("scan of " + family, (store, predicate) -> store.scan(family, from, to, predicate), visitor);
    }

    @Override
    public void scanBackwards(Family family, byte[] from, byte[] to, BiPredicate<byte[], byte[]> visitor) {
        scanBothStores(
                "backward scan of " + family,
                (store, predicate) -> store.scanBackwards(family, from, to, predicate),
                visitor);
    }

    @Override
    public Batch newBatch() {
        return new TwinBatch(inMemoryStore.newBatch(), rocksDbStore.newBatch());
    }

    @Override
    public void write(Batch batch, long appliedIndex) {
        TwinBatch both = (TwinBatch) batch;
        inMemoryStore.write(both.inMemoryBatch, appliedIndex);
        rocksDbStore.write(both.rocksDbBatch, appliedIndex);
    }

    @Override
    public void flush() {
        inMemoryStore.flush();
        rocksDbStore.flush();
        assertStoresEqual("a flush");
    }

    @Override
    public long appliedIndex() {
        return inMemoryStore.appliedIndex();
    }

    @Override
    public long durableAppliedIndex() {
        return inMemoryStore.durableAppliedIndex();
    }

    @Override
    public long snapshot(Path target) throws IOException {
        long index = inMemoryStore.snapshot(target);
        Path copy = directory.resolve("copy" + directoryCopyCount++);
        long onDisk = rocksDbStore.snapshot(copy);
        require(onDisk == index, "index of a snapshot");
        // A checkpoint flushes what it copies.
        inMemoryStore.flush();
        try (Stream<Path> files = Files.list(copy)) {
            for (Path file : files.sorted().toList()) {
                try (Disk.DiskFile made = disk.open(target.resolve(ROCKSDB_FILE_PREFIX + file.getFileName()), true)) {
                    made.write(new ByteBuffer[] {ByteBuffer.wrap(Files.readAllBytes(file))}, 1, 0);
                }
            }
        } finally {
            delete(copy);
        }
        assertStoresEqual("a snapshot");
        return index;
    }

    @Override
    public void restore(Path source) throws IOException {
        Path copy = directory.resolve("copy" + directoryCopyCount++);
        Files.createDirectories(copy);
        for (String name : disk.list(source)) {
            if (name.startsWith(ROCKSDB_FILE_PREFIX)) {
                Files.write(copy.resolve(name.substring(ROCKSDB_FILE_PREFIX.length())), readFile(source.resolve(name)));
            }
        }
        inMemoryStore.restore(source);
        rocksDbStore.restore(copy);
        delete(copy);
        assertStoresEqual("a restoration");
    }

    private byte[] readFile(Path path) throws IOException {
        try (Disk.DiskFile file = disk.open(path, false)) {
            ByteBuffer bytes = ByteBuffer.allocate((int) file.sizeBytes());
            while (bytes.hasRemaining() && file.read(bytes, bytes.position()) >= 0) {
                // All in the condition.
            }
            return bytes.array();
        }
    }

    static void delete(Path directory) {
        if (!Files.exists(directory)) {
            return;
        }
        try {
            TestFiles.deleteRecursively(directory);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Override
    public void close() {
        rocksDbStore.close();
    }

    private record TwinBatch(Batch inMemoryBatch, Batch rocksDbBatch) implements Batch {
        @Override
        public void put(Family family, byte[] key, byte[] value) {
            inMemoryBatch.put(family, key, value);
            rocksDbBatch.put(family, key, value);
        }

        @Override
        public void delete(Family family, byte[] key) {
            inMemoryBatch.delete(family, key);
            rocksDbBatch.delete(family, key);
        }

        @Override
        public void deleteRange(Family family, byte[] from, byte[] to) {
            inMemoryBatch.deleteRange(family, from, to);
            rocksDbBatch.deleteRange(family, from, to);
        }

        @Override
        public void close() {
            inMemoryBatch.close();
            rocksDbBatch.close();
        }
    }
}
