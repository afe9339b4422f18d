package io.argosy.broker.leader.leases;

import static org.assertj.core.api.Assertions.assertThat;

import io.argosy.broker.leader.core.LeaderMemoryBudget;

/** Checks that a leader frees its consumer state when its term ends. */
public final class LeaderMemoryAssertions {

    private LeaderMemoryAssertions() {}

    public static void assertAllFreed(LeaderMemoryBudget memory) {
        for (LeaderMemoryBudget.Category use : LeaderMemoryBudget.Category.values()) {
            assertThat(memory.accountFor(use).categoryBytes()).as(use.label()).isZero();
        }
    }
}
