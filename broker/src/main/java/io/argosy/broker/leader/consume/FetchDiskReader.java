package io.argosy.broker.leader.consume;

import io.argosy.broker.state.queue.ConsecutiveMessageRange;
import io.argosy.broker.state.store.LogIndexLruCache;
import io.argosy.raft.LogEntry;
import io.argosy.raft.RaftNode.CorruptEntryException;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;

/**
 * Loads the log entries of one Fetch response from disk. Not thread-safe.
 *
 * <p>Each disk read overwrites the thread's read buffer. A log entry that holds messages of only one queue is sent
 * straight from that buffer. After the response has taken such an entry, it therefore cannot read from disk again. A
 * log entry that holds messages of several queues is copied into a {@linkplain #newCache cache} instead. A response
 * can collect such entries from several reads.
 */
final class FetchDiskReader {

    /**
     * The maximum number of batches that one response takes from log entries that are shared by several queues. The
     * limit bounds the disk reads per response. It also ensures that those entries fit into the cache, so that fetches
     * of the other queues find them there.
     */
    static final int MULTI_QUEUE_RANGES_MAX = 128;

    private final List<ConsecutiveMessageRange> ranges;
    private final LogIndexLruCache<LogEntry> cache;
    private final Function<long[], List<LogEntry>> log;

    private List<LogEntry> lastReadEntries = List.of();
    private int lastReadEntriesCursor;
    private boolean bufferInUse;
    private int multiQueueRangeCount;

    /**
     * @param log reads log entries by index: always the first requested entry, and as many further ones as fit into the
     *     read buffer
     */
    FetchDiskReader(
            List<ConsecutiveMessageRange> ranges,
            LogIndexLruCache<LogEntry> cache,
            Function<long[], List<LogEntry>> log) {
        this.ranges = ranges;
        this.cache = cache;
        this.log = log;
    }

    /**
     * Creates the cache of multi-queue entries, so that a consumer of many queues reads and verifies such an entry only
     * once. It takes about 8 MiB, because the leader limits these entries to 32 KiB of batches.
     */
    static LogIndexLruCache<LogEntry> newCache() {
        return new LogIndexLruCache<>(2 * MULTI_QUEUE_RANGES_MAX, entry -> 1);
    }

    /**
     * Returns the log entry that holds a run (consecutive messages of the queue), or empty if the response must end
     * before that run. The first run always has an entry.
     *
     * @param position the index of the run in the list; must increase with each call
     * @throws CorruptEntryException if the entry of the first run is corrupt
     */
    Optional<LogEntry> entryOf(int position) {
        ConsecutiveMessageRange range = ranges.get(position);
        if (!range.isMultiQueue()) {
            Optional<LogEntry> entry = load(position);
            bufferInUse = true;
            return entry;
        }
        if (++multiQueueRangeCount > MULTI_QUEUE_RANGES_MAX) {
            return Optional.empty();
        }
        return cache.get(range.logIndex()).or(() -> {
            Optional<LogEntry> copy = load(position).map(LogEntry::withUnsharedPayload);
            copy.ifPresent(entry -> cache.put(entry.index(), entry));
            return copy;
        });
    }

    private Optional<LogEntry> load(int position) {
        long logIndex = ranges.get(position).logIndex();
        for (; lastReadEntriesCursor < lastReadEntries.size(); lastReadEntriesCursor++) {
            if (lastReadEntries.get(lastReadEntriesCursor).index() == logIndex) {
                return Optional.of(lastReadEntries.get(lastReadEntriesCursor));
            }
        }
        if (bufferInUse) {
            return Optional.empty();
        }
        try {
            lastReadEntries = log.apply(remainingLogIndexesToRead(position));
        } catch (CorruptEntryException e) {
            if (position == 0) {
                throw e;
            }
            return Optional.empty(); // The next request starts at the corrupt entry, and gets the error.
        }
        lastReadEntriesCursor = 0;
        return Optional.of(lastReadEntries.get(0));
    }

    /** Returns the distinct log indexes to read from disk for the message ranges from this list position on. */
    private long[] remainingLogIndexesToRead(int position) {
        long[] indexes = new long[ranges.size() - position];
        indexes[0] = ranges.get(position).logIndex();
        int count = 1;
        int shared = multiQueueRangeCount;
        for (ConsecutiveMessageRange range : ranges.subList(position + 1, ranges.size())) {
            if (range.isMultiQueue() && ++shared > MULTI_QUEUE_RANGES_MAX) {
                break;
            }
            if (indexes[count - 1] != range.logIndex()) {
                indexes[count++] = range.logIndex();
            }
        }
        return Arrays.copyOf(indexes, count);
    }
}
