package io.argosy.broker.leader.publish;

import static io.argosy.broker.BrokerFixtures.ALLOW_ALL;
import static io.argosy.broker.BrokerFixtures.OPEN_WRITE_GATE;
import static io.argosy.broker.BrokerFixtures.anonymousContext;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.fail;

import io.argosy.broker.LeaderFixture;
import io.argosy.broker.api.Caller;
import io.argosy.broker.leader.cluster.BrokerGroupCluster;
import io.argosy.broker.leader.cluster.BrokerGroupNetwork;
import io.argosy.broker.leader.cluster.FakeNameServers;
import io.argosy.broker.leader.cluster.MetadataLeader;
import io.argosy.broker.leader.core.CommandProposer;
import io.argosy.broker.leader.core.FakeLeadership;
import io.argosy.broker.leader.core.ManualTimers;
import io.argosy.broker.leader.core.TopicAccessChecker;
import io.argosy.broker.state.command.CreateTopic;
import io.argosy.broker.state.command.TopicType;
import io.argosy.broker.state.store.InMemoryStateStore;
import io.argosy.broker.state.topic.TopicDefaults;
import io.argosy.wire.route.RouteSource.BrokerGroup;
import java.lang.reflect.Proxy;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A first message, beside a dead broker group in which a consumer group has read the topic. */
final class PublishTopicResolverTest {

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

    @ParameterizedTest
    @ValueSource(strings = {"orders", "%RETRY%billing"})
    void sendThatFindsTheNewTopicDoesNotOvertakeTheSendThatCreatedIt(String topic) {
        List<String> continued = new ArrayList<>();
        AtomicReference<PublishTopicResolver> resolver = new AtomicReference<>();
        var afterApplying = new CommandProposer.Results() {
            @Override
            public <R> R result(long logIndex, Class<R> type) {
                PublishTopicResolver topics = requireNonNull(resolver.get());
                continued.add("combined " + topics.writableTopic(CALLER, topic).isPresent());
                topics.resolve(CALLER, topic, TopicType.NORMAL, _ -> continued.add("second"));
                return leader.machine.result(logIndex, type);
            }
        };
        PublishTopicResolver topics = resolver(new CommandProposer(leader.raft, afterApplying), true);
        resolver.set(topics);

        topics.resolve(CALLER, topic, TopicType.NORMAL, _ -> continued.add("first"));

        assertThat(continued).containsExactly("combined false", "first", "second");
        assertThat(topics.writableTopic(CALLER, topic)).isPresent();
    }

    @Test
    void failedCreationBlocksNoLaterSend() {
        var waiters = new TopicCreationWaiters();
        var continued = new AtomicInteger();
        var first = waiters.add("orders", _ -> {
            throw new IllegalStateException("planted by the test");
        });
        for (int i = 0; i < 50_000; i++) {
            waiters.add("orders", _ -> continued.incrementAndGet()).accept(new CommandProposer.Outcome.Unknown<>());
        }
        assertThat(continued).hasValue(0);

        first.accept(new CommandProposer.Outcome.Unknown<>());

        assertThat(continued).hasValue(50_000);
        assertThat(waiters.hasWaiters("orders")).isFalse();
    }

    private TopicAutoCreateGuard guardBesideDeadBrokerGroup() {
        var nameServers = new FakeNameServers(List::of) {
            @Override
            public List<String> formerConsumerGroups(String topic) {
                return List.of("late");
            }
        };
        var cluster = new BrokerGroupCluster(new BrokerGroupCluster.Dependencies(
                () -> new BrokerGroup("g1", Optional.empty(), 1, Optional.of(1), List.of(), Optional.of(1)),
                Optional::empty,
                nameServers,
                unused(BrokerGroupNetwork.class),
                leader.state,
                leader.proposer,
                new FakeLeadership(),
                unused(MetadataLeader.class),
                Runnable::run,
                new ManualTimers(),
                leader.clock));
        return new TopicAutoCreateGuard(() -> Optional.of(cluster));
    }

    private static <T> T unused(Class<T> type) {
        return type.cast(Proxy.newProxyInstance(
                type.getClassLoader(), new Class<?>[] {type}, (proxy, method, args) -> fail("called " + method)));
    }

    private PublishTopicResolver resolver(CommandProposer proposer, boolean maySpread) {
        return new PublishTopicResolver(
                proposer,
                leader.topics,
                new TopicAccessChecker(leader.topics, ALLOW_ALL),
                new TopicDefaults(leader.autoCreate, CreateTopic.RETENTION_DEFAULT),
                guardBesideDeadBrokerGroup(),
                () -> maySpread,
                OPEN_WRITE_GATE,
                leader.clock);
    }

    private int autoCreateTopic(boolean maySpread) {
        resolver(leader.proposer, maySpread)
                .resolve(
                        CALLER,
                        "orders",
                        TopicType.NORMAL,
                        outcome -> assertThat(outcome.isDone()).isTrue());
        return leader.topics.topic("orders").orElseThrow().topicId();
    }
}
