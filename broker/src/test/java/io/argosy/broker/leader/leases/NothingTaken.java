package io.argosy.broker.leader.leases;

import static org.assertj.core.api.Assertions.assertThat;

import io.argosy.broker.leader.core.WorkingMemory;

/** What a leader keeps for its consumers is gone with its term. */
public final class NothingTaken {

    private NothingTaken() {}

    public static void expect(WorkingMemory memory) {
        for (WorkingMemory.Use use : WorkingMemory.Use.values()) {
            assertThat(memory.of(use).bytes()).as(use.label()).isZero();
        }
    }
}
