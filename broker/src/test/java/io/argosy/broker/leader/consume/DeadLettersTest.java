package io.argosy.broker.leader.consume;

import static io.argosy.broker.TestProtos.propertiesWithId;
import static io.argosy.broker.TestProtos.resource;
import static io.argosy.broker.TestProtos.sendRequest;
import static io.argosy.broker.TestProtos.textMessage;
import static org.assertj.core.api.Assertions.assertThat;

import io.argosy.broker.TestSettings;
import io.argosy.broker.leader.consume.ConsumingFixture.Sink;
import io.argosy.broker.leader.core.LeaderMemoryBudget;
import io.argosy.broker.leader.deadletter.DeadLetterOperations;
import io.argosy.broker.leader.deadletter.DeadLetterOperations.DeadLetterRef;
import io.argosy.broker.leader.deadletter.DeadLetterOperations.RedriveOptions;
import io.argosy.broker.leader.deadletter.DeadLetterOperations.RedriveResult;
import io.argosy.broker.leader.publish.WriteGate;
import io.argosy.broker.state.command.ConfigureConsumerGroup;
import io.argosy.broker.state.command.ConsumerGroupSettings.StartPosition;
import io.argosy.broker.state.command.CreateTopic;
import io.argosy.broker.state.command.DeleteTopic;
import io.argosy.broker.state.command.FullLogPolicy;
import io.argosy.broker.state.command.TopicType;
import io.argosy.broker.state.feature.Feature;
import io.argosy.broker.state.filter.MessageFilter;
import io.argosy.broker.state.topic.TopicView;
import io.argosy.proto.v2.Code;
import io.argosy.proto.v2.ForwardMessageToDeadLetterQueueRequest;
import io.argosy.proto.v2.ForwardMessageToDeadLetterQueueResponse;
import io.argosy.proto.v2.Message;
import io.argosy.proto.v2.MessageType;
import io.argosy.raft.ProposeResult;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** Dead-lettering and redrive of messages that keep failing. */
class DeadLettersTest extends ConsumerGroupFixture {

    private static final RedriveOptions TO_ALL_GROUPS =
            new RedriveOptions(false, DeadLetterOperations.RedriveGuard.NONE);

    @Test
    void messageIsDeadLetteredWithItsReasonAfterTheLastNack() {
        setRetryPolicy(2, 1);
        publish(3);
        List<Message> first = receive(true).messages();
        assertThat(first).hasSize(3);
        assertThat(nack(first.get(1), 1, "grpc-java")).isEqualTo(Code.OK);
        advanceTime(2);
        List<Message> second = receive(true).messages();
        assertThat(second).hasSize(1);
        assertThat(deadLetters()).isEmpty();

        assertThat(nack(second.get(0), 1, "grpc-java")).isEqualTo(Code.OK);
        advanceTime(1);

        assertThat(deadLetters()).singleElement().satisfies(deadLetter -> {
            assertThat(deadLetter.getTopic().getName()).isEqualTo(DLQ_TOPIC);
            assertThat(deadLetter.getBody().toStringUtf8()).isEqualTo("body 1");
            assertThat(deadLetter.getSystemProperties().getMessageId()).isEqualTo("M1");
            assertThat(deadLetter.getSystemProperties().getTag()).isEqualTo("paid");
            assertThat(deadLetter.getSystemProperties().getDeadLetterQueue().getTopic())
                    .isEqualTo("orders");
            assertThat(deadLetter.getUserPropertiesMap())
                    .containsEntry("number", "1")
                    .containsEntry("DLQ_REASON", "refused by its consumer")
                    .containsEntry("DLQ_ATTEMPTS", "2")
                    .containsEntry("DLQ_ORIGIN_TOPIC", "orders")
                    .containsEntry("DLQ_ORIGIN_QUEUE", "1")
                    .containsEntry("DLQ_ORIGIN_OFFSET", "1");
        });
        assertThat(lag()).isEqualTo(2);
        assertThat(receive(true).hasResponse()).isFalse();
    }

