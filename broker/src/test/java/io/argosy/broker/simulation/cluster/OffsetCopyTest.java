package io.argosy.broker.simulation.cluster;

import static io.argosy.broker.simulation.cluster.OutageCluster.PARTITIONS;
import static io.argosy.broker.simulation.cluster.OutageCluster.TOPIC;
import static io.argosy.broker.simulation.cluster.OutageCluster.offsetAt;
import static io.argosy.broker.simulation.cluster.SimulatedConsumer.CALLER;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.argosy.broker.api.BrokerError;
import io.argosy.broker.api.Caller;
import io.argosy.broker.api.ErrorCode;
import io.argosy.broker.api.GroupCoordinatorApi.MemberName;
import io.argosy.broker.api.GroupCoordinatorApi.Membership;
import io.argosy.broker.api.GroupCoordinatorApi.Offsets;
import io.argosy.broker.api.GroupError;
import io.argosy.broker.api.PartitionName;
import io.argosy.broker.leader.cluster.ForwardedBatch;
import io.argosy.broker.leader.core.ResourceAuthorizer;
import io.argosy.broker.leader.group.kafka.OffsetChangeNotifier;
import io.argosy.broker.simulation.cluster.SimulatedCluster.Restore;
import io.argosy.broker.simulation.cluster.SimulatedConsumer.Reply;
import io.argosy.broker.state.command.Command;
import io.argosy.broker.state.command.ConfigureTopic;
import io.argosy.broker.state.command.CreateTopic;
import io.argosy.broker.state.command.RaiseFeatureLevel;
import io.argosy.broker.state.command.TopicSettings;
import io.argosy.broker.state.feature.Feature;
import io.argosy.broker.state.group.CommittedOffset;
import io.argosy.broker.state.group.DeleteConsumerGroup;
import io.argosy.broker.state.transaction.TransactionOutcome.Status;
import io.argosy.wire.access.AccessPermission.Action;
import io.argosy.wire.access.AccessPermission.Resource;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The host "g3" fails under the consumer group "billing", which "g1" coordinates. */
final class OffsetCopyTest {

    private static final String GROUP = "billing";
    private static final PartitionName HEALTHY = PARTITIONS.get(1);
    private static final PartitionName AFFECTED = PARTITIONS.get(2);

    /** The partition of the topic that only "g3" has. */
    private static final PartitionName UNREPORTED = new PartitionName("g3", 0);

    private static final Membership NON_MEMBER = new Membership(GROUP, new MemberName("", ""), -1);

    /** Covers the detection of a failure, and the time for which requests wait. */
    private static final int OUTAGE_MILLIS = 17_000;

    private static final int SETTLING_MILLIS = 8000;

    private final SimulatedCluster world = new SimulatedCluster(1, PlantedFault.NONE);
    private final OutageCluster cluster = new OutageCluster(world);

    private SimulatedConsumer newConsumer() {
        return new SimulatedConsumer(GROUP, TOPIC, world.leader("g1"));
    }

    private SimulatedConsumer join() {
        SimulatedConsumer consumer = newConsumer();
        world.await(consumer.joinAndSync());
        return consumer;
    }

    private SimulatedConsumer startAndCommit(long offset) {
        cluster.start();
        SimulatedConsumer consumer = join();
        assertThat(commit(consumer, offset)).isEmpty();
        world.run(200);
        return consumer;
    }

    private Map<PartitionName, BrokerError> commit(SimulatedConsumer consumer, long offset) {
        return world.await(consumer.commit(inAllPartitions(offset)));
    }

    private static Map<PartitionName, CommittedOffset> inAllPartitions(long offset) {
        return PARTITIONS.stream().collect(Collectors.toMap(each -> each, any -> new CommittedOffset(offset, "")));
    }

    private Offsets lookUp(SimulatedConsumer consumer) {
        return world.await(consumer.fetch(Optional.of(PARTITIONS)));
    }

    private void assertLookupWaits(SimulatedConsumer consumer) {
        assertThat(lookUp(consumer).errorsByTopic().get(TOPIC)).returns(ErrorCode.HA_NOT_AVAILABLE, BrokerError::code);
    }

    private void assertFinds(SimulatedConsumer consumer, long offset) {
        Offsets found = lookUp(consumer);
        assertThat(found.errorsByTopic()).isEmpty();
        assertThat(found.offsets().get(AFFECTED)).returns(offset, CommittedOffset::offset);
    }

    private void assertIsRemoved(SimulatedConsumer consumer) {
        assertThatThrownBy(() -> commit(consumer, 1000)).hasCauseInstanceOf(GroupError.class);
    }

    private SimulatedLeader stopHost() {
        SimulatedLeader host = world.leader("g3");
        world.stop(host.name);
        world.run(OUTAGE_MILLIS);
        return host;
    }

