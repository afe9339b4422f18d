package io.argosy.broker.leader.publish;

import static io.argosy.broker.BrokerFixtures.ALLOW_ALL;
import static io.argosy.broker.BrokerFixtures.OPEN_WRITE_GATE;
import static io.argosy.broker.BrokerFixtures.anonymousContext;
import static org.assertj.core.api.Assertions.assertThat;

import io.argosy.broker.LeaderFixture;
import io.argosy.broker.api.Caller;
import io.argosy.broker.leader.core.TopicAccessChecker;
import io.argosy.broker.state.command.CreateTopic;
import io.argosy.broker.state.command.TopicType;
import io.argosy.broker.state.store.InMemoryStateStore;
import io.argosy.broker.state.topic.TopicDefaults;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;

/** A first message, beside a dead broker group in which a consumer group has read the topic. */
final class PublishTopicResolverTest {

    private static final TopicAutoCreateGuard DEAD_BROKER_GROUP_GUARD = new TopicAutoCreateGuard() {
        @Override
        public void checkTopicCreation(String topic, Consumer<Optional<String>> listener) {
            listener.accept(Optional.empty());
        }

        @Override
        public List<String> formerConsumerGroups(String topic) {
            return List.of("late");
        }
    };

    private static final Caller CALLER = anonymousContext("c", "JAVA", "5", "", "grpc-java", 0);

    private final LeaderFixture leader = new LeaderFixture(new InMemoryStateStore());

    @Test
    void consumersStartAtOffsetZeroOfATopicRecreatedAfterABrokerGroupFailure() {
        int topicId = autoCreateTopic(true);

        assertThat(leader.groupTable.topicIdsWithPerMessageAcks("late")).containsExactly(topicId);
        assertThat(leader.groupTable.firstUnreadOffsets(topicId))
                .hasSize(leader.autoCreate.queueCount())
                .allMatch(unread -> unread.offset() == 0);
    }

    @Test
    void recreatedTopicInheritsNoConsumerGroupsIfTheFeatureLevelIsTooLow() {
        assertThat(leader.groupTable.subscribers(autoCreateTopic(false))).isEmpty();
    }

    private int autoCreateTopic(boolean maySpread) {
        PublishTopicResolver door = new PublishTopicResolver(
                leader.proposer,
                leader.topics,
                new TopicAccessChecker(leader.topics, ALLOW_ALL),
                new TopicDefaults(leader.autoCreate, CreateTopic.RETENTION_DEFAULT),
                DEAD_BROKER_GROUP_GUARD,
                () -> maySpread,
                OPEN_WRITE_GATE,
                leader.clock);
        door.resolve(
                CALLER,
                "orders",
                TopicType.NORMAL,
                outcome -> assertThat(outcome.isDone()).isTrue());
        return leader.topics.topic("orders").orElseThrow().topicId();
    }
}
