package io.argosy.broker.state.store;

import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.function.ToIntFunction;

/** A cache by log index, bounded in bytes; the least recently used values are dropped first. Thread-safe. */
public final class LogIndexLruCache<T> {

    private final long bytesMax;
    private final ToIntFunction<T> sizeBytes;
    private final Map<Long, T> byIndex = new LinkedHashMap<>(16, 0.75f, true);
    private long bytes;

    public LogIndexLruCache(long bytesMax, ToIntFunction<T> sizeBytes) {
        this.bytesMax = bytesMax;
        this.sizeBytes = sizeBytes;
    }

    public synchronized Optional<T> get(long logIndex) {
        return Optional.ofNullable(byIndex.get(logIndex));
    }

    public synchronized void remove(long logIndex) {
        T dropped = byIndex.remove(logIndex);
        bytes -= dropped == null ? 0 : sizeBytes.applyAsInt(dropped);
    }

    public synchronized void clear() {
        byIndex.clear();
        bytes = 0;
    }

    public synchronized void put(long logIndex, T value) {
        int size = sizeBytes.applyAsInt(value);
        if (size > bytesMax || byIndex.putIfAbsent(logIndex, value) != null) {
            return;
        }
        bytes += size;
        Iterator<T> oldest = byIndex.values().iterator();
        while (bytes > bytesMax) {
            bytes -= sizeBytes.applyAsInt(oldest.next());
            oldest.remove();
        }
    }
}
