package io.argosy.broker.simulation.cluster;

import static io.argosy.broker.simulation.cluster.TransactionChecker.committedRecords;
import static org.assertj.core.api.Assertions.assertThat;

import io.argosy.broker.api.GroupCoordinatorApi.MemberName;
import io.argosy.broker.api.GroupCoordinatorApi.Membership;
import io.argosy.broker.api.PartitionName;
import io.argosy.broker.simulation.cluster.SimulatedCluster.Restore;
import io.argosy.broker.state.command.DeleteTopic;
import io.argosy.broker.state.command.MergeDirectory;
import io.argosy.broker.state.feature.Feature;
import io.argosy.broker.state.group.CommittedOffset;
import io.argosy.broker.state.transaction.BranchCommand;
import io.argosy.broker.state.transaction.BranchCommand.Step;
import io.argosy.broker.state.transaction.TransactionCommand.Claim;
import io.argosy.broker.state.transaction.TransactionOutcome.Status;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Each test starts with an old client's open transaction, which has a record in the coordinator and in one participant. */
final class TransactionBranchesTest {
    private static final PartitionName INPUT = new PartitionName("g1", 0);

    private final SimulatedCluster world = new SimulatedCluster(1, PlantedFault.NONE);
    private final SimulatedProducer producer = new SimulatedProducer(world, "shop", false);
    private SimulatedLeader coordinator;
    private SimulatedLeader participant;
    private SimulatedLeader third;

    @BeforeEach
    void beginTransaction() {
        world.clockSkewMillis = 1;
        world.startWithTopics(List.of("g2", "g1", "g3"));
        coordinator = world.leader("g2");
        participant = world.leader("g1");
        third = world.leader("g3");
        producer.timeoutMillis = 60_000;
        assertDone(producer.init(coordinator));
        assertDone(producer.begin(coordinator));
        assertDone(producer.send(coordinator, 1));
        assertDone(producer.send(participant, 2));
    }

    private void assertDone(CompletableFuture<Status> request) {
        assertThat(world.await(request)).isEqualTo(Status.DONE);
    }

    private void assertPending(CompletableFuture<Status> request) {
        assertThat(world.await(request)).isEqualTo(Status.PENDING);
    }

    private void assertEndedWith(Integer... records) {
        assertThat(world.leaders.values()).allMatch(TransactionChecker::isIdle);
        assertThat(world.leaders.values())
                .flatMap(TransactionChecker::committedRecords)
                .containsExactlyInAnyOrder(records);
    }

    private CompletableFuture<Status> stage(long offset) {
        return producer.stage(
                coordinator,
                new Membership("billing", new MemberName("", ""), -1),
                Map.of(INPUT, new CommittedOffset(offset, "")));
    }

    /** Holds back the steps of one kind until the returned future is completed. */
    private CompletableFuture<Boolean> hold(Step held) {
        var release = new CompletableFuture<Boolean>();
        world.interceptStep = (step, call) -> step.step() == held ? release.thenCompose(any -> call.get()) : call.get();
        return release;
    }

    /** See the review of https://github.com/apache/kafka/pull/13608. */
    @Test
    void joinThatIsAnsweredAfterTheAbortAdmitsNoBatch() {
        var release = new CompletableFuture<Boolean>();
        world.interceptStep = (step, call) ->
                step.step() == Step.JOIN ? call.get().thenCombine(release, (outcome, any) -> outcome) : call.get();
        var late = producer.send(third, 3);
        world.run(100);
        assertDone(producer.end(coordinator, false));

        release.complete(true);

        assertThat(world.await(late)).isNotEqualTo(Status.DONE);
        assertThat(third.replica.queues.maxOffset(1, 0)).isZero();
        assertEndedWith();
    }

    /** See https://github.com/redpanda-data/redpanda/issues/3544 and https://github.com/apache/pulsar/pull/11304. */
    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void branchEndsWithoutItsTopicAndWithoutPermissions(boolean commits) {
        assertDone(stage(1));
        participant.propose(new DeleteTopic(1, "g1"));
        participant.authorizer = (caller, action, resource, name) -> false;

        assertDone(producer.end(coordinator, commits));

        assertThat(participant.table().open()).isEmpty();
        assertDone(producer.begin(coordinator));
    }

