package io.argosy.broker.state.topic;

import static io.argosy.broker.BrokerFixtures.retentionSettings;
import static io.argosy.broker.BrokerFixtures.topicView;
import static io.argosy.broker.state.command.CreateTopic.QUEUE_COUNT_MAX;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.argosy.broker.LeaderFixture;
import io.argosy.broker.state.command.BrokerGroupStage;
import io.argosy.broker.state.command.ConfigureTopic;
import io.argosy.broker.state.command.CreateTopic;
import io.argosy.broker.state.command.DeleteTopic;
import io.argosy.broker.state.command.FullLogPolicy;
import io.argosy.broker.state.command.SetBrokerGroupStage;
import io.argosy.broker.state.command.TopicSettings;
import io.argosy.broker.state.command.TopicType;
import io.argosy.broker.state.store.InMemoryStateStore;
import io.argosy.broker.state.store.StateStore;
import io.argosy.broker.state.store.StateStore.Family;
import io.argosy.broker.state.topic.TopicCatalog.Change;
import io.argosy.raft.EntryType;
import io.argosy.raft.LogEntry;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class TopicTableTest {

    private static final Duration HOUR = Duration.ofHours(1);

    private final InMemoryStateStore store = new InMemoryStateStore();
    private long appliedIndex;
    private final LeaderFixture leader = new LeaderFixture(store);

    private TopicCommandOutcome create(String name, int queueCount) {
        return leader.commit(new CreateTopic(1, name, queueCount, HOUR), TopicCommandOutcome.class);
    }

    private TopicCommandOutcome delete(String name) {
        return leader.commit(new DeleteTopic(1, name), TopicCommandOutcome.class);
    }

    @Test
    void readersMissNoTopicOfTheVisibleVersionWhileASnapshotIsLoaded() {
        create("kept", 1);
        create("deleted", 1);
        TopicTable lagging = new TopicTable(store);
        delete("deleted");
        create("new", 1);
        InvocationHandler checkBeforeEachRead = (proxy, method, arguments) -> {
            assertThat(lagging.topic("kept")).isPresent();
            assertThat(lagging.topic(1)).isPresent();
            assertThat(lagging.version()).isEqualTo(2);
            return method.invoke(store, arguments);
        };

        lagging.reload((StateStore) Proxy.newProxyInstance(
                getClass().getClassLoader(), new Class<?>[] {StateStore.class}, checkBeforeEachRead));

        assertThat(lagging.all()).isEqualTo(leader.topics.all());
        assertThat(lagging.version()).isEqualTo(4);
    }

    @Test
    void creatingAnExistingTopicChangesNothing() {
        TopicView first = topicView("a", 1, 8, HOUR);

        assertThat(create("a", 8)).isEqualTo(new TopicCommandOutcome.Created(first));
        assertThat(create("a", 4)).isEqualTo(new TopicCommandOutcome.Exists(first));
        assertThat(leader.topics.version()).isEqualTo(1);
        assertThat(leader.topics.topic("a")).contains(first);
        assertThat(leader.topics.topic(1)).contains(first);
    }

    private BrokerGroupStage setBrokerGroupStage(BrokerGroupStage stage, long emptyAtIndex) {
        return leader.commit(new SetBrokerGroupStage(1, stage, emptyAtIndex), BrokerGroupStage.class);
    }

    @Test
    void brokerGroupLifecycleChangeBumpsTheVersionAndSurvivesARestart() {
        List<Long> told = new ArrayList<>();
        leader.topics.lifecycle().onChange(() -> told.add(leader.topics.version()));

        assertThat(setBrokerGroupStage(BrokerGroupStage.LEAVING, 0)).isEqualTo(BrokerGroupStage.LEAVING);
        setBrokerGroupStage(BrokerGroupStage.LEAVING, 0);
        store.flush();

        assertThat(told).containsExactly(1L);
        LeaderFixture restarted = new LeaderFixture(store.crashAndReopen(), leader.raft.entries());
        assertThat(restarted.topics.brokerGroupStage()).isEqualTo(BrokerGroupStage.LEAVING);
        assertThat(restarted.topics.version()).isEqualTo(1);
    }

    @Test
    void brokerGroupIsRemovedOnlyIfDrainingAndStillEmpty() {
        long index = leader.commit(new CreateTopic(1, "a", 1, HOUR));
        assertThat(setBrokerGroupStage(BrokerGroupStage.GONE, index)).isEqualTo(BrokerGroupStage.SERVING);

        index = leader.commit(new SetBrokerGroupStage(1, BrokerGroupStage.LEAVING, 0));
        create("b", 1);
        assertThat(setBrokerGroupStage(BrokerGroupStage.GONE, index)).isEqualTo(BrokerGroupStage.LEAVING);
        assertThat(leader.topics.all()).hasSize(2);

        assertThat(setBrokerGroupStage(BrokerGroupStage.GONE, index + 2)).isEqualTo(BrokerGroupStage.GONE);
        assertThat(setBrokerGroupStage(BrokerGroupStage.SERVING, 0)).isEqualTo(BrokerGroupStage.GONE);
        create("c", 1);
        assertThat(leader.topics.all()).isEmpty();
    }

    @Test
    void topicIdsAreNotReused() {
        create("a", 1);
        assertThat(delete("a")).isInstanceOf(TopicCommandOutcome.Deleted.class);
        create("a", 1);

        assertThat(leader.topics.topic(1)).isEmpty();
        assertThat(leader.topics.topic("a").orElseThrow().topicId()).isEqualTo(2);
        assertThat(delete("b")).isEqualTo(new TopicCommandOutcome.Missing("b"));
    }

    @Test
    void everyChangeIsReportedWithItsVersion() {
        List<Change> changes = new ArrayList<>();
        leader.topics.onChange(changes::add);

        create("a", 1);
        create("b", 1);
        delete("a");

        assertThat(changes).extracting(Change::version).containsExactly(1L, 2L, 3L);
        assertThat(changes.get(2)).isEqualTo(new Change.Deleted("a", 3));
    }

    @Test
    void tableSurvivesARestart() {
        for (int i = 0; i < 50; i++) {
            create("topic" + i, 1 + i);
        }
        delete("topic7");
        store.flush();

        LeaderFixture restarted = new LeaderFixture(store.crashAndReopen(), leader.raft.entries());

        assertThat(restarted.topics.all()).isEqualTo(leader.topics.all()).hasSize(49);
        assertThat(restarted.topics.version()).isEqualTo(51);
        restarted.commit(new CreateTopic(1, "next", 1, HOUR));
        assertThat(restarted.topics.topic("next").orElseThrow().topicId()).isEqualTo(51);
    }

    @Test
    void settingsChangeAndSurviveARestart() {
        leader.commit(new CreateTopic(1, "strict", 2, HOUR, FullLogPolicy.REFUSE, TopicType.NORMAL));
        create("usual", 1);
        TopicSettings longer = retentionSettings(Optional.empty(), Optional.of(HOUR.multipliedBy(9)));

        TopicCommandOutcome altered = leader.commit(new ConfigureTopic(1, "strict", longer), TopicCommandOutcome.class);

        TopicView strict = topicView("strict", 1, 2, HOUR.multipliedBy(9), FullLogPolicy.REFUSE);
        assertThat(altered).isEqualTo(new TopicCommandOutcome.Altered(strict));
        assertThat(new TopicTable(store).all()).containsExactly(strict, topicView("usual", 2, 1, HOUR));
        assertThat(leader.commit(new ConfigureTopic(1, "none", longer), TopicCommandOutcome.class))
                .isEqualTo(new TopicCommandOutcome.Missing("none"));
    }

    /** In one run, whose rows are written together. */
    @Test
    void lastChangeWinsWhenCreateAlterAndDeleteAreInOneBatch() {
        TopicSettings refuse = retentionSettings(Optional.of(FullLogPolicy.REFUSE), Optional.empty());
        leader.machine.apply(Stream.of(
                        new CreateTopic(1, "a", 1, HOUR),
                        new ConfigureTopic(1, "a", refuse),
                        new CreateTopic(1, "b", 1, HOUR),
                        new ConfigureTopic(1, "b", refuse),
                        new DeleteTopic(1, "b"))
                .map(command -> LogEntry.of(++appliedIndex, 1, EntryType.COMMAND, command.encode()))
                .toList());

        assertThat(new TopicTable(store).all())
                .containsExactly(topicView("a", 1, 1, HOUR, FullLogPolicy.REFUSE))
                .isEqualTo(leader.topics.all());
    }

    /** An upgraded group without settings stays as it is. */
    @Test
    void topicWithoutSettingsUsesTheOriginalEncoding() {
        create("a", 1);
        byte[] plain = store.get(Family.TOPICS, new byte[] {0, 0, 0, 1}).orElseThrow();
        assertThat(plain).hasSize(14).startsWith(1);
        assertThat(new CreateTopic(1, "a", 1, HOUR).encode().get(1)).isEqualTo((byte) 1);

        leader.commit(
                new ConfigureTopic(1, "a", retentionSettings(Optional.of(FullLogPolicy.REFUSE), Optional.empty())));
        assertThat(store.get(Family.TOPICS, new byte[] {0, 0, 0, 1}).orElseThrow())
                .startsWith(2);
        leader.commit(new ConfigureTopic(
                1, "a", retentionSettings(Optional.of(FullLogPolicy.DELETE_OLDEST), Optional.empty())));
        assertThat(store.get(Family.TOPICS, new byte[] {0, 0, 0, 1})).hasValue(plain);
    }

    @Test
    void queuesPerBrokerGroupAreLimited() {
        int topics = (int) (TopicTable.BROKER_GROUP_QUEUES_MAX / QUEUE_COUNT_MAX);
        for (int i = 0; i < topics; i++) {
            assertThat(create("topic" + i, QUEUE_COUNT_MAX)).isInstanceOf(TopicCommandOutcome.Created.class);
        }

        assertThat(create("one too many", QUEUE_COUNT_MAX)).isEqualTo(new TopicCommandOutcome.TooManyQueues());
        delete("topic0");
        assertThat(create("fits now", QUEUE_COUNT_MAX)).isInstanceOf(TopicCommandOutcome.Created.class);
    }

    @Test
    void commandOutcomesAreClearedByTheNextApplyBatch() {
        long index = leader.commit(new CreateTopic(1, "a", 1, HOUR));
        create("b", 1);

        assertThatThrownBy(() -> leader.machine.result(index, TopicCommandOutcome.class))
                .isInstanceOf(IllegalStateException.class);
    }
}
