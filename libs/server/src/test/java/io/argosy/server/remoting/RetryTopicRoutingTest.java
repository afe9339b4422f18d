package io.argosy.server.remoting;

import static org.assertj.core.api.Assertions.assertThat;

import io.argosy.wire.route.RouteSource;
import io.argosy.wire.route.RouteSource.BrokerGroup;
import io.argosy.wire.route.RouteSource.Replica;
import io.argosy.wire.route.RouteSource.TopicQueues;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

final class RetryTopicRoutingTest {

    private String holder = "";
    private String draining = "";
    private String down = "";

    @Test
    void consumerGroupsAreSpreadOverTheBrokerGroups() {
        assertThat(IntStream.range(0, 30).mapToObj(i -> writableGroup("group-" + i)))
                .contains("g1", "g2", "g3");
    }

    @Test
    void brokerGroupWithTheDeadLetterQueueIsChosenUnlessItDrainsOrIsDown() {
        for (String name : List.of("g1", "g2", "g3")) {
            holder = name;
            assertThat(writableGroup("sorters")).isEqualTo(name);
        }

        draining = holder;
        assertThat(writableGroup("sorters")).isNotEqualTo(holder);

        draining = "";
        down = holder;
        assertThat(writableGroup("sorters")).isNotEqualTo(holder);
    }

    private String writableGroup(String consumerGroup) {
        List<TopicQueues> places = RetryTopicRouting.placements("%RETRY%" + consumerGroup, new Source());
        assertThat(places).hasSize(down.isEmpty() ? 3 : 2).allMatch(TopicQueues::isReadable);
        List<TopicQueues> writable =
                places.stream().filter(TopicQueues::isWritable).toList();
        assertThat(writable).hasSize(1);
        return writable.get(0).group().name();
    }

    private final class Source implements RouteSource {

        @Override
        public List<BrokerGroup> allBrokerGroups() {
            return Stream.of("g1", "g2", "g3")
                    .map(name -> new BrokerGroup(
                            name,
                            Optional.empty(),
                            1,
                            Optional.of(1),
                            List.of(new Replica(1, name, 81, "", !name.equals(down))),
                            Optional.empty(),
                            name.equals(draining)))
                    .toList();
        }

        @Override
        public List<TopicQueues> queuesPerBrokerGroup(String topic) {
            return allBrokerGroups().stream()
                    .filter(group ->
                            topic.equals("%DLQ%sorters") && group.name().equals(holder))
                    .map(group -> new TopicQueues(group, 1, List.of()))
                    .toList();
        }
    }
}
