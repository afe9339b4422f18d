package io.argosy.client;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.argosy.client.internal.send.Partitioner;
import io.argosy.client.sim.Faults;
import io.argosy.proto.v1.ProduceResponse;
import io.argosy.proto.v2.Code;
import io.argosy.proto.v2.MessageType;
import io.argosy.proto.v2.MessagingServiceGrpc;
import io.argosy.proto.v2.RecallMessageResponse;
import io.argosy.proto.v2.SendMessageRequest;
import io.argosy.proto.v2.SendMessageResponse;
import io.argosy.proto.v2.SystemProperties;
import io.argosy.wire.bulk.InboundProduceRequest;
import io.argosy.wire.protocol.ProtoTimes;
import io.argosy.wire.protocol.Statuses;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Predicate;
import java.util.function.ToIntFunction;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInfo;

/** Tests the sending of ordered and delayed messages. */
final class OrderedSenderTest extends LoopbackFixture {

    private static final int MESSAGE_GROUP_COUNT = 20;

    @BeforeEach
    void start(TestInfo test) throws Exception {
        startClusterAndClient(replicaCountFor(test));
        cluster.createTopic("steps", 1);
        cluster.createTopic("t", 4);
    }

    @Test
    void fifoSendCarriesTheMessageGroupAndLetsTheBrokerChooseTheQueue() {
        try (Producer producer = client.producer().build()) {
            SendReceipt receipt = producer.send(Message.builder("steps", "x".getBytes(UTF_8))
                    .messageGroup("order-7")
                    .tag("blue")
                    .keys("k")
                    .property("p", "v")
                    .build());

            var stored = cluster.storedMessages("steps", 0).get(0);
            SystemProperties system = stored.getSystemProperties();
            assertThat(system.getMessageGroup()).isEqualTo("order-7");
            assertThat(system.getMessageType()).isEqualTo(MessageType.FIFO);
            assertThat(system.getTag()).isEqualTo("blue");
            assertThat(system.getKeysList()).containsExactly("k");
            assertThat(system.getMessageId()).isEqualTo(receipt.messageId());
            assertThat(stored.getUserPropertiesMap()).containsEntry("p", "v");
            assertThat(receipt.queue()).isEqualTo(new QueueRef("steps", "g1", -1));
            assertThat(receipt.queueOffset()).isZero();
            assertThat(receipt.recallHandle()).isEmpty();
        }
    }

    /** The cluster briefly rejects some message groups, and the leader is killed once. */
    @Test
    @Tag(THREE_REPLICAS)
    void messageGroupOrderIsPreservedDespiteSendFailures() throws Exception {
        double busyRate = 0.2;
        cluster.configure(group -> group.network().faults(new Faults(0, 0, 0, 0, 0, busyRate, 0)));
        List<CompletableFuture<SendReceipt>> sends = new ArrayList<>();
        try (Producer producer = client.producer().build()) {
            for (int i = 0; i < 10_000; i++) {
                sends.add(producer.sendAsync(fifoMessage(i % MESSAGE_GROUP_COUNT, Integer.toString(i))));
                if (i == 5_000) {
                    sends.get(0).join();
                    cluster.kill(1);
                    cluster.leader(2);
                }
            }
            producer.flush();
        }

        assertThat(sends).allSatisfy(send -> assertThat(send).isCompleted());
        var stored = cluster.storedMessages("steps");
        assertThat(stored).hasSize(10_000);
        for (int group = 0; group < MESSAGE_GROUP_COUNT; group++) {
            int first = group;
            assertThat(stored.stream()
                            .filter(inMessageGroup(group))
                            .map(message -> Integer.parseInt(message.getBody().toStringUtf8())))
                    .isEqualTo(IntStream.range(0, 10_000 / MESSAGE_GROUP_COUNT)
                            .mapToObj(i -> first + i * MESSAGE_GROUP_COUNT)
                            .toList());
        }
        assertThat(cluster.arrivals.size()).as("requests").isLessThan(2_000);
    }

    @Test
    void onlyThePermanentlyRejectedMessageFails() {
        cluster.configure(
                group -> group.answerSendsByBody(body -> body.equals("13") ? Code.ILLEGAL_MESSAGE_GROUP : Code.OK));
        List<CompletableFuture<SendReceipt>> sends = new ArrayList<>();
        try (Producer producer = client.producer().build()) {
            for (int i = 0; i < 30; i++) {
                sends.add(producer.sendAsync(fifoMessage(0, Integer.toString(i))));
            }
            producer.flush();
        }

        assertThatThrownBy(sends.remove(13)::join)
                .hasCauseInstanceOf(ArgosyException.Refused.class)
                .hasMessageContaining("ILLEGAL_MESSAGE_GROUP");
        assertThat(sends).allSatisfy(send -> assertThat(send.join().messageId()).isNotEmpty());
    }

    @Test
    void allMessageTypesShareTheInFlightRequestLimit() {
        AtomicInteger answered = new AtomicInteger();
        AtomicInteger most = new AtomicInteger();
        Runnable beforeResponse = () -> {
            int received = cluster.requests(SendMessageRequest.class).size()
                    + cluster.requests(InboundProduceRequest.class).size();
            most.accumulateAndGet(received - answered.getAndIncrement(), Math::max);
        };
        runBeforeEach(SendMessageResponse.class, beforeResponse);
        runBeforeEach(ProduceResponse.class, beforeResponse);
        try (Producer producer =
                client.producer().linger(Duration.ZERO).inFlight(2, 4 << 20).build()) {
            for (int i = 0; i < 400; i++) {
                producer.sendOneWay(i % 2 == 0 ? fifoMessage(i % MESSAGE_GROUP_COUNT, "x") : textMessage("t", "x"));
            }
            producer.flush();
        }

        assertThat(most.get()).as("2, and one more since there are two kinds").isBetween(1, 3);
    }

