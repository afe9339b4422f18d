package io.argosy.broker.leader.consume;

import static io.argosy.broker.BrokerFixtures.topicView;
import static io.argosy.broker.TestProtos.assertOk;
import static io.argosy.broker.TestProtos.propertiesWithId;
import static io.argosy.broker.TestProtos.sendRequest;
import static io.argosy.broker.TestProtos.textMessage;
import static org.assertj.core.api.Assertions.assertThat;

import io.argosy.broker.LeaderFixture;
import io.argosy.broker.Seeds;
import io.argosy.broker.leader.consume.ConsumingFixture.Sink;
import io.argosy.broker.leader.leases.OfflineFilterBacklog;
import io.argosy.broker.state.command.ConfigureConsumerGroup;
import io.argosy.broker.state.command.ConsumerGroupSettings;
import io.argosy.broker.state.command.ConsumerGroupSettings.Pause;
import io.argosy.broker.state.command.ConsumerGroupSettings.StartPosition;
import io.argosy.broker.state.command.CreateTopic;
import io.argosy.broker.state.command.FullLogPolicy;
import io.argosy.broker.state.command.MarkRestored;
import io.argosy.broker.state.command.RetainedFilter;
import io.argosy.broker.state.command.StoreConsumerFilters;
import io.argosy.broker.state.command.TopicType;
import io.argosy.broker.state.feature.Feature;
import io.argosy.broker.state.filter.MessageFilter;
import io.argosy.broker.state.store.InMemoryStateStore;
import io.argosy.broker.state.topic.TopicView;
import io.argosy.proto.v2.Code;
import io.argosy.proto.v2.FilterExpression;
import io.argosy.proto.v2.Message;
import io.argosy.proto.v2.MessageType;
import io.argosy.proto.v2.SystemProperties;
import io.argosy.raft.ProposeResult;
import io.argosy.wire.testing.LongRun;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Messages that match the filters of only some consumers of a group, including offline ones. */
class OfflineFiltersTest extends ConsumerGroupFixture {

    private boolean leaderIsNew;

    @Override
    public boolean mayOmitRecentClients() {
        return leaderIsNew;
    }

    private void createTopic(TopicType type) {
        leader.commit(new CreateTopic(1, "orders", 1, Duration.ofDays(3), FullLogPolicy.DELETE_OLDEST, type));
    }

    /** @param messageGroup empty for none */
    private void send(String id, String tag, String messageGroup) {
        SystemProperties.Builder system = propertiesWithId(id).setTag(tag).setMessageType(MessageType.NORMAL);
        if (!messageGroup.isEmpty()) {
            system.setMessageGroup(messageGroup).setMessageType(MessageType.FIFO);
        }
        assertOk(leader.send(sendRequest(textMessage("orders", system, id))).getStatus());
        loop.runUntilIdle();
    }

    private Sink receive(String client, String tags) {
        var request = ConsumingFixture.receiveRequest("g")
                .setFilterExpression(FilterExpression.newBuilder().setExpression(tags));
        return receiveFrom("orders", client(client, "grpc-java"), request);
    }

    private static Optional<Set<MessageFilter>> tagFilters(String... expressions) {
        return Optional.of(Set.copyOf(
                List.of(expressions).stream().map(MessageFilter::ofTags).toList()));
    }

    private Sink awaitReceive(String client, String tags) {
        Sink sink = receive(client, tags);
        for (int i = 0; i < 5 && !sink.hasResponse(); i++) {
            advanceTime(1);
        }
        return sink;
    }

    /** One consumer wants a, another one wants b, and leaves. */
    private void subscribeBothThenDisconnectTagB() {
        filters = tagFilters("a", "b");
        send("b1", "b", "");
        acknowledge(awaitReceive("cb", "b").messages().get(0));
        advanceTime(4);
        clientGoneListeners.forEach(listener -> listener.accept("cb"));
        filters = tagFilters("a");
        advanceTime(4);
    }

