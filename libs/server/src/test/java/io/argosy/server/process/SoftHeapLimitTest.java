package io.argosy.server.process;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

final class SoftHeapLimitTest {

    private long collections = 3;
    private final List<Long> limits = new ArrayList<>();
    private final SoftHeapLimit limit = new SoftHeapLimit(800, collections, limits::add);

    @Test
    void rareCollectionsKeepHalfOfTheHeap() {
        for (int cycle = 0; cycle < 5; cycle++) {
            collectAfter(5, 100);
        }

        assertThat(limits).containsExactly(400L);
    }

    @Test
    void frequentCollectionsLiftTheLimitUntilTheyHaveBecomeRare() {
        collectAfter(5, 100);
        collectAfter(4, 100);
        assertThat(limits).containsExactly(400L, 800L);

        collectAfter(20, 100);
        assertThat(limits).containsExactly(400L, 800L);

        collectAfter(21, 100);
        assertThat(limits).containsExactly(400L, 800L, 400L);
    }

    @Test
    void twoCollectionsBetweenChecksLiftTheLimit() {
        collectAfter(10, 100, 2);

        assertThat(limits).containsExactly(400L, 800L);
    }

    @Test
    void limitLeavesAsMuchSpaceAsSurvivedButStaysWithinTheHeap() {
        collectAfter(10, 300);
        collectAfter(10, 500);
        collectAfter(10, 100);

        assertThat(limits).containsExactly(400L, 600L, 800L, 400L);
    }

    private void collectAfter(int checks, long survivingBytes) {
        collectAfter(checks, survivingBytes, 1);
    }

    private void collectAfter(int checks, long survivingBytes, int count) {
        for (int check = 1; check < checks; check++) {
            limit.check(collections, 700);
        }
        collections += count;
        limit.check(collections, survivingBytes);
    }
}
