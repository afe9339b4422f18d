package io.argosy.broker.log.search;

import io.argosy.broker.log.MessageLog;
import io.argosy.broker.log.search.SearchIndexFiles.BloomFilterData;
import io.argosy.raft.LogEntry;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Map;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;

/**
 * Scans the log for a message search. Most ranges of the log have a Bloom filter, and a range is skipped if its filter
 * rules out a match. Not thread-safe.
 */
final class IndexedLogScanner {

    /** The initial entries per step in a range without a Bloom filter. Small, because entries may be large. */
    private static final int ENTRIES_PER_SCAN_STEP_MIN = 64;

    private static final int ENTRIES_PER_SCAN_STEP_MAX = 4096;
    private static final long TARGET_BYTES_PER_SCAN_STEP = 1 << 20;

    /** A newest-first search reads forward, buffers up to one page of matches and then reverses them. */
    private static final int BUFFERED_MATCHES_MAX = 1000;

    private static final long BUFFERED_BYTES_MAX = SearchPageBuilder.BYTES_MAX;

    /**
     * An inclusive range of log indexes to scan.
     *
     * @param indexedRange the enclosing range that has a Bloom filter; empty if these entries are not indexed
     */
    private record ScanRange(long fromIndex, long toIndex, Optional<IndexedLogRange> indexedRange) {}

    private final LogIndexer index;
    private final SequentialLogReader reader;
    private final BooleanSupplier timedOut;
    private int entriesPerScanStep = ENTRIES_PER_SCAN_STEP_MIN;

    /**
     * Creates a scanner for one search.
     *
     * @param timedOut tests whether the search has reached its limit on time or on bytes read
     */
    IndexedLogScanner(LogIndexer index, MessageLog log, Predicate<SequentialLogReader> timedOut) {
        this.index = index;
        this.reader = new SequentialLogReader(log);
        this.timedOut = () -> timedOut.test(reader);
    }

    SequentialLogReader reader() {
        return reader;
    }

    /** Returns whether the search has reached its limit on time or on bytes read. */
    boolean isLimitReached() {
        return timedOut.getAsBoolean();
    }

    /**
     * Visits the log entries in [from, to] in order, skipping each log range whose Bloom filter fails the test
     * {@code bloomFilterTest}.
     *
     * @return the index at which to resume if the search reached its time or byte limit; empty if the scan finished or
     *     the visitor stopped it
     */
    Optional<Long> visitEntries(
            long from, long to, Predicate<BloomFilterData> bloomFilterTest, Predicate<LogEntry> visitor) {
        long at = from;
        while (at <= to) {
            ScanRange span = rangeFrom(at, to);
            if (mightContain(span, bloomFilterTest) && !visit(span, span.toIndex, visitor)) {
                return Optional.empty();
            }
            at = span.toIndex + 1;
            if (at <= to && timedOut.getAsBoolean()) {
                return Optional.of(at);
            }
        }
        return Optional.empty();
    }

    /**
     * Visits the matching messages between two log positions, newest first if {@code to} is lower than {@code from}.
     *
     * @param visitor returns false to stop the search
     * @return the position at which to resume if the search reached its time or byte limit
     */
    Optional<SearchPosition> visitMessages(
            EntryMessageExtractor messages,
            SearchMatcher matcher,
            SearchPosition from,
            SearchPosition to,
            Predicate<MessageLogOccurrence> visitor) {
        return from.compareTo(to) <= 0
                ? scanForward(messages, matcher, from, to, visitor)
                : scanBackward(messages, matcher, from, to, visitor);
    }

    private Optional<SearchPosition> scanForward(
            EntryMessageExtractor messages,
            SearchMatcher matcher,
            SearchPosition from,
            SearchPosition to,
            Predicate<MessageLogOccurrence> visitor) {
        boolean[] enough = {false};
        return visitEntries(from.logIndex(), to.logIndex(), matcher::mightMatch, entry -> {
                    messages.find(entry, matcher, occurrence -> {
                        if (!enough[0]
                                && occurrence.position().compareTo(from) > 0
                                && occurrence.position().compareTo(to) < 0) {
                            enough[0] = !visitor.test(occurrence);
                        }
                    });
                    return !enough[0];
                })
                .map(SearchPosition::before);
    }