    @Test
    void messageWaitsWhileItsDeadLetterQueueRejectsSends() {
        deadLetterGate = new WriteGate() {
            @Override
            public Optional<String> rejectionReason() {
                return Optional.empty();
            }

            @Override
            public Optional<String> rejectionReason(TopicView topic) {
                return Optional.of("the topic is at its share");
            }
        };
        createDeadLetters(1);
        assertThat(deadLetters()).isEmpty();

        deadLetterGate = Optional::empty;
        advanceTime(6);

        assertThat(deadLetters()).hasSize(1);
    }

    @Test
    void redriveIsSlowedLikeAProducerWhileSpaceIsReclaimed() {
        createDeadLetters(2);
        List<Runnable> delayed = new ArrayList<>();
        deadLetterGate = new WriteGate() {
            @Override
            public Optional<String> rejectionReason() {
                return Optional.empty();
            }

            @Override
            public void respondWithThrottling(int topicId, int sizeBytes, Runnable response) {
                delayed.add(response);
            }
        };

        List<RedriveResult> results = redrive(MessageFilter.ALL, 100);
        assertThat(delayed).hasSize(1);
        deadLetterGate = Optional::empty;
        delayed.get(0).run();
        advanceTime(3);

        assertThat(results).containsExactly(new RedriveResult(true, 2, ""));
    }

    private void receiveAndNack(String failure) {
        Sink sink = changeInvisibility(receive(true).messages().get(0), 1, "argosy-client", failure);
        assertThat(sink.changeInvisibilityCode()).isEqualTo(Code.OK);
    }

    /** Publishes messages and lets their only attempt time out. */
    private void createDeadLetters(int count) {
        setRetryPolicy(1);
        publish(count);
        receive(false);
        advanceTime(11);
    }

    private Map<String, String> deadLetterProperties() {
        assertThat(deadLetters()).hasSize(1);
        return deadLetters().get(0).getUserPropertiesMap();
    }

    @Test
    void deadLetterKeepsItsLastFailureAcrossLeaderChanges() {
        setRetryPolicy(2, 1);
        publish(1);
        receiveAndNack("NoRoute: first");
        advanceTime(2);
        Message last = receive(true).messages().get(0);
        // The nack is the last entry that reaches the log.
        leader.raft.pauseCommits();
        changeInvisibility(last, 1, "argosy-client", "NoWeight: order\n[order-378]");
        leader.raft.resumeCommits();
        leader.raft.rejectProposalsWith(new ProposeResult.Busy("disk full"));
        advanceTime(1);
        assertThat(deadLetters()).isEmpty();

        failOver();
        receive(true);
        advanceTime(11);

        assertThat(deadLetterProperties())
                .containsEntry("DLQ_REASON", "refused by its consumer")
                .containsEntry("DLQ_FAILURE", "NoWeight: order [order-378]")
                .containsEntry("DLQ_FAILURE_KIND", "NoWeight: order [order-#]");
    }

    @Test
    void deadLetterOmitsTheFailureOfAnEarlierAttempt() {
        setRetryPolicy(2, 1);
        publish(1);
        receiveAndNack("NoRoute: first");
        advanceTime(2);
        assertThat(receive(false).messages()).hasSize(1);

        advanceTime(11);

        assertThat(deadLetterProperties())
                .containsEntry("DLQ_REASON", "not acknowledged in time")
                .doesNotContainKeys("DLQ_FAILURE", "DLQ_FAILURE_KIND");
    }

    /** An older replica could not read the entry. */
    @Test
    void failureReasonsAreNotLoggedBelowTheFeatureLevel() {
        leader.startAtLevel(Feature.FAILURE_REASONS.level() - 1);
        setRetryPolicy(1);
        publish(1);

        receiveAndNack("NoRoute");
        advanceTime(1);

        assertThat(deadLetterProperties()).containsEntry("DLQ_REASON", "refused by its consumer");
        assertThat(leader.raft.entries())
                .noneMatch(entry -> StandardCharsets.ISO_8859_1
                        .decode(entry.payload().duplicate())
                        .toString()
                        .contains("NoRoute"));
    }