    @Test
    void requestsRespectByteAndMessageCountLimits() {
        try (Producer producer = client.producer().batch(10_000, 7).build()) {
            for (int i = 0; i < 200; i++) {
                producer.sendOneWay(fifoMessage(i % 3, "x".repeat(i % 50 == 0 ? 20_000 : 1_000)));
            }
            producer.flush();
            assertThat(producer.bufferedBytes()).isZero();
        }

        assertThat(cluster.storedMessages("steps")).hasSize(200);
        assertThat(cluster.arrivals).allSatisfy(arrival -> {
            assertThat(arrival.request().getMessagesCount()).isBetween(1, 7);
            if (arrival.request().getMessagesCount() > 1) {
                assertThat(arrival.request().getSerializedSize()).isLessThanOrEqualTo(10_100);
            }
        });
    }

    @Test
    void delayedMessageIsEitherRecalledOrDelivered() {
        Instant due = Instant.ofEpochSecond(4_000_000_000L, 5_000_000);
        try (Producer producer = client.producer().build()) {
            SendReceipt receipt = producer.send(
                    Message.builder("t", "x".getBytes(UTF_8)).deliverAt(due).build());

            assertThat(receipt.queueOffset()).isEqualTo(-1);
            var system = cluster.arrivals.get(0).request().getMessages(0).getSystemProperties();
            assertThat(system.getMessageType()).isEqualTo(MessageType.DELAY);
            assertThat(ProtoTimes.toJava(system.getDeliveryTimestamp())).isEqualTo(due);
            String handle = receipt.recallHandle().orElseThrow();
            Set<String> pending = new HashSet<>(Set.of("handle-" + receipt.messageId()));
            cluster.serve(
                    MessagingServiceGrpc.getRecallMessageMethod(),
                    request -> RecallMessageResponse.newBuilder()
                            .setStatus(
                                    Statuses.of(pending.remove(request.getRecallHandle()) ? Code.OK : Code.NOT_FOUND))
                            .build());
            assertThat(producer.recall("t", handle)).isTrue();
            assertThat(producer.recall("t", handle)).isFalse();
        }
    }

    @Test
    void deliveryDelayIsMeasuredFromTheSendCall() {
        Message message = Message.builder("t", "x".getBytes(UTF_8))
                .deliverAfter(Duration.ofHours(1))
                .build();
        Instant before = Instant.now();
        try (Producer producer = client.producer().build()) {
            producer.send(message);
        }

        var system = cluster.arrivals.get(0).request().getMessages(0).getSystemProperties();
        assertThat(ProtoTimes.toJava(system.getDeliveryTimestamp()))
                .isBetween(before.plus(Duration.ofHours(1)), Instant.now().plus(Duration.ofHours(1)));
    }

    @Test
    void delayedMessagesSpreadOverQueuesUnlessOneIsChosen() {
        Set<Integer> queues = new HashSet<>();
        try (Producer producer = client.producer().build()) {
            ToIntFunction<Message.Builder> queueOf =
                    message -> producer.send(message.build()).queue().queueId();
            for (int i = 0; i < 4; i++) {
                queues.add(queueOf.applyAsInt(delayedMessage()));
            }
            assertThat(queueOf.applyAsInt(delayedMessage().queueIndex(2))).isEqualTo(2);
            assertThat(queueOf.applyAsInt(delayedMessage().partitionKey("a")))
                    .isEqualTo(Partitioner.queueIndexOf("a", 4));
            assertThatThrownBy(
                            () -> producer.send(delayedMessage().queueIndex(4).build()))
                    .hasMessageContaining("has 4 queues");
            assertThat(producer.bufferedBytes()).isZero();
        }

        assertThat(queues).containsExactlyInAnyOrder(0, 1, 2, 3);
    }

    @Test
    void closeWaitsForAcceptedSendsAndRejectsNewOnes() throws Exception {
        CountDownLatch first = new CountDownLatch(1);
        cluster.holdSends(first, request -> true);
        Producer producer = client.producer().build();
        CompletableFuture<SendReceipt> inFlight = producer.sendAsync(fifoMessage(0, "a"));
        CompletableFuture<SendReceipt> waiting = producer.sendAsync(fifoMessage(0, "b"));
        Thread closing = new Thread(producer::close);
        closing.start();
        await().until(() -> closing.getState() == Thread.State.TIMED_WAITING);
        first.countDown();
        closing.join();

        assertThat(inFlight).isCompleted();
        assertThat(waiting).isCompleted();
        assertThatThrownBy(() -> producer.send(fifoMessage(0, "c"))).isInstanceOf(ArgosyException.Closed.class);
    }

    private <R> void runBeforeEach(Class<R> responseType, Runnable action) {
        cluster.changeResponses(responseType, (replica, response) -> {
            action.run();
            return response;
        });
    }

    private static Predicate<io.argosy.proto.v2.Message> inMessageGroup(int group) {
        return message -> message.getSystemProperties().getMessageGroup().equals("order-" + group);
    }

    private static Message.Builder delayedMessage() {
        return Message.builder("t", "x".getBytes(UTF_8)).deliverAfter(Duration.ofDays(1));
    }

    private static Message fifoMessage(int group, String body) {
        return Message.builder("steps", body.getBytes(UTF_8))
                .messageGroup("order-" + group)
                .build();
    }
}
