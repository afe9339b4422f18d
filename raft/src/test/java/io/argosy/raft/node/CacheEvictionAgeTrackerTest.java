package io.argosy.raft.node;

import static org.assertj.core.api.Assertions.assertThat;

import io.argosy.raft.EntryType;
import io.argosy.raft.LogEntry;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

class CacheEvictionAgeTrackerTest {

    private static final long INTERVAL_NANOS = CacheEvictionAgeTracker.SAMPLE_INTERVAL_NANOS;

    @Test
    void entryBecomesEvictableAfterOneToTwoSampleIntervals() {
        CacheEvictionAgeTracker recent = new CacheEvictionAgeTracker(0);

        assertThat(recent.evictableUpTo(10, INTERVAL_NANOS - 1)).isZero();
        assertThat(recent.evictableUpTo(20, INTERVAL_NANOS)).isZero();
        assertThat(recent.evictableUpTo(30, 2 * INTERVAL_NANOS - 1)).isZero();
        assertThat(recent.evictableUpTo(40, 2 * INTERVAL_NANOS)).isEqualTo(20);
        assertThat(recent.evictableUpTo(50, 3 * INTERVAL_NANOS)).isEqualTo(40);
    }

    @Test
    void tailCacheEvictsOnlyEntriesUpToTheGivenIndex() {
        LogTailCache tail = new LogTailCache(Long.MAX_VALUE);
        tail.add(entries(1, 9), 0);

        tail.dropUpTo(4);
        assertThat(tail.slice(4, 9, Long.MAX_VALUE, 100)).isEmpty();
        assertThat(tail.slice(5, 9, Long.MAX_VALUE, 100)).hasSize(5);

        tail.dropUpTo(20);
        assertThat(tail.get(9)).isEmpty();
        tail.add(entries(10, 11), 0);
        assertThat(tail.slice(10, 20, Long.MAX_VALUE, 100)).hasSize(2);
    }

    private static List<LogEntry> entries(long from, long to) {
        return LongStream.rangeClosed(from, to)
                .mapToObj(index -> LogEntry.of(index, 1, EntryType.COMMAND, ByteBuffer.allocate(10)))
                .toList();
    }
}
