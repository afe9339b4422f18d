package io.argosy.broker.leader.consume;

import static io.argosy.broker.TestProtos.parse;
import static io.argosy.broker.TestProtos.propertiesWithId;
import static io.argosy.broker.TestProtos.textMessage;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.argosy.broker.leader.consume.ConsumingFixture.Sink;
import io.argosy.broker.leader.core.LeaderMemoryBudget;
import io.argosy.broker.leader.deadletter.DeadLetterOperations.RedriveGuard;
import io.argosy.broker.leader.deadletter.DeadLetterOperations.RedriveOptions;
import io.argosy.broker.leader.leases.LeaseTable;
import io.argosy.broker.state.command.ConfigureConsumerGroup;
import io.argosy.broker.state.command.ConsumerGroupSettings;
import io.argosy.broker.state.command.CreateTopic;
import io.argosy.broker.state.command.FullLogPolicy;
import io.argosy.broker.state.command.PublishBatch;
import io.argosy.broker.state.command.TopicType;
import io.argosy.broker.state.filter.MessageFilter;
import io.argosy.broker.state.group.ExpiredCounts;
import io.argosy.proto.v1.RangeReceiveResponse;
import io.argosy.proto.v2.Code;
import io.argosy.proto.v2.FilterExpression;
import io.argosy.proto.v2.FilterType;
import io.argosy.proto.v2.Message;
import io.argosy.proto.v2.SystemProperties;
import io.argosy.wire.batch.BytesHash;
import io.argosy.wire.protocol.RangeDelivery;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Delivery from priority topics, and of messages that have a time to live. Each message's tag is its body. */
class PriorityAndExpiryTest extends ConsumerGroupFixture {

    private static final int NO_TTL = 0;

    private TopicType type = TopicType.NORMAL;
    private boolean closesCleanly;

    @Override
    public boolean closedCleanly(String client) {
        return closesCleanly;
    }

    private void createTopic(TopicType ofType) {
        type = ofType;
        leader.commit(new CreateTopic(1, "orders", 3, Duration.ofDays(3), FullLogPolicy.DELETE_OLDEST, type));
    }

    private void setDiscard(boolean discard) {
        leader.commit(new ConfigureConsumerGroup(
                1, "g", ConsumerGroupSettings.NONE.withDiscardExpired(Optional.of(discard))));
    }

    private void store(int queueId, String body, int count, int ttlSeconds) {
        SystemProperties.Builder system = propertiesWithId(body).setTag(body);
        if (type == TopicType.FIFO) {
            system.setMessageGroup("key");
        } else if (type == TopicType.PRIORITY) {
            system.setPriority(queueId);
        }
        Message.Builder message = textMessage("orders", system, body);
        if (ttlSeconds != NO_TTL) {
            message.putUserProperties("ARGOSY_TTL_MS", ttlSeconds + "000");
        }
        ByteString bytes = message.build().toByteString();
        var batch = new PublishBatch.Builder(
                1, queueId, loop.millis(), PublishBatch.ClientHash.NONE, count, count * bytes.size());
        for (int i = 0; i < count; i++) {
            batch.add(bytes.asReadOnlyByteBuffer(), 0, bytes.size(), BytesHash.ofTag(body));
        }
        leader.commit(batch.build());
        loop.runUntilIdle();
    }

    private Sink receive(int count, String tags) {
        var filter = FilterExpression.newBuilder().setType(FilterType.TAG).setExpression(tags);
        return receiveFrom(
                "orders",
                client("grpc-java"),
                ConsumingFixture.pushRequest("g").setBatchSize(count).setFilterExpression(filter));
    }

    private static String bodies(List<Message> messages) {
        return messages.stream()
                .map(message -> message.getBody().toStringUtf8())
                .collect(Collectors.joining());
    }

    private ExpiredCounts counts() {
        return leader.groupTable.expiredCounts("g").getOrDefault(1, ExpiredCounts.NONE);
    }