    @Test
    void failureReasonsAreKeptWithinTheMemoryLimit() {
        LeaderMemoryBudget.Account texts = memory.accountFor(LeaderMemoryBudget.Category.FAILURE_TEXTS);
        setRetryPolicy(2, 1);
        publish(1);
        receiveAndNack("x".repeat(200));
        assertThat(texts.categoryBytes()).isGreaterThan(200);
        advanceTime(2);

        texts.forceReserve(memory.maxBytes() / 2);
        receiveAndNack("NoRoute");
        texts.release(memory.maxBytes() / 2);
        advanceTime(1);

        assertThat(deadLetterProperties()).containsEntry("DLQ_ATTEMPTS", "2").doesNotContainKey("DLQ_FAILURE");
        assertThat(texts.categoryBytes()).isZero();
    }

    /** No consumer waits for messages of the group by then. */
    @Test
    void timeoutOfTheLastAttemptAlsoDeadLetters() {
        setRetryPolicy(1);
        publish(20);
        assertThat(receive(false).messages()).hasSize(20);

        advanceTime(11);

        assertThat(deadLetters()).hasSize(20);
        assertThat(lag()).isZero();
    }

    @Test
    void eachMessageIsDeadLetteredOnceAcrossLeaderChanges() {
        setRetryPolicy(1);
        publish(30);
        assertThat(receive(false).messages()).hasSize(30);
        leader.raft.pauseCommits();
        advanceTime(11);
        failOver();
        assertThat(deadLetters().size()).isLessThan(30);
        Sink sink = receive(false);
        advanceTime(11);
        failOver();
        receive(false);
        advanceTime(30);

        assertThat(sink.hasResponse()).isTrue();
        assertThat(deadLetters().stream()
                        .map(deadLetter -> deadLetter.getSystemProperties().getMessageId()))
                .hasSize(30)
                .doesNotHaveDuplicates();
        assertThat(lag()).isZero();
    }

    /** A move whose outcome the proposer never learned is not applied twice. */
    @Test
    void deadLetterMoveWithUnknownOutcomeIsResolved() {
        setRetryPolicy(1);
        publish(1);
        receive(false);
        leader.commit(new CreateTopic(1, DLQ_TOPIC, 1, java.time.Duration.ofDays(3)));
        leader.raft.rejectProposalsWith(new ProposeResult.Busy("disk full"));
        advanceTime(11);
        assertThat(deadLetters()).isEmpty();
        leader.raft.acceptAllProposals();
        advanceTime(10);

        assertThat(deadLetters()).hasSize(1);
        assertThat(lag()).isZero();
    }

    @Test
    void defaultAttemptLimitIsSeventeen() {
        publish(1);
        for (int attempt = 1; attempt <= 17; attempt++) {
            Sink received = receive(false);
            assertThat(received.messages()).hasSize(1);
            assertThat(received.deliveryAttempt(0)).isPositive();
            assertThat(deadLetters()).isEmpty();
            advanceTime(11);
        }
        assertThat(deadLetters()).hasSize(1);
    }

    @Test
    void attemptsAreUnlimitedBelowTheFeatureLevel() {
        leader.startAtLevel(Feature.DELIVERY_ATTEMPTS.level() - 1);
        setRetryPolicy(1);
        publish(1);
        for (int attempt = 0; attempt < 20; attempt++) {
            assertThat(receive(false).messages()).hasSize(1);
            advanceTime(11);
        }
        assertThat(deadLetters()).isEmpty();
    }

    @Test
    void deadLetterThatFailsStaysInTheDeadLetterQueue() {
        createDeadLetters(1);
        leader.commit(new ConfigureConsumerGroup(1, "readers", TestSettings.groupWithMaxAttempts(1)));
        for (int attempt = 0; attempt < 3; attempt++) {
            var request = ConsumingFixture.receiveRequest("readers");
            Sink sink = receiveFrom(DLQ_TOPIC, client("grpc-java"), request);
            assertThat(sink.messages()).hasSize(1);
            advanceTime(11);
        }
        assertThat(leader.topics.topic("%DLQ%readers")).isEmpty();
    }

