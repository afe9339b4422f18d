package io.argosy.broker.leader.consume;

import static io.argosy.broker.TestProtos.assertOk;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.argosy.broker.leader.consume.ConsumingFixture.Sink;
import io.argosy.broker.leader.core.LeaderMemoryBudget;
import io.argosy.broker.leader.leases.FailingConsumerBackoff;
import io.argosy.broker.leader.leases.SubscriptionDispatcher;
import io.argosy.broker.state.command.ConfigureConsumerGroup;
import io.argosy.broker.state.command.ConsumerGroupSettings;
import io.argosy.broker.state.command.ConsumerGroupSettings.AllFailPolicy;
import io.argosy.broker.state.command.CreateTopic;
import io.argosy.broker.state.command.FullLogPolicy;
import io.argosy.broker.state.command.TopicType;
import io.argosy.broker.state.feature.Feature;
import io.argosy.proto.v2.Code;
import io.argosy.proto.v2.Message;
import io.argosy.proto.v2.MessageType;
import io.argosy.proto.v2.ReceiveMessageRequest;
import io.argosy.proto.v2.Resource;
import io.argosy.proto.v2.SendMessageRequest;
import io.argosy.wire.testing.LongRun;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.function.IntPredicate;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A group in which everything fails waits, and makes no dead letters. */
class ConsumerGroupBackoffTest extends ConsumerGroupFixture {

    private final List<PollingConsumer> consumers = new ArrayList<>();
    private final List<Message> received = new ArrayList<>();
    private final Set<Integer> processedMessageNumbers = new HashSet<>();

    /** Which messages the application can do, by their numbers. */
    private IntPredicate processingSucceeds = number -> false;

    /** A consumer that asks again at once. A push consumer refuses what fails, a simple one lets its time run out. */
    private final class PollingConsumer {
        final String id;
        final boolean isPushConsumer;
        int pollSeconds = 20;
        int batchSize = 32;
        String tags = "*";
        boolean failsEveryMessage;
        Optional<Sink> pendingReceive = Optional.empty();

        PollingConsumer(String id, boolean isPushConsumer) {
            this.id = id;
            this.isPushConsumer = isPushConsumer;
            consumers.add(this);
        }

        private Sink poll() {
            ReceiveMessageRequest.Builder request =
                    isPushConsumer ? ConsumingFixture.pushRequest("g") : ConsumingFixture.receiveRequest("g");
            request.setBatchSize(batchSize).getLongPollingTimeoutBuilder().setSeconds(pollSeconds);
            request.getMessageQueueBuilder().getTopicBuilder().setName("orders");
            request.getFilterExpressionBuilder().setExpression(tags);
            Sink sink = new Sink();
            GrpcCalls.receiveMessage(consumeService)
                    .handle(client(id, "grpc-java"), request.build().toByteString(), sink);
            loop.runUntilIdle();
            return sink;
        }

        /** Processes at most this number of responses. */
        void process(int responses) {
            for (int i = 0; i < responses; i++) {
                Sink sink = pendingReceive.orElseGet(this::poll);
                pendingReceive = Optional.of(sink).filter(open -> !open.hasResponse());
                if (pendingReceive.isPresent()) {
                    return;
                }
                if (sink.completed && sink.receiveStatusCode() == Code.OK) {
                    sink.messages().forEach(this::processMessage);
                }
            }
        }

        private void processMessage(Message message) {
            received.add(message);
            if (!failsEveryMessage && processingSucceeds.test(messageNumberOf(message))) {
                assertThat(acknowledge(message)).isEqualTo(Code.OK);
                processedMessageNumbers.add(messageNumberOf(message));
            } else if (isPushConsumer) {
                assertThat(nack(message, 1, "grpc-node-js")).isEqualTo(Code.OK); // With the group's delays.
            }
        }
    }

    private static int messageNumberOf(Message message) {
        return Integer.parseInt(message.getUserPropertiesOrThrow("number"));
    }

