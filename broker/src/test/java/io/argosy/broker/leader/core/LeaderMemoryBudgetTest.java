package io.argosy.broker.leader.core;

import static org.assertj.core.api.Assertions.assertThat;

import io.argosy.broker.leader.core.LeaderMemoryBudget.Use;
import org.junit.jupiter.api.Test;

class LeaderMemoryBudgetTest {

    private final LeaderMemoryBudget memory = new LeaderMemoryBudget(1000);

    @Test
    void oneCategoryGetsAtMostHalfOfTheBudget() {
        assertThat(memory.of(Use.HELD_MESSAGES).tryReserve(500)).isTrue();
        assertThat(memory.of(Use.HELD_MESSAGES).tryReserve(1)).isFalse();
        assertThat(memory.of(Use.HELD_MESSAGES).isFull()).isTrue();
        assertThat(memory.of(Use.SUBSCRIPTIONS).tryReserve(1)).isTrue();
    }

    /** Each message that fails is held, and has a text. */
    @Test
    void groupsThatFailLeaveRoomForOtherUses() {
        while (!memory.of(Use.FAILURE_TEXTS).isFull()) {
            memory.of(Use.FAILURE_TEXTS).forceReserve(1);
        }
        assertThat(memory.of(Use.HELD_MESSAGES).tryReserve(500)).isTrue();

        assertThat(memory.of(Use.ACKNOWLEDGED_MESSAGES).isFull()).isFalse();
        assertThat(memory.of(Use.SUBSCRIPTIONS).tryReserve(300)).isTrue();
    }

    @Test
    void allCategoriesTogetherStayWithinTheBudget() {
        assertThat(memory.of(Use.HELD_MESSAGES).tryReserve(500)).isTrue();
        assertThat(memory.of(Use.SUBSCRIPTIONS).tryReserve(400)).isTrue();
        assertThat(memory.of(Use.MESSAGE_GROUPS).tryReserve(101)).isFalse();
        assertThat(memory.of(Use.MESSAGE_GROUPS).bytes()).isZero();
        memory.of(Use.SUBSCRIPTIONS).release(1);
        assertThat(memory.of(Use.MESSAGE_GROUPS).tryReserve(101)).isTrue();
    }

    @Test
    void forcedChargesReduceTheBudgetOfOthers() {
        memory.of(Use.HELD_MESSAGES).forceReserve(1200);
        assertThat(memory.of(Use.SUBSCRIPTIONS).tryReserve(1)).isFalse();
        assertThat(memory.of(Use.SUBSCRIPTIONS).isFull()).isTrue();
    }
}
