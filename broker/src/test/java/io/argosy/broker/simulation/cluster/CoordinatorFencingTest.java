package io.argosy.broker.simulation.cluster;

import static io.argosy.broker.simulation.cluster.TransactionChecker.committedRecords;
import static org.assertj.core.api.Assertions.assertThat;

import io.argosy.broker.leader.transaction.BranchParticipant;
import io.argosy.broker.simulation.cluster.SimulatedCluster.Restore;
import io.argosy.broker.state.command.Command;
import io.argosy.broker.state.command.MergeDirectory;
import io.argosy.broker.state.feature.Feature;
import io.argosy.broker.state.transaction.BranchCommand;
import io.argosy.broker.state.transaction.BranchCommand.Step;
import io.argosy.broker.state.transaction.TransactionOutcome.Status;
import io.argosy.raft.ProposeResult;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The coordinator g1 is replaced by g2 while it has an open transaction, and continues. */
final class CoordinatorFencingTest {
    private static final int OLD_LEVEL = Feature.COORDINATOR_FENCING.level() - 1;

    private final SimulatedCluster world = new SimulatedCluster(1, PlantedFault.NONE);
    private final SimulatedProducer earlier = new SimulatedProducer(world, "shop", false);
    private final SimulatedProducer successor = new SimulatedProducer(world, "shop", false);

    private SimulatedLeader group(int number) {
        return world.leader("g" + number);
    }

    /** Starts three broker groups, and sends a record with its number to each of the given ones. */
    private void begin(int... groups) {
        if (world.leaders.isEmpty()) {
            world.clockSkewMillis = 1;
            world.startWithTopics(List.of("g1", "g2", "g3"));
        }
        earlier.timeoutMillis = 600_000;
        assertStatus(earlier.init(group(1)), Status.DONE);
        assertStatus(earlier.begin(group(1)), Status.DONE);
        for (int number : groups) {
            assertStatus(earlier.send(group(number), number), Status.DONE);
        }
    }

    private void assertStatus(CompletableFuture<Status> request, Status expected) {
        assertThat(world.await(request)).isEqualTo(expected);
    }

    private void isolateAndMoveHome() {
        world.isolated.add("g1");
        world.moveHome(group(2), 3);
        world.run(8000);
        assertThat(group(2).coordinator.isCoordinatingBrokerGroup()).isTrue();
    }

    private void reconnect() {
        world.isolated.clear();
        world.run(6000);
    }

    private BranchCommand branchOf(SimulatedLeader participant) {
        return participant.table().branches().all().iterator().next();
    }

    private CompletableFuture<Status> abortAsOperator(SimulatedLeader participant) {
        BranchParticipant service = participant.transactions.participant();
        assertThat(service.isAbortable(branchOf(participant))).isTrue();
        return service.abortUnlessCoordinated(branchOf(participant));
    }

