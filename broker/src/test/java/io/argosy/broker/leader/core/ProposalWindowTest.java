package io.argosy.broker.leader.core;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class ProposalWindowTest {
    private final ProposalWindow window = new ProposalWindow();
    private final List<Integer> entered = new ArrayList<>();

    @Test
    void orderedProposalsLeaveHalfOfTheLimitAndNeverOvertake() {
        window.setBytesMax(100);
        List.of(40, 20, 1, 0).forEach(this::enterInOrder);
        assertThat(entered).containsExactly(40);
        assertThat(List.of(window.tryEnter(60), window.tryEnter(1))).containsExactly(true, false);
        window.leave(40, true);
        assertThat(entered).containsExactly(40, 20, 1, 0);
    }

    @Test
    void otherProposalsCannotStarveAnOrderedOne() {
        window.setBytesMax(100);
        assertThat(List.of(window.tryEnter(90), window.tryEnter(90))).containsOnly(true);
        enterInOrder(500);
        window.leave(90, false);
        assertThat(window.tryEnter(1)).isFalse();
        assertThat(entered).isEmpty();
        window.leave(90, false);
        assertThat(entered).containsExactly(500);
    }

    @Test
    void smallProposalsAreLimitedByTheirNumber() {
        for (int i = 0; i < 10_000; i++) {
            enterInOrder(1);
        }
        assertThat(entered).hasSize(8192);
    }

    private void enterInOrder(int bytes) {
        window.enterInOrder(bytes, () -> entered.add(bytes));
    }
}