    private SimulatedLeader restart(SimulatedLeader leader) {
        SimulatedLeader next = cluster.restart(leader);
        world.run(SETTLING_MILLIS);
        return next;
    }

    @Test
    void restartedMemberContinuesAndKeepsItsMembershipWhenTheHostReturns() {
        startAndCommit(10);
        SimulatedLeader host = stopHost();

        SimulatedConsumer restarted = join();
        assertFinds(restarted, 10);
        assertThat(commit(restarted, 15)).isEmpty();
        assertFinds(restarted, 15);

        SimulatedLeader returned = restart(host);
        assertThat(offsetAt(returned, GROUP)).contains(15L);
        assertThat(commit(restarted, 20)).isEmpty();
    }

    @Test
    void requestsWaitThroughAShortPause() {
        SimulatedConsumer consumer = startAndCommit(10);
        world.stop("g3");
        world.run(8000);

        assertLookupWaits(consumer);
        assertThat(commit(consumer, 15)).containsOnlyKeys(AFFECTED);
    }

    @Test
    void commitThatMovesBackWaitsForTheHost() {
        SimulatedConsumer consumer = startAndCommit(10);
        stopHost();

        assertThat(commit(consumer, 10)).isEmpty();
        assertThat(commit(consumer, 5)).containsOnlyKeys(AFFECTED);
        assertFinds(consumer, 10);
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 2})
    void pendingCommitSurvivesFailoversOfACoordinatorThatHasNeverReachedTheHost(int failovers) {
        SimulatedConsumer consumer = startAndCommit(10);
        SimulatedLeader host = stopHost();
        assertThat(commit(consumer, 15)).isEmpty();

        for (int i = 0; i < failovers; i++) {
            consumer.coordinator = restart(consumer.coordinator);
        }
        world.run(OUTAGE_MILLIS);

        assertFinds(consumer, 15);
        assertThat(world.await(consumer.fetch(Optional.empty())).offsets()).isEqualTo(inAllPartitions(15));
        assertThat(offsetAt(restart(host), GROUP)).contains(15L);
    }

    private static Map<PartitionName, CommittedOffset> inBothTopics(long offset) {
        return Map.of(HEALTHY, new CommittedOffset(offset, ""), UNREPORTED, new CommittedOffset(offset, ""));
    }

    private SimulatedConsumer startAndCommitInBothTopics(long offset) {
        SimulatedConsumer consumer = startAndCommit(offset);
        assertThat(world.await(consumer.commit(inBothTopics(offset)))).isEmpty();
        world.run(200);
        return consumer;
    }

    /** The new leader has no report of the hosts that are down. */
    private void restartCoordinator(SimulatedConsumer consumer) {
        consumer.coordinator = restart(consumer.coordinator);
        world.run(OUTAGE_MILLIS);
    }

    private Offsets lookUpUnreported(SimulatedConsumer consumer) {
        return world.await(consumer.fetch(Optional.of(List.of(UNREPORTED))));
    }

    @Test
    void restartedCoordinatorFindsTheTopicOfASingleHostInTheCopy() {
        SimulatedConsumer consumer = startAndCommitInBothTopics(10);
        SimulatedLeader host = stopHost();
        restartCoordinator(consumer);

        assertThat(lookUpUnreported(consumer).offsets()).containsEntry(UNREPORTED, new CommittedOffset(10, ""));
        var first = consumer.commit(inBothTopics(14));
        var second = consumer.commit(inBothTopics(15));
        assertThat(world.await(first)).isEmpty();
        assertThat(world.await(second)).isEmpty();

        restart(host);
        assertThat(lookUpUnreported(consumer).offsets()).containsEntry(UNREPORTED, new CommittedOffset(15, ""));
        assertThat(world.await(consumer.commit(inBothTopics(20)))).isEmpty();
    }

    @Test
    void unreportedTopicWaitsUnlessTheCopyIdentifiesThePartition() {
        SimulatedConsumer consumer = startAndCommitInBothTopics(10);
        stopHost();
        restartCoordinator(consumer);

        var uncopied = new PartitionName(UNREPORTED.topic(), 1);
        assertThat(world.await(consumer.fetch(Optional.of(List.of(UNREPORTED, uncopied))))
                        .errorsByTopic())
                .containsOnlyKeys(UNREPORTED.topic());

        var reply = new Reply<Map<PartitionName, BrokerError>>();
        consumer.coordinator.coordinator.commit(
                CALLER, consumer.membership, inBothTopics(15), Map.of(UNREPORTED.topic(), new UUID(1, 2)), reply);
        assertThat(world.await(reply.future)).containsOnlyKeys(UNREPORTED);

        // The topic may have been created again in the other broker group that is down.
        world.stop("g2");
        restartCoordinator(consumer);
        assertThat(lookUpUnreported(consumer).errorsByTopic()).containsOnlyKeys(UNREPORTED.topic());
    }

    @Test
    void unreportedTopicNeedsPermission() {
        SimulatedConsumer consumer = startAndCommitInBothTopics(10);
        stopHost();
        restartCoordinator(consumer);

        consumer.coordinator.authorizer = (caller, action, resource, name) -> !name.equals(UNREPORTED.topic());
        assertThat(world.await(consumer.commit(inBothTopics(15))).get(UNREPORTED))
                .returns(ErrorCode.FORBIDDEN, BrokerError::code);
        assertThat(lookUpUnreported(consumer).offsets()).isEmpty();
    }

    @Test
    void pendingCommitFollowsACommitWhoseResponseWasLost() {
        SimulatedConsumer consumer = startAndCommit(10);
        OutageCluster.reset(world.leader("g3"), GROUP, 12);
        SimulatedLeader host = stopHost();

        assertThat(commit(consumer, 15)).isEmpty();

        assertThat(offsetAt(restart(host), GROUP)).contains(15L);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void pendingCommitFollowsAnOffsetThatTheMemberGotFromTheHostButTheCopyLacks(boolean memberRestarts) {
        cluster.start();
        SimulatedConsumer consumer = join();
        OutageCluster.reset(world.leader("g3"), GROUP, 3);
        assertFinds(consumer, 3);
        SimulatedLeader host = stopHost();

        assertThat(commit(consumer, 15)).isEmpty();
        if (memberRestarts) {
            assertFinds(join(), 15);
        }

        assertThat(offsetAt(restart(host), GROUP)).contains(15L);
    }

    /** The host stores an earlier pending commit if it returns briefly and its response is lost. Any other offset is not the members' own. */
    @ParameterizedTest
    @CsvSource({"12, 20", "15, 20", "11, 11", "21, 21"})
    void pendingCommitOfANewConsumerGroupFollowsOnlyItsEarlierOnes(int offsetAtHost, long expected) {
        cluster.start();
        SimulatedLeader host = world.leader("g3");
        world.isolated.add(host.name);
        world.run(OUTAGE_MILLIS);
        SimulatedConsumer consumer = join();
        assertThat(lookUp(consumer).offsets()).isEmpty();
        for (long offset : List.of(12L, 15L, 20L)) {
            assertThat(commit(consumer, offset)).isEmpty();
        }
        OutageCluster.reset(host, GROUP, offsetAtHost);

        world.isolated.remove(host.name);
        world.run(SETTLING_MILLIS);

        assertThat(offsetAt(host, GROUP)).contains(expected);
    }

    @Test
    void pendingCommitSurvivesTheRestoreOfAnotherHost() {
        SimulatedConsumer consumer = startAndCommit(10);
        SimulatedLeader host = stopHost();
        assertThat(commit(consumer, 15)).isEmpty();

        SimulatedLeader other = world.leader("g2");
        world.restore(other, Restore.FORCED_RECOVERY, other.lastIndex());
        world.run(OUTAGE_MILLIS);

        assertIsRemoved(consumer);
        assertThat(offsetAt(restart(host), GROUP)).contains(15L);
    }

    @Test
    void resetThatTheCopyHasMissedRemovesTheMembersAndTheirCommits() {
        startAndCommit(10);
        OutageCluster.reset(world.leader("g3"), GROUP, 3);
        SimulatedLeader host = stopHost();
        SimulatedConsumer misinformed = join();
        assertFinds(misinformed, 10);
        assertThat(commit(misinformed, 15)).isEmpty();

        SimulatedLeader returned = restart(host);

        assertIsRemoved(misinformed);
        // Some clients repeat the rejected commit without a generation.
        misinformed.membership = NON_MEMBER;
        assertIsRemoved(misinformed);
        assertThat(offsetAt(returned, GROUP)).contains(3L);
        assertFinds(join(), 3);
    }

    @Test
    void copyFollowsResetsAndDeletionsAtTheHost() {
        SimulatedConsumer consumer = startAndCommit(10);
        SimulatedLeader host = world.leader("g3");
        OutageCluster.reset(host, GROUP, 3);
        OutageCluster.reset(host, "deleted", 3);
        world.run(SETTLING_MILLIS);
        host.propose(new DeleteConsumerGroup(1, "deleted", 0, 0));
        world.run(SETTLING_MILLIS);
        stopHost();

        assertFinds(consumer, 3);
        assertThat(groupsOfHostsThatAreDown(GROUP, "deleted")).isEqualTo(Map.of("g3", Set.of(GROUP)));
    }

    private Map<String, Set<String>> groupsOfHostsThatAreDown(String... names) {
        return world.await(world.leader("g1").coordinator.inspectOffsetCopies(Set.of(names)));
    }

    @Test
    void idleClusterWritesNothing() {
        startAndCommit(10);
        world.run(SETTLING_MILLIS);
        int lastIndex = world.leader("g1").lastIndex();

        world.run(30_000);

        assertThat(world.leader("g1").lastIndex()).isEqualTo(lastIndex);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void applicationWithTransactionalOffsetsWaitsAndRepeatsNothing(boolean namesItsGeneration) {
        SimulatedConsumer consumer = startAndCommit(10);
        commitInTransaction(namesItsGeneration ? consumer.membership : NON_MEMBER, 20);
        SimulatedLeader host = stopHost();

        SimulatedConsumer restarted = join();
        assertLookupWaits(restarted);
        assertThat(commit(restarted, 30)).containsOnlyKeys(AFFECTED);
        assertThat(world.await(restarted.fetch(Optional.empty())).unstable()).containsExactly(AFFECTED);

        restart(host);
        assertFinds(restarted, 20);
    }

    @Test
    void copyServesAConsumerGroupAgainAfterItsLastTransaction() {
        SimulatedConsumer consumer = startAndCommit(10);
        commitInTransaction(consumer.membership, 20);
        world.run(SETTLING_MILLIS);
        stopHost();

        assertFinds(join(), 20);
    }

    private void commitInTransaction(Membership member, long offset) {
        var producer = new SimulatedProducer(world, "sink", /* newProtocol= */ true);
        SimulatedLeader coordinator = world.leader("g1");
        assertThat(world.await(producer.init(coordinator))).isEqualTo(Status.DONE);
        assertThat(world.await(producer.stage(coordinator, member, inAllPartitions(offset))))
                .isEqualTo(Status.DONE);
        assertThat(world.await(producer.end(coordinator, true))).isEqualTo(Status.DONE);
    }

    @Test
    void copyThatIsLoadedDuringAnOpenTransactionDoesNotServeItsConsumerGroup() {
        cluster.start();
        var producer = new SimulatedProducer(world, "sink", /* newProtocol= */ true);
        producer.timeoutMillis = 600_000;
        SimulatedLeader first = world.leader("g1");
        world.await(producer.init(first));
        assertThat(world.await(producer.stage(first, NON_MEMBER, inAllPartitions(20))))
                .isEqualTo(Status.DONE);
        world.isolated.add("g1");
        SimulatedLeader next = world.leader("g2");
        world.moveHome(next, 3);
        world.run(12_000);
        SimulatedLeader host = stopHost();

        assertThat(OutageCluster.statusIn(next, host, GROUP).unstable()).isTrue();
    }

    private SimulatedConsumer startAndCommitWithoutMembership(long offset) {
        cluster.start();
        SimulatedConsumer assigned = newConsumer();
        assigned.membership = NON_MEMBER;
        assertThat(commit(assigned, offset)).isEmpty();
        return assigned;
    }

    @Test
    void consumerWithoutMembershipLooksUpAndCommits() {
        SimulatedConsumer assigned = startAndCommitWithoutMembership(10);
        SimulatedLeader host = stopHost();
        int lastIndex = world.leader("g1").lastIndex();

        assertFinds(assigned, 10);
        assertThat(world.leader("g1").lastIndex()).isEqualTo(lastIndex);
        assertThat(commit(assigned, 15)).isEmpty();

        assertThat(offsetAt(restart(host), GROUP)).contains(15L);
    }

    @Test
    void commitWithoutMembershipIsInTheCopyWhenItIsAcknowledged() {
        SimulatedConsumer assigned = startAndCommitWithoutMembership(10);
        world.run(200);

        assertThat(commit(assigned, 3)).isEmpty();
        world.stop("g3");
        restartCoordinator(assigned);

        assertFinds(assigned, 3);
    }

    @ParameterizedTest
    @EnumSource(Restore.class)
    void restoreDropsThePendingCommitOfAConsumerWithoutMembership(Restore kind) {
        SimulatedConsumer assigned = startAndCommitWithoutMembership(10);
        int backupIndex = world.leader("g3").lastIndex();
        commit(assigned, 20);
        SimulatedLeader host = stopHost();
        assertThat(commit(assigned, 30)).isEmpty();

        world.restore(host, kind, backupIndex);
        world.run(SETTLING_MILLIS);

        assertFinds(assigned, 10);
    }

    @Test
    void copyDoesNotServeTheOffsetFromBeforeAReset() {
        SimulatedConsumer assigned = startAndCommitWithoutMembership(10);
        assertThat(cluster.resetAsOperator(world.leader("g3"), GROUP, 3)).isTrue();
        SimulatedLeader host = stopHost();

        assertLookupWaits(assigned);

        restart(host);
        assertFinds(assigned, 3);
    }

    @Test
    void copyFollowsASlowResetOnlyAfterItsEnd() {
        SimulatedConsumer assigned = startAndCommitWithoutMembership(10);
        SimulatedLeader host = world.leader("g3");
        assertThat(world.await(host.coordinator.offsetChanges().begin(GROUP, /* withoutCoordinator= */ false)))
                .isEmpty();
        world.run(SETTLING_MILLIS);
        assertThat(OutageCluster.statusIn(world.leader("g1"), host, GROUP).unstable())
                .isTrue();

        OutageCluster.reset(host, GROUP, 3);
        host.coordinator.offsetChanges().end(GROUP);
        world.run(SETTLING_MILLIS);
        stopHost();

        assertFinds(assigned, 3);
    }

    @Test
    void pendingCommitDoesNotOverrideAResetIntoItsRange() {
        SimulatedConsumer assigned = startAndCommitWithoutMembership(10);
        SimulatedLeader stopped = stopHost();
        assertThat(commit(assigned, 20)).isEmpty();
        SimulatedLeader host = cluster.restart(stopped);

        boolean isAccepted = false;
        for (int attempt = 0; attempt < 100 && !isAccepted; attempt++) {
            isAccepted = cluster.resetAsOperator(host, GROUP, 12);
        }
        world.run(SETTLING_MILLIS);

        assertFinds(assigned, 12);
    }

    @Test
    void resetIsAcceptedWhileTheCopyIsBegun() {
        world.featureLevel = Feature.OFFSET_COPY.level() - 1;
        startAndCommitWithoutMembership(10);
        world.leaders.values().forEach(leader -> leader.propose(new RaiseFeatureLevel(1, Feature.LEVEL_SUPPORTED)));
        SimulatedLeader coordinator = cluster.restart(world.leader("g1"));
        world.await(coordinator.cluster.survey());
        var notice = ForwardedBatch.changeNotice(
                coordinator.cluster.stored().coordinator().orElseThrow(), world.leader("g3").uuid, GROUP);

        assertThat(world.await(coordinator.coordinator.execute(notice))).containsExactly(ForwardedBatch.Result.EMPTY);
    }

    @Test
    void isolatedHostResetsOnlyTheOffsetsOfOtherProtocols() {
        startAndCommitWithoutMembership(10);
        world.isolated.add("g3");
        world.run(OUTAGE_MILLIS);

        assertThat(cluster.resetAsOperator(world.leader("g3"), GROUP, 3)).isFalse();
        assertThat(cluster.resetAsOperator(world.leader("g3"), "rocketmq", 3)).isTrue();
    }

    @Test
    void resetWithoutTheCoordinatorNeedsANameServerThatMissesItToo() {
        startAndCommitWithoutMembership(10);
        SimulatedLeader host = world.leader("g3");
        OffsetChangeNotifier notifier = host.coordinator.offsetChanges();
        world.stop("g1");
        world.run(OUTAGE_MILLIS);
        assertThat(world.await(notifier.begin(GROUP, /* withoutCoordinator= */ true)))
                .isPresent();

        world.refreshRoutes(host);

        assertThat(world.await(notifier.begin(GROUP, /* withoutCoordinator= */ true)))
                .isEmpty();
        assertThat(world.await(notifier.begin(GROUP, /* withoutCoordinator= */ false)))
                .isPresent();
    }

    /** Returns the stopped broker group, of whose offsets "g2" has no copy. */
    private SimulatedLeader stopCoordinatorAndMoveItsRole() {
        startAndCommit(10);
        SimulatedLeader former = world.leader("g1");
        world.stop("g1");
        world.run(SETTLING_MILLIS);
        world.moveHome(world.leader("g2"), 3);
        world.run(SETTLING_MILLIS);
        return former;
    }

    private List<PartitionName> joinAndAssignAll(SimulatedConsumer consumer, ByteString userData) {
        consumer.ownAssignment = SimulatedConsumer.encodeAssignment(PARTITIONS, userData);
        return SimulatedConsumer.partitionsOf(world.await(consumer.joinAndSync()));
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void classicMemberGetsThePartitionsOfAFormerCoordinatorWhenItReturns(boolean coordinatorRestarts) {
        SimulatedLeader former = stopCoordinatorAndMoveItsRole();
        var consumer = new SimulatedConsumer(GROUP, TOPIC, world.leader("g2"));

        assertThat(joinAndAssignAll(consumer, ByteString.EMPTY)).isEqualTo(PARTITIONS.subList(1, 3));
        world.await(consumer.classicHeartbeat());

        if (coordinatorRestarts) {
            consumer.coordinator = cluster.restart(consumer.coordinator);
        }
        restart(former);
        assertThatThrownBy(() -> world.await(consumer.classicHeartbeat())).hasMessageContaining("is rebalancing");
        assertThat(joinAndAssignAll(consumer, ByteString.EMPTY)).isEqualTo(PARTITIONS);
        assertThat(lookUp(consumer).offsets()).isEqualTo(inAllPartitions(10));
        world.await(consumer.classicHeartbeat());
    }

    @Test
    void classicMemberWhoseCoordinatorFailsBeforeItsLookupContinuesAfterAHeartbeat() {
        SimulatedConsumer consumer = startAndCommit(10);
        assertThat(joinAndAssignAll(consumer, ByteString.EMPTY)).isEqualTo(PARTITIONS);
        world.stop("g1");
        world.moveHome(world.leader("g2"), 3);
        world.run(OUTAGE_MILLIS);
        consumer.coordinator = world.leader("g2");
        assertLookupWaits(consumer);

        assertThatThrownBy(() -> world.await(consumer.classicHeartbeat()))
                .cause()
                .isInstanceOfSatisfying(
                        GroupError.class,
                        error -> assertThat(error.reason()).isEqualTo(GroupError.Reason.UNKNOWN_MEMBER));
        consumer.forgetMembership();
        List<PartitionName> assigned = joinAndAssignAll(consumer, ByteString.EMPTY);

        assertThat(assigned).isEqualTo(PARTITIONS.subList(1, 3));
        Offsets found = world.await(consumer.fetch(Optional.of(assigned)));
        assertThat(found.errorsByTopic()).isEmpty();
        assertThat(found.offsets()).containsOnlyKeys(assigned);
    }

    @Test
    void assignmentWithUserDataStaysComplete() {
        stopCoordinatorAndMoveItsRole();
        var consumer = new SimulatedConsumer(GROUP, TOPIC, world.leader("g2"));

        assertThat(joinAndAssignAll(consumer, ByteString.copyFromUtf8("tasks"))).isEqualTo(PARTITIONS);
    }

    @Test
    void memberOfTheConsumerProtocolGetsThePartitionsOfAFormerCoordinatorWhenItReturns() {
        SimulatedLeader former = stopCoordinatorAndMoveItsRole();
        var consumer = new SimulatedConsumer(GROUP, TOPIC, world.leader("g2"));
        world.await(consumer.heartbeat(false));
        world.run(1000);

        assertThat(world.await(consumer.heartbeat(false)).assignment().orElseThrow())
                .map(partition -> partition.index())
                .containsExactlyInAnyOrder(1, 2);

        restart(former);
        assertThat(world.await(consumer.heartbeat(false)).assignment().orElseThrow())
                .hasSize(3);
    }

    @Test
    void memberContinuesAfterTheRestoreOfAnotherHostHasEndedTheCopy() {
        startAndCommit(10);
        stopHost();
        SimulatedLeader other = world.leader("g2");
        world.restore(other, Restore.FORCED_RECOVERY, other.lastIndex());
        world.run(SETTLING_MILLIS);

        assertThat(joinAndAssignAll(newConsumer(), ByteString.EMPTY)).isEqualTo(PARTITIONS.subList(0, 2));
    }

    @Test
    void memberGetsAllPartitionsOfATopicThatTheCoordinatorHasNotSurveyedYet() {
        world.startWithTopics(OutageCluster.HOSTS);
        SimulatedConsumer consumer = newConsumer();
        var topic = new CreateTopic(1, TOPIC, PARTITIONS.size(), Duration.ofDays(1));
        world.await(world.leader("g2").cluster.maps().create("", topic, List.of("g2", "g1", "g3"), List.of()));

        assertThat(joinAndAssignAll(consumer, ByteString.EMPTY)).isEqualTo(PARTITIONS);
    }

    @Test
    void memberDoesNotGetAPartitionThatItsResponsiveHostLacks() {
        startAndCommit(10);
        stopHost();
        world.moveHome(world.leader("g2"), 3);
        world.run(SETTLING_MILLIS);
        // The owner of the topic can create no part while it is down.
        world.stop("g1");
        cluster.replace("g3");
        world.run(OUTAGE_MILLIS);
        var consumer = new SimulatedConsumer(GROUP, TOPIC, world.leader("g2"));

        List<PartitionName> assigned = joinAndAssignAll(consumer, ByteString.EMPTY);

        assertThat(assigned).isEqualTo(PARTITIONS.subList(0, 2));
        assertThat(world.await(consumer.fetch(Optional.of(assigned))).offsets()).hasSize(2);
    }

    @Test
    void newCoordinatorHasNoCopyAndNeverReportsAMissingOffset() {
        startAndCommit(10);
        world.stop("g3");
        world.moveHome(world.leader("g2"), 3);
        world.run(2 * OUTAGE_MILLIS);

        var consumer = new SimulatedConsumer(GROUP, TOPIC, world.leader("g2"));
        world.await(consumer.joinAndSync());
        assertLookupWaits(consumer);
        assertThatThrownBy(() -> world.await(consumer.fetch(Optional.empty())))
                .hasMessageContaining("g3 does not respond");
        assertThat(world.leader("g1").replica.state.offsetCopies().hosts()).isEmpty();
    }

    @Test
    void forgottenHostIsServedUntilItsEmptyReplacementDropsThePendingCommit() {
        cluster.start();
        SimulatedConsumer consumer = join();
        SimulatedLeader lost = stopHost();
        assertThat(commit(consumer, 15)).isEmpty();
        world.leaders.values().forEach(world::refreshRoutes);
        assertThat(world.await(world.leader("g1").cluster.forget("g3"))).isEmpty();
        world.run(SETTLING_MILLIS);
        assertThat(commit(consumer, 16)).isEmpty();

        SimulatedLeader replacement = cluster.replace("g3");
        world.run(OUTAGE_MILLIS);

        assertIsRemoved(consumer);
        assertThat(offsetAt(replacement, GROUP).orElse(0L)).isZero();
        assertThat(lookUp(join()).offsets().get(HEALTHY)).returns(16L, CommittedOffset::offset);
        assertThat(world.leader("g1").replica.state.offsetCopies().hosts())
                .contains(replacement.uuid)
                .doesNotContain(lost.uuid);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void replacementThatFailsBeforeItHasItsPartitionCausesNoSkip(boolean coordinatorRestarts) {
        startAndCommit(10);
        stopHost();
        // The owner of the topic can create no part while it is isolated.
        SimulatedLeader coordinator = world.leader("g2");
        world.moveHome(coordinator, 3);
        world.run(SETTLING_MILLIS);
        world.isolated.add("g1");
        cluster.replace("g3");
        world.run(OUTAGE_MILLIS);
        SimulatedLeader replacement = stopHost();
        world.isolated.clear();
        if (coordinatorRestarts) {
            coordinator = restart(coordinator);
        }
        world.run(OUTAGE_MILLIS);
        var consumer = new SimulatedConsumer(GROUP, TOPIC, coordinator);
        world.await(consumer.joinAndSync());

        if (coordinatorRestarts) {
            assertThat(lookUp(consumer).offsets()).containsKey(HEALTHY).doesNotContainKey(AFFECTED);
            world.isolated.add("g1");
            restart(replacement);
            assertIsRemoved(consumer);
        } else {
            assertLookupWaits(consumer);
        }
    }

    @Test
    void isolatedHostIsKnownToHaveOnlyItsOwnConsumerGroups() {
        startAndCommit(10);
        world.isolated.add("g3");
        assertThat(groupsOfHostsThatAreDown(GROUP, "other")).isEmpty();
        world.run(OUTAGE_MILLIS);

        assertThat(groupsOfHostsThatAreDown(GROUP, "other")).isEqualTo(Map.of("g3", Set.of(GROUP)));
    }

    @Test
    void patternOfTheConsumerProtocolGetsATopicWithHealthyPartitions() {
        cluster.start();
        stopHost();
        SimulatedConsumer consumer = newConsumer();

        world.await(consumer.heartbeat(true));
        world.run(1000);

        assertThat(world.await(consumer.heartbeat(true)).assignment().orElseThrow())
                .hasSize(3);
    }

    @Test
    void copyRespectsTheQuotaOfConsumerGroups() {
        SimulatedConsumer existing = startAndCommitWithoutMembership(10);
        stopHost();
        existing.coordinator.authorizer = new QuotaOfTwoGroups();

        var commits = List.of("second", "third").stream()
                .map(group -> {
                    var consumer = new SimulatedConsumer(group, TOPIC, existing.coordinator);
                    consumer.membership = new Membership(group, NON_MEMBER.member(), -1);
                    return consumer.commit(inAllPartitions(15));
                })
                .toList();

        assertThat(world.await(commits.get(0))).isEmpty();
        assertThatThrownBy(() -> world.await(commits.get(1))).hasMessageContaining("over the quota");
        assertThat(commit(existing, 15)).isEmpty();
    }

    private static final class QuotaOfTwoGroups implements ResourceAuthorizer {
        @Override
        public boolean allows(Caller caller, Action action, Resource resource, String name) {
            return true;
        }

        @Override
        public Optional<BrokerError> groupQuotaError(Caller caller, String group, Supplier<Set<String>> existing) {
            return existing.get().size() < 2
                    ? Optional.empty()
                    : Optional.of(new BrokerError(ErrorCode.FORBIDDEN, "over the quota"));
        }
    }

    @Test
    void copyRespectsPermissions() {
        SimulatedConsumer consumer = startAndCommit(10);
        SimulatedLeader host = stopHost();
        consumer.coordinator.authorizer = (caller, action, resource, name) -> !name.equals(TOPIC);

        assertThat(commit(consumer, 15).get(AFFECTED)).returns(ErrorCode.FORBIDDEN, BrokerError::code);
        assertThat(lookUp(consumer).offsets()).isEmpty();
        assertThat(world.await(consumer.fetch(Optional.empty())).offsets()).isEmpty();
        assertThat(offsetAt(restart(host), GROUP)).contains(10L);
    }

    @Test
    void copyHasSeveralPagesAndOmitsAnOversizedConsumerGroup() {
        cluster.start();
        SimulatedLeader host = world.leader("g3");
        host.propose(new CreateTopic(1, "wide", 100, Duration.ofDays(1)));
        host.propose(new ConfigureTopic(1, "wide", TopicSettings.PIN));
        world.run(3000);
        Map<String, Integer> partitionCounts = Map.of("a", 40, "b", 100, "c", 40, "d", 1);
        partitionCounts.forEach((group, count) -> {
            var consumer = new SimulatedConsumer(group, "wide", world.leader("g1"));
            Map<PartitionName, CommittedOffset> offsets = new HashMap<>();
            IntStream.range(0, count)
                    .forEach(index ->
                            offsets.put(new PartitionName("wide", index), new CommittedOffset(7, "m".repeat(4096))));
            assertThat(world.await(consumer.commit(offsets))).isEmpty();
        });
        // The new coordinator has only what it loads.
        SimulatedLeader coordinator = world.leader("g2");
        world.moveHome(coordinator, 3);
        world.run(12_000);
        stopHost();

        partitionCounts.forEach((group, count) -> {
            var listing = new SimulatedConsumer(group, "wide", coordinator).fetch(Optional.empty());
            if (count == 100) {
                assertThatThrownBy(() -> world.await(listing)).hasMessageContaining("g3 does not respond");
            } else {
                assertThat(world.await(listing).offsets()).hasSize(count);
            }
        });
    }

    @ParameterizedTest
    @ValueSource(strings = {"g1", "g3"})
    void consumersWaitAsBeforeUntilCoordinatorAndHostAreUpgraded(String old) {
        int oldLevel = Feature.OFFSET_COPY.level() - 1;
        world.featureLevel = oldLevel;
        cluster.start();
        world.leaders.values().stream()
                .filter(leader -> !leader.name.equals(old))
                .forEach(leader -> leader.propose(new RaiseFeatureLevel(1, Feature.LEVEL_SUPPORTED)));
        world.run(SETTLING_MILLIS);
        SimulatedConsumer consumer = join();
        assertThat(commit(consumer, 10)).isEmpty();
        SimulatedLeader host = stopHost();

        assertLookupWaits(consumer);
        assertThat(consumer.coordinator.replica.state.offsetCopies().hosts()).doesNotContain(host.uuid);

        restart(host);
        world.leader(old).propose(new RaiseFeatureLevel(1, Feature.LEVEL_SUPPORTED));
        world.run(SETTLING_MILLIS);
        stopHost();
        assertFinds(consumer, 10);
    }

    @Test
    void singleBrokerGroupWithoutNameServersWritesNoCopy() {
        SimulatedLeader alone = world.start("g1");
        alone.create(TOPIC);
        var consumer = new SimulatedConsumer(TOPIC, alone);
        world.await(consumer.start());
        world.await(consumer.commit(5, ""));
        world.run(OUTAGE_MILLIS);

        SimulatedLeader restored = world.restore(alone, Restore.TAKE_OVER, alone.lastIndex());
        world.run(OUTAGE_MILLIS);

        assertThat(world.await(new SimulatedConsumer(TOPIC, restored).start())).isEqualTo(5);
        assertThat(restored.replica.raft.entries())
                .map(entry -> Command.kindOf(entry.payload()))
                .doesNotContain(Command.Kind.OFFSET_COPY, Command.Kind.MERGE_DIRECTORY);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void commitWithTheUuidOfAnotherTopicIsRejected(boolean duringOutage) {
        SimulatedConsumer consumer = startAndCommit(10);
        if (duringOutage) {
            stopHost();
        }
        var reply = new Reply<Map<PartitionName, BrokerError>>();

        consumer.coordinator.coordinator.commit(
                CALLER, consumer.membership, inAllPartitions(20), Map.of(TOPIC, new UUID(1, 2)), reply);

        assertThat(List.copyOf(world.await(reply.future).values()))
                .hasSize(3)
                .allMatch(error -> error.code() == ErrorCode.PRECONDITION_FAILED);
        assertFinds(consumer, 10);
    }
}
