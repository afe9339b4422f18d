package io.argosy.broker.leader.consume;

import static io.argosy.broker.BrokerFixtures.anonymousContext;
import static io.argosy.broker.TestProtos.assertOk;
import static io.argosy.broker.TestProtos.parse;
import static io.argosy.broker.TestProtos.resource;
import static io.argosy.broker.TestProtos.seconds;
import static io.argosy.broker.leader.consume.ConsumingFixture.pushRequest;
import static io.argosy.broker.leader.consume.ConsumingFixture.receiveRequest;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.argosy.broker.api.CallContext;
import io.argosy.broker.leader.consume.ConsumingFixture.Sink;
import io.argosy.broker.leader.core.LeaderMemoryBudget;
import io.argosy.broker.leader.leases.ConsumeConfig;
import io.argosy.broker.leader.leases.LeaseTable;
import io.argosy.broker.leader.leases.SubscriptionDispatcher;
import io.argosy.broker.protocol.rocketmq.LeaseHandlers;
import io.argosy.broker.state.group.UpdateConsumerProgress;
import io.argosy.broker.state.message.DeliveredMessageEncoder;
import io.argosy.proto.v2.Code;
import io.argosy.proto.v2.FilterExpression;
import io.argosy.proto.v2.FilterType;
import io.argosy.proto.v2.GetOffsetRequest;
import io.argosy.proto.v2.GetOffsetResponse;
import io.argosy.proto.v2.MessageQueue;
import io.argosy.proto.v2.QueryOffsetPolicy;
import io.argosy.proto.v2.QueryOffsetRequest;
import io.argosy.proto.v2.QueryOffsetResponse;
import io.argosy.proto.v2.ReceiveMessageRequest;
import io.argosy.proto.v2.UpdateOffsetRequest;
import io.argosy.proto.v2.UpdateOffsetResponse;
import io.argosy.raft.ProposeResult;
import io.argosy.raft.RaftNode;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class ConsumeServiceTest {

    private ConsumingFixture f = new ConsumingFixture();

    @AfterEach
    void assertLeadershipLossFreesMemory() {
        f.assertLeadershipLossFreesMemory();
    }

    // ---- receive and acknowledge ----

    @Test
    void receiveReturnsMessagesFromAllQueues() {
        f.publish(0, 2);
        f.publish(2, 1);

        Sink received = f.call("c1", receiveRequest("g"));

        assertThat(received.ids()).containsExactlyInAnyOrder("M0-0", "M0-1", "M2-0");
        assertThat(received.deliveryAttempt(0)).isEqualTo(1);
        assertThat(received.properties(0).getBodyDigest().getChecksum()).matches("[0-9A-F]{32}");
    }

    @Test
    void messageIsDeliveredOnce() {
        f.publish(0, 1);
        f.call("c1", receiveRequest("g"));

        Sink second = f.call("c2", receiveRequest("g"));

        assertThat(second.hasResponse()).isFalse();
        f.advanceTime(5_000);
        assertThat(second.receiveStatusCode()).isEqualTo(Code.MESSAGE_NOT_FOUND);
    }

    @Test
    void longPollContinuesAtTheNextLeader() {
        Sink waiting = f.call(f.client("c1").withWaitTime(3_000_000_000L), receiveRequest("g"));

        f.advanceTime(1_999);
        assertThat(waiting.hasResponse()).isFalse();
        f.advanceTime(1);
        assertThat(waiting.receiveStatusCode()).isEqualTo(Code.MESSAGE_NOT_FOUND);
        assertThat(f.call(f.client("c1").withWaitTime(6_000_000_000L), receiveRequest("g"))
                        .receiveStatusCode())
                .isEqualTo(Code.MESSAGE_NOT_FOUND);
    }

    @Test
    void consumerGroupsReceiveIndependently() {
        f.publish(0, 1);

        assertThat(f.call("c1", receiveRequest("g1")).ids()).containsExactly("M0-0");
        assertThat(f.call("c1", receiveRequest("g2")).ids()).containsExactly("M0-0");
    }

    @Test
    void rocketMqClientsGetAtMost32MessagesPerReceive() {
        f.publish(0, 100);

        assertThat(f.call("c1", receiveRequest("g").setBatchSize(1000)).messages())
                .hasSize(32);
    }

    @Test
    void largeBatchesGoOnlyToPushConsumersWithSpareCacheCapacity() {
        f.publish(0, 800);

        assertThat(f.call("c1", pushRequest("g").setBatchSize(2000)).messages()).hasSize(512);
        assertThat(f.call("c1", pushRequest("g").setBatchSize(200)).messages()).hasSize(100);
        assertThat(f.call("c1", pushRequest("g").setBatchSize(40)).messages()).hasSize(32);
        assertThat(f.call("c2", receiveRequest("g").setBatchSize(129)).messages())
                .hasSize(32);
    }

    @Test
    void argosyClientGetsTheBatchSizeThatItRequests() {
        f.publish(0, 200);
        CallContext argosy =
                anonymousContext("c", "JAVA", "", "", "argosy-client/1", f.loop.nanoTime() + 30_000_000_000L);

        assertThat(f.call(argosy, receiveRequest("g").setBatchSize(129)).messages())
                .hasSize(129);
    }

    @Test
    void acknowledgedMessageIsNeverRedelivered() {
        f.publish(0, 1);
        Sink received = f.call("c1", receiveRequest("g"));

        assertThat(f.ackCode("g", received.handle(0))).isEqualTo(Code.OK);

        f.loop.advance(Duration.ofMinutes(1));
        Sink again = f.call("c1", receiveRequest("g"));
        f.advanceTime(5_000);
        assertThat(again.receiveStatusCode()).isEqualTo(Code.MESSAGE_NOT_FOUND);
        assertThat(f.progress(0).baseOffset()).isEqualTo(1);
    }

    @Test
    void duplicateAckSucceeds() {
        f.publish(0, 1);
        Sink received = f.call("c1", receiveRequest("g"));
        f.ackCode("g", received.handle(0));

        assertThat(f.ackCode("g", received.handle(0))).isEqualTo(Code.OK);
    }

    @Test
    void entriesOfOneAckRequestAreValidatedIndividually() {
        f.publish(0, 2);
        Sink received = f.call("c1", receiveRequest("g"));

        Sink acked = f.ack("g", received.handle(0), "nonsense");
        f.loop.runUntilIdle();

        assertThat(acked.ackResponse().getStatus().getCode()).isEqualTo(Code.MULTIPLE_RESULTS);
        assertOk(acked.ackResponse().getEntries(0).getStatus());
        assertThat(acked.ackResponse().getEntries(1).getStatus().getCode()).isEqualTo(Code.INVALID_RECEIPT_HANDLE);
        assertThat(acked.ackResponse().getEntries(1).getReceiptHandle()).isEqualTo("nonsense");
    }

    @Test
    void handleOfAnotherGroupIsInvalid() {
        f.publish(0, 1);
        Sink received = f.call("c1", receiveRequest("g"));

        assertThat(f.ackCode("other", received.handle(0))).isEqualTo(Code.INVALID_RECEIPT_HANDLE);
    }

    @Test
    void unacknowledgedMessageIsRedeliveredAfterItsInvisibleDuration() {
        f.publish(0, 1);
        Sink first = f.call("c1", receiveRequest("g"));
        Sink second = f.call("c2", receiveRequest("g").setLongPollingTimeout(seconds(20)));

        f.advanceTime(9_990);
        assertThat(second.hasResponse()).isFalse();
        f.advanceTime(10);

        assertThat(second.ids()).containsExactly("M0-0");
        assertThat(second.deliveryAttempt(0)).isEqualTo(2);
        assertThat(f.ackCode("g", first.handle(0))).isEqualTo(Code.INVALID_RECEIPT_HANDLE);
        assertThat(f.ackCode("g", second.handle(0))).isEqualTo(Code.OK);
    }

    @Test
    void expiredReceiptHandleIsInvalidEvenBeforeRedelivery() {
        f.publish(0, 1);
        Sink received = f.call("c1", receiveRequest("g"));

        f.advanceTime(10_000);

        assertThat(f.ackCode("g", received.handle(0))).isEqualTo(Code.INVALID_RECEIPT_HANDLE);
    }

    // ---- visibility ----

    @Test
    void changingTheInvisibleDurationReplacesTheHandle() {
        f.publish(0, 1);
        Sink received = f.call("c1", receiveRequest("g"));

        Sink changed = f.changeInvisibility("g", received.handle(0), 30);

        assertThat(changed.changeInvisibilityCode()).isEqualTo(Code.OK);
        f.advanceTime(20_000);
        assertThat(f.ackCode("g", received.handle(0))).isEqualTo(Code.INVALID_RECEIPT_HANDLE);
        assertThat(f.ackCode("g", changed.changeInvisibilityResponse().getReceiptHandle()))
                .isEqualTo(Code.OK);
    }

    @Test
    void zeroInvisibleDurationMakesTheMessageVisibleImmediately() {
        f.publish(0, 1);
        Sink received = f.call("c1", receiveRequest("g"));
        Sink waiting = f.call("c2", receiveRequest("g"));

        f.changeInvisibility("g", received.handle(0), 0);

        assertThat(waiting.deliveryAttempt(0)).isEqualTo(2);
    }

    @Test
    void failedInvisibleDurationChangeReturnsTheOldHandle() {
        Sink changed = f.changeInvisibility("g", "nonsense", 30);

        assertThat(changed.changeInvisibilityCode()).isEqualTo(Code.INVALID_RECEIPT_HANDLE);
        assertThat(changed.changeInvisibilityResponse().getReceiptHandle()).isEqualTo("nonsense");
    }

    @Test
    void pushConsumerKeepsItsHandleThroughARepeatedNack() {
        f.publish(0, 1);
        Sink received = f.call("c1", pushRequest("g"));

        f.changeInvisibility("g", received.handle(0), 10);
        Sink repeated = f.changeInvisibility("g", received.handle(0), 10);

        assertThat(repeated.changeInvisibilityCode()).isEqualTo(Code.OK);
        Sink waiting = f.call("c2", pushRequest("g").setLongPollingTimeout(seconds(15)));
        f.advanceTime(10_000);
        assertThat(waiting.deliveryAttempt(0)).isEqualTo(2);
    }

    @Test
    void messagesPublishedDuringGroupInitializationAreDeliveredImmediately() {
        f.publish(0, 1);
        f.onOffsetLookup = () -> {
            f.publish(0, 1);
            f.publish(0, 1);
        };

        assertThat(f.call("c1", pushRequest("g")).ids()).containsExactly("M0-0", "M0-1", "M0-2");
    }

    @Test
    void pushConsumerKeepsItsLeaseWhileItIsAlive() {
        f.publish(0, 1);
        Sink received = f.call("c1", pushRequest("g"));

        f.loop.advance(Duration.ofHours(2));

        assertThat(f.ackCode("g", received.handle(0))).isEqualTo(Code.OK);
    }

    @Test
    void messagesOfADisconnectedClientAreRedeliveredAfterASecond() {
        f.publish(0, 3);
        f.call("c1", pushRequest("g"));
        Sink waiting = f.call("c2", pushRequest("g"));

        f.expireClient("c1");
        f.advanceTime(999);
        assertThat(waiting.hasResponse()).isFalse();
        f.advanceTime(1);

        assertThat(waiting.messages()).hasSize(3);
        assertThat(waiting.deliveryAttempt(0)).isEqualTo(1);
    }

    @Test
    void clientThatDiedUnderThePreviousLeaderIsDetected() {
        f.publish(0, 1);
        f.call("c1", pushRequest("g"));
        f.advanceTime(100);
        f.restart();
        f.makeClientUnresponsive("c1");

        Sink waiting = f.call("c2", pushRequest("g").setLongPollingTimeout(seconds(10)));
        f.advanceTime(7_000);

        assertThat(waiting.deliveryAttempt(0)).isEqualTo(2);
    }

    // ---- attempt ids ----

    @Test
    void retriedReceiveReturnsTheSameMessagesWithoutCountingAnAttempt() {
        f.publish(0, 5);
        ReceiveMessageRequest.Builder request =
                pushRequest("g").setAttemptId("a1").setBatchSize(2);
        Sink lost = f.call("c1", request);

        Sink again = f.call("c1", request);
        Sink other = f.call("c1", pushRequest("g").setAttemptId("a2").setBatchSize(2));

        assertThat(again.ids()).isEqualTo(lost.ids());
        assertThat(again.deliveryAttempt(0)).isEqualTo(1);
        assertThat(other.ids()).containsExactly("M0-2", "M0-3");
        assertThat(f.ackCode("g", again.handle(0))).isEqualTo(Code.OK);
        assertThat(f.call("c1", request).ids()).containsExactly("M0-1");
    }

    /** The smaller request may be a delayed duplicate, which arrives while the consumer works on all four messages. */
    @Test
    void messagesOmittedFromARetriedReceiveAreRedeliveredAfterThirtySeconds() {
        f.publish(0, 4);
        f.call("c1", pushRequest("g").setAttemptId("a1").setBatchSize(4));

        Sink again = f.call("c1", pushRequest("g").setAttemptId("a1").setBatchSize(1));
        f.advanceTime(29_000);
        Sink other = f.call("c2", pushRequest("g").setBatchSize(10));
        assertThat(other.hasResponse()).isFalse();
        f.advanceTime(2_000);

        assertThat(again.ids()).containsExactly("M0-0");
        assertThat(other.ids()).containsExactly("M0-1", "M0-2", "M0-3");
        assertThat(other.deliveryAttempt(0)).isEqualTo(1);
    }

    @Test
    void attemptIdsSurviveAFailover() {
        f.publish(0, 1);
        ReceiveMessageRequest.Builder request = pushRequest("g").setAttemptId("a1");
        f.call("c1", request);
        f.advanceTime(100);
        f.restart();

        Sink again = f.call("c1", request);

        assertThat(again.ids()).containsExactly("M0-0");
        assertThat(again.deliveryAttempt(0)).isEqualTo(1);
    }

    // ---- long polling ----

    @Test
    void publishCompletesAPendingLongPoll() {
        Sink waiting = f.call("c1", receiveRequest("g"));
        assertThat(waiting.hasResponse()).isFalse();

        f.publish(1, 1);

        assertThat(waiting.ids()).containsExactly("M1-0");
    }

    @Test
    void singleMessageWakesOnlyOneOfManyWaitingReceives() {
        Sink first = f.call("c1", receiveRequest("g"));
        Sink second = f.call("c2", receiveRequest("g"));

        f.publish(0, 1);

        assertThat(first.ids()).containsExactly("M0-0");
        assertThat(second.hasResponse()).isFalse();
    }

    @Test
    void emptyResponseIsSentBeforeTheDeadline() {
        Sink sink = new Sink();
        CallContext context = anonymousContext("c1", "GO", "5.1", "", "grpc-go", f.loop.nanoTime() + 3_000_000_000L);
        GrpcCalls.receiveMessage(f.consumeService)
                .handle(
                        context,
                        receiveRequest("g").clearLongPollingTimeout().build().toByteString(),
                        sink);
        f.advanceTime(2_499);
        assertThat(sink.hasResponse()).isFalse();

        f.advanceTime(1);

        assertThat(sink.receiveStatusCode()).isEqualTo(Code.MESSAGE_NOT_FOUND);
    }

    @Test
    void parkedReceivesAreBounded() {
        f = new ConsumingFixture(new ConsumeConfig(1000, 1000, 2, 3, false));
        f.call("c1", receiveRequest("g"));
        f.call("c2", receiveRequest("g"));

        assertThat(f.call("c3", receiveRequest("g")).receiveStatusCode()).isEqualTo(Code.TOO_MANY_REQUESTS);
        assertThat(f.call("c3", receiveRequest("h")).hasResponse()).isFalse();
        assertThat(f.call("c4", receiveRequest("h")).receiveStatusCode()).isEqualTo(Code.TOO_MANY_REQUESTS);
    }

    @Test
    void cancelledReceiveFreesItsSlot() {
        f = new ConsumingFixture(new ConsumeConfig(1000, 1000, 1, 1, false));
        Sink cancelled = f.call("c1", receiveRequest("g"));

        cancelled.cancel();
        f.loop.runUntilIdle();
        Sink next = f.call("c2", receiveRequest("g"));
        f.publish(0, 1);

        assertThat(next.ids()).containsExactly("M0-0");
        assertThat(cancelled.hasResponse()).isFalse();
    }

    @Test
    void messagesOfACancelledReceiveAreReleasedWithoutAnAttempt() {
        f.publish(0, 2);
        f.raft.pauseReads();
        Sink cancelled = f.call("c1", receiveRequest("g"));
        cancelled.cancel();
        f.raft.resumeReads();
        f.loop.runUntilIdle();

        Sink next = f.call("c2", receiveRequest("g"));

        assertThat(cancelled.hasResponse()).isFalse();
        assertThat(next.ids()).containsExactly("M0-0", "M0-1");
        assertThat(next.deliveryAttempt(0)).isEqualTo(1);
    }

    @Test
    void cancellationDuringEncodingUndoesTheLeases() {
        f.publish(0, 2);
        Sink cancelled = new Sink();
        // The handler reads the clock when it encodes the last part of the response.
        LeaseHandlers handlers =
                new LeaseHandlers(f.consumeService.leases(), new DeliveredMessageEncoder("host"), () -> {
                    cancelled.cancel();
                    return Instant.EPOCH;
                });
        handlers.receive(f.client("c1"), receiveRequest("g").build(), cancelled);
        f.loop.runUntilIdle();

        Sink next = f.call("c2", receiveRequest("g"));

        assertThat(next.hasResponse()).isTrue();
        assertThat(next.ids()).containsExactly("M0-0", "M0-1");
        assertThat(next.deliveryAttempt(0)).isEqualTo(1);
        assertThat(cancelled.responses).isEmpty();
    }

    /** As after a broken stream between replicas: the first answer finds that its call is over. */
    @Test
    void cancelledReceiveDoesNotReleaseMessagesDeliveredToItsRetry() {
        f.publish(0, 1);
        f.raft.pauseReads();
        Sink first = f.call("c1", pushRequest("g").setAttemptId("a"));
        first.cancel();
        Sink second = f.call("c1", pushRequest("g").setAttemptId("a"));
        f.raft.resumeReads();
        f.loop.runUntilIdle();

        assertThat(second.ids()).containsExactly("M0-0");
        assertThat(f.call("c2", pushRequest("g")).hasResponse()).isFalse();
        assertThat(f.ackCode("g", second.handle(0))).isEqualTo(Code.OK);
    }

    // ---- leadership ----

    @Test
    void deposedLeaderAnswersAnOutOfRangePullWithNotLeader() {
        f.publish(0, 1);
        f.raft.pauseReads();
        Sink pulled = f.pull(3, 0);
        assertThat(pulled.hasResponse()).isFalse();

        f.raft.failPendingReads();
        f.loop.runUntilIdle();

        assertThat(pulled.notLeader).isTrue();
    }

    @Test
    void messagesAreDeliveredOnlyAfterLeadershipIsConfirmed() {
        f.publish(0, 1);
        f.raft.pauseReads();
        Sink received = f.call("c1", receiveRequest("g"));
        assertThat(received.hasResponse()).isFalse();

        f.raft.resumeReads();
        f.loop.runUntilIdle();

        assertThat(received.ids()).containsExactly("M0-0");
    }

    @Test
    void commitThatWakesAReceiveReplacesTheQuorumRoundEvenIfItsProposalCompletesLater() {
        Sink received = f.call("c1", receiveRequest("g"));
        int rounds = f.raft.readCount();
        proposeWithoutCommit();
        f.publish(0, 1);
        assertThat(received.hasResponse()).isFalse();

        commitProposals();

        assertThat(received.ids()).containsExactly("M0-0");
        assertThat(f.raft.readCount()).isEqualTo(rounds);
    }

    @Test
    void entryProposedBeforeAReceiveDoesNotReplaceTheQuorumRound() {
        f.call("c1", receiveRequest("g").setBatchSize(1));
        f.publish(0, 1);
        commitProposals();
        proposeWithoutCommit();
        Sink received = f.call("c1", receiveRequest("g"));
        commitProposals();
        f.raft.pauseReads();

        f.publish(0, 1);

        assertThat(received.hasResponse()).isFalse();
        f.raft.failPendingReads();
        f.loop.runUntilIdle();
        assertThat(received.notLeader).isTrue();
    }

    @Test
    void receiveFallsBackToTheQuorumRoundIfALaterProposalDoesNotCommit() {
        Sink received = f.call("c1", receiveRequest("g"));
        proposeWithoutCommit();

        f.publish(0, 1);
        f.loop.advance(java.time.Duration.ofMillis(1));

        assertThat(received.ids()).containsExactly("M0-0");
    }

    @Test
    void commitOfALaterTermDoesNotConfirmALease() {
        Sink received = f.call("c1", receiveRequest("g"));
        proposeWithoutCommit();
        f.publish(0, 1);

        f.becomeLeader(3);
        commitProposals();

        assertThat(received.notLeader).isTrue();
    }

    @Test
    void commitThatIsProposedAfterTheLeasesReplacesTheQuorumRound() {
        int rounds = f.raft.readCount();
        var commit = new CompletableFuture<Void>();
        CompletableFuture<Void> confirmed = newLeadershipCheck().confirmDuring(commit);
        proposeWithoutCommit();
        assertThat(confirmed).isNotDone();

        commitProposals();
        commit.complete(null);

        assertThat(confirmed).isCompleted();
        assertThat(f.raft.readCount()).isEqualTo(rounds);
    }

    @Test
    void commitThatIsProposedBeforeTheLeasesDoesNotReplaceTheQuorumRound() {
        proposeWithoutCommit();
        var commit = new CompletableFuture<Void>();
        CompletableFuture<Void> confirmed = newLeadershipCheck().confirmDuring(commit);
        f.raft.pauseReads();

        commitProposals();
        commit.complete(null);
        f.loop.runUntilIdle();

        assertThat(confirmed).isNotDone();
        f.raft.resumeReads();
        f.loop.runUntilIdle();
        assertThat(confirmed).isCompleted();
    }

    private DeliveryLeadershipCheck newLeadershipCheck() {
        return new DeliveryLeadershipCheck(
                f.consumeService.dependencies().proposer().proposals(),
                f.consumeService.progress().subscriptions(),
                f.loop);
    }

    private void proposeWithoutCommit() {
        f.raft.pauseCommits();
        f.consumeService
                .dependencies()
                .proposer()
                .propose(new UpdateConsumerProgress(1, List.of(), List.of()), outcome -> {});
    }

    private void commitProposals() {
        f.raft.resumeCommits();
        f.loop.advance(java.time.Duration.ofMillis(100));
    }

    @Test
    void deposedLeaderDeliversNothing() {
        f.publish(0, 1);
        f.raft.pauseReads();
        Sink received = f.call("c1", receiveRequest("g"));

        f.raft.failPendingReads();
        f.loop.runUntilIdle();

        assertThat(received.notLeader).isTrue();
    }

    @Test
    void concurrentReceivesShareOneQuorumRound() {
        f.publish(0, 100);
        f.call("c0", receiveRequest("g").setBatchSize(1));
        int before = f.raft.readCount();

        for (int i = 0; i < 10; i++) {
            ByteString request = receiveRequest("g").setBatchSize(1).build().toByteString();
            GrpcCalls.receiveMessage(f.consumeService).handle(f.client("c" + i), request, new Sink());
        }
        f.loop.runUntilIdle();

        assertThat(f.raft.readCount() - before).isEqualTo(1);
    }

    @Test
    void waitingCallsAreRedirectedWhenTheTermEnds() {
        Sink receive = f.call("c1", receiveRequest("g"));
        Sink pull = f.pull(0, 0);

        f.loseLeadership(2);
        f.loop.runUntilIdle();

        assertThat(receive.notLeader).isTrue();
        assertThat(pull.notLeader).isTrue();
        assertThat(f.call("c1", receiveRequest("g")).notLeader).isTrue();
    }

    @Test
    void newLeaderServesOnlyAfterItsReadBarrierCompletes() {
        f.loseLeadership(1);
        f.loop.runUntilIdle();
        f.publish(0, 1);
        f.raft.pauseReads();
        f.becomeLeader(2);
        Sink received = f.call("c1", receiveRequest("g"));
        assertThat(received.hasResponse()).isFalse();

        f.raft.resumeReads();
        f.loop.runUntilIdle();

        assertThat(received.ids()).containsExactly("M0-0");
    }

    @Test
    void receiptHandlesStayValidAfterALeaderChange() {
        f.publish(0, 2);
        Sink received = f.call("c1", receiveRequest("g"));
        f.advanceTime(100);

        f.changeLeader();

        assertThat(f.ackCode("g", received.handle(0))).isEqualTo(Code.OK);
        Sink waiting = f.call("c2", receiveRequest("g"));
        f.advanceTime(5_000);
        assertThat(waiting.receiveStatusCode()).isEqualTo(Code.MESSAGE_NOT_FOUND);
        assertThat(f.ackCode("g", received.handle(1))).isEqualTo(Code.OK);
        assertThat(f.progress(0).baseOffset()).isEqualTo(2);
    }

    @Test
    void deliveryContinuesWhenTheFirstRequestToANewLeaderIsAnAck() {
        f.publish(0, 1);
        Sink received = f.call("c1", receiveRequest("g"));
        f.advanceTime(100);
        f.restart();
        assertThat(f.ackCode("g", received.handle(0))).isEqualTo(Code.OK);

        f.publish(0, 1);

        assertThat(f.call("c1", receiveRequest("g")).ids()).containsExactly("M0-1");
    }

    @Test
    void handleIsValidEvenIfItsDeliveryWasNeverLogged() {
        f.publish(0, 40);
        Sink first = f.call("c1", receiveRequest("g"));

        f.changeLeader();

        assertThat(f.raft.entries()).isEmpty();
        assertThat(f.ackCode("g", first.handle(3))).isEqualTo(Code.OK);
        assertThat(f.changeInvisibility("g", first.handle(4), 20).changeInvisibilityCode())
                .isEqualTo(Code.OK);
        Sink second = f.call("c2", receiveRequest("g"));
        assertThat(second.ids()).doesNotContain("M0-3", "M0-4").contains("M0-2", "M0-5");
        assertThat(f.ackCode("g", first.handle(5))).as("redelivered").isEqualTo(Code.INVALID_RECEIPT_HANDLE);
    }

    @Test
    void progressSurvivesARestart() {
        f.publish(0, 10);
        Sink received = f.call("c1", receiveRequest("g"));
        f.ack("g", received.handle(0), received.handle(1), received.handle(5));
        f.loop.runUntilIdle();

        f.restart();
        f.advanceTime(10_000);
        Sink again = f.call("c1", receiveRequest("g"));

        assertThat(again.ids()).containsExactly("M0-2", "M0-3", "M0-4", "M0-6", "M0-7", "M0-8", "M0-9");
        assertThat(again.deliveryAttempt(0))
                .as("the consumer may have ended with one of the seven")
                .isEqualTo(1);
    }

    @Test
    void speculativeLeaderStateMatchesTheAppliedState() {
        f.publish(0, 200);
        f.publish(1, 50);
        List<String> handles = new ArrayList<>();
        for (int i = 0; i < 6; i++) {
            Sink received = f.call("c" + i, i % 2 == 0 ? pushRequest("g") : receiveRequest("g"));
            handles.addAll(received.handles());
        }
        for (int i = 0; i < handles.size(); i += 3) {
            f.ack("g", handles.get(i));
        }
        f.changeInvisibility("g", handles.get(1), 40);
        f.expireClient("c0");
        f.advanceTime(12_000);
        f.call("c9", receiveRequest("g"));
        f.advanceTime(100);

        SubscriptionDispatcher live = f.dispatcher("g");

        for (int queueId = 0; queueId < 2; queueId++) {
            assertThat(f.progress(queueId))
                    .isEqualTo(live.leases.progress(queueId).orElseThrow());
        }
    }

    // ---- replication ----

    @Test
    void acksAreBatchedIntoFewLogEntries() {
        f.publish(0, 1024);
        List<String> handles = new ArrayList<>();
        for (int i = 0; i < 32; i++) {
            handles.addAll(f.call("c1", receiveRequest("g")).handles());
        }
        f.advanceTime(100);
        int before = f.raft.entries().size();
        f.raft.pauseCommits();

        List<Sink> sinks = handles.stream().map(handle -> f.ack("g", handle)).toList();
        f.loop.runUntilIdle();
        assertThat(sinks).noneMatch(Sink::hasResponse);
        f.raft.resumeCommits();
        f.loop.runUntilIdle();

        assertThat(sinks).allMatch(sink -> sink.ackResponse().getStatus().getCode() == Code.OK);
        assertThat(f.raft.entries().size() - before).isLessThanOrEqualTo(2);
        assertThat(f.progress(0).baseOffset()).isEqualTo(1024);
    }

    @Test
    void deliveriesAreLoggedWithin50Milliseconds() {
        f.publish(0, 3);
        f.call("c1", receiveRequest("g").setBatchSize(1));
        f.call("c1", receiveRequest("g").setBatchSize(1));

        f.advanceTime(50);

        assertThat(f.raft.entries()).hasSize(1);
        assertThat(f.progress(0).leases()).hasSize(2);
    }

    /** The attempts are equal, or fewer: one in which no consumer could work on the message does not count. */
    @Test
    void redeliveryAlwaysInvalidatesThePreviousHandle() {
        f.publish(0, 2);
        f.call("c1", receiveRequest("g"));
        f.advanceTime(10_000);
        f.raft.pauseCommits();
        Sink unknown = f.call("c2", receiveRequest("g"));
        assertThat(unknown.deliveryAttempt(0)).isEqualTo(2);
        f.restart();
        f.raft.resumeCommits();

        assertThat(f.call("c3", receiveRequest("g")).deliveryAttempt(0)).isEqualTo(1);

        assertThat(f.ackCode("g", unknown.handle(0))).isEqualTo(Code.INVALID_RECEIPT_HANDLE);
    }

    /** The client would give up the message, and the next leader knows nothing of what this one did. */
    @Test
    void unreplicatedLeaseChangeDoesNotInvalidateTheReceiptHandle() {
        f.publish(0, 1);
        String handle = f.call("c1", pushRequest("g")).handle(0);
        f.raft.rejectProposalsWith(new ProposeResult.Busy("disk full"));
        for (int i = 0; i < 2; i++) {
            Sink rejected = f.changeInvisibility("g", handle, 1);
            f.advanceTime(3_000);
            assertThat(rejected.changeInvisibilityCode()).isEqualTo(Code.HA_NOT_AVAILABLE);
        }
    }

    @Test
    void ackWaitsAndRetriesWhileTheLogIsBusy() {
        f.publish(0, 1);
        Sink received = f.call("c1", receiveRequest("g"));
        f.raft.rejectProposalsWith(new ProposeResult.Busy("disk full"));
        Sink acked = f.ack("g", received.handle(0));
        f.advanceTime(1_000);
        assertThat(acked.hasResponse()).isFalse();

        f.raft.acceptAllProposals();
        f.advanceTime(20);

        assertOk(acked.ackResponse().getStatus());
    }

    @Test
    void retriesOnABusyLogTimeOut() {
        f.publish(0, 1);
        Sink received = f.call("c1", receiveRequest("g"));
        f.raft.rejectProposalsWith(new ProposeResult.Busy("disk full"));

        Sink acked = f.ack("g", received.handle(0));
        f.advanceTime(3_000);

        assertThat(acked.ackResponse().getStatus().getCode()).isEqualTo(Code.HA_NOT_AVAILABLE);
    }

    @Test
    void ackWithUnknownOutcomeIsForwardedToTheNewLeader() {
        f.publish(0, 1);
        Sink received = f.call("c1", receiveRequest("g"));
        f.raft.pauseCommits();
        Sink acked = f.ack("g", received.handle(0));
        f.loop.runUntilIdle();

        f.raft.failPendingProposals(new ProposeResult.Indeterminate(1));
        f.loop.runUntilIdle();

        assertThat(acked.notLeader).isTrue();
    }

    @Test
    void leaseChangeWithUnknownOutcomeIsNotRetried() {
        f.publish(0, 1);
        Sink received = f.call("c1", receiveRequest("g"));
        f.raft.rejectProposalsWith(new ProposeResult.Indeterminate(1));

        Sink changed = f.changeInvisibility("g", received.handle(0), 20);

        assertThat(changed.changeInvisibilityCode()).isEqualTo(Code.HA_NOT_AVAILABLE);
        assertThat(changed.changeInvisibilityResponse().getReceiptHandle()).isEqualTo(received.handle(0));
    }

    @Test
    void leaderDiscardsUncommittedLeasesWhenAProposalIsLost() {
        f.publish(0, 2);
        f.call("c1", receiveRequest("g").setBatchSize(1));
        f.raft.rejectProposalsWith(new ProposeResult.Indeterminate(1));
        f.advanceTime(50);
        f.raft.acceptAllProposals();

        Sink received = f.call("c2", receiveRequest("g"));
        f.advanceTime(50);

        assertThat(received.ids()).as("the first delivery is not in the log").containsExactly("M0-0", "M0-1");
        assertThat(f.dispatcher("g").leases.progress(0)).contains(f.progress(0));
    }

    // ---- bounds ----

    @Test
    void unackedOffsetStallsTheQueueOnceAckMemoryIsExhausted() {
        f = new ConsumingFixture(new ConsumeConfig(20, 1000, 10, 10, false), new LeaderMemoryBudget(0));
        f.publish(0, 100);
        Sink received = f.call("c1", pushRequest("g").setBatchSize(20));
        for (int i = 1; i < 20; i++) {
            f.ackCode("g", received.handle(i));
        }

        Sink stopped = f.call("c1", pushRequest("g"));
        assertThat(stopped.hasResponse()).isFalse();
        Sink told = f.call("c1", pushRequest("g").setLongPollingTimeout(seconds(0)));
        assertThat(told.receiveStatusMessage()).contains("are still unacknowledged");
        f.ackCode("g", received.handle(0));

        assertThat(stopped.messages()).hasSize(20);
    }

    @Test
    void inFlightMessagesPerGroupAreBounded() {
        f = new ConsumingFixture(new ConsumeConfig(1000, 10, 10, 10, false));
        f.publish(0, 100);
        f.publish(1, 100);
        Sink received = f.call("c1", pushRequest("g"));
        assertThat(received.messages()).hasSize(10);
        Sink told = f.call("c1", pushRequest("g").setLongPollingTimeout(seconds(0)));
        assertThat(told.receiveStatusCode()).isEqualTo(Code.MESSAGE_NOT_FOUND);
        assertThat(told.receiveStatusMessage()).contains("the group has reached its limit of 10 in-flight messages");
        Sink stopped = f.call("c1", pushRequest("g"));
        assertThat(stopped.hasResponse()).isFalse();

        f.ackCode("g", received.handle(0));

        assertThat(stopped.messages()).hasSize(1);
    }

    /** A consumer group that acknowledges nothing must not starve the others. */
    @Test
    void inFlightMessagesOfAllGroupsAreBoundedByMemory() {
        LeaderMemoryBudget memory = new LeaderMemoryBudget(2 * 100 * LeaseTable.BYTES_PER_LEASE);
        f = new ConsumingFixture(new ConsumeConfig(1000, 1000, 10, 10, false), memory);
        f.publish(0, 1000);
        List<String> greedy = new ArrayList<>();
        Sink last = f.call("c1", pushRequest("greedy").setBatchSize(10));
        while (last.hasResponse()) {
            greedy.addAll(last.handles());
            last = f.call("c1", pushRequest("greedy").setBatchSize(10));
        }
        assertThat(greedy).hasSize(100);
        f.advanceTime(5_000);
        assertThat(last.receiveStatusMessage())
                .contains("the group has 100 in-flight messages", "of all groups is exhausted");

        Set<String> others = new HashSet<>();
        Sink waiting = f.call("c2", pushRequest("modest").setBatchSize(32));
        while (waiting.hasResponse()) {
            others.addAll(waiting.handles());
            waiting = f.call("c2", pushRequest("modest").setBatchSize(32));
        }
        assertThat(others).hasSize(SubscriptionDispatcher.GUARANTEED_IN_FLIGHT_MESSAGES);

        greedy.forEach(handle -> assertThat(f.ackCode("greedy", handle)).isEqualTo(Code.OK));
        f.advanceTime(1_000);
        assertThat(waiting.messages()).hasSize(32);
        others.forEach(handle -> f.ackCode("modest", handle));
        waiting.handles().forEach(handle -> f.ackCode("modest", handle));
        assertThat(f.memory
                        .accountFor(LeaderMemoryBudget.Category.HELD_MESSAGES)
                        .categoryBytes())
                .isZero();
    }

    @Test
    void leaseMemoryIsFreedByTopicDeletionOrSeek() {
        f.publish(0, 100);
        f.call("c1", pushRequest("g"));
        f.call("c1", pushRequest("h"));
        assertThat(f.memory
                        .accountFor(LeaderMemoryBudget.Category.HELD_MESSAGES)
                        .categoryBytes())
                .isEqualTo(64 * LeaseTable.BYTES_PER_LEASE);

        f.consumeService
                .admin()
                .seek("h", ConsumingFixture.TOPIC_ID, ConsumerGroupAdmin.ResetMode.SEEK, Map.of(0, 0L), deletion -> {});
        f.loop.runUntilIdle();
        assertThat(f.memory
                        .accountFor(LeaderMemoryBudget.Category.HELD_MESSAGES)
                        .categoryBytes())
                .isEqualTo(32 * LeaseTable.BYTES_PER_LEASE);
        f.deleteTopic();

        assertThat(f.memory
                        .accountFor(LeaderMemoryBudget.Category.HELD_MESSAGES)
                        .categoryBytes())
                .isZero();
    }

    @Test
    void queuesAreServedRoundRobin() {
        f.publish(0, 100);
        f.publish(1, 100);
        Set<Integer> served = new HashSet<>();
        for (int i = 0; i < 2; i++) {
            served.add(f.call("c1", pushRequest("g")).properties(0).getQueueId());
        }

        assertThat(served).containsExactlyInAnyOrder(0, 1);
    }

    /** Some clients take 4 MiB at once, and lose the whole answer if one message has more. */
    @Test
    void veryLargeMessageIsDeliveredInItsOwnResponse() {
        f.publish(0, 2);
        f.publish(0, 1, ByteString.copyFrom(new byte[4 << 20]));
        f.publish(0, 2);
        f.publish(1, 1);

        List<List<String>> responses = new ArrayList<>();
        for (int i = 0; i < 3; i++) {
            responses.add(f.call("c1", receiveRequest("g")).ids());
        }

        assertThat(responses).contains(List.of("M0-2"));
        assertThat(responses.stream().flatMap(List::stream))
                .containsExactlyInAnyOrder("M0-0", "M0-1", "M0-2", "M0-3", "M0-4", "M1-0");
    }

    @Test
    void trimmedMessagesAreSkipped() {
        f.publish(0, 10);
        Sink first = f.call("c1", receiveRequest("g").setBatchSize(1));
        f.trim(0, 6);

        Sink received = f.call("c1", receiveRequest("g"));

        assertThat(first.ids()).containsExactly("M0-0");
        assertThat(received.ids()).containsExactly("M0-6", "M0-7", "M0-8", "M0-9");
        f.advanceTime(100);
        assertThat(f.progress(0).baseOffset()).isEqualTo(6);
        assertThat(f.groupTable.group("g").orElseThrow().queues().get(0).deletedUnreadCount())
                .as("including the message in flight")
                .isEqualTo(6);
    }

    @Test
    void corruptMessagesAreNotServedAndNotLost() {
        f.publish(0, 1);
        f.readFailure = Optional.of(new RaftNode.CorruptEntryException("entry 1"));
        assertThat(f.call("c1", receiveRequest("g")).receiveStatusCode()).isEqualTo(Code.INTERNAL_ERROR);

        f.readFailure = Optional.empty();
        Sink received = f.call("c1", receiveRequest("g"));

        assertThat(received.deliveryAttempt(0)).isEqualTo(1);
    }

    @Test
    void topicDeletionEndsPendingLongPolls() {
        Sink waiting = f.call("c1", receiveRequest("g"));

        f.deleteTopic();

        assertThat(waiting.receiveStatusCode()).isEqualTo(Code.TOPIC_NOT_FOUND);
    }

    @Test
    void inFlightMessagesOfADeletedTopicLeaveNoProgress() {
        f.publish(0, 1);
        f.call("c1", receiveRequest("g"));

        f.deleteTopic();
        f.advanceTime(1000);

        assertThat(f.groupTable.group("g").orElseThrow().queues()).isEmpty();
    }

    @Test
    void receiveCostIsIndependentOfTheQueueCount() {
        f.queueCount = 50_000;
        for (int i = 0; i < 1000; i++) {
            f.call("c" + i, receiveRequest("g"));
        }
        long looked = f.offsetLookupCount;

        f.publish(49_999, 1);
        for (int i = 0; i < 1000; i++) {
            f.call("d" + i, receiveRequest("g").clearLongPollingTimeout().setLongPollingTimeout(seconds(0)));
        }

        assertThat(f.offsetLookupCount - looked).isLessThan(100);
    }

    // ---- codes ----

    @Test
    void invalidReceivesGetTheirErrorCode() {
        assertThat(receiveCode(receiveRequest("a b"))).isEqualTo(Code.ILLEGAL_CONSUMER_GROUP);
        assertThat(receiveCode(receiveRequest(""))).isEqualTo(Code.ILLEGAL_CONSUMER_GROUP);
        assertThat(receiveCode(receiveRequestForTopic("to pic"))).isEqualTo(Code.ILLEGAL_TOPIC);
        assertThat(receiveCode(receiveRequestForTopic("absent"))).isEqualTo(Code.TOPIC_NOT_FOUND);
        assertThat(receiveCode(receiveRequest("g").setInvisibleDuration(seconds(9))))
                .isEqualTo(Code.ILLEGAL_INVISIBLE_TIME);
        assertThat(receiveCode(receiveRequest("g").setInvisibleDuration(seconds(12 * 3600 + 1))))
                .isEqualTo(Code.ILLEGAL_INVISIBLE_TIME);
        assertThat(receiveCode(receiveRequest("g").clearInvisibleDuration())).isEqualTo(Code.ILLEGAL_INVISIBLE_TIME);
        assertThat(receiveCode(receiveRequest("g").setFilterExpression(filter(FilterType.SQL, "a > 'x'"))))
                .isEqualTo(Code.ILLEGAL_FILTER_EXPRESSION);
        assertThat(receiveCode(receiveRequest("g").setFilterExpression(filter(FilterType.TAG, "a | b"))))
                .isEqualTo(Code.ILLEGAL_FILTER_EXPRESSION);
        assertThat(f.call("", receiveRequest("g")).receiveStatusCode()).isEqualTo(Code.CLIENT_ID_REQUIRED);
        f.advanceTime(100);
        assertThat(f.raft.entries()).isEmpty();
    }

    /** Applications match this text. */
    @Test
    void tooShortDurationIsRejectedWithRocketMqsErrorText() {
        assertThat(f.call("c1", receiveRequest("g").setInvisibleDuration(seconds(9)))
                        .receiveStatusMessage())
                .contains("the invisibleTime is too small");
    }

    @Test
    void unparsableRequestIsABadRequest() {
        Sink sink = new Sink();

        GrpcCalls.receiveMessage(f.consumeService)
                .handle(f.client("c"), ByteString.copyFromUtf8("\u0007garbage"), sink);

        assertThat(sink.receiveStatusCode()).isEqualTo(Code.BAD_REQUEST);
    }

    @Test
    void invalidLeaseChangesReturnAnErrorAndTheOldHandle() {
        Sink changed = f.changeInvisibility("g", "h", 12 * 3600 + 1);

        assertThat(changed.changeInvisibilityCode()).isEqualTo(Code.ILLEGAL_INVISIBLE_TIME);
        assertThat(changed.changeInvisibilityResponse().getStatus().getMessage())
                .contains("the invisibleTime is too large");
        assertThat(changed.changeInvisibilityResponse().getReceiptHandle()).isEqualTo("h");
    }

    @Test
    void firstReceiveCreatesTheConsumerGroup() {
        f.call("c1", receiveRequest("g"));
        f.advanceTime(50);

        assertThat(f.groupTable.groups()).containsExactly("g");
    }

    // ---- pull ----

    @Test
    void pullReadsFromItsOffsetAndReturnsTheNextOffset() {
        f.publish(1, 30);

        var responses = f.pull(5, 1).pullResponses();

        assertThat(responses).hasSize(12);
        assertOk(responses.get(0).getStatus());
        assertThat(responses.get(1).getMessage().getSystemProperties().getQueueOffset())
                .isEqualTo(5);
        assertThat(responses.get(11).getNextOffset()).isEqualTo(15);
    }

    @Test
    void pullAtTheEndOffsetLongPolls() {
        f.publish(1, 3);
        Sink woken = f.pull(3, 1);
        assertThat(woken.hasResponse()).isFalse();

        f.publish(1, 1);
        Sink empty = f.pull(4, 1);
        f.advanceTime(5_000);

        assertThat(woken.pullResponses()).hasSize(3);
        assertThat(empty.pullStatus().getCode()).isEqualTo(Code.MESSAGE_NOT_FOUND);
    }

    @Test
    void waitingPullEndsWithTheTermOrItsTopic() {
        Sink ofFormerTerm = f.pull(0, 1);
        f.changeLeader();
        assertThat(ofFormerTerm.notLeader).isTrue();

        Sink ofDeletedTopic = f.pull(0, 1);
        f.deleteTopic();
        f.loop.runUntilIdle();
        assertThat(ofDeletedTopic.pullStatus().getCode()).isEqualTo(Code.TOPIC_NOT_FOUND);
    }

    @Test
    void pullKeepsWaitingAfterAnAppendThatItCannotRead() {
        Sink waiting = f.pull(0, 1);
        f.consumeService.onAppended(ConsumingFixture.TOPIC_ID, 1, 0);
        f.loop.runUntilIdle();
        assertThat(waiting.hasResponse()).isFalse();

        f.publish(1, 1);
        assertThat(waiting.pullStatus().getCode()).isEqualTo(Code.OK);
    }

    @Test
    void outOfRangePullReturnsAValidOffset() {
        f.publish(0, 10);
        f.trim(0, 4);

        assertThat(f.pull(-1, 0).pullStatus().getCode()).isEqualTo(Code.ILLEGAL_OFFSET);
        assertThat(f.pull(3, 0).pullStatus().getCode()).isEqualTo(Code.OFFSET_NOT_FOUND);
        assertThat(f.pull(3, 0).pullResponses().get(1).getNextOffset()).isEqualTo(4);
        assertThat(f.pull(11, 0).pullResponses().get(1).getNextOffset()).isEqualTo(10);
        assertThat(f.pull(0, 99).pullStatus().getCode()).isEqualTo(Code.BAD_REQUEST);
    }

    @Test
    void pullDoesNotSkipMessagesThatAreDeletedWhileItReads() {
        f.publish(0, 10);
        f.beforeRead = () -> f.trim(0, 4);

        assertThat(f.pull(3, 0).pullStatus().getCode()).isEqualTo(Code.OFFSET_NOT_FOUND);
    }

    @Test
    void committedOffsetsAreReadBack() {
        GetOffsetRequest get = GetOffsetRequest.newBuilder()
                .setGroup(resource("g"))
                .setMessageQueue(ConsumingFixture.queue(1))
                .build();
        Sink before = new Sink();
        GrpcCalls.getOffset(f.consumeService).handle(f.client("c"), get.toByteString(), before);
        UpdateOffsetRequest commit = UpdateOffsetRequest.newBuilder()
                .setGroup(resource("g"))
                .setMessageQueue(ConsumingFixture.queue(1))
                .setOffset(42)
                .build();
        Sink update = new Sink().call(GrpcCalls.updateOffset(f.consumeService), f.client("c"), commit, f.loop);
        Sink after = new Sink().call(GrpcCalls.getOffset(f.consumeService), f.client("c"), get, f.loop);

        assertOk(parse(UpdateOffsetResponse.parser(), update.responses.get(0)).getStatus());
        assertThat(parse(GetOffsetResponse.parser(), after.responses.get(0)).getOffset())
                .isEqualTo(42);
        assertThat(f.groupTable.group("g").orElseThrow().queues().get(0).pullOffset())
                .hasValue(42);
    }

    @Test
    void offsetQuerySupportsBeginningEndAndTimestamp() {
        f.publish(0, 10);
        f.trim(0, 2);

        assertThat(queryOffset(QueryOffsetPolicy.BEGINNING)).isEqualTo(2);
        assertThat(queryOffset(QueryOffsetPolicy.END)).isEqualTo(10);
        assertThat(queryOffset(QueryOffsetPolicy.TIMESTAMP)).isEqualTo(4);
    }

    @Test
    void emptyDeadLetterQueueHasOffsetsOfZero() {
        QueryOffsetRequest request = QueryOffsetRequest.newBuilder()
                .setMessageQueue(MessageQueue.newBuilder().setTopic(resource("%DLQ%g")))
                .setQueryOffsetPolicy(QueryOffsetPolicy.END)
                .build();
        Sink sink = new Sink().call(GrpcCalls.queryOffset(f.consumeService), f.client("c1"), request, f.loop);

        QueryOffsetResponse response = parse(QueryOffsetResponse.parser(), sink.responses.get(0));
        assertOk(response.getStatus());
        assertThat(response.getOffset()).isZero();
    }

    private long queryOffset(QueryOffsetPolicy policy) {
        QueryOffsetRequest request = QueryOffsetRequest.newBuilder()
                .setMessageQueue(ConsumingFixture.queue(0))
                .setQueryOffsetPolicy(policy)
                .setTimestamp(
                        com.google.protobuf.Timestamp.newBuilder().setSeconds(1).setNanos(4_000_000))
                .build();
        Sink sink = new Sink().call(GrpcCalls.queryOffset(f.consumeService), f.client("c"), request, f.loop);
        return parse(QueryOffsetResponse.parser(), sink.responses.get(0)).getOffset();
    }

    private Code receiveCode(ReceiveMessageRequest.Builder request) {
        return f.call("c1", request).receiveStatusCode();
    }

    private static ReceiveMessageRequest.Builder receiveRequestForTopic(String topic) {
        ReceiveMessageRequest.Builder request = receiveRequest("g");
        request.getMessageQueueBuilder().getTopicBuilder().setName(topic);
        return request;
    }

    private static FilterExpression.Builder filter(FilterType type, String expression) {
        return FilterExpression.newBuilder().setType(type).setExpression(expression);
    }

    @Test
    void reelectedLeaderSendsNoDeliveryOfItsEarlierTerm() {
        f.publish(0, 1);
        f.raft.pauseReads();
        Sink before = f.call("c", receiveRequest("g"));

        f.changeLeader();
        f.raft.resumeReads();
        f.loop.runUntilIdle();

        assertThat(before.notLeader).isTrue();
        assertThat(f.call("c", receiveRequest("g")).ids()).containsExactly("M0-0");
    }

    /** It does not know the next leader's handles, and clients abandon a message whose handle is rejected. */
    @Test
    void deposedLeaderDoesNotReportHandlesAsInvalid() {
        f.publish(0, 1);
        String used = f.call("c", receiveRequest("g")).handle(0);
        f.changeInvisibility("g", used, 60);
        f.advanceTime(100);
        f.raft.pauseReads();
        Sink acknowledged = f.ack("g", used);
        Sink changed = f.changeInvisibility("g", used, 60);
        f.loop.runUntilIdle();

        f.raft.failPendingReads();
        f.loop.runUntilIdle();

        assertThat(acknowledged.notLeader).isTrue();
        assertThat(changed.notLeader).isTrue();
    }
}
