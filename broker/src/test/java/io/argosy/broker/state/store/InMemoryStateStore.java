package io.argosy.broker.state.store;

import io.argosy.broker.state.feature.Feature;
import io.argosy.raft.StateMachine.NoSpaceException;
import io.argosy.raft.storage.Disk;
import io.argosy.raft.storage.FileSystemDisk;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.EnumMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.atomic.LongAdder;
import java.util.concurrent.locks.ReadWriteLock;
import java.util.concurrent.locks.ReentrantReadWriteLock;
import java.util.function.BiPredicate;

/**
 * Ordered maps in memory, for the simulator and for tests. What was written after the last {@link #flush} is lost by
 * {@link #crashAndReopen}.
 */
public final class InMemoryStateStore implements StateStore {

    private static final String SNAPSHOT_FILE = "state";

    private final Map<Family, NavigableMap<byte[], byte[]>> columnFamilies = new EnumMap<>(Family.class);

    /** Readers must see whole batches, and a batch is many changes: a lock, because a queue would make reads wait. */
    private final ReadWriteLock lock = new ReentrantReadWriteLock();

    // Since the last flush, in order: what a crash undoes by not being in `durable`.
    private final Map<Family, NavigableMap<byte[], byte[]>> flushedColumnFamilies = new EnumMap<>(Family.class);
    private final List<Change> unflushedChanges = new ArrayList<>();
    private final LongAdder visitedRows = new LongAdder();
    private final LongAdder lookups = new LongAdder();
    private final Disk disk;
    private long appliedIndex;
    private long durableAppliedIndex;
    private boolean diskFull;

    @SuppressWarnings("ArrayRecordComponent") // handed from the batch to the maps, never compared
    private record Change(Family family, byte[] key, Optional<byte[]> value, Optional<byte[]> rangeEnd) {

        void applyTo(Map<Family, NavigableMap<byte[], byte[]>> target) {
            NavigableMap<byte[], byte[]> map = InMemoryStateStore.rowsOf(target, family);
            if (rangeEnd.isPresent()) {
                if (Arrays.compareUnsigned(key, rangeEnd.get()) < 0) {
                    map.subMap(key, rangeEnd.get()).clear();
                }
            } else if (value.isPresent()) {
                map.put(key, value.get());
            } else {
                map.remove(key);
            }
        }
    }

    /** Creates the store of a new broker group that has reached the current feature level. */
    public InMemoryStateStore() {
        this(Feature.LEVEL_SUPPORTED);
    }

    /** Creates a store that starts at a feature level, without a log entry that raises it. */
    public InMemoryStateStore(int featureLevel) {
        this(new FileSystemDisk());
        setFeatureLevel(featureLevel);
    }

    /**
     * Creates an empty store, whose feature level comes from the log as in production.
     *
     * @param disk where snapshots are written to and read from
     */
    public InMemoryStateStore(Disk disk) {
        this.disk = disk;
        for (Family family : Family.values()) {
            columnFamilies.put(family, new TreeMap<>(Arrays::compareUnsigned));
            flushedColumnFamilies.put(family, new TreeMap<>(Arrays::compareUnsigned));
        }
    }

    /** Replaces the stored feature level durably. Call it before other threads use the store. */
    public void setFeatureLevel(int level) {
        Optional<byte[]> value = level == Feature.LEVEL_FIRST
                ? Optional.empty()
                : Optional.of(ByteBuffer.allocate(4).putInt(level).array());
        var change = new Change(Family.META, StateLayoutVersion.key(), value, Optional.empty());
        change.applyTo(columnFamilies);
        change.applyTo(flushedColumnFamilies);
    }

    @Override
    public Optional<byte[]> get(Family family, byte[] key) {
        lookups.increment();
        lock.readLock().lock();
        try {
            return Optional.ofNullable(rowsOf(columnFamilies, family).get(key)).map(byte[]::clone);
        } finally {
            lock.readLock().unlock();
        }
    }

    @Override
    public void scan(Family family, byte[] from, byte[] to, BiPredicate<byte[], byte[]> visitor) {
        visit(family, from, to, false, (key, value) -> {
            visitedRows.increment();
            return visitor.test(key, value);
        });
    }

    /** Returns the number of calls of {@link #get} so far. */
    public long lookupCount() {
        return lookups.sum();
    }

    /** Rows that {@link #scan} has shown so far. */
    public long visitedRows() {
        return visitedRows.sum();
    }

    @Override
    public void scanBackwards(Family family, byte[] from, byte[] to, BiPredicate<byte[], byte[]> visitor) {
        visit(family, from, to, true, visitor);
    }

    private void visit(Family family, byte[] from, byte[] to, boolean backwards, BiPredicate<byte[], byte[]> visitor) {
        if (Arrays.compareUnsigned(from, to) >= 0) {
            return;
        }
        lock.readLock().lock();
        try {
            NavigableMap<byte[], byte[]> range = rowsOf(columnFamilies, family).subMap(from, true, to, false);
            for (Map.Entry<byte[], byte[]> entry : (backwards ? range.descendingMap() : range).entrySet()) {
                if (!visitor.test(entry.getKey().clone(), entry.getValue().clone())) {
                    return;
                }
            }
        } finally {
            lock.readLock().unlock();
        }
    }

    private static NavigableMap<byte[], byte[]> rowsOf(Map<Family, NavigableMap<byte[], byte[]>> maps, Family family) {
        NavigableMap<byte[], byte[]> map = maps.get(family);
        if (map == null) {
            throw new IllegalStateException("no family " + family);
        }
        return map;
    }

