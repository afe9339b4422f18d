package io.argosy.raft.storage;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;

class SegmentIndexTest {

    private static final int ENTRY_BYTES = SegmentIndex.LARGE_ENTRY_BYTES;

    private static SegmentIndex indexOfEntries(int count, int entryBytes) {
        SegmentIndex index = new SegmentIndex();
        for (long i = 0; i < count; i++) {
            index.addWritten(i, i * entryBytes);
        }
        return index;
    }

    @Test
    void onlyLargeEntriesGetTheirOwnPoint() {
        assertThat(indexOfEntries(100, ENTRY_BYTES).locate(7).index()).isEqualTo(7);
        assertThat(indexOfEntries(100, ENTRY_BYTES / 2).locate(7).index()).isZero();
    }

    @Test
    void onlyTheNewestSegmentsKeepAdditionalPoints() {
        List<SegmentIndex> indexes = List.of(
                indexOfEntries(100, ENTRY_BYTES), indexOfEntries(100, ENTRY_BYTES), indexOfEntries(100, ENTRY_BYTES));

        SegmentIndex.thinOutOldest(indexes, 200);

        assertThat(indexes).map(index -> index.locate(7).index()).containsExactly(4L, 7L, 7L);
    }

    @Test
    void thinnedIndexKeepsThePositionAfterATruncation() {
        SegmentIndex index = indexOfEntries(6, ENTRY_BYTES);
        index.truncateFrom(5, 7L * ENTRY_BYTES);

        SegmentIndex.thinOutOldest(List.of(index), 0);

        assertThat(index.locate(3).index()).isZero();
        assertThat(index.locate(5).position()).isEqualTo(7L * ENTRY_BYTES);
    }
}