    /** See https://github.com/redpanda-data/redpanda/issues/6423. */
    @Test
    void offsetOfACrashedProducerIsUnstableOnlyUntilItsTimeout() {
        Map<PartitionName, Long> found = new HashMap<>(Map.of(INPUT, -1L));
        assertDone(stage(1));
        assertPending(producer.lookUpStable(coordinator, "billing", found));
        world.restart(participant);
        coordinator = world.restart(coordinator);
        world.run(30_000);
        assertPending(producer.lookUpStable(coordinator, "billing", found));

        world.run(32_000);

        assertDone(producer.lookUpStable(coordinator, "billing", found));
        assertThat(found).containsEntry(INPUT, 0L);
        assertEndedWith();
    }

    /** See https://github.com/apache/kafka/pull/18168. */
    @Test
    void producerWaitsUntilItsBranchesHaveEnded() {
        assertDone(stage(1));
        var release = hold(Step.COMMIT);
        assertPending(producer.end(coordinator, true));
        assertPending(producer.begin(coordinator));
        assertPending(producer.init(coordinator));

        release.complete(true);

        assertDone(producer.end(coordinator, true));
        assertThat(TransactionChecker.offsetOf(participant, "billing").offset()).isEqualTo(1);
        assertEndedWith(1, 2);
    }

    private void requestAbort() {
        participant.transactions.requestAbort(
                participant.table().branches().all().iterator().next());
    }

    @Test
    void coordinatorAbortsEverywhereWhenAParticipantMustDeleteRecords() {
        requestAbort();
        world.run(400);

        assertEndedWith();
        assertThat(world.await(producer.end(coordinator, true))).isEqualTo(Status.FORCE_ABORTED);
    }

    @Test
    void requestDoesNotAbortACommittedTransaction() {
        var release = hold(Step.COMMIT);
        assertPending(producer.end(coordinator, true));

        requestAbort();
        world.run(1000);
        assertThat(participant.table().open()).hasSize(1);
        release.complete(true);

        assertDone(producer.end(coordinator, true));
        assertEndedWith(1, 2);
    }

    @Test
    void lateRequestDoesNotAbortTheNextTransaction() {
        var release = hold(Step.REQUEST_ABORT);
        requestAbort();
        assertDone(producer.end(coordinator, true));
        assertDone(producer.begin(coordinator));
        assertDone(producer.send(participant, 3));

        release.complete(true);
        world.run(1000);

        assertDone(producer.end(coordinator, true));
        assertEndedWith(1, 2, 3);
    }

    @Test
    void participantKeepsItsBranchWhileTheCoordinatorIsUnreachable() {
        world.isolated.add("g2");
        requestAbort();
        world.run(30_000);
        assertThat(participant.table().open()).hasSize(1);

        world.isolated.clear();
        world.run(6000);

        assertDone(producer.end(coordinator, true));
        assertEndedWith(1, 2);
    }

    @Test
    void olderBrokerGroupThatJoinsStopsNoTransaction() {
        world.featureLevel = Feature.TRANSACTION_BRANCHES.level() - 1;
        world.start("g4");
        world.running.forEach(world::refreshRoutes);
        world.run(5000);
        assertThat(third.cluster.isOnEverywhere(Feature.TRANSACTION_BRANCHES)).isFalse();

        assertDone(producer.send(third, 3));
        assertDone(stage(1));
        assertDone(producer.end(coordinator, true));

        assertThat(committedRecords(third)).containsExactly(3);
    }

    @Test
    void formerCoordinatorDeliversItsDecisionAlthoughTheParticipantAsksFirst() {
        var release = hold(Step.COMMIT);
        assertPending(producer.end(coordinator, true));
        world.moveHome(third, 3);
        world.run(5000);
        world.restart(coordinator);
        world.run(25_000);
        assertThat(third.coordinator.isCoordinatingBrokerGroup()).isTrue();
        assertThat(committedRecords(participant)).isEmpty();

        release.complete(true);
        world.run(1000);

        assertEndedWith(1, 2);
    }

    @Test
    void formerCoordinatorAbortsItsOpenTransactions() {
        world.moveHome(participant, 3);
        world.run(5000);

        assertEndedWith();
    }

    @Test
    void addedBrokerGroupLeavesBranchesOpen() {
        world.refreshRoutes(world.start("g0"));
        world.run(5000);

        assertDone(producer.end(coordinator, true));
        assertThat(committedRecords(participant)).containsExactly(2);
    }