    @Test
    void matchingMessagesWaitForAConsumerThatIsAbsentForAnHour() {
        createTopic(TopicType.NORMAL);
        subscribeBothThenDisconnectTagB();
        send("b2", "b", "");
        send("a1", "a", "");
        send("c1", "c", "");
        assertThat(awaitReceive("ca", "a").ids()).containsExactly("a1");
        for (int minutes = 0; minutes < 60; minutes += 10) {
            receive("ca", "a");
            advanceTime(600);
        }
        failOver();
        receive("ca", "a");
        advanceTime(60);

        assertThat(lag())
                .as("a1 is not acknowledged, and no filter ever wanted c1")
                .isEqualTo(2);
        filters = tagFilters("a", "b");
        assertThat(awaitReceive("cb2", "b").ids()).containsExactly("b2");
    }

    @Test
    void operatorsCanListAndDropOfflineFilterBacklogs() {
        createTopic(TopicType.NORMAL);
        subscribeBothThenDisconnectTagB();
        long leftMillis = loop.millis();
        for (int i = 0; i < 3000; i++) {
            send("b" + (i + 2), "b", "");
        }
        send("a1", "a", "");
        receive("ca", "a");
        advanceTime(4);

        assertThat(listOfflineFilterBacklogs()).singleElement().satisfies(kept -> {
            assertThat(kept.topic()).isEqualTo("orders");
            assertThat(kept.filter().expression()).isEqualTo("b");
            assertThat(kept.filter().lastUsedMillis()).isBetween(leftMillis - 10_000, leftMillis);
            assertThat(kept.messages()).isEqualTo(3000);
            assertThat(kept.truncated()).isFalse();
        });
        leader.commit(new StoreConsumerFilters(1, "g", 1, List.of(new RetainedFilter(false, "b", 0))));
        advanceTime(4);

        assertThat(listOfflineFilterBacklogs()).isEmpty();
        assertThat(lag()).as("a1 is not acknowledged").isEqualTo(1);
    }

    /** There may have been no look for long when a consumer asks again, nor between that and what an operator does. */
    @Test
    void offlineFilterReportsItsLastUseAndDoesNotReappearAfterDeletion() {
        createTopic(TopicType.NORMAL);
        filters = tagFilters("a", "b");
        send("b1", "b", "");
        acknowledge(awaitReceive("cb", "b").messages().get(0));
        advanceTime(4);
        long leftMillis = loop.millis();
        clientGoneListeners.forEach(listener -> listener.accept("cb"));
        filters = tagFilters("a");
        advanceTime(3000);
        send("b2", "b", "");
        receive("ca", "a");

        assertThat(listOfflineFilterBacklogs())
                .singleElement()
                .satisfies(
                        kept -> assertThat(kept.filter().lastUsedMillis()).isBetween(leftMillis - 5_000, leftMillis));
        leader.commit(new StoreConsumerFilters(1, "g", 1, List.of(new RetainedFilter(false, "b", 0))));
        advanceTime(10);
        receive("ca", "a");
        advanceTime(4);

        assertThat(listOfflineFilterBacklogs()).isEmpty();
        assertThat(lag()).isZero();
    }

    private List<OfflineFilterBacklog> listOfflineFilterBacklogs() {
        List<OfflineFilterBacklog> absent = new ArrayList<>();
        consumeService.inspector().listOfflineFilters("g", absent::addAll);
        loop.runUntilIdle();
        return absent;
    }

    @Test
    void filterIsListedAsOfflineOnlyOnceSubscriptionsAreKnown() {
        createTopic(TopicType.NORMAL);
        TopicView orders = topicView("orders", 1, 1, Duration.ofDays(3));
        filters = tagFilters("a", "b");
        send("b1", "b", "");
        acknowledge(awaitReceive("cb", "b").messages().get(0));
        advanceTime(4);
        assertThat(consumeService.inspector().countOfflineFilters("g", orders)).isZero();

        clientGoneListeners.forEach(listener -> listener.accept("cb"));
        filters = tagFilters("a");
        send("b2", "b", "");
        receive("ca", "a");
        advanceTime(4);
        assertThat(consumeService.inspector().countOfflineFilters("g", orders)).isEqualTo(1);

        filters = Optional.empty();
        assertThat(consumeService.inspector().countOfflineFilters("g", orders)).isZero();
        assertThat(listOfflineFilterBacklogs()).isEmpty();
    }

