package io.argosy.broker.leader.consume;

import static io.argosy.broker.TestProtos.ackEntry;
import static io.argosy.broker.TestProtos.assertOk;
import static io.argosy.broker.TestProtos.propertiesWithId;
import static io.argosy.broker.TestProtos.resource;
import static io.argosy.broker.TestProtos.sendRequest;
import static io.argosy.broker.TestProtos.textMessage;
import static org.assertj.core.api.Assertions.assertThat;

import io.argosy.broker.TestSettings;
import io.argosy.broker.leader.consume.ConsumingFixture.Sink;
import io.argosy.broker.leader.retention.TrimFixture;
import io.argosy.broker.state.command.ConfigureTopic;
import io.argosy.broker.state.command.CreateTopic;
import io.argosy.broker.state.command.FullLogPolicy;
import io.argosy.broker.state.command.TopicPermission;
import io.argosy.broker.state.command.TopicType;
import io.argosy.proto.v2.AckMessageRequest;
import io.argosy.proto.v2.Code;
import io.argosy.proto.v2.Message;
import io.argosy.proto.v2.MessageType;
import io.argosy.proto.v2.SendMessageResponse;
import io.argosy.proto.v2.SystemProperties;
import io.argosy.wire.testing.LongRun;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Random;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Messages of a message group come one after the other, with every leader and after every failure. */
class MessageOrderTest extends ConsumerGroupFixture {

    private final Map<String, Integer> sentCountByGroup = new HashMap<>();

    private void createTopic(int queues) {
        leader.commit(
                new CreateTopic(1, "orders", queues, Duration.ofDays(3), FullLogPolicy.DELETE_OLDEST, TopicType.FIFO));
    }

    private void alterTopic(int queues, TopicType type, TopicPermission permission) {
        var settings = TestSettings.topic(
                Optional.of(type), Optional.of(permission), queues == 0 ? OptionalInt.empty() : OptionalInt.of(queues));
        leader.commit(new ConfigureTopic(1, "orders", settings));
        loop.runUntilIdle();
    }

    /** The body says the group and the number of the message in it. */
    private SendMessageResponse send(String group) {
        int number = sentCountByGroup.merge(group, 1, Integer::sum);
        SystemProperties.Builder system = propertiesWithId(group + number)
                .setMessageType(group.isEmpty() ? MessageType.NORMAL : MessageType.FIFO);
        if (!group.isEmpty()) {
            system.setMessageGroup(group);
        }
        SendMessageResponse response = leader.send(sendRequest(textMessage("orders", system, group + number)));
        loop.runUntilIdle();
        return response;
    }

    @Test
    void responseThatIsStalledAtAFollowerKeepsItsLease() {
        createTopic(1);
        send("a", 1);
        Sink stalled = receive(true);
        assertThat(stalled.ids()).containsExactly("a1");

        stalled.stallResponse.run();
        Sink next = receive(true);
        advanceTime(25);

        assertThat(next.receiveStatusCode()).isEqualTo(Code.MESSAGE_NOT_FOUND);
    }

    private void send(String group, int count) {
        for (int i = 0; i < count; i++) {
            assertOk(send(group).getStatus());
        }
    }

    private static List<String> bodies(Sink sink) {
        return sink.messages().stream()
                .map(message -> message.getBody().toStringUtf8())
                .toList();
    }

    @Test
    void lateAckDoesNotUnblockTheMessageGroupWhileARedeliveryIsInFlight() {
        createTopic(1);
        setAckTimeout(600);
        send("a", 2);
        Message first = receive(true).messages().get(0);
        advanceTime(601);
        Sink redelivered = receive(true);
        assertThat(bodies(redelivered)).containsExactly("a1");

        assertThat(acknowledge(first)).isEqualTo(Code.OK);
        failOver();
        Sink next = receive(true);
        assertThat(next.hasResponse()).isFalse();

        assertThat(acknowledge(redelivered.messages().get(0))).isEqualTo(Code.OK);
        assertThat(bodies(next)).containsExactly("a2");
    }

    @Test
    void lateAcknowledgementBeforeRedeliveryReleasesTheMessageGroup() {
        createTopic(1);
        setAckTimeout(30);
        send("a", 2);
        Message first = receive(true).messages().get(0);
        advanceTime(31);

        assertThat(acknowledge(first)).isEqualTo(Code.OK);

        assertThat(bodies(receive(true))).containsExactly("a2");
    }

