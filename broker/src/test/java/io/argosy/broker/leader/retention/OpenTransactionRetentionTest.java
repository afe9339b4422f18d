package io.argosy.broker.leader.retention;

import static org.assertj.core.api.Assertions.assertThat;

import io.argosy.broker.BrokerFixtures;
import io.argosy.broker.leader.access.NamespaceReserves;
import io.argosy.broker.leader.core.ManualTimers;
import io.argosy.broker.state.command.ConfigureTopic;
import io.argosy.broker.state.command.DeleteTopic;
import io.argosy.broker.state.command.ReplaceClusterSettings;
import io.argosy.broker.state.command.RetentionSizeLimit;
import io.argosy.broker.state.command.SettingsVersion;
import io.argosy.broker.state.transaction.BranchCommand;
import io.argosy.broker.state.transaction.BranchCommand.Step;
import io.argosy.broker.state.transaction.BranchOutcome;
import io.argosy.broker.state.transaction.TransactionCommand.Claim;
import io.argosy.broker.state.transaction.TransactionFixture;
import io.argosy.broker.state.transaction.TransactionOutcome.Status;
import io.argosy.proto.v1.ClusterSettings;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Optional;
import java.util.UUID;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Retention deletes no record of an open Kafka transaction. The topic has two ordinary messages before the transaction's first record. */
final class OpenTransactionRetentionTest extends HistoryFixture {

    private static final int FIRST_RECORD = 2;

    enum Deletion {
        STORAGE_LIMIT,
        NAMESPACE_LIMIT,
        SIZE_LIMIT,
        EXPIRY
    }

    private final TransactionFixture steps = new TransactionFixture(() -> leader);
    private final int orders = createTopic("shop%orders", 2, THREE_DAYS);
    private TopicSpaceGate gate = startLeading();

    private TopicSpaceGate startLeading() {
        var backlogs = new TopicBacklogs(leader.state, group -> false, leader.clock, () -> 0);
        retention = leader.retention(
                LogCapacity.fixed(LIMIT_BYTES), LIMIT_BYTES / 32, backlogs, beforeDeletion, leader.clock);
        var limits = new StorageLimits(LIMIT_BYTES, LIMIT_BYTES / 10, NamespaceReserves.NONE, true);
        return new TopicSpaceGate(
                leader.state, backlogs, () -> limits, retention.gate(), new ManualTimers(), () -> true);
    }

    private Claim beginTransaction() {
        store(orders, FIRST_RECORD);
        Claim claim = steps.begin(steps.init("job"));
        steps.send(claim, 0, "a", "b");
        return claim;
    }

    private BranchCommand openBranch() {
        store(orders, FIRST_RECORD);
        var claim = new Claim("job", 7, (short) 0);
        BranchCommand open = BranchCommand.of(now(), Step.JOIN, claim, "g1", 0, 0)
                .toOpen("g2", new BranchOutcome(Status.DONE, 1, 60_000, 0), 0);
        leader.commit(open);
        steps.send(claim, 0, "a", "b");
        return open;
    }

    private void endBranch(BranchCommand branch, Step decision) {
        leader.commit(BranchCommand.of(now(), decision, branch.claim(), "g2", branch.beginIndex(), 0));
    }

    private void cause(Deletion deletion) {
        switch (deletion) {
            case STORAGE_LIMIT -> store(orders, 390);
            case NAMESPACE_LIMIT -> {
                limitNamespace();
                store(orders, 100);
            }
            case SIZE_LIMIT -> {
                leader.commit(new ConfigureTopic(
                        now(),
                        "shop%orders",
                        BrokerFixtures.retentionSettings(Optional.empty(), Optional.empty())
                                .withSizeLimit(Optional.of(RetentionSizeLimit.of(5L * MESSAGE_BYTES)))));
                store(orders, 20);
            }
            case EXPIRY -> leader.nowMillis.addAndGet(THREE_DAYS.plusHours(1).toMillis());
        }
        settle();
    }

    private void limitNamespace() {
        var settings = ClusterSettings.newBuilder()
                .addNamespaces("shop")
                .putNamespaceStorageLimits("shop", LIMIT_BYTES / 10)
                .build();
        leader.commit(new ReplaceClusterSettings(
                now(), 0, new SettingsVersion(new UUID(1, 1), 1, "g1", 1), ByteBuffer.wrap(settings.toByteArray())));
    }

    private Optional<String> rejectionOf(int topicId) {
        return gate.rejectionReason(leader.topics.topic(topicId).orElseThrow());
    }

