package io.argosy.client;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.Duration;
import io.argosy.client.sim.LoopbackCluster;
import io.argosy.client.sim.SimulatedGroup;
import io.argosy.proto.v2.AckMessageRequest;
import io.argosy.proto.v2.AckMessageResponse;
import io.argosy.proto.v2.ChangeInvisibleDurationRequest;
import io.argosy.proto.v2.ChangeInvisibleDurationResponse;
import io.argosy.proto.v2.Code;
import io.argosy.proto.v2.CustomizedBackoff;
import io.argosy.proto.v2.NotifyClientTerminationRequest;
import io.argosy.proto.v2.ReceiveMessageRequest;
import io.argosy.proto.v2.RetryPolicy;
import io.argosy.proto.v2.Settings;
import io.argosy.proto.v2.TelemetryCommand;
import io.argosy.wire.protocol.ConsumerFailureText;
import io.argosy.wire.protocol.Statuses;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInfo;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

final class ConsumersTest extends LoopbackFixture {

    private static final java.time.Duration INVISIBLE_DURATION = java.time.Duration.ofSeconds(30);
    private static final java.time.Duration TIMEOUT = java.time.Duration.ofSeconds(60);

    @BeforeEach
    void start(TestInfo test) throws Exception {
        cluster = new LoopbackCluster(replicaCountFor(test));
        cluster.createTopic("t", 1);
        client = LoopbackCluster.longTimeoutClient(cluster.allEndpoints());
    }

    @Test
    void simpleConsumerReceivesAndAcknowledges() {
        cluster.publish("t", "a");
        cluster.publish("t", "b");
        try (SimpleConsumer consumer =
                client.simpleConsumer("g").subscribe("t", Filter.tags("x", "y")).build()) {
            List<ReceivedMessage> messages = consumer.receive(10, INVISIBLE_DURATION);

            assertThat(messages).extracting(m -> new String(m.body(), UTF_8)).containsExactly("a", "b");
            assertThat(messages).allMatch(m -> m.bodyBuffer().position() == 0);
            assertThat(messages.get(0).deliveryAttempt()).isEqualTo(1);
            consumer.ack(messages);
        }

        assertThat(cluster.requests(AckMessageRequest.class)).singleElement().satisfies(request -> {
            assertThat(request.getEntriesCount()).isEqualTo(2);
            assertThat(request.getGroup().getName()).isEqualTo("g");
        });
        assertThat(cluster.requests(ReceiveMessageRequest.class)
                        .get(0)
                        .getFilterExpression()
                        .getExpression())
                .isEqualTo("x || y");
        assertThat(cluster.requests(ReceiveMessageRequest.class)
                        .get(0)
                        .getInvisibleDuration()
                        .getSeconds())
                .isEqualTo(30);
    }

    /** The notification times out after one second, which a slow machine may exceed. */
    @Test
    void consumerNotifiesTheBrokerOnClose() {
        await().until(() -> {
            try (SimpleConsumer consumer = simpleConsumer(java.time.Duration.ofMillis(1))) {
                assertThat(consumer.receive(1, INVISIBLE_DURATION)).isEmpty();
            }
            return !cluster.requests(NotifyClientTerminationRequest.class).isEmpty();
        });
    }

    @Test
    void invalidNameIsRejectedImmediately() {
        try (PullConsumer pulling = client.pullConsumer("g").build()) {
            List<java.util.function.Consumer<String>> places = List.of(
                    name -> client.pushConsumer("g").subscribe(name),
                    name -> client.simpleConsumer("g").subscribe(name),
                    pulling::subscribe,
                    name -> client.producer().transactionChecker(message -> TransactionDecision.UNKNOWN, name),
                    client::pushConsumer,
                    client::simpleConsumer);

            for (java.util.function.Consumer<String> place : places) {
                assertThatThrownBy(() -> place.accept("orders:created"))
                        .isInstanceOf(ArgosyException.Refused.class)
                        .hasMessageContainingAll("'orders:created'", "character 7 is ':'");
            }
        }
    }

    @Test
    void receiveFromAnEmptyTopicReturnsAnEmptyList() {
        try (SimpleConsumer consumer = simpleConsumer(java.time.Duration.ofMillis(200))) {
            assertThat(consumer.receive(1, INVISIBLE_DURATION)).isEmpty();
        }
    }

