package io.argosy.broker.leader.topic;

import static org.assertj.core.api.Assertions.assertThat;

import io.argosy.broker.LeaderFixture;
import io.argosy.broker.leader.cluster.TopicCopies;
import io.argosy.broker.leader.cluster.TopicCopy;
import io.argosy.broker.leader.cluster.TopicSurveyor.TopicReport;
import io.argosy.broker.leader.topic.TopicChange.Alter;
import io.argosy.broker.leader.topic.TopicChange.Create;
import io.argosy.broker.leader.topic.TopicChange.Source;
import io.argosy.broker.leader.topic.TopicPlan.Accepted;
import io.argosy.broker.leader.topic.TopicPlan.Cause;
import io.argosy.broker.leader.topic.TopicPlan.Rejected;
import io.argosy.broker.state.command.ConfigureTopic;
import io.argosy.broker.state.command.CreateTopic;
import io.argosy.broker.state.command.FullLogPolicy;
import io.argosy.broker.state.command.KafkaSettings;
import io.argosy.broker.state.command.TopicSettings;
import io.argosy.broker.state.command.TopicType;
import io.argosy.broker.state.store.InMemoryStateStore;
import io.argosy.broker.state.topic.TopicView;
import io.argosy.wire.topic.TopicSetting;
import io.argosy.wire.topic.TopicValues;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** The decisions that depend on outages and concurrent changes of other broker groups. This broker group is g1. */
class TopicRulesTest {
    private static final String TOPIC = "orders";
    private static final TopicView DELETED =
            TopicView.of(TOPIC, 1, TopicSettings.NONE.withRetention(Duration.ofDays(3)));
    private static final TopicCopies ALONE = TopicCopies.none("g1");

    private final LeaderFixture leader = new LeaderFixture(new InMemoryStateStore());

    @Test
    void unreachableBrokerGroupBlocksOnlyATopicThatNeedsOneHost() {
        TopicCopies others = withoutResponse("g2");

        assertThat(plan(creation(TopicType.NORMAL, Source.OPERATOR), others)).isInstanceOf(Accepted.class);
        assertRejected(plan(creation(TopicType.FIFO, Source.OPERATOR), others), Cause.TEMPORARY, "forget g2");
        assertThat(plan(creation(TopicType.FIFO, Source.AUTOMATIC), others)).isInstanceOf(Accepted.class);
    }

    @Test
    void onlyAnOperatorReplacesTheTopicOfAnAbsentHost() {
        TopicCopies others = withAbsentHost("g2");

        assertThat(accepted(creation(TopicType.FIFO, Source.OPERATOR), others).warning())
                .hasValueSatisfying(text -> assertThat(text).contains("broker group g2"));
        assertRejected(plan(creation(TopicType.FIFO, Source.BROADCAST), others), Cause.TEMPORARY, "g2");
        assertRejected(plan(creation(TopicType.NORMAL, Source.AUTOMATIC), others), Cause.TEMPORARY, "g2");
        assertRejected(
                plan(new TopicChange.Restore(TOPIC, copy(TopicType.NORMAL, 2), true, DELETED, false), others),
                Cause.TEMPORARY,
                "g2");
    }

    @ParameterizedTest
    @EnumSource(TopicType.class)
    void absentCopyPermitsOnlyChangesThatStillFitIt(TopicType type) {
        var others = new TopicCopies(
                "g1", new TreeMap<>(), List.of("g2"), List.of(), Optional.empty(), List.of("g2"), List.of());
        List<TopicPlan> plans = new ArrayList<>();
        for (Source source : List.of(Source.OPERATOR, Source.BROADCAST)) {
            plans.add(plan(creation(type, source), others));
        }
        plans.add(plan(new TopicChange.Restore(TOPIC, copy(type, 2), true, DELETED, false), others));
        leader.commit(new CreateTopic(1, TOPIC, 2, Duration.ofDays(3)));
        plans.add(plan(new Alter(TOPIC, settings(type, 4), false, 0, List.of(), false), others));

        if (type == TopicType.NORMAL) {
            assertThat(plans).hasOnlyElementsOfType(Accepted.class);
        } else {
            plans.forEach(plan -> assertRejected(plan, Cause.TEMPORARY, "forget g2"));
        }
    }