    @Test
    void receiveFillsFromTheHighestLevelAndARetryKeepsItsLevelAcrossAFailover() {
        createTopic(TopicType.PRIORITY);
        store(0, "a", 2, NO_TTL);
        store(1, "b", 1, NO_TTL);
        nack(receive(1, "*").messages().get(0), 1, "grpc-java");
        store(1, "c", 1, NO_TTL);
        advanceTime(2);
        failOver();
        store(2, "d", 2, NO_TTL);

        assertThat(bodies(receive(5, "*").messages())).isEqualTo("ddbca");
    }

    @ParameterizedTest
    @CsvSource({"100, 222222222222", "75, 222222212220", "0, 210210210210"})
    void factorSpreadsTheOtherReceivesOverAllLevels(int factor, String expected) {
        createTopic(TopicType.PRIORITY);
        leader.commit(
                new ConfigureConsumerGroup(1, "g", ConsumerGroupSettings.NONE.withPriorityFactor(Optional.of(factor))));
        List.of(0, 1, 2).forEach(level -> store(level, level.toString(), 12, NO_TTL));

        List<Message> received = new ArrayList<>();
        for (int i = 0; i < 12; i++) {
            received.addAll(receive(1, "*").messages());
        }

        assertThat(bodies(received)).isEqualTo(expected);
    }

    @Test
    void lowerLevelsWaitForTheFilterScanOfAHigherLevel() {
        createTopic(TopicType.PRIORITY);
        store(0, "a", 5, NO_TTL);
        assertThat(bodies(receive(1, "a || b").messages())).isEqualTo("a");
        store(2, "x", 1, NO_TTL);
        store(1, "b", 1, NO_TTL);

        assertThat(bodies(receive(2, "a || b").messages())).isEqualTo("ba");

        store(2, "b", 1, NO_TTL);
        assertThat(bodies(receive(1, "a || b").messages()))
                .as("after a scan of this level that found nothing")
                .isEqualTo("b");
    }

    @Test
    void expiredPoisonSuspectsDoNotDelayTheNextSuspect() {
        createTopic(TopicType.NORMAL);
        store(0, "x", 3, 10);
        store(0, "a", 2, NO_TTL);
        for (int crash = 0; crash < 2; crash++) {
            assertThat(bodies(receive(true).messages())).isEqualTo("xxxaa");
            disconnectListeners.forEach(listener -> listener.accept("c"));
            clientGoneListeners.forEach(listener -> listener.accept("c"));
            loop.runUntilIdle();
            advanceTime(6);
        }

        assertThat(bodies(receive(true).messages())).isEqualTo("a");
        assertThat(bodies(deadLetters())).isEqualTo("xxx");
    }

    @Test
    void backoffProbesRotateThroughTheLevelsAndOmitExpiredMessages() {
        createTopic(TopicType.PRIORITY);
        store(2, "p", 5, 20);
        receive(true).messages().forEach(message -> nack(message, 1, "grpc-java"));
        store(1, "x", 3, 20);
        advanceTime(31);
        Sink probe = receive(true);
        advanceTime(1);
        assertThat(probe.hasResponse()).isFalse();
        advanceTime(5);
        assertThat(counts()).isEqualTo(new ExpiredCounts(8, 0));
        assertThat(consumeService.inspector().backoff("g", 1)).isPresent();

        store(2, "p", 5, NO_TTL);
        store(0, "a", 1, NO_TTL);
        String first = bodies(receive(true).messages());
        advanceTime(12);
        assertThat(first + bodies(receive(true).messages())).isIn("pa", "ap");
    }

    @ParameterizedTest
    @CsvSource({"NORMAL, *, true", "NORMAL, *, false", "NORMAL, a||b||x, false", "FIFO, *, true", "FIFO, a||b||x, false"
    })
    void expiredMessagesAreRemovedAtAnyPositionAndCounted(TopicType ofType, String tags, boolean discard) {
        createTopic(ofType);
        setDiscard(discard);
        store(0, "x", 1, 5);
        store(0, "a", 1, 60);
        store(0, "x", 4199, 5);
        store(0, "b", 1, NO_TTL);
        advanceTime(5);

        for (String expected : List.of("a", "b")) {
            Sink sink = receive(1, tags);
            advanceTime(1);
            assertThat(bodies(sink.messages())).isEqualTo(expected);
            acknowledge(sink.messages().get(0));
        }

        assertThat(lag()).isZero();
        leader.groupTable.reload(store);
        assertThat(counts()).isEqualTo(discard ? new ExpiredCounts(0, 4200) : new ExpiredCounts(4200, 0));
        assertThat(leader.queues.maxOffset(2, 0)).isEqualTo(counts().deadLettered());
        assertThat(leader.raft.entries()).hasSizeLessThan(50);
    }