    /** Returns the keys and values of a family in hexadecimal. */
    public List<String> dumpRows(Family family) {
        HexFormat hex = HexFormat.of();
        lock.readLock().lock();
        try {
            return rowsOf(columnFamilies, family).entrySet().stream()
                    .map(row -> hex.formatHex(row.getKey()) + " " + hex.formatHex(row.getValue()))
                    .toList();
        } finally {
            lock.readLock().unlock();
        }
    }

    /** From now on it is as on a disk that is full, or that has room again. */
    public void setDiskFull(boolean isFull) {
        diskFull = isFull;
    }

    private void requireSpace() {
        if (diskFull) {
            throw new NoSpaceException("no room in memory");
        }
    }

    @Override
    public Batch newBatch() {
        return new Changes();
    }

    @Override
    public void write(Batch batch, long appliedIndex) {
        requireSpace();
        List<Change> changes = ((Changes) batch).changes;
        lock.writeLock().lock();
        try {
            if (appliedIndex < this.appliedIndex) {
                throw new IllegalArgumentException("applied index " + appliedIndex + " after " + this.appliedIndex);
            }
            changes.forEach(change -> change.applyTo(columnFamilies));
            unflushedChanges.addAll(changes);
            this.appliedIndex = appliedIndex;
        } finally {
            lock.writeLock().unlock();
        }
    }

    @Override
    public void flush() {
        requireSpace();
        lock.writeLock().lock();
        try {
            unflushedChanges.forEach(change -> change.applyTo(flushedColumnFamilies));
            unflushedChanges.clear();
            durableAppliedIndex = appliedIndex;
        } finally {
            lock.writeLock().unlock();
        }
    }

    /** The store as it is found after the process died now. */
    public InMemoryStateStore crashAndReopen() {
        InMemoryStateStore found = new InMemoryStateStore(disk);
        lock.readLock().lock();
        try {
            for (Family family : Family.values()) {
                rowsOf(found.columnFamilies, family).putAll(rowsOf(flushedColumnFamilies, family));
                rowsOf(found.flushedColumnFamilies, family).putAll(rowsOf(flushedColumnFamilies, family));
            }
            found.appliedIndex = durableAppliedIndex;
            found.durableAppliedIndex = durableAppliedIndex;
            return found;
        } finally {
            lock.readLock().unlock();
        }
    }

    @Override
    public long appliedIndex() {
        lock.readLock().lock();
        try {
            return appliedIndex;
        } finally {
            lock.readLock().unlock();
        }
    }

    @Override
    public long durableAppliedIndex() {
        lock.readLock().lock();
        try {
            return durableAppliedIndex;
        } finally {
            lock.readLock().unlock();
        }
    }

    /** One file: applied index (8), then per family its keys (4) and for each length (4), key, length (4), value. */
    @Override
    public long snapshot(Path directory) throws IOException {
        lock.readLock().lock();
        try (Disk.DiskFile file = createSnapshotFile(directory)) {
            int bytes = 8;
            for (NavigableMap<byte[], byte[]> map : columnFamilies.values()) {
                bytes += 4;
                for (Map.Entry<byte[], byte[]> entry : map.entrySet()) {
                    bytes += 8 + entry.getKey().length + entry.getValue().length;
                }
            }
            ByteBuffer out = ByteBuffer.allocate(bytes).putLong(appliedIndex);
            for (Family family : Family.values()) {
                out.putInt(rowsOf(columnFamilies, family).size());
                rowsOf(columnFamilies, family)
                        .forEach((key, value) -> out.putInt(key.length)
                                .put(key)
                                .putInt(value.length)
                                .put(value));
            }
            file.write(new ByteBuffer[] {out.flip()}, 1, 0);
            file.force();
            return appliedIndex;
        } finally {
            lock.readLock().unlock();
        }
    }

    private Disk.DiskFile createSnapshotFile(Path directory) throws IOException {
        disk.createDirectories(directory);
        return disk.open(directory.resolve(SNAPSHOT_FILE), true);
    }

    @Override
    public void restore(Path directory) throws IOException {
        ByteBuffer in;
        try (Disk.DiskFile file = disk.open(directory.resolve(SNAPSHOT_FILE), false)) {
            in = ByteBuffer.allocate((int) file.sizeBytes());
            while (in.hasRemaining() && file.read(in, in.position()) >= 0) {
                // All in the condition.
            }
            in.flip();
        }
        lock.writeLock().lock();
        try {
            appliedIndex = in.getLong();
            durableAppliedIndex = appliedIndex;
            unflushedChanges.clear();
            columnFamilies.values().forEach(Map::clear);
            flushedColumnFamilies.values().forEach(Map::clear);
            for (Family family : Family.values()) {
                for (int left = in.getInt(); left > 0; left--) {
                    byte[] key = new byte[in.getInt()];
                    in.get(key);
                    byte[] value = new byte[in.getInt()];
                    in.get(value);
                    rowsOf(columnFamilies, family).put(key, value);
                    rowsOf(flushedColumnFamilies, family).put(key, value);
                }
            }
        } finally {
            lock.writeLock().unlock();
        }
    }

    @Override
    public void close() {}

    private static final class Changes implements Batch {

        private final List<Change> changes = new ArrayList<>();

        @Override
        public void put(Family family, byte[] key, byte[] value) {
            changes.add(new Change(family, key.clone(), Optional.of(value.clone()), Optional.empty()));
        }

        @Override
        public void delete(Family family, byte[] key) {
            changes.add(new Change(family, key.clone(), Optional.empty(), Optional.empty()));
        }

        @Override
        public void deleteRange(Family family, byte[] from, byte[] to) {
            changes.add(new Change(family, from.clone(), Optional.empty(), Optional.of(to.clone())));
        }

        @Override
        public void close() {
            changes.clear();
        }
    }
}