    @Test
    void filterAppliesForADayAfterItsLastConsumerLeft() {
        createTopic(TopicType.NORMAL);
        subscribeBothThenDisconnectTagB();
        send("b2", "b", "");
        for (int hours = 0; hours < 24; hours++) {
            receive("ca", "a");
            // Running the periodic tasks of a whole day takes seconds.
            int simulatedSeconds = LongRun.ENABLED ? 3600 : 300;
            loop.setClockForward(Duration.ofSeconds(3600 - simulatedSeconds));
            advanceTime(simulatedSeconds);
        }
        assertThat(lag()).isEqualTo(1);

        advanceTime(3600);
        receive("ca", "a");
        advanceTime(4);

        assertThat(lag()).isZero();
        assertThat(leader.groupTable.retainedFilters("g", 1))
                .extracting(RetainedFilter::expression)
                .containsExactly("a");
    }

    @Test
    void messagesForAnOfflineConsumerSurviveAPointInTimeRestore() {
        createTopic(TopicType.NORMAL);
        subscribeBothThenDisconnectTagB();
        send("b2", "b", "");
        receive("ca", "a");
        advanceTime(60);
        isLeader = false;
        leadershipListeners.forEach(Runnable::run);
        loop.advance(Duration.ofDays(6));
        leader.commit(new MarkRestored(loop.millis(), 1000, Optional.empty()));
        failOver();

        receive("ca", "a");
        advanceTime(60);

        filters = tagFilters("a", "b");
        assertThat(awaitReceive("cb2", "b").ids()).containsExactly("b2");
    }

    @Test
    void unfilteredSubscriptionIsRetainedToo() {
        createTopic(TopicType.NORMAL);
        filters = tagFilters("*");
        send("m1", "b", "");
        acknowledge(awaitReceive("all", "*").messages().get(0));
        advanceTime(1);
        assertThat(leader.groupTable.retainedFilters("g", 1)).isEmpty();
        filters = tagFilters("a");
        failOver();

        send("m2", "b", "");
        receive("ca", "a");
        advanceTime(4);

        assertThat(lag()).isEqualTo(1);
        assertThat(awaitReceive("all", "*").ids()).containsExactly("m2");
    }

    @ParameterizedTest
    @CsvSource({"b,true", "b,false", "*,true", "*,false"})
    void messageKeepsItsPositionWhileItsConsumerMayBeRestartingDuringAFailover(String filter, boolean returns) {
        createTopic(TopicType.FIFO);
        filters = tagFilters(filter);
        send("b1", "b", "k");
        acknowledge(awaitReceive("cb", filter).messages().get(0));
        advanceTime(4);
        send("b2", "b", "k");
        send("a1", "a", "k");
        send("a2", "a", "other");

        leaderIsNew = true;
        filters = tagFilters("a");
        failOver();
        assertThat(awaitReceive("ca", "a").ids()).containsExactly("a2");
        Sink waiting = receive("ca", "a");
        advanceTime(1);
        assertThat(waiting.hasResponse()).isFalse();

        if (returns) {
            Sink back = awaitReceive("cb2", "b");
            assertThat(back.ids()).containsExactly("b2");
            acknowledge(back.messages().get(0));
        } else {
            leaderIsNew = false;
        }
        advanceTime(3);
        assertThat(waiting.ids()).containsExactly("a1");
    }

    @Test
    void groupThatHasPolledOnlyAnEmptyTopicRemainsASubscriberAfterAFailover() {
        pollEmptyTopicAndFailOver();

        assertThat(leader.groupTable.subscribers(1))
                .extracting(subscriber -> subscriber.group())
                .containsExactly("g");
    }

    @Test
    void filteredPollOfAnEmptyTopicKeepsNoOtherMessages() {
        pollEmptyTopicAndFailOver();
        send("b1", "b", "k");
        send("a1", "a", "k");

        acknowledge(awaitReceive("ca", "a").messages().get(0));
        advanceTime(4);

        assertThat(lag()).isZero();
    }

    @ParameterizedTest
    @CsvSource({"EARLIEST,false", "LATEST,false", "EARLIEST,true"})
    void failoverAfterAnyEntryOfTheFirstFilteredPollKeepsNoOtherMessages(StartPosition start, boolean paused) {
        createTopic(TopicType.NORMAL);
        if (start == StartPosition.LATEST || paused) {
            configureGroup(start, paused ? Long.MAX_VALUE : 0);
        }
        filters = tagFilters("a");
        int entriesBeforePoll = leader.raft.entries().size();
        receive("ca", "a");
        advanceTime(1);
        var log = List.copyOf(leader.raft.entries());

        for (int committed = log.size(); committed >= entriesBeforePoll; committed--) {
            store = new InMemoryStateStore();
            leader = new LeaderFixture(store, log.subList(0, committed));
            failOver();
            configureGroup(start, 0);
            receive("ca", "a");
            send("b1", "b", "");
            advanceTime(4);

            assertThat(lag()).as("%d of %d entries", committed, log.size()).isZero();
        }
    }