    @Test
    void groupRetryDelaysOverrideShorterClientDelays() {
        setRetryPolicy(5, 20, 60);
        publish(1);
        Message message = receive(true).messages().get(0);
        nack(message, 0, "grpc-java");
        advanceTime(18);
        Sink early = receive(true);
        assertThat(early.hasResponse()).isFalse();
        advanceTime(3);
        Message again = early.messages().get(0);
        nack(again, 0, "grpc-java");
        advanceTime(55);
        assertThat(receive(true).hasResponse()).isFalse();
    }

    /** That client interprets the configured seconds as milliseconds. */
    @Test
    void nodeJsClientRetryDelaysAreInterpretedAsSeconds() {
        publish(1);
        Message message = receive(true).messages().get(0);
        nack(message, 0, "grpc-node-js/1.14");
        Sink early = receive(true);
        assertThat(early.hasResponse()).isFalse();
        advanceTime(1);
        assertThat(early.messages()).hasSize(1);
    }

    @Test
    void consumerCanDeadLetterAMessageImmediately() throws Exception {
        publish(2);
        Message message = receive(true).messages().get(0);
        Sink sink = forwardToDlq(message);

        assertThat(statusCodeOf(sink)).isEqualTo(Code.OK);
        assertThat(deadLetterProperties())
                .containsEntry("DLQ_REASON", "given up by its consumer")
                .containsEntry("DLQ_ATTEMPTS", "1");
        assertThat(statusCodeOf(forwardToDlq(message))).isEqualTo(Code.OK);
        assertThat(deadLetters()).hasSize(1);
    }

    /** Success means that the move is committed. Otherwise the client retries its handle at the next leader. */
    @Test
    void consumerGetsItsResponseOnceTheMessageIsDeadLettered() throws Exception {
        publish(1);
        Message message = receive(true).messages().get(0);
        advanceTime(1);
        leader.raft.pauseCommits();
        Sink sink = forwardToDlq(message);
        advanceTime(10);
        assertThat(sink.hasResponse()).isFalse();
        failOver();

        assertThat(deadLetters()).isEmpty();
        assertThat(statusCodeOf(forwardToDlq(message))).isEqualTo(Code.OK);
        assertThat(deadLetters()).hasSize(1);
    }

    /** The committed move takes precedence over the consumer's later request. */
    @Test
    void deadLetteredMessageIsNotRedeliveredDespiteAConcurrentLeaseExtension() {
        publish(1);
        leader.commit(new CreateTopic(1, DLQ_TOPIC, 1, java.time.Duration.ofDays(3)));
        Message message = receive(false).messages().get(0);
        advanceTime(1);
        leader.raft.pauseCommits();
        forwardToDlq(message);
        changeInvisibility(message, 20, "grpc-java");
        leader.raft.resumeCommits();
        loop.runUntilIdle();
        assertThat(deadLetters()).hasSize(1);
        advanceTime(60);

        assertThat(receive(false).hasResponse()).isFalse();
    }

    private static Code statusCodeOf(Sink sink) throws Exception {
        return ForwardMessageToDeadLetterQueueResponse.parseFrom(sink.responses.get(0))
                .getStatus()
                .getCode();
    }

    private Sink forwardToDlq(Message message) {
        ForwardMessageToDeadLetterQueueRequest request = ForwardMessageToDeadLetterQueueRequest.newBuilder()
                .setGroup(resource("g"))
                .setTopic(resource("orders"))
                .setReceiptHandle(message.getSystemProperties().getReceiptHandle())
                .build();
        return new Sink().call(GrpcCalls.forwardToDeadLetters(consumeService), client("grpc-java"), request, loop);
    }

    @Test
    void deletedDeadLetterTopicIsCreatedAgain() {
        createDeadLetters(1);
        leader.commit(new DeleteTopic(1, DLQ_TOPIC));
        publish(1);
        receive(false);
        advanceTime(11);

        assertThat(deadLetters()).hasSize(1);
    }