    private Optional<SearchPosition> scanBackward(
            EntryMessageExtractor messages,
            SearchMatcher matcher,
            SearchPosition from,
            SearchPosition to,
            Predicate<MessageLogOccurrence> visitor) {
        long at = from.logIndex();
        while (at >= to.logIndex()) {
            ScanRange span = rangeUpTo(at, to.logIndex());
            SearchPosition below = from;
            boolean more = mightContain(span, matcher::mightMatch);
            while (more) {
                NewestMatches newest = newestMatches(messages, matcher, span, to, below);
                while (!newest.bufferedMatches.isEmpty()) {
                    MessageLogOccurrence next = newest.bufferedMatches.removeLast();
                    below = next.position();
                    if (!visitor.test(next)) {
                        return Optional.empty();
                    }
                }
                more = newest.overflowed;
                if (more && timedOut.getAsBoolean()) {
                    return Optional.of(below);
                }
            }
            at = span.fromIndex - 1;
            if (at >= to.logIndex() && timedOut.getAsBoolean()) {
                return Optional.of(SearchPosition.after(at));
            }
        }
        return Optional.empty();
    }

    /**
     * A bounded buffer that keeps the newest matching messages of a forward scan, in log order. It always keeps at
     * least one message.
     */
    private static final class NewestMatches {
        final Deque<MessageLogOccurrence> bufferedMatches = new ArrayDeque<>();
        long bytes;
        /** Whether older matching messages were dropped because this buffer was full. */
        boolean overflowed;

        void add(MessageLogOccurrence next) {
            bufferedMatches.addLast(next);
            bytes += next.bytes().remaining();
            while (bufferedMatches.size() > BUFFERED_MATCHES_MAX
                    || (bytes > BUFFERED_BYTES_MAX && bufferedMatches.size() > 1)) {
                bytes -= bufferedMatches.removeFirst().bytes().remaining();
                overflowed = true;
            }
        }
    }

    private NewestMatches newestMatches(
            EntryMessageExtractor messages,
            SearchMatcher matcher,
            ScanRange span,
            SearchPosition after,
            SearchPosition below) {
        NewestMatches newest = new NewestMatches();
        visit(span, Math.min(span.toIndex, below.logIndex()), entry -> {
            messages.find(entry, matcher, occurrence -> {
                if (occurrence.position().compareTo(after) > 0
                        && occurrence.position().compareTo(below) < 0) {
                    newest.add(occurrence);
                }
            });
            return true;
        });
        return newest;
    }

    private boolean visit(ScanRange span, long to, Predicate<LogEntry> visitor) {
        long before = reader.bytes();
        boolean all = reader.visit(span.fromIndex, to, visitor);
        if (span.indexedRange.isEmpty()) {
            entriesPerScanStep = reader.bytes() - before < TARGET_BYTES_PER_SCAN_STEP
                    ? Math.min(ENTRIES_PER_SCAN_STEP_MAX, 2 * entriesPerScanStep)
                    : ENTRIES_PER_SCAN_STEP_MIN;
        }
        return all;
    }

    private ScanRange rangeFrom(long at, long last) {
        Map.Entry<Long, IndexedLogRange> part = index.files().ranges().floorEntry(at);
        if (part != null && part.getValue().toIndex() >= at) {
            return new ScanRange(at, Math.min(last, part.getValue().toIndex()), Optional.of(part.getValue()));
        }
        Long next = index.files().ranges().higherKey(at);
        long end = Math.min(last, at + entriesPerScanStep - 1);
        return new ScanRange(at, next == null ? end : Math.min(end, next - 1), Optional.empty());
    }

    private ScanRange rangeUpTo(long at, long first) {
        Map.Entry<Long, IndexedLogRange> part = index.files().ranges().floorEntry(at);
        if (part != null && part.getValue().toIndex() >= at) {
            return new ScanRange(Math.max(first, part.getKey()), at, Optional.of(part.getValue()));
        }
        long begin = Math.max(first, at - entriesPerScanStep + 1);
        return new ScanRange(
                part == null ? begin : Math.max(begin, part.getValue().toIndex() + 1), at, Optional.empty());
    }

    private boolean mightContain(ScanRange span, Predicate<BloomFilterData> bloomFilterTest) {
        return span.indexedRange
                .flatMap(index.files()::readBloomFilter)
                .map(bloomFilterTest::test)
                .orElse(true);
    }
}
