package io.argosy.broker.protocol.remoting;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class QueueAssignmentHandlerTest {

    private static final List<String> MEMBERS = List.of("c", "a", "b");

    private static List<List<Integer>> assignments(String strategy, int queueCount) {
        List<Integer> queues = IntStream.range(0, queueCount).boxed().toList();
        return List.of("a", "b", "c", "stranger").stream()
                .map(member -> QueueAssignmentHandler.allocate(strategy, queues, MEMBERS, member))
                .toList();
    }

    @Test
    void averageStrategyAssignsConsecutiveQueues() {
        assertThat(assignments(QueueAssignmentHandler.AVERAGE_STRATEGY, 8))
                .containsExactly(List.of(0, 1, 2), List.of(3, 4, 5), List.of(6, 7), List.of());
        assertThat(assignments(QueueAssignmentHandler.AVERAGE_STRATEGY, 2))
                .containsExactly(List.of(0), List.of(1), List.of(), List.of());
    }

    @Test
    void roundRobinStrategyAssignsQueuesInTurn() {
        assertThat(assignments(QueueAssignmentHandler.ROUND_ROBIN, 8))
                .containsExactly(List.of(0, 3, 6), List.of(1, 4, 7), List.of(2, 5), List.of());
    }
}