    @Test
    void deadLettersAreRedrivenOnceEvenIfTheRedriveStartsRepeatedly() {
        createDeadLetters(5);
        assertThat(deadLetters()).hasSize(5);
        leader.raft.rejectProposalsWith(new ProposeResult.Busy("disk full"));
        List<RedriveResult> broken = redrive(MessageFilter.ALL, 3);
        failOver();

        assertThat(redrive(MessageFilter.ofTags("other"), 100)).containsExactly(new RedriveResult(true, 0, ""));
        assertThat(redrive(MessageFilter.ofTags("paid"), 3)).containsExactly(new RedriveResult(true, 3, ""));
        failOver();
        assertThat(redrive(MessageFilter.ALL, 100)).containsExactly(new RedriveResult(true, 2, ""));
        assertThat(redrive(MessageFilter.ALL, 100)).containsExactly(new RedriveResult(true, 0, ""));

        assertThat(broken).allMatch(redriven -> redriven.movedCount() == 0);
        List<Message> again = receive(false).messages();
        assertThat(again).hasSize(5).allSatisfy(message -> {
            assertThat(message.getTopic().getName()).isEqualTo("orders");
            assertThat(message.getUserPropertiesMap())
                    .containsOnlyKeys("number", "DLQ_RETURNS")
                    .containsEntry("DLQ_RETURNS", "1");
            assertThat(message.getSystemProperties().getDeliveryAttempt()).isEqualTo(1);
        });
    }

    @Test
    void deadLettersThatAFilterExcludesCanStillBeRedriven() {
        createDeadLetters(5);
        filters = Optional.of(Set.of());

        assertThat(redrive(MessageFilter.ofTags("other"), 100)).containsExactly(new RedriveResult(true, 0, ""));
        assertThat(redrive(MessageFilter.ofTags("paid"), 2)).containsExactly(new RedriveResult(true, 2, ""));
        assertThat(redrive(MessageFilter.ALL, 100)).containsExactly(new RedriveResult(true, 3, ""));
    }

    /** Alternates between two message groups, both in queue 0. */
    private void publishFifoMessages(int count) {
        leader.commit(new CreateTopic(
                1, "orders", 1, java.time.Duration.ofDays(3), FullLogPolicy.DELETE_OLDEST, TopicType.FIFO));
        for (int i = 0; i < count; i++) {
            String group = i % 2 == 0 ? "even" : "odd";
            leader.send(sendRequest(textMessage(
                    "orders",
                    propertiesWithId("M" + i).setMessageType(MessageType.FIFO).setMessageGroup(group),
                    String.format(Locale.ROOT, "%s %02d", group, i))));
        }
        loop.runUntilIdle();
    }

    private Sink receiveOne() {
        var request = ConsumingFixture.receiveRequest("g").setBatchSize(1);
        return receiveFrom("orders", client("grpc-java"), request);
    }

    /** Dead-letters ten messages of each message group, out of send order. */
    private void createDeadLettersOutOfOrder() {
        publishFifoMessages(20);
        setRetryPolicy(1);
        List<Message> received = receive(false).messages();
        assertThat(received).hasSize(20);
        for (int i = 0; i < 20; i++) {
            forwardToDlq(received.get((i * 7) % 20));
        }
        assertThat(bodies(deadLetters())).hasSize(20).isNotEqualTo(bodies(received));
    }

    private static List<String> bodies(List<Message> messages) {
        return messages.stream()
                .map(message -> message.getBody().toStringUtf8())
                .toList();
    }

    private List<DeadLetterRef> listDeadLetters(MessageFilter filter, long from) {
        List<DeadLetterOperations.DeadLetterPage> pages = new ArrayList<>();
        consumeService.deadLetters().listDeadLetters("g", filter, 0, from, pages::add);
        loop.runUntilIdle();
        return pages.get(0).deadLetters();
    }

    @Test
    void redriveKeepsMessageGroupOrder() {
        createDeadLettersOutOfOrder();
        List<DeadLetterRef> deadLetters = new ArrayList<>(listDeadLetters(MessageFilter.ALL, 0));
        deadLetters.sort(java.util.Comparator.comparingLong(DeadLetterRef::originOffset));
        List<RedriveResult> responses = new ArrayList<>();

        consumeService.deadLetters().redrive("g", deadLetters, TO_ALL_GROUPS, responses::add);
        loop.runUntilIdle();

        assertThat(responses).containsExactly(new RedriveResult(true, 20, ""));
        assertThat(listDeadLetters(MessageFilter.ALL, 0)).isEmpty();
        List<String> again = bodies(receive(false).messages());
        for (String group : List.of("even", "odd")) {
            assertThat(again.stream().filter(body -> body.startsWith(group)))
                    .hasSize(10)
                    .isSorted();
        }
    }