    private void configureGroup(StartPosition start, long pausedUntilMillis) {
        var settings = new ConsumerGroupSettings(
                Optional.empty(), Optional.empty(), Optional.of(start), Optional.of(new Pause(pausedUntilMillis, "")));
        leader.commit(new ConfigureConsumerGroup(1, "g", settings));
    }

    @Test
    void startOffsetsThatPrecedeTheFirstPollKeepNoOtherMessages() {
        createTopic(TopicType.NORMAL);
        configureGroup(StartPosition.LATEST, 0);
        filters = tagFilters("a");
        consumeService.startOffsets().storeStartOffsets("", "g", Set.of("orders"));
        advanceTime(1);
        failOver();

        send("b1", "b", "");
        send("a1", "a", "");
        acknowledge(awaitReceive("ca", "a").messages().get(0));
        advanceTime(4);

        assertThat(lag()).isZero();
    }

    @Test
    void firstFilteredPollWaitsUntilTheLogAcceptsItsFilter() {
        createTopic(TopicType.NORMAL);
        configureGroup(StartPosition.EARLIEST, 0);
        send("a1", "a", "");
        leader.raft.rejectProposalsWith(new ProposeResult.Busy("full"));
        Sink waiting = receive("ca", "a");
        advanceTime(1);
        assertThat(waiting.hasResponse()).isFalse();

        leader.raft.acceptAllProposals();
        advanceTime(1);

        assertThat(waiting.ids()).containsExactly("a1");
        assertThat(leader.groupTable.retainedFilters("g", 1))
                .extracting(RetainedFilter::expression)
                .containsExactly("a");
    }

    @Test
    void unfilteredSubscriptionThatReplacesAFilterSurvivesAFailover() {
        pollEmptyTopicAndFailOver();
        filters = tagFilters("*");
        send("b1", "b", "k");
        acknowledge(awaitReceive("all", "*").messages().get(0));
        advanceTime(4);
        filters = tagFilters("a");
        failOver();

        send("b2", "b", "k");
        receive("ca", "a");
        advanceTime(4);

        assertThat(lag()).isOne();
        assertThat(awaitReceive("all", "*").ids()).containsExactly("b2");
    }

    @Test
    void unfilteredSubscriptionSurvivesALeaderThatNeverLearnsAllSubscriptions() {
        createTopic(TopicType.FIFO);
        send("b1", "b", "k");
        acknowledge(awaitReceive("all", "*").messages().get(0));
        send("b2", "b", "k");
        filters = Optional.empty();
        failOver();
        receive("ca", "a");
        advanceTime(4);

        filters = tagFilters("a");
        failOver();
        receive("ca", "a");
        advanceTime(4);

        assertThat(lag()).isOne();
        assertThat(awaitReceive("all", "*").ids()).containsExactly("b2");
    }

    private void pollEmptyTopicAndFailOver() {
        createTopic(TopicType.FIFO);
        filters = tagFilters("a");
        receive("ca", "a");
        advanceTime(4);
        failOver();
    }

    /** Its place in the message group is over then. */
    @Test
    void messageKeptForAnOfflineConsumerDoesNotBlockItsMessageGroup() {
        createTopic(TopicType.FIFO);
        filters = tagFilters("a", "b");
        send("b1", "b", "k");
        acknowledge(awaitReceive("cb", "b").messages().get(0));
        advanceTime(4);
        send("b2", "b", "k");
        send("a1", "a", "k");
        Sink early = receive("ca", "a");
        advanceTime(4);
        assertThat(early.hasResponse())
                .as("the consumer of b is there, and comes first")
                .isFalse();

        clientGoneListeners.forEach(listener -> listener.accept("cb"));
        filters = tagFilters("a");
        Sink first = awaitReceive("ca", "a");

        assertThat(first.ids()).containsExactly("a1");
        send("b3", "b", "k");
        send("a2", "a", "k");
        assertThat(acknowledge(first.messages().get(0))).isEqualTo(Code.OK);
        Sink next = awaitReceive("ca", "a");
        assertThat(next.ids()).containsExactly("a2");
        assertThat(acknowledge(next.messages().get(0))).isEqualTo(Code.OK);
        Sink back = awaitReceive("cb", "b");
        assertThat(back.ids()).containsExactly("b2", "b3");
        back.messages().forEach(this::acknowledge);
        advanceTime(1);
        assertThat(lag()).isZero();
    }