    /** A broker group that has just joined is absent until this one hears of it from a name server. */
    @Test
    void creationOfAMapLeavesAbsentBrokerGroupsToTheSurveyOfItsOwner() {
        var others = new TopicCopies(
                "g1", new TreeMap<>(), List.of("g2"), List.of(), Optional.empty(), List.of("g2"), List.of());
        var mapped = new Create(TOPIC, settings(TopicType.FIFO, 2), Source.OPERATOR, List.of("g1"));

        assertThat(plan(mapped, others)).isInstanceOf(Accepted.class);
    }

    @Test
    void broadcastForAnExistingCopyDoesNotNeedAnAbsentHost() {
        leader.commit(new CreateTopic(1, TOPIC, 2, Duration.ofDays(3)));
        TopicCopies others = withAbsentHost("g2");

        assertThat(plan(creation(TopicType.NORMAL, Source.BROADCAST), others)).isInstanceOf(Accepted.class);
    }

    @Test
    void concurrentCreationStopsEveryFirstSendButOnlyAConflictingRequest() {
        TopicCopies others = reportedBySecond(Optional.empty(), List.of(copy(TopicType.NORMAL, 2)));

        assertThat(plan(creation(TopicType.NORMAL, Source.OPERATOR), others)).isInstanceOf(Accepted.class);
        assertRejected(plan(creation(TopicType.FIFO, Source.OPERATOR), others), Cause.TEMPORARY, "try again");
        assertRejected(plan(creation(TopicType.NORMAL, Source.AUTOMATIC), others), Cause.TEMPORARY, "try again");
    }

    @Test
    void usedQueueListGetsNoFurtherHost() {
        for (TopicChange change : orderedChanges(2)) {
            assertRejected(plan(change, orderedOnSecond(Map.of(), true)), Cause.PRECONDITION, "would move keys");
        }
    }

    @Test
    void unusedQueueListGetsFurtherHostsExceptByASpread() {
        for (TopicChange change : orderedChanges(2)) {
            boolean isSpread = change instanceof Create creation && creation.source() == Source.SPREAD;
            assertThat(plan(change, orderedOnSecond(Map.of(), false)))
                    .isInstanceOf(isSpread ? Rejected.class : Accepted.class);
        }
    }

    @Test
    void listedHostGetsExactlyItsQueuesBack() {
        TopicCopies others = orderedOnSecond(Map.of("g1", 2), true);

        orderedChanges(2).forEach(change -> accepted(change, others));
        orderedChanges(3).forEach(change -> assertRejected(plan(change, others), Cause.PRECONDITION, "--queues 2"));
        assertRejected(plan(creation(TopicType.NORMAL, Source.OPERATOR), others), Cause.PRECONDITION, "--queues 2");
    }

    @Test
    void queueListWithAnUnreachableHostMayBeInUse() {
        var reports = orderedOnSecond(Map.of("g3", 2), false).reports();
        var others =
                new TopicCopies("g1", reports, List.of("g3"), List.of(), Optional.of("g3"), List.of("g3"), List.of());

        assertRejected(plan(orderedChanges(2).get(0), others), Cause.TEMPORARY, "forget g3");
    }

    @Test
    void laterStepOfAnUndeletionJoinsTheCopiesOfTheEarlierOnes() {
        accepted(
                new TopicChange.Restore(TOPIC, TopicCopy.of(ordered(2)), false, DELETED, false),
                orderedOnSecond(Map.of(), true));
    }

    private static TopicSettings ordered(int queueCount) {
        return TopicSettings.of(TopicValues.NONE.with(TopicSetting.ORDERED, 1), KafkaSettings.NONE, queueCount)
                .withRetention(Duration.ofDays(3));
    }

    private static List<TopicChange> orderedChanges(int queueCount) {
        return List.of(
                new Create(TOPIC, ordered(queueCount), Source.OPERATOR, List.of()),
                new Create(TOPIC, ordered(queueCount), Source.BROADCAST, List.of()),
                new Create(TOPIC, ordered(queueCount), Source.SPREAD, List.of()),
                new TopicChange.Restore(TOPIC, TopicCopy.of(ordered(queueCount)), true, DELETED, false));
    }

    private static TopicCopies orderedOnSecond(Map<String, Integer> otherHostQueues, boolean isUsed) {
        var report = new TopicReport(
                Optional.of(TopicCopy.of(ordered(2))),
                List.of(),
                Optional.empty(),
                otherHostQueues,
                isUsed,
                Optional.empty(),
                List.of());
        return new TopicCopies(
                "g1",
                new TreeMap<>(Map.of("g2", report)),
                List.of(),
                List.of(),
                Optional.empty(),
                List.of(),
                List.of());
    }

