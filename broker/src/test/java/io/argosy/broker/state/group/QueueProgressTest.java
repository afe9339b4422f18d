package io.argosy.broker.state.group;

import static org.assertj.core.api.Assertions.assertThat;

import io.argosy.broker.Seeds;
import java.util.HashMap;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;

class QueueProgressTest {

    private static final Lease LEASE = new Lease(1, 1000, 7, "client", 0, false);

    @Test
    void inOrderAcksAdvanceTheBaseOffsetWithoutPerMessageState() {
        QueueProgress progress = new QueueProgress();
        progress.initStartOffset(0);

        for (long offset = 0; offset < 10_000; offset++) {
            progress.lease(offset, offset + 1, LEASE);
            progress.ack(offset, offset + 1);
        }

        assertThat(progress.baseOffset()).isEqualTo(10_000);
        assertThat(progress.nextOffset()).isEqualTo(10_000);
        assertThat(progress.leases()).isEmpty();
        assertThat(progress.acked().bitmapChunkNumbers()).hasSizeLessThanOrEqualTo(1);
    }

    @Test
    void missingAckStopsTheBaseOffsetFromAdvancing() {
        QueueProgress progress = new QueueProgress();
        progress.initStartOffset(0);
        progress.lease(0, 100, LEASE);

        progress.ack(1, 100);

        assertThat(progress.baseOffset()).isZero();
        assertThat(progress.acked().count(0, Long.MAX_VALUE)).isEqualTo(99);
        assertThat(progress.nextOffset()).isEqualTo(100);
    }

    @Test
    void openingTwiceKeepsTheFirstStartOffset() {
        QueueProgress progress = new QueueProgress();

        progress.initStartOffset(40);
        progress.initStartOffset(90);

        assertThat(progress.baseOffset()).isEqualTo(40);
    }

    @Test
    void acknowledgedMessageIsNeverLeasedAgain() {
        QueueProgress progress = new QueueProgress();
        progress.initStartOffset(0);
        progress.ack(5, 6);

        progress.lease(4, 7, LEASE);

        assertThat(progress.leases()).containsOnlyKeys(4L, 6L);
    }

    /** Stored rows are made of these ranges, and must not depend on the order of changes or on restarts. */
    @Test
    void leaseRangesJoinEqualNeighborsAndEndAtTheRequestedOffsets() {
        QueueProgress progress = new QueueProgress();
        Lease renewed = LEASE.renewed(2000);
        progress.lease(0, 300, LEASE);
        progress.lease(11, 12, renewed);
        progress.lease(10, 11, renewed);
        progress.ack(20, 21);

        assertThat(progress.leaseRanges(5, 256))
                .containsExactly(
                        new LeaseRanges.Range(5, 10, LEASE),
                        new LeaseRanges.Range(10, 12, renewed),
                        new LeaseRanges.Range(12, 20, LEASE),
                        new LeaseRanges.Range(21, 256, LEASE));
    }

    @ParameterizedTest
    @Seeds(ordinary = 2, longRun = 10)
    void agreesWithTheNaiveModelAfterEveryRandomChange(long seed) {
        Random random = new Random(seed);
        QueueProgress progress = new QueueProgress();
        ReferenceModel naive = new ReferenceModel();
        int range = seed % 2 == 0 ? 300 : 20_000;

        for (int step = 0; step < 2_000; step++) {
            long first = naive.baseOffset + random.nextInt(range);
            int count = 1 + random.nextInt(range / 10);
            switch (random.nextInt(12)) {
                case 0 -> {
                    progress.advanceBaseOffset(first);
                    naive.advanceBaseOffset(first);
                }
                case 1, 2, 3, 4 -> {
                    Lease lease = LEASE.withVisibleAt(step % 3);
                    progress.lease(first, first + count, lease);
                    naive.lease(first, first + count, lease);
                }
                case 5, 6 -> {
                    progress.ack(naive.baseOffset, naive.baseOffset + count);
                    naive.ack(naive.baseOffset, naive.baseOffset + count);
                }
                default -> {
                    progress.ack(first, first + count);
                    naive.ack(first, first + count);
                }
            }
            assertThat(progress.baseOffset()).isEqualTo(naive.baseOffset);
            assertThat(progress.nextOffset()).isEqualTo(naive.nextDeliverableOffset());
            long probe = Math.max(0, naive.baseOffset - 50) + random.nextInt(2 * range);
            assertThat(progress.isAcked(probe)).isEqualTo(naive.isAcked(probe));
            assertThat(progress.lease(probe).orElse(null)).isEqualTo(naive.leases.get(probe));
        }
        assertThat(progress.acked().count(0, Long.MAX_VALUE)).isEqualTo(naive.ackedOffsets.size());
        assertThat(progress.leases()).isEqualTo(naive.leases);
        assertThat(new QueueProgress(progress)).isEqualTo(progress);
    }

    private static final class ReferenceModel {

        private final Set<Long> ackedOffsets = new TreeSet<>();
        private final Map<Long, Lease> leases = new HashMap<>();
        private long baseOffset;

        void advanceBaseOffset(long offset) {
            if (offset > baseOffset) {
                baseOffset = offset;
                leases.keySet().removeIf(leased -> leased < offset);
                advancePastAcked();
            }
        }

        void lease(long first, long end, Lease lease) {
            for (long offset = first; offset < end; offset++) {
                if (!isAcked(offset)) {
                    leases.put(offset, lease);
                }
            }
        }

        void ack(long first, long end) {
            for (long offset = first; offset < end; offset++) {
                if (offset >= baseOffset) {
                    ackedOffsets.add(offset);
                }
                leases.remove(offset);
            }
            advancePastAcked();
        }

        boolean isAcked(long offset) {
            return offset < baseOffset || ackedOffsets.contains(offset);
        }

        long nextDeliverableOffset() {
            long next = baseOffset;
            while (isAcked(next) || leases.containsKey(next)) {
                next++;
            }
            return next;
        }

        private void advancePastAcked() {
            while (ackedOffsets.contains(baseOffset)) {
                baseOffset++;
            }
            ackedOffsets.removeIf(offset -> offset < baseOffset);
        }
    }
}
