package io.argosy.raft.core;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.argosy.raft.EntryType;
import io.argosy.raft.LogEntry;
import io.argosy.raft.ReplicaId;
import java.nio.ByteBuffer;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

class DivergenceDetectorTest {

    private static final ReplicaId LEADER = new ReplicaId(2);

    private final DivergenceDetector divergence = new DivergenceDetector();

    private static LogEntry entry(long index, long term, long value) {
        return LogEntry.of(
                index,
                term,
                EntryType.COMMAND,
                ByteBuffer.allocate(8).putLong(value).flip());
    }

    /** Hashes by last index of the windows in (appliedIndex, lastIndex]; one entry differs. */
    private static Map<Long, Long> windowHashes(long appliedIndex, long lastIndex, LogEntry different) {
        Map<Long, Long> hashes = new TreeMap<>();
        AppliedEntryHasher window = new AppliedEntryHasher(appliedIndex);
        for (long index = appliedIndex + 1; index <= lastIndex; index++) {
            if (window.add(index == different.index() ? different : entry(index, index / 700, index))) {
                hashes.put(index, window.hash());
            }
        }
        return hashes;
    }

    @Test
    void windowHashesDoNotDependOnTheStartIndex() {
        LogEntry same = entry(1, 0, 1);
        Map<Long, Long> all = windowHashes(0, 5000, same);

        assertThat(all).containsOnlyKeys(1024L, 2048L, 3072L, 4096L);
        assertThat(windowHashes(1024, 5000, same)).containsOnlyKeys(2048L, 3072L, 4096L);
        assertThat(windowHashes(1500, 5000, same)).containsOnlyKeys(3072L, 4096L);
        assertThat(all).containsAllEntriesOf(windowHashes(1500, 5000, same));
    }

    @Test
    void hashCoversTermTypeAndPayload() {
        Map<Long, Long> all = windowHashes(0, 2048, entry(1, 0, 1));

        assertThat(windowHashes(0, 2048, entry(2000, 2000 / 700, 2001)).get(2048L))
                .isNotEqualTo(all.get(2048L));
        assertThat(windowHashes(0, 2048, entry(2000, 1, 2000)).get(2048L)).isNotEqualTo(all.get(2048L));
        assertThat(windowHashes(
                                0,
                                2048,
                                LogEntry.of(
                                        2000,
                                        2,
                                        EntryType.NOOP,
                                        entry(2000, 2, 2000).payload()))
                        .get(2048L))
                .isNotEqualTo(all.get(2048L));
        assertThat(windowHashes(0, 2048, entry(2000, 2, 2001)).get(1024L)).isEqualTo(all.get(1024L));
    }

    @Test
    void gapInAppliedIndexesIsAViolation() {
        AppliedEntryHasher window = new AppliedEntryHasher(7);

        assertThatThrownBy(() -> window.add(entry(9, 1, 9))).isInstanceOf(InvariantViolation.class);
    }

    @Test
    void equalLeaderAndLocalHashesAreAcceptedInEitherArrivalOrder() {
        divergence.onLeaderHash(LEADER, 1024, 11);
        divergence.onApplied(1024, 11);
        divergence.onApplied(2048, 22);
        divergence.onLeaderHash(LEADER, 2048, 22);
        divergence.onLeaderHash(LEADER, 0, 0);

        assertThat(divergence.newestHashEndIndex()).isEqualTo(2048);
        assertThat(divergence.newestHash()).isEqualTo(22);
    }

    @Test
    void divergenceIsDetectedInEitherArrivalOrder() {
        divergence.onLeaderHash(LEADER, 1024, 11);
        assertThatThrownBy(() -> divergence.onApplied(1024, 12))
                .isInstanceOf(InvariantViolation.class)
                .hasMessageContaining("entries 1 to 1024");

        divergence.onApplied(2048, 21);
        assertThatThrownBy(() -> divergence.onLeaderHash(LEADER, 2048, 22))
                .isInstanceOf(InvariantViolation.class)
                .hasMessageContaining("at 2");
    }

    @Test
    void evictedWindowHashesAreNotCompared() {
        divergence.onApplied(1024, 11);
        for (int window = 2; window <= 65; window++) {
            divergence.onApplied(window * 1024L, window);
        }

        divergence.onLeaderHash(LEADER, 1024, 99);

        assertThat(divergence.newestHashEndIndex()).isEqualTo(65 * 1024L);
    }
}
