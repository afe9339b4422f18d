package io.argosy.wire.route;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class TopicPlacementPolicyTest {
    private static List<String> rankGroups(String topic, String... groups) {
        return TopicPlacementPolicy.rankGroups(topic, List.of(groups), Function.identity());
    }

    @Test
    void placementIsStableAcrossReleases() {
        assertThat(rankGroups("orders", "g1", "g2", "g3")).containsExactly("g1", "g3", "g2");
        assertThat(rankGroups("payments", "g1", "g2", "g3")).containsExactly("g3", "g2", "g1");
        assertThat(rankGroups("t", "g3", "g2", "g1")).containsExactly("g2", "g1", "g3");
    }

    @Test
    void topicsAreSpreadEvenlyOverGroups() {
        Map<String, Long> first = IntStream.range(0, 3000)
                .mapToObj(i -> rankGroups("topic-" + i, "g1", "g2", "g3").get(0))
                .collect(Collectors.groupingBy(Function.identity(), Collectors.counting()));

        assertThat(first.values()).hasSize(3).allMatch(count -> count > 900);
    }

    @Test
    void removingAGroupPreservesTheRankingOfTheOthers() {
        for (int i = 0; i < 100; i++) {
            assertThat(rankGroups("topic-" + i, "g1", "g2", "g3"))
                    .containsSubsequence(rankGroups("topic-" + i, "g1", "g3"));
        }
    }

    @Test
    void queuesAreDividedEvenlyAndTopicExpansionRemovesNoQueueFromABrokerGroup() {
        assertThat(TopicPlacementPolicy.divideQueues(12, 3)).containsExactly(4, 4, 4);
        assertThat(TopicPlacementPolicy.divideQueues(8, 3)).containsExactly(3, 3, 2);
        assertThat(TopicPlacementPolicy.queueCountsAfterGrowth(List.of(8, 1, 2), 14))
                .containsExactly(8, 3, 3);
        assertThat(TopicPlacementPolicy.queueCountsAfterGrowth(List.of(8, 1), 4))
                .containsExactly(8, 1);
    }
}
