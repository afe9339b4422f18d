package io.argosy.broker.protocol.stream;

import io.argosy.raft.LogEntry;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;

/**
 * Caches recently fetched log entries that hold batches of several queues. A consumer of many queues needs such an
 * entry once for each of its batches, and the cache saves reading it from disk and verifying it each time. Committed
 * entries never change, so nothing is invalidated. Thread-safe.
 */
final class MultiQueueEntryCache {

    /**
     * The maximum number of cached log entries. They take about 8 MiB, because the leader limits a multi-queue entry to
     * 32 KiB of batches.
     */
    static final int ENTRIES_MAX = 256;

    /** The entries by log index, least recently used first. */
    private final Map<Long, LogEntry> entries = new LinkedHashMap<>(2 * ENTRIES_MAX, 0.75f, true);

    synchronized Optional<LogEntry> get(long logIndex) {
        return Optional.ofNullable(entries.get(logIndex));
    }

    /**
     * Caches a log entry, evicting the least recently used one if the cache is full.
     *
     * @param entry an entry that owns its bytes, not a view of a reused read buffer
     */
    synchronized void put(LogEntry entry) {
        entries.put(entry.index(), entry);
        if (entries.size() > ENTRIES_MAX) {
            entries.remove(entries.keySet().iterator().next());
        }
    }
}