    @Test
    void simpleConsumerUsesTheLatestReceiptHandle() {
        cluster.publish("t", "a");
        try (SimpleConsumer consumer = client.simpleConsumer("g").subscribe("t").build()) {
            ReceivedMessage message = consumer.receive(1, INVISIBLE_DURATION).get(0);
            consumer.changeInvisible(message, INVISIBLE_DURATION);
            consumer.ack(message);
        }

        assertThat(cluster.requests(AckMessageRequest.class)
                        .get(0)
                        .getEntries(0)
                        .getReceiptHandle())
                .endsWith("-changed");
    }

    @Test
    void staleReceiptHandleIsRejectedWithItsErrorCode() {
        cluster.publish("t", "a");
        try (SimpleConsumer consumer = client.simpleConsumer("g").subscribe("t").build()) {
            ReceivedMessage message = consumer.receive(1, INVISIBLE_DURATION).get(0);
            message.receiptHandle("stale");

            assertThatThrownBy(() -> consumer.ack(message))
                    .isInstanceOf(ArgosyException.Refused.class)
                    .hasMessageContaining("INVALID_RECEIPT_HANDLE");
        }
    }

    @Test
    @Tag(THREE_REPLICAS)
    void receiveSurvivesTheDeathOfItsReplica() throws Exception {
        try (SimpleConsumer consumer = client.simpleConsumer("g").subscribe("t").build()) {
            List<ReceivedMessage> received = new ArrayList<>();
            Thread waiting = new Thread(() -> received.addAll(consumer.receive(1, INVISIBLE_DURATION)));
            waiting.start();
            await().until(() -> !cluster.requests(ReceiveMessageRequest.class).isEmpty());
            cluster.kill(1);
            cluster.leader(2);
            cluster.publish("t", "late");
            waiting.join();

            assertThat(received).hasSize(1);
        }
    }

    /** The election begins before the end of the await duration and ends after it. */
    @Test
    @Tag(THREE_REPLICAS)
    void receiveThatTimesOutDuringAnElectionWaitsForTheNewLeader() throws Exception {
        try (SimpleConsumer consumer = simpleConsumer(java.time.Duration.ofMillis(100))) {
            assertThat(consumer.receive(1, INVISIBLE_DURATION)).isEmpty();
            cluster.publish("t", "late");
            cluster.kill(1);
            CompletableFuture.delayedExecutor(500, TimeUnit.MILLISECONDS).execute(() -> cluster.leader(2));

            assertThat(consumer.receive(1, INVISIBLE_DURATION)).hasSize(1);
        }
    }

    @Test
    void pushConsumerAcksSuccessesAndNacksFailures() {
        Settings backoff = Settings.newBuilder()
                .setBackoffPolicy(RetryPolicy.newBuilder()
                        .setMaxAttempts(3)
                        .setCustomizedBackoff(CustomizedBackoff.newBuilder()
                                .addNext(Duration.newBuilder().setSeconds(7))))
                .build();
        cluster.changeResponses(
                TelemetryCommand.class,
                (replica, command) -> command.toBuilder().mergeSettings(backoff).build());
        Queue<String> seen = new ConcurrentLinkedQueue<>();
        try (PushConsumer consumer = pushConsumer(message -> {
            String body = new String(message.body(), UTF_8);
            seen.add(body);
            if (body.equals("bad")) {
                throw new IllegalStateException("cannot do this one");
            }
            return body.equals("no") ? ConsumeResult.FAILURE : ConsumeResult.SUCCESS;
        })) {
            await().until(() -> cluster.requests(TelemetryCommand.class).size() >= 1);
            for (int i = 0; i < 100; i++) {
                cluster.publish("t", "m" + i);
            }
            cluster.publish("t", "bad");
            cluster.publish("t", "no");

            await().until(() -> seen.size() == 102 && nacks().size() == 2);
            await().until(() -> ackCount() == 100);
            await().until(() -> consumer.cachedMessages() == 0);
        }

        assertThat(nacks())
                .allSatisfy(change ->
                        assertThat(change.getInvisibleDuration().getSeconds()).isIn(1L, 7L));
        assertThat(nacks())
                .extracting(ConsumerFailureText::readFrom)
                .containsExactlyInAnyOrder("java.lang.IllegalStateException: cannot do this one", "");
        assertThat(cluster.requests(ReceiveMessageRequest.class))
                .allSatisfy(receive -> assertThat(receive.getAutoRenew()).isTrue());
    }