    @Test
    void expiredMessageThatMatchesNoFilterIsNotDeadLettered() {
        createTopic(TopicType.NORMAL);
        filters = Optional.of(Set.of(MessageFilter.ofTags("a")));
        List.of("a", "x", "a").forEach(body -> store(0, body, 1, 1));
        advanceTime(1);

        receive(1, "a");

        assertThat(bodies(deadLetters())).isEqualTo("aa");
        assertThat(lag()).isZero();
    }

    @Test
    void messageInFlightCanBeAcknowledgedButIsNotRetried() {
        createTopic(TopicType.NORMAL);
        store(0, "a", 2, 5);
        List<Message> held = receive(true).messages();
        advanceTime(6);
        Sink next = receive(true);

        assertThat(acknowledge(held.get(0))).isEqualTo(Code.OK);
        nack(held.get(1), 1, "grpc-java");
        advanceTime(2);

        assertThat(next.hasResponse()).isFalse();
        assertThat(deadLetters()).hasSize(1);
        assertThat(deadLetters().get(0).getUserPropertiesMap())
                .containsEntry("DLQ_REASON", "ttl-expired")
                .containsEntry("DLQ_ATTEMPTS", "1")
                .containsEntry("DLQ_ORIGIN_OFFSET", "1");
    }

    @Test
    void retriedReceiveOmitsMessagesThatHaveExpiredMeanwhile() {
        createTopic(TopicType.NORMAL);
        store(0, "x", 1, 1);
        store(0, "a", 1, 60);
        var request = ConsumingFixture.pushRequest("g").setAttemptId("lost");
        assertThat(bodies(receiveFrom("orders", client("grpc-java"), request).messages()))
                .isEqualTo("xa");
        advanceTime(1);

        assertThat(bodies(receiveFrom("orders", client("grpc-java"), request).messages()))
                .isEqualTo("a");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void expiredMessageBlocksItsMessageGroupOnlyWhileItIsInFlight(boolean nackedBeforeExpiry) {
        createTopic(TopicType.FIFO);
        deadLetterGate = () -> Optional.of("the log is full");
        store(0, "x", 1, 2);
        store(0, "a", 1, NO_TTL);
        Message held = receive(true).messages().get(0);
        Sink next = receive(true);
        advanceTime(nackedBeforeExpiry ? 1 : 3);
        assertThat(next.hasResponse()).isFalse();

        nack(held, 600, "grpc-java");
        advanceTime(1);

        assertThat(bodies(next.messages())).isEqualTo("a");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void movesWaitInBoundedMemoryWhileTheLogIsFull(boolean thenDiscard) {
        createTopic(TopicType.NORMAL);
        deadLetterGate = () -> Optional.of("the log is full");
        store(0, "x", 2500, 1);
        store(1, "a", 1, NO_TTL);
        advanceTime(1);
        assertThat(bodies(receive(true).messages())).isEqualTo("a");
        receive(true);
        advanceTime(1);
        assertThat(deadLetters()).isEmpty();
        assertThat(memory.accountFor(LeaderMemoryBudget.Category.HELD_MESSAGES).categoryBytes())
                .isLessThan(2100L * LeaseTable.BYTES_PER_LEASE);

        if (thenDiscard) {
            setDiscard(true);
        } else {
            deadLetterGate = Optional::empty;
            failOver();
            receive(true);
        }
        advanceTime(2);

        assertThat(counts()).isEqualTo(thenDiscard ? new ExpiredCounts(0, 2500) : new ExpiredCounts(2500, 0));
        assertThat(leader.queues.maxOffset(2, 0)).isEqualTo(counts().deadLettered());
    }

    @Test
    void reservedRangeThatExceedsOneEntryIsMovedOnceAndInOrder() {
        createTopic(TopicType.NORMAL);
        store(0, "x".repeat(200), 2000, 1);
        advanceTime(1);

        receive(true);
        advanceTime(1);

        assertThat(deadLetters())
                .map(message -> Integer.parseInt(message.getUserPropertiesOrThrow("DLQ_ORIGIN_OFFSET")))
                .hasSize(2000)
                .isSorted()
                .doesNotHaveDuplicates();
        assertThat(memory.accountFor(LeaderMemoryBudget.Category.HELD_MESSAGES).categoryBytes())
                .isZero();
    }

    @Test
    void deadLetterAndItsRedriveKeepThePriorityAndDoNotExpire() {
        createTopic(TopicType.PRIORITY);
        store(2, "x", 1, 1);
        store(1, "a", 2, NO_TTL);
        advanceTime(1);
        assertThat(bodies(receive(1, "*").messages())).isEqualTo("a");
        advanceTime(5);
        assertThat(bodies(receiveFrom(DLQ_TOPIC, client("grpc-java"), ConsumingFixture.pushRequest("audit"))
                        .messages()))
                .isEqualTo("x");

        consumeService
                .deadLetters()
                .redrive("g", MessageFilter.ALL, 10, new RedriveOptions(false, RedriveGuard.NONE), result -> {});
        advanceTime(5);

        List<Message> received = receive(true).messages();
        assertThat(bodies(received)).isEqualTo("xa");
        assertThat(received.get(0).getSystemProperties().getPriority()).isEqualTo(2);
        assertThat(received.get(0).getUserPropertiesMap()).doesNotContainKey("ARGOSY_TTL_MS");
    }

    @Test
    void everyOtherBackoffProbeTakesTheHighestLevel() {
        createTopic(TopicType.PRIORITY);
        store(0, "0", 20, NO_TTL);
        receive(5, "*").messages().forEach(message -> nack(message, 1, "grpc-java"));
        store(1, "1", 20, NO_TTL);
        store(2, "2", 20, NO_TTL);
        advanceTime(31);

        List<Message> probes = new ArrayList<>();
        for (int i = 0; i < 8; i++) {
            probes.addAll(receive(true).messages());
            advanceTime(12);
        }

        assertThat(bodies(probes)).isEqualTo("20212220");
    }

    @Test
    void cleanClosesIsolateNoMessageUntilTheyWouldCostAttempts() {
        createTopic(TopicType.NORMAL);
        closesCleanly = true;
        store(0, "a", 5, NO_TTL);

        List<String> deliveries = new ArrayList<>();
        for (int i = 0; i < 5; i++) {
            RangeReceiveResponse response = receiveRanges();
            deliveries.add(response.getMessageCount() + (response.hasBatchWaitMillis() ? " urgent" : ""));
            disconnectListeners.forEach(listener -> listener.accept("c"));
            clientGoneListeners.forEach(listener -> listener.accept("c"));
            loop.runUntilIdle();
            advanceTime(6);
        }

        assertThat(deliveries).containsExactly("5", "5", "5 urgent", "5 urgent", "1 urgent");
    }

    @ParameterizedTest
    @CsvSource({
        "NORMAL, 2, 2, 0,",
        "NORMAL, 0, 2, 2, 1000",
        "PRIORITY, 1, 1, 0,",
        "PRIORITY, 2, 1, 2, 50",
        "FIFO, 0, 1, 0,",
        "FIFO, 0, 2, 0, 50"
    })
    void batchWaitIsLimitedByDeadlineTopPriorityAndBlockedSuccessors(
            TopicType ofType, int queueId, int count, int ttlSeconds, Long expectedMillis) {
        createTopic(ofType);
        store(queueId, "a", count, ttlSeconds);

        RangeReceiveResponse response = receiveRanges();

        assertThat(response.getMessageCount()).isPositive();
        assertThat(response.hasBatchWaitMillis() ? response.getBatchWaitMillis() : null)
                .isEqualTo(expectedMillis);
    }

    /** Returns all parts of the response, merged. */
    private RangeReceiveResponse receiveRanges() {
        Sink sink = receiveFrom(
                "orders", client("grpc-java"), RangeDelivery.request(ConsumingFixture.pushRequest("g"), 1 << 20));
        return parse(RangeReceiveResponse.parser(), ByteString.copyFrom(sink.responses));
    }
}