    /** Lets g1 send its commit before it hears of its replacement, and returns what the producer is told. */
    private Status commitAtFormerCoordinator(SimulatedLeader former) {
        world.alterReport = report -> SimulatedCluster.plainReport(
                report.group(), report.confirmation(), former.cluster.stored(), report.topics());
        former.alterCommand = command -> Command.kindOf(command) == Command.Kind.MERGE_DIRECTORY
                ? new MergeDirectory(1, former.uuid, former.cluster.stored()).encode()
                : command;
        var commit = earlier.end(former, true);
        world.isolated.clear();
        Status status = world.await(commit);
        world.run(3000);
        return status == Status.PENDING ? world.await(earlier.end(former, true)) : status;
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 1, 2})
    void forgottenCoordinatorAcknowledgesNoCommitOfAbortedBranches(int restarts) {
        begin(1, 2, 3);
        world.isolated.add("g1");
        group(2).routes = List.of();
        assertThat(world.await(group(2).cluster.forget("g1"))).isEmpty();
        world.run(5000);
        assertThat(List.of(group(2), group(3))).allMatch(TransactionChecker::isIdle);
        assertStatus(successor.init(group(2)), Status.DONE);
        for (int i = 0; i < restarts; i++) {
            world.restart(group(2));
            world.restart(group(3));
        }

        assertThat(commitAtFormerCoordinator(group(1))).isNotEqualTo(Status.DONE);

        assertThat(committedRecords(group(1))).containsExactly(1);
        assertThat(group(1).table().distributed().all()).isEmpty();
        assertThat(List.of(group(2), group(3)))
                .flatMap(TransactionChecker::committedRecords)
                .isEmpty();
    }

    @ParameterizedTest
    @ValueSource(ints = {2, 3})
    void successorWaitsUntilTheFormerCoordinatorHasAborted(int participant) {
        begin(1, participant);
        isolateAndMoveHome();

        assertStatus(successor.init(group(2)), Status.PENDING);
        assertStatus(new SimulatedProducer(world, "other", true).init(group(2)), Status.DONE);
        reconnect();

        assertStatus(successor.init(group(2)), Status.DONE);
        assertStatus(earlier.end(group(2), true), Status.FENCED);
        assertThat(world.leaders.values())
                .flatMap(TransactionChecker::committedRecords)
                .isEmpty();
    }

    @Test
    void successorWaitsUntilTheFormerCoordinatorsCommitIsComplete() {
        begin(1, 2, 3);
        isolateAndMoveHome();
        assertStatus(earlier.end(group(1), true), Status.PENDING);
        world.run(60_000);
        assertStatus(successor.init(group(2)), Status.PENDING);

        reconnect();

        assertStatus(successor.init(group(2)), Status.DONE);
        assertThat(world.leaders.values())
                .flatMap(TransactionChecker::committedRecords)
                .containsExactly(1, 2, 3);
    }

    @Test
    void newLeaderOfTheCoordinatorAsksForTheBranchesBeforeItInitializes() {
        begin(3);
        isolateAndMoveHome();

        assertStatus(successor.init(world.restart(group(2))), Status.PENDING);

        assertThat(group(2).table().hasIds()).isFalse();
    }

    @Test
    void reportedBranchCountsWhileItsParticipantIsDown() {
        begin(3);
        isolateAndMoveHome();
        world.stop("g3");
        world.run(15_000);

        assertStatus(successor.init(group(2)), Status.PENDING);
    }

    @ParameterizedTest
    @EnumSource(Restore.class)
    void operatorEndsTheWaitAndARestoredParticipantStillRejectsTheCommit(Restore kind) {
        begin(1, 3);
        BranchCommand branch = branchOf(group(3));
        assertThat(group(3).transactions.participant().isAbortable(branch)).isFalse();
        isolateAndMoveHome();

        assertStatus(abortAsOperator(group(3)), Status.DONE);
        world.run(3000);
        assertStatus(successor.init(group(2)), Status.DONE);

        SimulatedLeader restored = world.restore(group(3), kind, group(3).lastIndex());
        var commit = BranchCommand.of(
                1,
                Step.COMMIT,
                branch.claim(),
                "g1",
                branch.beginIndex(),
                restored.table().branches().lossMillis());
        assertThat(world.await(restored.transactions.execute(restored.uuid, commit))
                        .status())
                .isEqualTo(Status.FENCED);
    }

    @Test
    void operatorCannotSplitACommitWhoseFormerCoordinatorResponds() {
        begin(1, 3);
        var release = new CompletableFuture<Boolean>();
        world.interceptStep =
                (step, call) -> step.step() == Step.COMMIT ? release.thenCompose(any -> call.get()) : call.get();
        assertStatus(earlier.end(group(1), true), Status.PENDING);
        world.moveHome(group(2), 3);
        world.run(5000);

        assertStatus(abortAsOperator(group(3)), Status.NOT_OPEN);

        release.complete(true);
        world.run(1000);
        assertThat(committedRecords(group(3))).containsExactly(3);
    }

    @Test
    void joinThatIsAnsweredAfterTheMoveOpensNoBranch() {
        begin(1);
        var release = new CompletableFuture<Boolean>();
        world.interceptStep = (step, call) ->
                step.step() == Step.JOIN ? call.get().thenCombine(release, (outcome, any) -> outcome) : call.get();
        var _ = earlier.send(group(3), 3);
        world.run(100);
        isolateAndMoveHome();

        release.complete(true);
        world.run(1000);

        assertThat(group(3).table().open()).isEmpty();
        assertThat(group(3).replica.queues.maxOffset(1, 0)).isZero();
    }

    @Test
    void pausedCoordinatorSurveysBeforeItCommitsItsOwnPartitions() {
        begin(1);
        world.pause(group(1));
        world.moveHome(group(2), 3);
        world.run(11_000);
        assertStatus(successor.init(group(2)), Status.DONE);

        world.resume(group(1));
        assertStatus(earlier.end(group(1), true), Status.PENDING);

        world.run(3000);
        assertThat(group(1).table().open()).isEmpty();
        assertThat(committedRecords(group(1))).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 4})
    void originalAcknowledgesNoCommitThatItsReplacementHasAborted(int lostEntries) {
        begin(1, 3);
        SimulatedLeader original = group(1);
        world.pause(original);
        world.restore(original, Restore.TAKE_OVER, original.lastIndex() - lostEntries);
        world.run(15_000);
        assertThat(group(3).table().open()).isEmpty();
        world.resume(original);

        assertThat(commitAtFormerCoordinator(original)).isNotEqualTo(Status.DONE);

        assertThat(committedRecords(original)).containsExactly(1);
        assertThat(original.table().distributed().all()).isEmpty();
        assertThat(committedRecords(group(3))).isEmpty();
    }

    @Test
    void transactionsDoNotWaitForBrokerGroupsThatAreDown() {
        begin(1);
        world.stop("g2");
        world.stop("g3");

        for (int i = 0; i < 60; i++) {
            long startMillis = world.millis();
            assertStatus(earlier.end(group(1), true), Status.DONE);
            assertStatus(earlier.init(group(1)), Status.DONE);
            assertStatus(earlier.begin(group(1)), Status.DONE);
            assertThat(world.millis() - startMillis).isLessThan(200);
            world.run(400);
        }
        assertStatus(successor.init(world.restart(group(1))), Status.DONE);
    }

    @Test
    void brokerGroupThatCannotStoreTheEpochDelaysProducersForTenSeconds() {
        begin();
        group(3).replica.raft.rejectProposalsWith(new ProposeResult.Busy("full"));
        world.moveHome(group(2), 3);
        world.run(5000);
        assertStatus(successor.init(group(2)), Status.PENDING);

        world.run(8000);

        assertStatus(successor.init(group(2)), Status.DONE);
    }

    @Test
    void higherEpochOfTheSameCoordinatorDelaysNoProducer() {
        begin(1, 3);
        world.moveHome(group(1), 3);
        world.run(5000);
        assertThat(group(3).table().branches().ofEarlierEpochs()).hasSize(1);
        assertThat(group(3).transactions.participant().isAbortable(branchOf(group(3))))
                .isFalse();

        assertStatus(successor.init(group(1)), Status.DONE);

        assertThat(world.leaders.values()).allMatch(TransactionChecker::isIdle);
    }

    @ParameterizedTest
    @ValueSource(strings = {"g1", "g2", "g3"})
    void brokerGroupOfTheEarlierLevelTakesPartAndStoresNothingNew(String old) {
        world.featureLevel = OLD_LEVEL;
        world.clockSkewMillis = 1;
        world.startWithTopics(List.of("g1", "g2", "g3"));
        for (SimulatedLeader leader : world.leaders.values()) {
            if (!leader.name.equals(old)) {
                leader.replica.raiseLevel(Feature.LEVEL_SUPPORTED);
            }
        }
        begin(1, 2, 3);
        assertStatus(earlier.end(group(1), true), Status.DONE);
        assertStatus(earlier.begin(group(1)), Status.DONE);
        assertStatus(earlier.send(group(2), 12), Status.DONE);
        assertStatus(earlier.send(group(3), 13), Status.DONE);
        world.interceptStep = (step, call) -> {
            assertThat(old.equals("g1") && step.step() == Step.DISCARD).isFalse();
            return call.get();
        };

        world.moveHome(group(2), 3);
        world.run(6000);

        assertStatus(successor.init(group(2)), Status.DONE);
        assertStatus(successor.begin(group(2)), Status.DONE);
        assertStatus(successor.send(group(1), 21), Status.DONE);
        assertStatus(successor.send(group(3), 23), Status.DONE);
        assertStatus(successor.end(group(2), true), Status.DONE);
        assertThat(world.leaders.values())
                .flatMap(TransactionChecker::committedRecords)
                .containsExactly(1, 21, 2, 3, 23);
        assertThat(world.leader(old).table().branches().fenceIndex()).isZero();
        assertThat(world.leader(old).replica.raft.entries())
                .filteredOn(entry -> Command.kindOf(entry.payload()) == Command.Kind.BRANCH)
                .noneMatch(entry -> BranchCommand.decode(entry.payload()).step() == Step.DISCARD);
    }
}
