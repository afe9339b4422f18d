package io.argosy.client.internal.ordered;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

final class TopicLaneSelectorTest {

    @Test
    void addingABrokerGroupMovesNoMessageGroupBetweenExistingBrokerGroups() {
        List<String> three = List.of("g1", "g2", "g3");
        List<String> four = List.of("g4", "g3", "g2", "g1");
        int[] homes = new int[4];
        for (int i = 0; i < 4_000; i++) {
            String before = TopicLaneSelector.brokerGroupOf("order-" + i, three);
            String after = TopicLaneSelector.brokerGroupOf("order-" + i, four);
            homes[after.charAt(1) - '1']++;
            assertThat(after).isIn(before, "g4");
        }

        assertThat(IntStream.of(homes).boxed()).allMatch(count -> count > 800 && count < 1_200);
    }
}