    @Test
    void redriveByFilterKeepsMessageGroupOrder() {
        createDeadLettersOutOfOrder();

        assertThat(redrive(MessageFilter.ALL, 100)).containsExactly(new RedriveResult(true, 20, ""));

        assertThat(bodies(receive(false).messages()).stream().filter(body -> body.startsWith("odd")))
                .hasSize(10)
                .isSorted();
    }

    /** All groups that read the topic would get them again. */
    @Test
    void deadLettersStayIfTheOperatorMayNotWriteToTheirTopic() {
        createDeadLettersOutOfOrder();
        // The origin topic that the caller states is ignored.
        List<DeadLetterRef> deadLetters = listDeadLetters(MessageFilter.ALL, 0).stream()
                .map(deadLetter -> new DeadLetterRef(deadLetter.queueId(), deadLetter.offset(), "own", 0, 0, ""))
                .toList();
        List<RedriveResult> responses = new ArrayList<>();
        DeadLetterOperations.RedriveGuard nacking =
                (topic, isForOneGroup) -> topic.equals("own") ? Optional.empty() : Optional.of("no right to " + topic);

        consumeService.deadLetters().redrive("g", deadLetters, new RedriveOptions(false, nacking), responses::add);
        loop.runUntilIdle();
        consumeService
                .deadLetters()
                .redrive("g", MessageFilter.ALL, 100, new RedriveOptions(true, nacking), responses::add);
        loop.runUntilIdle();

        assertThat(responses).hasSize(2).containsOnly(new RedriveResult(true, 0, "no right to orders"));
        assertThat(listDeadLetters(MessageFilter.ALL, 0)).hasSize(20);
    }

    @Test
    void deadLettersOfADeletedTopicStay() {
        createDeadLettersOutOfOrder();
        List<DeadLetterRef> deadLetters = listDeadLetters(MessageFilter.ALL, 0);
        leader.commit(new DeleteTopic(1, "orders"));
        List<RedriveResult> responses = new ArrayList<>();

        consumeService.deadLetters().redrive("g", deadLetters, TO_ALL_GROUPS, responses::add);
        loop.runUntilIdle();

        assertThat(responses).singleElement().satisfies(response -> {
            assertThat(response.movedCount()).isZero();
            assertThat(response.problem())
                    .contains("topic orders", "no longer exists", "\"DLQ_ORIGIN_TOPIC <> 'orders'\"");
        });
        assertThat(listDeadLetters(MessageFilter.ALL, 0)).hasSize(20);
    }

    @Test
    void deadLetterListAppliesTheFilter() {
        createDeadLetters(5);

        assertThat(listDeadLetters(MessageFilter.ofSql("number > 2"), 0))
                .extracting(DeadLetterRef::originOffset)
                .containsExactlyInAnyOrder(3L, 4L);
        assertThat(listDeadLetters(MessageFilter.ofTags("other"), 0)).isEmpty();
        assertThat(listDeadLetters(MessageFilter.ALL, 3)).hasSize(2);
    }

    private DeadLetterOperations.MoveResult moveToDlq(int queueId, long offset) {
        List<DeadLetterOperations.MoveResult> responses = new ArrayList<>();
        consumeService.deadLetters().deadLetter("g", "orders", queueId, offset, responses::add);
        loop.runUntilIdle();
        assertThat(responses).hasSize(1);
        return responses.get(0);
    }