    private void runConsumersFor(int seconds, int responsesPerSecond) {
        for (int i = 0; i < seconds; i++) {
            advanceTime(1);
            consumers.forEach(program -> program.process(responsesPerSecond));
        }
    }

    private void runConsumersFor(int seconds) {
        runConsumersFor(seconds, 4);
    }

    private void runUntil(BooleanSupplier reached, int secondsMax) {
        for (int i = 0; i < secondsMax && !reached.getAsBoolean(); i++) {
            runConsumersFor(1);
        }
        assertThat(reached.getAsBoolean()).as("within %d s", secondsMax).isTrue();
    }

    private Optional<FailingConsumerBackoff.BackoffStatus> backoff() {
        return consumeService.inspector().backoff("g", 1);
    }

    private void setPolicyWhenAllMessagesFail(AllFailPolicy what) {
        leader.commit(
                new ConfigureConsumerGroup(1, "g", ConsumerGroupSettings.NONE.withAllFailPolicy(Optional.of(what))));
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void overnightConsumerOutageCausesNoDeadLetters(boolean push) {
        int messages = LongRun.ENABLED ? 10_000 : 300;
        // All attempts take 1 h 46 min with a push consumer, and 3 min with a simple consumer.
        int minutes = LongRun.ENABLED ? 8 * 60 : push ? 120 : 20;
        publish(messages);
        PollingConsumer program = new PollingConsumer("c", push);
        long began = loop.millis();
        runConsumersFor(60);

        for (int minute = 1; minute < minutes; minute++) {
            received.clear();
            runConsumersFor(60);
            assertThat(received).hasSize(6);
        }
        assertThat(deadLetters()).isEmpty();
        assertThat(backoff().orElseThrow().sinceMillis()).isBetween(began, began + 12_000);
        assertThat(backoff().orElseThrow().lastFailureWasNack()).isEqualTo(push);

        processingSucceeds = number -> true;
        runUntil(() -> !processedMessageNumbers.isEmpty(), 10);
        assertThat(backoff()).isEmpty();
        program.process(Integer.MAX_VALUE);
        assertThat(processedMessageNumbers)
                .hasSizeGreaterThanOrEqualTo(messages - 1); // A simple consumer may still have the trial before.
        runUntil(() -> lag() == 0, 10);
        assertThat(deadLetters()).isEmpty();
    }

    @Test
    void slowConsumerProcessesValidMessagesAfterAHundredPoisonMessages() {
        publish(1_100);
        processingSucceeds = number -> number >= 100;
        new PollingConsumer("c", true).batchSize = 1;

        runUntil(() -> processedMessageNumbers.size() == 1_000, 3_600);
    }

    /** In a topic that keeps order, each message has a message group of its own. */
    private void send(TopicType type, int from, int to) {
        if (leader.topics.topic("orders").isEmpty()) {
            leader.commit(new CreateTopic(1, "orders", 1, Duration.ofDays(3), FullLogPolicy.DELETE_OLDEST, type));
        }
        for (int number = from; number < to; number++) {
            send(type, number, "paid", "of-" + number);
        }
        loop.runUntilIdle();
    }

    private void send(TopicType type, int number, String tag, String messageGroup) {
        Message.Builder message = Message.newBuilder()
                .setTopic(Resource.newBuilder().setName("orders"))
                .putUserProperties("number", Integer.toString(number))
                .setBody(ByteString.copyFromUtf8("body"));
        message.getSystemPropertiesBuilder().setMessageId("M" + number).setTag(tag);
        if (type == TopicType.FIFO) {
            message.getSystemPropertiesBuilder()
                    .setMessageType(MessageType.FIFO)
                    .setMessageGroup(messageGroup);
        }
        SendMessageRequest request =
                SendMessageRequest.newBuilder().addMessages(message).build();
        assertOk(leader.send(request).getStatus());
    }

    /** One trial after the other would need half an hour. */
    @ParameterizedTest
    @CsvSource({"NORMAL,*", "NORMAL,paid", "FIFO,*", "FIFO,paid"})
    void consecutivePoisonMessagesDoNotThrottleTheConsumer(TopicType type, String tags) {
        int bad = 300;
        send(type, 0, bad);
        PollingConsumer program = new PollingConsumer("c", true);
        program.tags = tags;
        program.batchSize = 1;
        runConsumersFor(60, 2);
        assertThat(backoff()).isPresent();

        send(type, bad, bad + 100);
        send(type, -1, "other", "other");
        processingSucceeds = number -> number >= bad || number < 0;
        program.batchSize = 8;

        runUntil(() -> !processedMessageNumbers.isEmpty(), 21);
        runUntil(() -> IntStream.range(bad, bad + 100).allMatch(processedMessageNumbers::contains), 300);
        assertThat(received).allMatch(message -> tags.equals("*") || messageNumberOf(message) >= 0);
    }

    @Test
    void goodMessagesAreDeliveredWhileBadOnesKeepArriving() {
        publish(1_000);
        processingSucceeds = number -> number >= 40 && number < 100;
        new PollingConsumer("c", true).batchSize = 1;
        runConsumersFor(40, 1);
        assertThat(backoff()).isPresent();

        runUntil(() -> !processedMessageNumbers.isEmpty(), 900);
    }

    @Test
    void probeDeliveryKeepsMessageGroupOrder() {
        send(TopicType.FIFO, 0, 5);
        new PollingConsumer("c", true);
        runConsumersFor(60);
        assertThat(backoff()).isPresent();

        send(TopicType.FIFO, 5, "paid", "new");
        send(TopicType.FIFO, 6, "paid", "new");
        send(TopicType.FIFO, 7, "paid", "of-0");
        runConsumersFor(120);

        assertThat(received)
                .map(ConsumerGroupBackoffTest::messageNumberOf)
                .contains(5)
                .doesNotContain(6, 7);
    }

    @ParameterizedTest
    @CsvSource({"NORMAL,*", "NORMAL,paid", "FIFO,*"})
    void groupAtItsInFlightLimitGetsProbeDeliveriesAtGrowingIntervals(TopicType type, String tags) {
        LeaderMemoryBudget.Account ofOthers = memory.accountFor(LeaderMemoryBudget.Category.HELD_MESSAGES);
        ofOthers.forceReserve(memory.maxBytes() / 2);
        send(type, 0, 300);
        new PollingConsumer("c", true).tags = tags;
        runConsumersFor(2_400, 2);
        assertThat(backoff()).isPresent();
        assertThat(received.stream()
                        .map(ConsumerGroupBackoffTest::messageNumberOf)
                        .distinct())
                .hasSizeBetween(
                        SubscriptionDispatcher.GUARANTEED_IN_FLIGHT_MESSAGES + 1,
                        SubscriptionDispatcher.GUARANTEED_IN_FLIGHT_MESSAGES + 200);

        send(type, 300, 310);
        processingSucceeds = number -> number >= 300;

        runUntil(() -> !processedMessageNumbers.isEmpty(), 70);
        ofOthers.release(memory.maxBytes() / 2);
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void failedMessagesAreRetriedRoundRobinWithoutCountingAttempts(boolean push) {
        publish(0, 3);
        publish(1, 3);
        new PollingConsumer("c", push);
        runConsumersFor(120);
        received.clear();

        runConsumersFor(600);

        Set<List<Long>> different = new HashSet<>();
        received.forEach(message -> different.add(
                List.of((long) message.getSystemProperties().getQueueId(), (long) messageNumberOf(message), (long)
                        message.getSystemProperties().getDeliveryAttempt())));
        assertThat(received).hasSize(60);
        assertThat(different).hasSize(6);
        processingSucceeds = number -> number == 2;
        runUntil(() -> !processedMessageNumbers.isEmpty(), 60);
    }

    @Test
    void brokenConsumerDoesNotGetAllProbeDeliveries() {
        publish(6);
        new PollingConsumer("broken", true).failsEveryMessage = true;
        runConsumersFor(100);
        assertThat(backoff()).isPresent();

        processingSucceeds = number -> true;
        new PollingConsumer("mended", false).pollSeconds = 3; // It is always the last candidate.

        runUntil(() -> !processedMessageNumbers.isEmpty(), 11);
    }

    @Test
    void fourBadMessagesBecomeDeadLetters() {
        publish(4);
        new PollingConsumer("c", false);

        runUntil(() -> deadLetters().size() == 4, 17 * 11);

        assertThat(backoff()).isEmpty();
    }

    @Test
    void failingMessagesAreDeadLetteredWhileOtherMessagesSucceed() {
        publish(20);
        new PollingConsumer("c", false);
        runConsumersFor(1);

        for (int i = 0; i < 10; i++) {
            runConsumersFor(19);
            publish(0, 1);
            processingSucceeds = number ->
                    received.get(received.size() - 1).getSystemProperties().getQueueId() == 0;
        }

        assertThat(deadLetters()).hasSize(20);
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void backoffIsOptInForGroupsWithACustomAttemptLimit(boolean told) {
        setRetryPolicy(3, 20);
        if (told) {
            setPolicyWhenAllMessagesFail(AllFailPolicy.WAIT);
        }
        publish(10);
        new PollingConsumer("c", true);

        runConsumersFor(300);

        // The third attempt, which would be the last, comes after 40 s.
        assertThat(deadLetters()).hasSize(told ? 0 : 10);
    }

    @Test
    void operatorCanEndABackoff() {
        publish(10);
        new PollingConsumer("c", false);
        runConsumersFor(100);
        assertThat(backoff()).isPresent();

        setPolicyWhenAllMessagesFail(AllFailPolicy.GO_ON);

        runUntil(() -> deadLetters().size() == 10, 17 * 11);
        assertThat(backoff()).isEmpty();
        setPolicyWhenAllMessagesFail(AllFailPolicy.DEFAULT);
        assertThat(leader.groupTable.settings("g").allFailPolicy()).isEmpty();
    }

    /** There an operator could not switch it off. */
    @Test
    void noGroupBacksOffBelowTheFeatureLevel() {
        leader.startAtLevel(Feature.CONSUMER_BACKOFF.level() - 1);
        publish(10);
        new PollingConsumer("c", false);

        runUntil(() -> deadLetters().size() == 10, 17 * 11);
    }

    @Test
    void backoffResetsOnFailoverAndResumesIfFailuresContinue() {
        setRetryPolicy(10, 10);
        setPolicyWhenAllMessagesFail(AllFailPolicy.WAIT);
        publish(10);
        new PollingConsumer("c", true);
        runConsumersFor(300);

        failOver();
        assertThat(backoff()).isEmpty();
        runConsumersFor(600);

        assertThat(backoff()).isPresent();
        assertThat(deadLetters()).isEmpty();
    }

    @Test
    void seekDoesNotEndTheBackoffAndTheConsumerIsToldTheReason() {
        publish(10);
        new PollingConsumer("c", true);
        runConsumersFor(100);
        consumers.clear();

        consumeService.admin().seek("g", 1, ConsumerGroupAdmin.ResetMode.SEEK, Map.of(1, 0L), outcome -> {});
        advanceTime(10);

        assertThat(receive(true).messages()).hasSize(1);
        Sink next = receive(true);
        advanceTime(6);
        assertThat(next.receiveStatusCode()).isEqualTo(Code.MESSAGE_NOT_FOUND);
        assertThat(next.receiveStatusMessage()).contains("have failed since", "one message every 10 s");
    }
}
