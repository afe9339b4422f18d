package io.argosy.broker.leader.leases;

import static org.assertj.core.api.Assertions.assertThat;

import io.argosy.broker.leader.core.LeaderMemoryBudget;

/** What a leader keeps for its consumers is gone with its term. */
public final class LeaderMemoryAssertions {

    private LeaderMemoryAssertions() {}

    public static void assertAllFreed(LeaderMemoryBudget memory) {
        for (LeaderMemoryBudget.Category use : LeaderMemoryBudget.Category.values()) {
            assertThat(memory.of(use).bytes()).as(use.label()).isZero();
        }
    }
}