    /** One message a group at a time: the second one waits for the first. */
    @Test
    void manualDeadLetteringUnblocksTheNextMessage() {
        publishFifoMessages(4);
        Message poison = receiveOne().messages().get(0);
        receiveOne();
        Sink waiting = receiveOne();
        assertThat(waiting.hasResponse()).isFalse();

        DeadLetterOperations.MoveResult buried = moveToDlq(0, 0);

        assertThat(buried.outcome()).isEqualTo(DeadLetterOperations.MoveStatus.DONE);
        assertThat(buried.clientId()).isEqualTo("c");
        assertThat(buried.messageId()).isEqualTo("M0");
        assertThat(buried.messageGroup()).isEqualTo("even");
        assertThat(buried.blockingFifoMessageOffset()).isEmpty();
        assertThat(deadLetterProperties()).containsEntry("DLQ_REASON", "moved by an operator");
        assertThat(acknowledge(poison)).isEqualTo(Code.OK);
        assertThat(bodies(waiting.messages())).containsExactly("even 02");
        assertThat(deadLetters()).hasSize(1);
    }

    @Test
    void manualDeadLetteringReportsTheMessageThatStillBlocksTheGroup() {
        publishFifoMessages(6);
        receiveOne();

        DeadLetterOperations.MoveResult buried = moveToDlq(0, 2);

        assertThat(buried.outcome()).isEqualTo(DeadLetterOperations.MoveStatus.DONE);
        assertThat(buried.clientId()).isEmpty();
        assertThat(buried.blockingFifoMessageOffset()).hasValue(0);
        assertThat(buried.clientHoldingBlockingMessage()).isEqualTo("c");
        assertThat(moveToDlq(0, 2).outcome()).isEqualTo(DeadLetterOperations.MoveStatus.REFUSED);
        assertThat(deadLetters()).hasSize(1);
    }

    @Test
    void missingMessageCannotBeDeadLettered() {
        publish(1);
        assertThat(moveToDlq(1, 0).problem()).contains("never read topic orders");
        receive(false);

        assertThat(moveToDlq(1, 1).problem()).contains("no message at offset 1");
        assertThat(moveToDlq(2, 0).problem()).contains("no queue 2");
        assertThat(deadLetters()).isEmpty();
    }

    private List<RedriveResult> redrive(MessageFilter filter, int max) {
        List<RedriveResult> responses = new ArrayList<>();
        consumeService.deadLetters().redrive("g", filter, max, TO_ALL_GROUPS, responses::add);
        loop.runUntilIdle();
        advanceTime(3);
        return responses;
    }

    @Test
    void longPollReturnsMessagesSoonAfterTheGroupPauseExpires() {
        publish(1);
        leader.commit(new ConfigureConsumerGroup(1, "g", TestSettings.pausedUntil(loop.millis() + 2500, "")));
        Sink waiting = receive(false);
        advanceTime(2);
        assertThat(waiting.hasResponse()).isFalse();
        advanceTime(2);
        assertThat(waiting.messages()).hasSize(1);
    }

    @Test
    void pausedGroupReceivesNothingUntilThePauseExpires() {
        publish(1);
        long untilMillis = loop.millis() + 60_000;
        leader.commit(new ConfigureConsumerGroup(1, "g", TestSettings.pausedUntil(untilMillis, "a bad release")));
        Sink paused = receive(false);
        advanceTime(6);
        assertThat(paused.receiveStatusMessage()).contains("paused until", "a bad release");
        advanceTime(55);
        assertThat(receive(false).messages()).hasSize(1);
    }

    @Test
    void groupStartingAtLatestMissesNoMessageInOtherQueuesAfterFailover() {
        publish(1);
        startGroupAtLatest();
        Sink waiting = receive(false);
        assertThat(waiting.hasResponse()).isFalse();
        publish(1);
        assertThat(acknowledge(waiting.messages().get(0))).isEqualTo(Code.OK);

        failOver();
        publish(0, 1);

        assertThat(receive(false).messages()).hasSize(1);
    }

    @Test
    void latestStartOffsetSurvivesFailoverAfterTheFirstResponse() {
        publish(1);
        startGroupAtLatest();
        Sink waiting = receive(false);
        publish(1);
        assertThat(waiting.messages()).hasSize(1);

        failOver();
        publish(0, 1);

        assertThat(receive(false).messages()).hasSize(2);
    }

    private void startGroupAtLatest() {
        leader.commit(new ConfigureConsumerGroup(1, "g", TestSettings.groupStartingAt(StartPosition.LATEST)));
    }
}
