package io.argosy.raft.node;

import io.argosy.raft.LogEntry;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicReferenceArray;
import org.jspecify.annotations.Nullable;

/**
 * A ring buffer of the newest log entries. Only the event loop writes to it. Any thread can read without a lock, by
 * checking that the slot contains the requested index.
 */
final class LogTailCache {

    private static final int SLOTS = 1 << 16;

    private final AtomicReferenceArray<@Nullable LogEntry> slots = new AtomicReferenceArray<>(SLOTS);
    private final long bytesMax;
    private long firstIndex = 1;
    private long nextIndex = 1;
    private long bytes;

    LogTailCache(long bytesMax) {
        this.bytesMax = bytesMax;
    }

    /**
     * Adds consecutive entries, first dropping any cached entries at or after the index of the first new entry. Then
     * evicts the oldest entries while the cache exceeds its size limit.
     *
     * @param evictableIndex the highest index that may be evicted; later entries are not on disk yet
     */
    void add(List<LogEntry> entries, long evictableIndex) {
        if (entries.isEmpty()) {
            return;
        }
        long index = entries.get(0).index();
        if (index < nextIndex) {
            truncateFrom(index);
        }
        if (nextIndex != index || firstIndex > index) {
            clear(index);
        }
        for (LogEntry entry : entries) {
            if (nextIndex - firstIndex == SLOTS) {
                dropFirst();
            }
            slots.setRelease((int) nextIndex & (SLOTS - 1), entry);
            bytes += entry.frameBytes();
            nextIndex++;
        }
        while (bytes > bytesMax && firstIndex <= evictableIndex && firstIndex < nextIndex) {
            dropFirst();
        }
    }

    /** Evicts the entries up to the index, which must be readable from the disk. */
    void dropUpTo(long index) {
        while (firstIndex <= index && firstIndex < nextIndex) {
            dropFirst();
        }
    }

    void truncateFrom(long index) {
        while (nextIndex > index && nextIndex > firstIndex) {
            nextIndex--;
            LogEntry dropped = slots.getPlain((int) nextIndex & (SLOTS - 1));
            if (dropped != null) {
                bytes -= dropped.frameBytes();
                slots.setRelease((int) nextIndex & (SLOTS - 1), null);
            }
        }
    }

    /** Empties the cache, because a snapshot has replaced the log, which now continues after the given index. */
    void resetAfter(long index) {
        clear(index + 1);
    }

    private void clear(long index) {
        while (firstIndex < nextIndex) {
            dropFirst();
        }
        firstIndex = index;
        nextIndex = index;
    }

    private void dropFirst() {
        LogEntry dropped = slots.getPlain((int) firstIndex & (SLOTS - 1));
        if (dropped != null) {
            bytes -= dropped.frameBytes();
            slots.setRelease((int) firstIndex & (SLOTS - 1), null);
        }
        firstIndex++;
    }

    Optional<LogEntry> get(long index) {
        LogEntry entry = slots.getAcquire((int) index & (SLOTS - 1));
        return entry != null && entry.index() == index ? Optional.of(entry) : Optional.empty();
    }

    /**
     * Returns consecutive cached entries from {@code fromIndex} to at most {@code toIndex}, within the given size and
     * count limits. The first entry is included even if it exceeds the size limit.
     *
     * @return the entries, or an empty list if the first one is not cached
     */
    List<LogEntry> slice(long fromIndex, long toIndex, long runBytesMax, int countMax) {
        Optional<LogEntry> first = get(fromIndex);
        if (first.isEmpty() || fromIndex > toIndex) {
            return List.of();
        }
        List<LogEntry> run = new ArrayList<>();
        long runBytes = 0;
        LogEntry entry = first.get();
        for (long index = fromIndex; ; ) {
            run.add(entry);
            runBytes += entry.frameBytes();
            index++;
            if (index > toIndex || run.size() >= countMax) {
                return run;
            }
            LogEntry next = slots.getAcquire((int) index & (SLOTS - 1));
            if (next == null || next.index() != index || runBytes + next.frameBytes() > runBytesMax) {
                return run;
            }
            entry = next;
        }
    }
}
