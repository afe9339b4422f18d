package io.argosy.broker.state.group;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.BitSet;
import java.util.OptionalLong;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class OffsetSetTest {

    @Test
    void longRangesAndGapsUseLittleMemory() {
        OffsetSet set = new OffsetSet();

        for (long offset = 1; offset < 3_000_000; offset++) {
            set.add(offset, offset + 1);
        }
        set.add(1L << 40, (1L << 40) + 1);

        assertThat(set.size()).isEqualTo(3_000_000);
        assertThat(set.memoryBytes()).isLessThan(60_000);
        set.removeBelow(1L << 41);
        assertThat(set.memoryBytes()).isZero();
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 2, 3, 4})
    void unionAndIntersectionMatchAReferenceSet(int seed) {
        Random random = new Random(seed);
        int range = 4 * OffsetSet.OFFSETS_PER_CHUNK;
        OffsetSet set = new OffsetSet();
        BitSet expected = new BitSet();
        for (int step = 0; step < 300; step++) {
            OffsetSet other = new OffsetSet();
            BitSet otherBits = new BitSet();
            for (int left = random.nextInt(6); left > 0; left--) {
                int first = random.nextInt(range);
                int end = first + random.nextInt(random.nextBoolean() ? range : 100);
                other.add(first, end);
                otherBits.set(first, end);
            }
            BitSet shared = (BitSet) expected.clone();
            shared.and(otherBits);
            assertThat(set.countShared(other)).isEqualTo(shared.cardinality());
            int from = random.nextInt(range);
            int to = from + random.nextInt(range);
            if (random.nextBoolean()) {
                set.addAll(other);
                expected.or(otherBits);
            } else {
                set.retainWithin(from, to, other);
                expected.clear(from, to);
                expected.or(shared);
            }
            assertThat(set.size()).isEqualTo(expected.cardinality());
            assertThat(set.count(from, to)).isEqualTo(expected.get(from, to).cardinality());
            assertThat(set.endOffsetBelow(to)).isEqualTo(expected.previousSetBit(to - 1) + 1);
            assertThat(set.endOffset()).isEqualTo(expected.length());
        }
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 2, 3, 4, 5, 6, 7, 8})
    void matchesAReferenceSet(int seed) {
        Random random = new Random(seed);
        OffsetSet set = new OffsetSet();
        BitSet expected = new BitSet();
        int range = 5 * OffsetSet.OFFSETS_PER_CHUNK;
        for (int step = 0; step < 1000; step++) {
            int first = random.nextInt(range);
            int end = first + random.nextInt(random.nextInt(8) == 0 ? range : 100);
            if (random.nextInt(40) == 0) {
                set.removeBelow(first);
                expected.clear(0, first);
            } else {
                set.add(first, end);
                expected.set(first, end);
            }
            int from = random.nextInt(range);
            int to = from + random.nextInt(range);
            int next = expected.nextSetBit(from);
            assertThat(set.next(from)).isEqualTo(next < 0 ? OptionalLong.empty() : OptionalLong.of(next));
            assertThat(set.contains(from)).isEqualTo(expected.get(from));
            assertThat(set.count(from, to)).isEqualTo(expected.get(from, to).cardinality());
            assertThat(set.size()).isEqualTo(expected.cardinality());
            assertThat(set.nextMissing(from)).isEqualTo(expected.nextClearBit(from));
        }
        OffsetSet copy = new OffsetSet();
        set.bitmapChunkNumbers()
                .forEach(number -> set.bitmapChunk(number).ifPresent(words -> copy.restoreBitmapChunk(number, words)));
        assertThat(copy.size()).isEqualTo(set.size());
        assertThat(copy.count(0, Long.MAX_VALUE)).isEqualTo(set.size());
    }
}