    @ParameterizedTest
    @EnumSource
    void transactionIsAbortedBeforeItsRecordsAreDeleted(Deletion deletion) {
        Claim claim = beginTransaction();
        leader.aborter.beforeAbort = () -> assertThat(startOffset(orders)).isLessThanOrEqualTo(FIRST_RECORD);

        cause(deletion);

        assertThat(startOffset(orders)).isGreaterThan(FIRST_RECORD);
        assertThat(steps.end(claim, true).status()).isEqualTo(Status.FORCE_ABORTED);
    }

    @Test
    void transactionBehindTheCutCommits() {
        store(orders, 380);
        Claim claim = beginTransaction();

        settle();

        assertThat(startOffset(orders)).isPositive();
        assertThat(steps.end(claim, true).status()).isEqualTo(Status.DONE);
    }

    @Test
    void commitThatPrecedesTheAbortStandsAndTheNextTransactionIsNotAborted() {
        Claim claim = beginTransaction();
        leader.aborter.beforeAbort = () -> {
            assertThat(steps.end(claim, true).status()).isEqualTo(Status.DONE);
            steps.send(steps.begin(claim), 0, "c");
        };

        cause(Deletion.STORAGE_LIMIT);

        assertThat(steps.end(claim, true).status()).isEqualTo(Status.DONE);
        assertThat(steps.values(0)).endsWith("c");
    }

    @Test
    void recordsStayUntilAnAbortIsCommitted() {
        Claim claim = beginTransaction();
        leader.aborter.losesAborts = true;
        cause(Deletion.STORAGE_LIMIT);
        assertThat(startOffset(orders)).isEqualTo(FIRST_RECORD);

        restart();
        settle();

        assertThat(startOffset(orders)).isGreaterThan(FIRST_RECORD);
        assertThat(steps.end(claim, true).status()).isEqualTo(Status.FORCE_ABORTED);
    }

    @ParameterizedTest
    @EnumSource
    void branchKeepsItsRecordsUntilItsCoordinatorHasDecided(Deletion deletion) {
        BranchCommand branch = openBranch();

        cause(deletion);

        assertThat(startOffset(orders)).isEqualTo(FIRST_RECORD);
        assertThat(leader.state.transactions().branches().all()).containsExactly(branch);
        assertThat(leader.aborter.requests).hasSizeGreaterThan(1).containsOnly(branch);
        assertThat(rejectionOf(orders).isPresent())
                .isEqualTo(deletion == Deletion.STORAGE_LIMIT || deletion == Deletion.NAMESPACE_LIMIT);

        endBranch(branch, Step.ABORT);
        assertThat(rejectionOf(orders)).isEmpty();
        leader.aborter.requests.clear();
        settleAfter(Duration.ofHours(1));

        assertThat(startOffset(orders)).isGreaterThan(FIRST_RECORD);
        assertThat(leader.aborter.requests).isEmpty();
    }

    @Test
    void transactionBehindABranchIsNotAbortedForACutThatCannotReachIt() {
        openBranch();
        Claim behind = steps.begin(steps.init("behind"));
        steps.send(behind, 0, "c");

        cause(Deletion.STORAGE_LIMIT);

        assertThat(steps.end(behind, true).status()).isEqualTo(Status.DONE);
    }

    @Test
    void spaceComesFromOtherTopicsWhileTheCoordinatorIsUnreachableAlsoAfterALeaderChange() {
        BranchCommand branch = openBranch();
        int clicks = createTopic("clicks", 1, THREE_DAYS);
        send(orders, 60);
        send(clicks, 16);
        settle();
        restart();
        gate = startLeading();
        send(clicks, 5);
        settle();

        send(clicks, 100);

        assertThat(rejectionOf(orders).orElseThrow()).contains("shop%orders", "coordinator", "argosy txn list");
        assertThat(rejectionOf(clicks)).isEmpty();
        endBranch(branch, Step.COMMIT);
        assertThat(steps.values(0)).containsSequence("a", "b");
    }

    @Test
    void blockedCutRejectsItsTopicAtOnceWhenLittleSpaceIsLeft() {
        openBranch();
        store(orders, 410);

        retention.check();

        assertThat(rejectionOf(orders).orElseThrow()).contains("coordinator");
    }

    @Test
    void branchDoesNotKeepTheMessagesOfADeletedTopic() {
        openBranch();
        store(orders, 390);
        leader.commit(new DeleteTopic(now(), "shop%orders", now() + THREE_DAYS.toMillis()));

        settle();

        assertThat(startOffset(orders)).isGreaterThan(FIRST_RECORD);
        assertThat(leader.aborter.requests).isEmpty();
    }
}
