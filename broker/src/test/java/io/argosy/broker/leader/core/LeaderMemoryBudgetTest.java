package io.argosy.broker.leader.core;

import static org.assertj.core.api.Assertions.assertThat;

import io.argosy.broker.leader.core.LeaderMemoryBudget.Category;
import org.junit.jupiter.api.Test;

class LeaderMemoryBudgetTest {

    private final LeaderMemoryBudget memory = new LeaderMemoryBudget(1000);

    @Test
    void oneCategoryGetsAtMostHalfOfTheBudget() {
        assertThat(memory.of(Category.HELD_MESSAGES).tryReserve(500)).isTrue();
        assertThat(memory.of(Category.HELD_MESSAGES).tryReserve(1)).isFalse();
        assertThat(memory.of(Category.HELD_MESSAGES).isFull()).isTrue();
        assertThat(memory.of(Category.SUBSCRIPTIONS).tryReserve(1)).isTrue();
    }

    /** Each message that fails is held, and has a text. */
    @Test
    void failingConsumerGroupsCannotExhaustTheBudget() {
        while (!memory.of(Category.FAILURE_TEXTS).isFull()) {
            memory.of(Category.FAILURE_TEXTS).forceReserve(1);
        }
        assertThat(memory.of(Category.HELD_MESSAGES).tryReserve(500)).isTrue();

        assertThat(memory.of(Category.ACKNOWLEDGED_MESSAGES).isFull()).isFalse();
        assertThat(memory.of(Category.SUBSCRIPTIONS).tryReserve(300)).isTrue();
    }

    @Test
    void allCategoriesTogetherStayWithinTheBudget() {
        assertThat(memory.of(Category.HELD_MESSAGES).tryReserve(500)).isTrue();
        assertThat(memory.of(Category.SUBSCRIPTIONS).tryReserve(400)).isTrue();
        assertThat(memory.of(Category.MESSAGE_GROUPS).tryReserve(101)).isFalse();
        assertThat(memory.of(Category.MESSAGE_GROUPS).categoryBytes()).isZero();
        memory.of(Category.SUBSCRIPTIONS).release(1);
        assertThat(memory.of(Category.MESSAGE_GROUPS).tryReserve(101)).isTrue();
    }

    @Test
    void forcedChargesReduceTheBudgetOfOthers() {
        memory.of(Category.HELD_MESSAGES).forceReserve(1200);
        assertThat(memory.of(Category.SUBSCRIPTIONS).tryReserve(1)).isFalse();
        assertThat(memory.of(Category.SUBSCRIPTIONS).isFull()).isTrue();
    }
}
