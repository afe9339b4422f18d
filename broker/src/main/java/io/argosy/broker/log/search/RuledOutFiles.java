package io.argosy.broker.log.search;

import io.argosy.broker.log.HistoryFileName;
import java.util.LinkedHashSet;
import java.util.Set;

/**
 * Remembers the offloaded files whose filter has recently excluded a message ID. A search without pages starts again after each
 * download, and would never end if it needed more files than the cache holds. Thread-safe.
 */
final class RuledOutFiles {

    private static final int ENTRIES_MAX = 16_384;

    private record Entry(HistoryFileName file, String id) {}

    /** In the order of their insertion. */
    private final Set<Entry> entries = new LinkedHashSet<>();

    synchronized boolean contains(HistoryFileName file, String id) {
        return entries.contains(new Entry(file, id));
    }

    synchronized void add(HistoryFileName file, String id) {
        entries.add(new Entry(file, id));
        if (entries.size() > ENTRIES_MAX) {
            entries.remove(entries.iterator().next());
        }
    }
}