    @Test
    void lateAcknowledgementIsRejectedAfterTheGroupWasDeleted() {
        createTopic(1);
        setAckTimeout(30);
        send("a", 1);
        Message first = receive(true).messages().get(0);
        advanceTime(31);
        consumeService.admin().deleteGroup("g", outcome -> {});
        loop.runUntilIdle();

        assertThat(acknowledge(first)).isEqualTo(Code.INVALID_RECEIPT_HANDLE);
        assertThat(bodies(receive(true))).containsExactly("a1");
    }

    private Code ack(Message message) {
        Sink sink = new Sink();
        var ack = AckMessageRequest.newBuilder().setGroup(resource("g")).setTopic(resource("orders"));
        ack.addEntries(ackEntry("m", message.getSystemProperties().getReceiptHandle()));
        GrpcCalls.ackMessage(consumeService)
                .handle(client("grpc-java"), ack.build().toByteString(), sink);
        loop.runUntilIdle();
        return sink.ackResponse().getStatus().getCode();
    }

    /** It may work on all of them at the same time. */
    @Test
    void pushConsumerGetsOneMessagePerMessageGroup() {
        createTopic(1);
        send("a", 2);
        send("b", 1);
        send("a", 1);

        Sink first = receive(true);
        Sink second = receive(true);

        assertThat(bodies(first)).containsExactly("a1", "b1");
        assertThat(second.hasResponse()).isFalse();
        assertThat(ack(first.messages().get(0))).isEqualTo(Code.OK);
        assertThat(bodies(second)).containsExactly("a2");
    }

    @Test
    void failingMessageBlocksOnlyItsMessageGroup() {
        setRetryPolicy(2, 60);
        createTopic(1);
        send("a", 1);
        Message failing = receive(true).messages().get(0);
        send("a", 1);
        send("b", 1);
        assertThat(nack(failing, 1, "grpc-java")).isEqualTo(Code.OK);

        assertThat(bodies(receive(true))).containsExactly("b1");
        advanceTime(30);
        assertThat(receive(true).hasResponse()).isFalse();
        advanceTime(31);
        Sink again = receive(true);
        assertThat(bodies(again)).containsExactly("a1");

        nack(again.messages().get(0), 1, "grpc-java");
        advanceTime(1);
        assertThat(deadLetters()).hasSize(1);
        assertThat(ack(receive(true).messages().get(0))).isEqualTo(Code.OK);
        assertThat(lag()).isEqualTo(1);
    }