    @ParameterizedTest
    @CsvSource({"TAKE_OVER, 1", "TAKE_OVER, 2", "FORCED_RECOVERY, 1", "FORCED_RECOVERY, 2"})
    void restoreOfAParticipantAbortsItsOpenTransactions(Restore kind, int lostEntries) {
        world.stop(participant.name);
        world.restore(participant, kind, participant.lastIndex() - lostEntries);
        world.run(9000);

        assertThat(world.await(producer.end(coordinator, true))).isEqualTo(Status.FORCE_ABORTED);
        assertEndedWith();
    }

    @ParameterizedTest
    @EnumSource(names = {"TAKE_OVER", "FORCED_RECOVERY"})
    void commitThatARestoreHasSplitIsNeverAcknowledged(Restore kind) {
        world.stop(participant.name);
        assertPending(producer.end(coordinator, true));
        world.restore(participant, kind, participant.lastIndex() - 2);
        world.run(9000);

        assertThat(world.await(producer.end(coordinator, true))).isEqualTo(Status.FENCED);
        assertEndedWith(1);
    }

    @Test
    void restoredBranchDoesNotTakeTheNextTransaction() {
        assertDone(producer.end(coordinator, false));
        var release = hold(Step.ASK);
        participant = world.restore(participant, Restore.FORCED_RECOVERY, participant.lastIndex() - 1);
        world.run(3000);
        assertDone(producer.begin(coordinator));
        assertPending(producer.send(participant, 3));
        release.complete(true);
        world.run(10_000);

        assertDone(producer.send(participant, 3));
        assertDone(producer.end(coordinator, true));
        assertEndedWith(3);
    }

    @Test
    void beginIndexThatARestoredCoordinatorUsesAgainDoesNotCommitTheOldBranch() {
        BranchCommand old = participant.table().branches().all().iterator().next();
        var other = new Claim("shop", old.claim().producerId() + 1, old.claim().epoch());
        world.restore(coordinator, Restore.FORCED_RECOVERY, (int) old.beginIndex() - 1);

        world.await(participant.transactions.execute(
                participant.uuid, BranchCommand.of(1, Step.COMMIT, other, "g2", old.beginIndex(), 0)));
        world.run(12_000);

        assertEndedWith();
    }

    @Test
    void noOtherBrokerGroupCoordinatesWhileTheReplacementIsUnresponsive() {
        world.isolated.add("g2");
        SimulatedLeader replacement = world.restore(coordinator, Restore.HAND_OVER, coordinator.lastIndex());
        // The participant learns of the replacement only through others.
        var known = participant.cluster.stored();
        participant.propose(new MergeDirectory(
                1,
                participant.uuid,
                known.with(known.coordinator().orElseThrow().asRemoved())));
        world.run(12_000);
        assertThat(participant.coordinator.isCoordinatingBrokerGroup()).isFalse();

        world.isolated.clear();
        world.run(6000);

        assertDone(producer.end(replacement, true));
        assertEndedWith(1, 2);
    }

    @Test
    void offsetsOfABrokerGroupThatIsNotHandedOverYetAreUnavailableInsteadOfMissing() {
        world.stop("g1");
        world.stop("g3");
        coordinator = world.restore(coordinator, Restore.HAND_OVER, coordinator.lastIndex());
        world.run(6000);

        assertThat(coordinator.coordinator.isCoordinatingBrokerGroup()).isTrue();
        assertPending(producer.lookUpStable(coordinator, "billing", new HashMap<>(Map.of(INPUT, 0L))));
    }

    @Test
    void brokerGroupAndItsReplacementCauseNoFatalErrorForTheirTopic() {
        world.restore(participant, Restore.HAND_OVER, participant.lastIndex());
        var _ = coordinator.cluster.survey();
        world.run(1000);
        assertThat(coordinator.cluster.view().peers()).hasSize(3).allMatch(peer -> peer.responsive());

        assertPending(stage(1));
    }

    @ParameterizedTest
    @ValueSource(strings = {"123", "132", "213", "231", "312", "321"})
    void transactionContinuesAfterAHandOverInAnyOrder(String order) {
        List<SimulatedLeader> originals = order.chars()
                .mapToObj(digit -> world.leader("g" + (char) digit))
                .toList();
        originals.forEach(old -> world.stop(old.name));
        for (SimulatedLeader old : originals) {
            world.restore(old, Restore.HAND_OVER, old.lastIndex());
            world.run(12_000);
        }

        assertDone(producer.send(world.leader("g3"), 3));
        assertDone(producer.end(world.leader("g2"), true));
        assertEndedWith(1, 2, 3);
    }
}