    /**
     * Consumers come and go for minutes or hours, leaders die: what has a tag comes in the order of its message group,
     * and all comes.
     */
    @ParameterizedTest
    @Seeds(ordinary = 1, longRun = 12)
    void noMessageIsLostOrReorderedWithinItsFilter(long seed) {
        Random random = new Random(seed);
        createTopic(TopicType.FIFO);
        List<String> all = List.of("a", "b", "a || b");
        Set<String> there = new TreeSet<>(all);
        filters = tagFilters("a", "b", "a || b");
        all.forEach(each -> receive(each, each));
        advanceTime(6);
        Map<String, List<Integer>> expected = new TreeMap<>();
        Map<String, List<Integer>> got = new TreeMap<>();
        for (int step = 0; step < 250; step++) {
            int roll = random.nextInt(100);
            if (roll < 45) {
                String tag = List.of("a", "b", "c").get(random.nextInt(3));
                String group = "k" + random.nextInt(3);
                send(group + tag + ":" + step, tag, group);
                if (!tag.equals("c")) {
                    expected.computeIfAbsent(group + tag, key -> new ArrayList<>())
                            .add(step);
                }
            } else if (roll < 85 && !there.isEmpty()) {
                consumeMatching(List.copyOf(there).get(random.nextInt(there.size())), got);
            } else if (roll < 95) {
                String one = all.get(random.nextInt(3));
                if (there.remove(one)) {
                    clientGoneListeners.forEach(listener -> listener.accept(one));
                } else {
                    there.add(one);
                }
                filters = tagFilters(there.toArray(String[]::new));
                advanceTime(random.nextInt(3) == 0 ? 3000 : 3);
            } else {
                failOver();
            }
        }
        filters = tagFilters("a || b");
        for (int i = 0; i < 30; i++) {
            consumeMatching("a || b", got);
        }

        assertThat(got).isEqualTo(expected);
        assertThat(lag()).isZero();
    }

    private void consumeMatching(String filter, Map<String, List<Integer>> got) {
        Sink sink = awaitReceive(filter, filter);
        if (sink.receiveStatusCode() == Code.OK) {
            for (Message message : sink.messages()) {
                String[] id = message.getSystemProperties().getMessageId().split(":", 2);
                got.computeIfAbsent(id[0], key -> new ArrayList<>()).add(Integer.valueOf(id[1]));
                assertThat(acknowledge(message)).isEqualTo(Code.OK);
            }
        }
    }

    @Test
    void messagesForOfflineConsumersAreSkippedWhileFilterPersistenceIsDisabled() {
        leader.startAtLevel(Feature.RETAINED_FILTERS.level() - 1);
        createTopic(TopicType.NORMAL);
        subscribeBothThenDisconnectTagB();
        send("b2", "b", "");
        receive("ca", "a");
        advanceTime(4);

        assertThat(lag()).isZero();
        assertThat(leader.groupTable.retainedFilters("g", 1)).isEmpty();
    }

    @Test
    void unmatchedMessageBlocksItsMessageGroupOnlyUntilAllFiltersAreKnown() {
        createTopic(TopicType.FIFO);
        send("m1", "b", "k");
        send("m2", "a", "k");
        Sink waiting = receive("c1", "a");
        assertThat(waiting.hasResponse()).isFalse();

        filters = tagFilters("a");
        advanceTime(4);

        assertThat(waiting.ids()).containsExactly("m2");
    }

    @Test
    void unmatchedMessagesAreSkippedOnceAllFiltersAreKnown() {
        createTopic(TopicType.NORMAL);
        send("m1", "b", "");
        receive("c1", "a");
        advanceTime(1);
        assertThat(lag()).isEqualTo(1);

        filters = tagFilters("a");
        advanceTime(4);

        assertThat(lag()).isZero();
    }
}
