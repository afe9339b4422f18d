package io.argosy.broker.leader.core;

import static org.assertj.core.api.Assertions.assertThat;

import io.argosy.broker.leader.core.LeaderMemoryBudget.Category;
import org.junit.jupiter.api.Test;

class LeaderMemoryBudgetTest {

    private final LeaderMemoryBudget memory = new LeaderMemoryBudget(1000);

    @Test
    void oneCategoryGetsAtMostHalfOfTheBudget() {
        assertThat(memory.accountFor(Category.HELD_MESSAGES).tryReserve(500)).isTrue();
        assertThat(memory.accountFor(Category.HELD_MESSAGES).tryReserve(1)).isFalse();
        assertThat(memory.accountFor(Category.HELD_MESSAGES).isFull()).isTrue();
        assertThat(memory.accountFor(Category.SUBSCRIPTIONS).tryReserve(1)).isTrue();
    }

    /** Each message that fails is held, and has a text. */
    @Test
    void failingConsumerGroupsCannotExhaustTheBudget() {
        while (!memory.accountFor(Category.FAILURE_TEXTS).isFull()) {
            memory.accountFor(Category.FAILURE_TEXTS).forceReserve(1);
        }
        assertThat(memory.accountFor(Category.HELD_MESSAGES).tryReserve(500)).isTrue();

        assertThat(memory.accountFor(Category.ACKNOWLEDGED_MESSAGES).isFull()).isFalse();
        assertThat(memory.accountFor(Category.SUBSCRIPTIONS).tryReserve(300)).isTrue();
    }

    @Test
    void allCategoriesTogetherStayWithinTheBudget() {
        assertThat(memory.accountFor(Category.HELD_MESSAGES).tryReserve(500)).isTrue();
        assertThat(memory.accountFor(Category.SUBSCRIPTIONS).tryReserve(400)).isTrue();
        assertThat(memory.accountFor(Category.MESSAGE_GROUPS).tryReserve(101)).isFalse();
        assertThat(memory.accountFor(Category.MESSAGE_GROUPS).categoryBytes()).isZero();
        memory.accountFor(Category.SUBSCRIPTIONS).release(1);
        assertThat(memory.accountFor(Category.MESSAGE_GROUPS).tryReserve(101)).isTrue();
    }

    @Test
    void forcedReservationReducesTheMemoryAvailableToOtherCategories() {
        memory.accountFor(Category.HELD_MESSAGES).forceReserve(1200);
        assertThat(memory.accountFor(Category.SUBSCRIPTIONS).tryReserve(1)).isFalse();
        assertThat(memory.accountFor(Category.SUBSCRIPTIONS).isFull()).isTrue();
    }
}