    /** Otherwise the message would stay leased to this consumer for hours. */
    @Test
    void listenerErrorNacksItsMessage() {
        cluster.publish("t", "bad");
        PushConsumer consumer = pushConsumer(message -> {
            throw new AssertionError("not as expected");
        });
        try (consumer) {
            await().until(() -> !nacks().isEmpty());
        }

        assertThat(nacks())
                .extracting(ConsumerFailureText::readFrom)
                .containsOnly("java.lang.AssertionError: not as expected");
    }

    /** Otherwise the message would stay leased for hours, and block its message group. */
    @ParameterizedTest
    @EnumSource(ConsumeResult.class)
    void pushConsumerRetriesAcksAndNacksUntilAcceptedOrRejected(ConsumeResult result) {
        Queue<Code> errors =
                new ConcurrentLinkedQueue<>(List.of(Code.INTERNAL_ERROR, Code.FORBIDDEN, Code.INVALID_RECEIPT_HANDLE));
        cluster.changeResponses(
                AckMessageResponse.class,
                (replica, response) -> response.toBuilder()
                        .setStatus(Statuses.of(errors.remove()))
                        .build());
        cluster.changeResponses(
                ChangeInvisibleDurationResponse.class,
                (replica, response) -> response.toBuilder()
                        .setStatus(Statuses.of(errors.remove()))
                        .build());
        cluster.publish("t", "a");
        PushConsumer consumer = pushConsumer(message -> result);
        try (consumer) {
            await().until(errors::isEmpty);
        }

        assertThat(cluster.requests(AckMessageRequest.class).size() + nacks().size())
                .isEqualTo(3);
    }

    @Test
    void pushConsumerRetriesAfterAPartialResponse() {
        cluster.configure(SimulatedGroup::truncateNextReceiveResponse);
        cluster.publish("t", "a");
        cluster.publish("t", "b");
        Queue<String> seen = new ConcurrentLinkedQueue<>();
        PushConsumer consumer = pushConsumer(message -> {
            seen.add(new String(message.body(), UTF_8));
            return ConsumeResult.SUCCESS;
        });
        try (consumer) {
            await().until(() -> seen.contains("b") && ackCount() >= 2);
        }

        assertThat(seen).contains("a");
    }

    @Test
    void pushConsumerCanDisableFailureReporting() {
        cluster.publish("t", "bad");
        PushConsumer consumer = client.pushConsumer("g")
                .subscribe("t")
                .reportFailures(false)
                .listener(message -> {
                    throw new IllegalStateException("a secret");
                })
                .build();
        try (consumer) {
            await().until(() -> !nacks().isEmpty());
        }

        assertThat(nacks()).extracting(ConsumerFailureText::readFrom).containsOnly("");
    }

    @Test
    void pushConsumerPrefetchStaysWithinTheCacheLimit() throws Exception {
        CountDownLatch go = new CountDownLatch(1);
        for (int i = 0; i < 200; i++) {
            cluster.publish("t", "m" + i);
        }
        Queue<String> done = new ConcurrentLinkedQueue<>();
        try (PushConsumer consumer = client.pushConsumer("g")
                .subscribe("t")
                .cache(50, 1 << 20)
                .concurrency(200)
                .listener(message -> {
                    go.await();
                    done.add(message.messageId());
                    return ConsumeResult.SUCCESS;
                })
                .build()) {
            await().until(() -> consumer.cachedMessages() == 50);
            go.countDown();
            await().until(() -> done.size() == 200);
            await().until(() -> ackCount() == 200);
        }
    }

    @Test
    void closingAPushConsumerWaitsForRunningListenersAndTheirAcknowledgements() {
        cluster.publish("t", "a");
        CountDownLatch started = new CountDownLatch(1);
        CountDownLatch go = new CountDownLatch(1);
        PushConsumer consumer = pushConsumer(message -> {
            started.countDown();
            go.await();
            return ConsumeResult.SUCCESS;
        });
        await().until(() -> started.getCount() == 0);
        Thread closing = new Thread(consumer::close);
        closing.start();
        go.countDown();
        await().until(() -> !closing.isAlive());

        assertThat(ackCount()).isEqualTo(1);
    }

    /** Messages may have been in flight when the leader failed. The same attempt ID gets them again. */
    @Test
    void pushConsumerReusesTheReceiveAttemptIdUntilMessagesArrive() {
        cluster.configure(SimulatedGroup::disableLongPolling);
        try (PushConsumer consumer = client.pushConsumer("g")
                .subscribe("t")
                .receivesPerGroup(1)
                .listener(message -> ConsumeResult.SUCCESS)
                .build()) {
            await().until(() -> cluster.requests(ReceiveMessageRequest.class).size() >= 3);
            assertThat(attemptIds()).hasSize(1);

            cluster.publish("t", "a");

            await().until(() -> attemptIds().count() == 2);
            await().untilAsserted(() -> assertThat(consumer.cachedMessages()).isZero());
        }
    }