    /** Who has what is in the log before anybody gets it. */
    @Test
    void newLeaderDoesNotDeliverTheSuccessorOfAnInFlightMessage() {
        createTopic(2);
        send("a", 1);
        Message had = receive(true).messages().get(0);
        send("a", 1);

        failOver();
        Sink other = receive(true);
        assertThat(other.hasResponse()).isFalse();
        assertThat(ack(had)).isEqualTo(Code.OK);

        assertThat(bodies(other)).containsExactly("a2");
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 2})
    void messageGroupContinuesAfterRetentionDeletedItsMessageInFlight(int attempts) {
        createTopic(1);
        setRetryPolicy(attempts, 1);
        send("a", 1);
        long upToIndex = leader.raft.entries().size();
        send("a", 1);
        Message first = receive(true).messages().get(0);
        TrimFixture.deleteUpTo(leader, upToIndex);
        assertThat(leader.queues.minOffset(1, 0)).isEqualTo(1);
        Sink next = receive(true);
        assertThat(next.hasResponse()).isFalse();

        assertThat(nack(first, 1, "grpc-java")).isEqualTo(Code.OK);
        advanceTime(3);

        assertThat(bodies(next)).containsExactly("a2");
    }

    @Test
    void messageGroupsStayInTheirQueuesWhenQueuesAreAdded() {
        createTopic(2);
        for (int i = 0; i < 20; i++) {
            send("group" + i, 1);
        }
        long[] before = new long[2];
        for (int queueId = 0; queueId < 2; queueId++) {
            before[queueId] = leader.queues.maxOffset(1, queueId);
        }
        Sink waiting = receive(false);
        alterTopic(8, TopicType.FIFO, TopicPermission.READ_WRITE);
        assertThat(waiting.messages()).isNotEmpty();
        for (int i = 0; i < 20; i++) {
            send("group" + i, 1);
        }

        assertThat(leader.topics.topic("orders").orElseThrow().queueCount()).isEqualTo(8);
        for (int queueId = 0; queueId < 2; queueId++) {
            assertThat(leader.queues.maxOffset(1, queueId)).isEqualTo(2 * before[queueId]);
        }
        failOver();
        assertThat(leader.topics.topic("orders").orElseThrow().fifoQueueCount()).isEqualTo(2);
        assertThat(leader.queues.maxOffset(1, 7)).isZero();
    }

    @Test
    void messageTypeMustMatchTheTopicType() {
        createTopic(1);
        assertThat(send("").getStatus().getCode()).isEqualTo(Code.MESSAGE_PROPERTY_CONFLICT_WITH_TYPE);
        alterTopic(0, TopicType.NORMAL, TopicPermission.READ_WRITE);
        assertThat(send("a").getStatus().getCode()).isEqualTo(Code.MESSAGE_PROPERTY_CONFLICT_WITH_TYPE);
        assertOk(send("").getStatus());
        alterTopic(0, TopicType.NORMAL, TopicPermission.READ);
        assertThat(send("").getStatus().getCode()).isEqualTo(Code.FORBIDDEN);
        assertThat(bodies(receive(false))).hasSize(1);
        alterTopic(0, TopicType.NORMAL, TopicPermission.WRITE);
        assertThat(receive(false).receiveStatusCode()).isEqualTo(Code.FORBIDDEN);
    }

    /** Four of sixteen, others with each commit; all in the long run. */
    static IntStream seeds() {
        long quarter = Math.floorMod(Long.getLong("argosy.firstSeed", 1), 4);
        return IntStream.rangeClosed(1, 16).filter(seed -> LongRun.ENABLED || seed % 4 == quarter);
    }

    /** Consumers that work, fail, die and come back; messages all the while; leaders that die. */
    @ParameterizedTest
    @MethodSource("seeds")
    void orderHoldsUnderRandomOperations(int seed) {
        Random random = new Random(seed);
        createTopic(1 + random.nextInt(3));
        setRetryPolicy(1000, 3);
        List<List<Message>> inHands = new ArrayList<>();
        List<Sink> waiting = new ArrayList<>();
        Map<String, Integer> done = new HashMap<>();
        for (int step = 0; step < 600 || done.values().stream().mapToInt(n -> n).sum() < totalSentCount(); step++) {
            assertThat(step).isLessThan(6000);
            int roll = random.nextInt(100);
            if (roll < 25 && step < 600) {
                send("g" + random.nextInt(6), 1 + random.nextInt(3));
            } else if (roll < 50) {
                waiting.add(receive(random.nextBoolean()));
            } else if (roll < 92 && !inHands.isEmpty()) {
                processNext(inHands.get(random.nextInt(inHands.size())), random, done);
            } else if (roll < 97) {
                advanceTime(1 + random.nextInt(12));
            } else if (step < 600) {
                waiting.clear();
                failOver();
            }
            for (Sink sink : List.copyOf(waiting)) {
                if (sink.completed && sink.receiveStatusCode() == Code.OK) {
                    inHands.add(new ArrayList<>(sink.messages()));
                }
                if (sink.hasResponse()) {
                    waiting.remove(sink);
                }
            }
            inHands.removeIf(List::isEmpty);
        }
        assertThat(done).isEqualTo(sentCountByGroup);
    }

    private int totalSentCount() {
        return sentCountByGroup.values().stream().mapToInt(n -> n).sum();
    }

    /** The next message of an answer; who finds that it took too long leaves the rest. */
    private void processNext(List<Message> response, Random random, Map<String, Integer> done) {
        Message next = response.get(0);
        if (random.nextInt(12) == 0) {
            response.forEach(message -> nack(message, 3, "grpc-java"));
            response.clear();
            return;
        }
        if (ack(next) != Code.OK) {
            response.clear();
            return;
        }
        response.remove(0);
        String body = next.getBody().toStringUtf8();
        String group = next.getSystemProperties().getMessageGroup();
        int number = Integer.parseInt(body.substring(group.length()));
        int before = done.getOrDefault(group, 0);
        // Acknowledged again is fine: its answer was lost with a leader.
        assertThat(number).as(body).isBetween(1, before + 1);
        done.put(group, Math.max(before, number));
    }
}