    @Test
    void conflictNamesTheHost() {
        TopicCopies others = reportedBySecond(Optional.of(copy(TopicType.FIFO, 2)), List.of());

        assertThat(plan(creation(TopicType.NORMAL, Source.BROADCAST), others))
                .isInstanceOfSatisfying(
                        Rejected.class, plan -> assertThat(plan.host()).contains("g2"));
    }

    @Test
    void newTypeGoesToEveryHostThatIsNotAlreadyChanging() {
        leader.commit(new CreateTopic(1, TOPIC, 2, Duration.ofDays(3)));
        var change = new Alter(TOPIC, settings(TopicType.PRIORITY, 2), false, 0, List.of(), false);
        Optional<TopicCopy> second = Optional.of(copy(TopicType.NORMAL, 2));

        assertThat(accepted(change, reportedBySecond(second, List.of())).steps())
                .containsExactly(new TopicPlan.ChangeCopy("g2", Optional.of(TopicType.PRIORITY), 2));
        assertThat(accepted(change, reportedBySecond(second, List.of(copy(TopicType.PRIORITY, 2))))
                        .steps())
                .isEmpty();
    }

    @Test
    void pinnedTopicGetsAMapOnlyWhenItGrowsElsewhere() {
        leader.commit(new CreateTopic(1, TOPIC, 2, Duration.ofDays(3)));
        leader.commit(new ConfigureTopic(1, TOPIC, TopicSettings.PIN));

        Accepted here = accepted(new Alter(TOPIC, TopicSettings.NONE, false, 4, List.of("g1"), false), ALONE);
        assertThat(here.settings().queueCount()).hasValue(4);
        assertThat(here.steps()).containsExactly(new TopicPlan.RecoverMap());

        Accepted elsewhere = accepted(new Alter(TOPIC, TopicSettings.NONE, false, 4, List.of("g2"), false), ALONE);
        assertThat(elsewhere.settings().queueCount()).isEmpty();
        assertThat(elsewhere.steps()).containsExactly(new TopicPlan.AddPartitions(4, List.of("g2"), false));
    }

    @Test
    void changeOfSettingsAndCreationOfAMapNeedNoSurvey() {
        var mapped = new Create(TOPIC, settings(TopicType.NORMAL, 2), Source.OPERATOR, List.of("g1", "g2"));
        assertThat(mapped.claim(Optional.empty())).isEmpty();

        leader.commit(new CreateTopic(1, TOPIC, 2, Duration.ofDays(3)));
        var larger = new Alter(TOPIC, settings(TopicType.NORMAL, 4), false, 0, List.of(), false);
        assertThat(larger.claim(leader.topics.topic(TOPIC))).isEmpty();
    }

    private TopicPlan plan(TopicChange change, TopicCopies others) {
        return TopicRules.plan(change, leader.topics.topic(TOPIC), others, () -> leader.features);
    }

    private Accepted accepted(TopicChange change, TopicCopies others) {
        TopicPlan plan = plan(change, others);
        assertThat(plan).isInstanceOf(Accepted.class);
        return (Accepted) plan;
    }

    private static void assertRejected(TopicPlan plan, Cause cause, String words) {
        assertThat(plan).isInstanceOfSatisfying(Rejected.class, rejected -> {
            assertThat(rejected.cause()).isEqualTo(cause);
            assertThat(rejected.text()).contains(words);
        });
    }

    private static TopicSettings settings(TopicType type, int queueCount) {
        return new CreateTopic(1, TOPIC, queueCount, Duration.ofDays(3), FullLogPolicy.DELETE_OLDEST, type).settings();
    }

    private static Create creation(TopicType type, Source source) {
        return new Create(TOPIC, settings(type, 2), source, List.of());
    }

    private static TopicCopy copy(TopicType type, int queueCount) {
        return TopicCopy.of(settings(type, queueCount));
    }

    private static TopicCopies reportedBySecond(Optional<TopicCopy> copy, List<TopicCopy> claims) {
        var reports = new TreeMap<>(Map.of("g2", new TopicReport(copy, claims)));
        return new TopicCopies("g1", reports, List.of(), List.of(), Optional.empty(), List.of(), List.of());
    }

    private static TopicCopies withoutResponse(String group) {
        return new TopicCopies(
                "g1", new TreeMap<>(), List.of(group), List.of(), Optional.empty(), List.of(), List.of());
    }

    private static TopicCopies withAbsentHost(String host) {
        return new TopicCopies(
                "g1", new TreeMap<>(), List.of(host), List.of(), Optional.of(host), List.of(host), List.of());
    }
}