    @Test
    @Tag(THREE_REPLICAS)
    void pushConsumerContinuesAfterItsReplicaDied() {
        Queue<String> seen = new ConcurrentLinkedQueue<>();
        try (PushConsumer consumer = pushConsumer(message -> {
            seen.add(message.messageId());
            return ConsumeResult.SUCCESS;
        })) {
            cluster.publish("t", "a");
            await().until(() -> seen.size() == 1);
            cluster.kill(1);
            cluster.leader(2);
            cluster.publish("t", "b");

            await().until(() -> seen.size() == 2);
            await().untilAsserted(() -> assertThat(consumer.cachedMessages()).isZero());
        }
    }

    @Test
    void pullConsumerReadsInOrderSeeksAndCommits() {
        for (int i = 0; i < 1000; i++) {
            cluster.publish("t", "m" + i);
        }
        QueueRef queue = new QueueRef("t", "g1", 0);
        try (PullConsumer consumer = client.pullConsumer("g").batch(64).build()) {
            consumer.assignTopic("t");
            List<String> read = new ArrayList<>();
            while (read.size() < 1000) {
                consumer.poll(TIMEOUT).forEach(message -> read.add(new String(message.body(), UTF_8)));
            }
            for (int i = 0; i < 1000; i++) {
                assertThat(read.get(i)).isEqualTo("m" + i);
            }
            assertThat(consumer.position(queue)).isEqualTo(1000);
            consumer.commit();
            assertThat(consumer.committed(queue)).hasValue(1000);

            consumer.seek(queue, 990);
            assertThat(consumer.poll(TIMEOUT).get(0).queueOffset()).isEqualTo(990);
            consumer.seekToEnd(queue);
            assertThat(consumer.poll(java.time.Duration.ofMillis(100))).isEmpty();
            cluster.publish("t", "new");
            assertThat(consumer.poll(TIMEOUT))
                    .singleElement()
                    .satisfies(message -> assertThat(message.queueOffset()).isEqualTo(1000));
            consumer.seekToBeginning(queue);
            assertThat(consumer.poll(TIMEOUT).get(0).queueOffset()).isZero();
        }
        try (PullConsumer next = client.pullConsumer("g").build()) {
            next.assignTopic("t");
            assertThat(next.poll(TIMEOUT).get(0).queueOffset()).isEqualTo(1000);
        }
        assertThat(cluster.committedOffset("g", "t", 0)).isEqualTo(1000);
    }

    @Test
    @Tag(THREE_REPLICAS)
    void pullSurvivesTheDeathOfItsReplica() {
        cluster.publish("t", "a");
        try (PullConsumer consumer = client.pullConsumer("g").build()) {
            consumer.assignTopic("t");
            assertThat(consumer.poll(TIMEOUT)).hasSize(1);
            cluster.kill(1);
            cluster.leader(3);
            cluster.publish("t", "b");

            assertThat(consumer.poll(TIMEOUT)).hasSize(1);
        }
    }

    @Test
    @Tag(THREE_REPLICAS)
    void describeClusterReturnsTheBrokerGroupAndItsLeader() {
        ClusterDescription description = client.describeCluster();

        assertThat(description.groups()).singleElement().satisfies(group -> {
            assertThat(group.leader().orElseThrow().replicaId()).isEqualTo(1);
            assertThat(group.replicas()).hasSize(3);
        });
    }

    private Stream<String> attemptIds() {
        return cluster.requests(ReceiveMessageRequest.class).stream()
                .map(ReceiveMessageRequest::getAttemptId)
                .distinct();
    }

    private List<ChangeInvisibleDurationRequest> nacks() {
        return cluster.requests(ChangeInvisibleDurationRequest.class);
    }

    private long ackCount() {
        return cluster.requests(AckMessageRequest.class).stream()
                .mapToLong(request -> request.getEntriesCount())
                .sum();
    }

    private PushConsumer pushConsumer(MessageListener listener) {
        return client.pushConsumer("g").subscribe("t").listener(listener).build();
    }

    private SimpleConsumer simpleConsumer(java.time.Duration wait) {
        return client.simpleConsumer("g").subscribe("t").awaitDuration(wait).build();
    }
}
