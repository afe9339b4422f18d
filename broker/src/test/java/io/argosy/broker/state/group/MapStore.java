package io.argosy.broker.state.group;

import io.argosy.broker.state.store.StateStore;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.function.BiPredicate;

/** A store in ordered maps, where every write is durable. */
public final class MapStore implements StateStore {

    private final Map<Family, NavigableMap<byte[], byte[]>> columnFamilies = new EnumMap<>(Family.class);
    private long appliedIndex;

    public MapStore() {
        for (Family family : Family.values()) {
            columnFamilies.put(family, new ConcurrentSkipListMap<>(Arrays::compareUnsigned));
        }
    }

    NavigableMap<byte[], byte[]> rowsOf(Family family) {
        return java.util.Objects.requireNonNull(columnFamilies.get(family));
    }

    /** Everything in it as text, for comparison. */
    String dump() {
        StringBuilder text = new StringBuilder();
        columnFamilies.forEach((family, map) -> map.forEach((key, value) -> text.append(family)
                .append(Arrays.toString(key))
                .append('=')
                .append(Arrays.toString(value))
                .append('\n')));
        return text.toString();
    }

    @Override
    public Optional<byte[]> get(Family family, byte[] key) {
        return Optional.ofNullable(rowsOf(family).get(key));
    }

    @Override
    public void scan(Family family, byte[] from, byte[] to, BiPredicate<byte[], byte[]> visitor) {
        visit(rowsOf(family).subMap(from, true, to, false), visitor);
    }

    @Override
    public void scanBackwards(Family family, byte[] from, byte[] to, BiPredicate<byte[], byte[]> visitor) {
        visit(rowsOf(family).subMap(from, true, to, false).descendingMap(), visitor);
    }

    private static void visit(Map<byte[], byte[]> range, BiPredicate<byte[], byte[]> visitor) {
        for (Map.Entry<byte[], byte[]> entry : range.entrySet()) {
            if (!visitor.test(entry.getKey(), entry.getValue())) {
                return;
            }
        }
    }

    @Override
    public Batch newBatch() {
        return new MapBatch();
    }

    @Override
    public void write(Batch batch, long index) {
        ((MapBatch) batch).changes.forEach(Runnable::run);
        appliedIndex = index;
    }

    @Override
    public void flush() {}

    @Override
    public long appliedIndex() {
        return appliedIndex;
    }

    @Override
    public long durableAppliedIndex() {
        return appliedIndex;
    }

    @Override
    public long snapshot(Path directory) {
        throw new UnsupportedOperationException("nothing in these tests takes snapshots");
    }

    @Override
    public void restore(Path directory) {
        throw new UnsupportedOperationException("nothing in these tests takes snapshots");
    }

    @Override
    public void close() {}

    private final class MapBatch implements Batch {

        private final List<Runnable> changes = new ArrayList<>();

        @Override
        public void put(Family family, byte[] key, byte[] value) {
            changes.add(() -> rowsOf(family).put(key, value));
        }

        @Override
        public void delete(Family family, byte[] key) {
            changes.add(() -> rowsOf(family).remove(key));
        }

        @Override
        public void deleteRange(Family family, byte[] from, byte[] to) {
            changes.add(() -> rowsOf(family).subMap(from, true, to, false).clear());
        }

        @Override
        public void close() {}
    }
}
