package io.argosy.client;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.assertj.core.api.Assertions.fail;
import static org.awaitility.Awaitility.await;

import io.argosy.client.internal.TopicRoute;
import io.argosy.client.internal.send.Partitioner;
import io.argosy.client.sim.LoopbackCluster;
import io.argosy.client.sim.LoopbackCluster.Arrival;
import io.argosy.proto.v2.Code;
import io.argosy.proto.v2.NotifyClientTerminationRequest;
import io.argosy.proto.v2.TelemetryCommand;
import io.argosy.wire.bulk.InboundProduceRequest;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInfo;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

final class ProducerTest extends LoopbackFixture {

    @BeforeEach
    void start(TestInfo test) throws Exception {
        startClusterAndClient(replicaCountFor(test));
        cluster.createTopic("t", 4);
        cluster.createTopic("one", 1);
    }

    @Test
    void sendReturnsIdQueueAndOffset() {
        try (Producer producer = client.producer().build()) {
            SendReceipt receipt = producer.send(Message.builder("t", "hello".getBytes(UTF_8))
                    .tag("blue")
                    .keys("k1", "k2")
                    .property("p", "v")
                    .queueIndex(2)
                    .build());

            assertThat(receipt.queue()).isEqualTo(new QueueRef("t", "g1", 2));
            assertThat(receipt.queueOffset()).isZero();
            assertThat(receipt.messageId()).matches("01[0-9A-F]{32}");
            var stored = cluster.storedMessages("t", 2).get(0);
            assertThat(stored.getBody().toStringUtf8()).isEqualTo("hello");
            assertThat(stored.getUserPropertiesMap()).containsEntry("p", "v");
            var system = stored.getSystemProperties();
            assertThat(system.getMessageId()).isEqualTo(receipt.messageId());
            assertThat(system.getTag()).isEqualTo("blue");
            assertThat(system.getKeysList()).containsExactly("k1", "k2");
            assertThat(system.getBornTimestamp().getSeconds()).isPositive();
        }
    }

    @Test
    void changedRouteIsAppliedAndAnUnchangedOneIsNotReparsed() throws Exception {
        BlockingQueue<TopicRoute> routes = new LinkedBlockingQueue<>();
        try (Producer producer = client.producer().build()) {
            producer.send(textMessage("t", "1"));
            client.link().addRouteListener(routes::add);
            client.link().refreshRoute("t");
            TopicRoute before = routes.take();
            client.link().refreshRoute("t");
            assertThat(routes.take()).isSameAs(before);

            cluster.createTopic("t", 6);
            client.link().refreshRoute("t");

            assertThat(routes.take().queues()).hasSize(6);
            SendReceipt receipt = producer.send(textMessageForQueue("t", 5, "2"));
            assertThat(receipt.queue()).isEqualTo(new QueueRef("t", "g1", 5));

            cluster.createTopic("t", 2);
            client.link().refreshRoute("t");
            routes.take();
            assertThatThrownBy(() -> producer.send(textMessageForQueue("t", 5, "3")))
                    .isInstanceOf(ArgosyException.Refused.class)
                    .hasMessageContaining("has 2 queues");
        }
    }

    @Test
    void messagesThatArriveDuringAnInFlightRequestAreSentTogether() throws Exception {
        CountDownLatch first = new CountDownLatch(1);
        cluster.holdSends(first, send -> send.request().getMessagesCount() == 1);
        try (Producer producer = client.producer().build()) {
            List<CompletableFuture<SendReceipt>> sends = new ArrayList<>();
            sends.add(producer.sendAsync(textMessage("one", "0")));
            await().until(() -> cluster.arrivals.size() == 1);
            for (int i = 1; i <= 100; i++) {
                sends.add(producer.sendAsync(textMessage("one", Integer.toString(i))));
            }
            first.countDown();
            for (int i = 0; i < sends.size(); i++) {
                assertThat(sends.get(i).get().queueOffset()).isEqualTo(i);
            }
        }

        assertThat(cluster.arrivals).hasSize(2);
        assertThat(cluster.arrivals.get(1).request().getMessagesCount()).isEqualTo(100);
    }

    @ParameterizedTest
    @ValueSource(longs = {0, 200})
    void batchesOfManyQueuesShareARequestButFailIndependently(long lingerMillis) throws Exception {
        cluster.createTopic("wide", 100);
        CountDownLatch first = new CountDownLatch(1);
        AtomicInteger busy = new AtomicInteger(1);
        cluster.holdSends(first, send -> firstBody(send).equals("0"));
        cluster.configure(group -> group.answerSendsByBody(body -> switch (body) {
            case "13" -> busy.getAndDecrement() > 0 ? Code.TOO_MANY_REQUESTS : Code.OK;
            case "17" -> Code.ILLEGAL_TOPIC;
            default -> Code.OK;
        }));
        List<CompletableFuture<SendReceipt>> sends = new ArrayList<>();
        try (Producer producer = client.producer()
                .linger(Duration.ofMillis(lingerMillis))
                .inFlight(1, 4 << 20)
                .build()) {
            for (int i = 0; i < 100; i++) {
                sends.add(producer.sendAsync(textMessageForQueue("wide", i, Integer.toString(i))));
            }
            first.countDown();
            await().until(() -> sends.stream().allMatch(CompletableFuture::isDone));
        }

        assertThat(batchCountsPerRequest()).containsExactly(1, 99, 1);
        assertThatThrownBy(sends.remove(17)::join).hasCauseInstanceOf(ArgosyException.Refused.class);
        assertThat(sends)
                .allSatisfy(send -> assertThat(send.join().queueOffset()).isZero());
    }

    @Test
    void messagesAlternatingBetweenTopicsStillShareRequests() throws Exception {
        cluster.createTopic("orders", 10);
        cluster.createTopic("payments", 10);
        CountDownLatch first = new CountDownLatch(1);
        cluster.holdSends(first, request -> true);
        List<CompletableFuture<SendReceipt>> sends = new ArrayList<>();
        try (Producer producer =
                client.producer().linger(Duration.ZERO).inFlight(1, 4 << 20).build()) {
            for (int queue = 0; queue < 10; queue++) {
                for (String topic : List.of("orders", "payments")) {
                    sends.add(producer.sendAsync(textMessageForQueue(topic, queue, "x")));
                }
            }
            first.countDown();
            await().until(() -> sends.stream().allMatch(CompletableFuture::isDone));
        }

        assertThat(sends)
                .allSatisfy(send -> assertThat(send.join().queueOffset()).isZero());
        assertThat(batchCountsPerRequest()).containsExactly(1, 10, 9);
    }

    @Test
    void batchesRespectByteAndMessageCountLimits() {
        try (Producer producer =
                client.producer().batch(10_000, 7).linger(Duration.ofMillis(5)).build()) {
            for (int i = 0; i < 200; i++) {
                producer.sendOneWay(textMessage("one", "x".repeat(i % 50 == 0 ? 20_000 : 100)));
            }
            producer.flush();
        }

        assertThat(cluster.storedMessages("one")).hasSize(200);
        assertThat(cluster.arrivals).allSatisfy(arrival -> {
            assertThat(arrival.request().getMessagesCount()).isBetween(1, 7);
            if (arrival.request().getMessagesCount() > 1) {
                assertThat(arrival.request().getSerializedSize()).isLessThanOrEqualTo(10_000);
            }
        });
    }

    @ParameterizedTest
    @EnumSource(Compression.class)
    void bodiesRoundTripWithEveryCompressionCodec(Compression how) {
        try (Producer producer =
                client.producer().compression(how).linger(Duration.ofMillis(5)).build()) {
            for (int i = 0; i < 300; i++) {
                producer.sendOneWay(textMessage("one", "again and again the same " + i));
            }
            producer.flush();
        }

        assertThat(cluster.storedMessages("one")).hasSize(300);
        assertThat(cluster.storedMessages("one").get(299).getBody().toStringUtf8())
                .isEqualTo("again and again the same 299");
    }

    @Test
    void messagesSpreadEvenlyOverQueues() {
        try (Producer producer = client.producer().build()) {
            for (int i = 0; i < 40; i++) {
                producer.send(textMessage("t", "m" + i));
            }
        }

        for (int queue = 0; queue < 4; queue++) {
            assertThat(cluster.storedMessages("t", queue)).hasSize(10);
        }
    }

    @Test
    void equalPartitionKeysGoToOneQueue() {
        Set<Integer> queues = new HashSet<>();
        try (Producer producer = client.producer().build()) {
            for (int i = 0; i < 20; i++) {
                var message = Message.builder("t", "x".getBytes(UTF_8)).partitionKey("customer-7");
                queues.add(producer.send(message.build()).queue().queueId());
            }
        }

        assertThat(queues).containsExactly(Partitioner.queueIndexOf("customer-7", 4));
    }

    @Test
    void retryAfterABusyResponseKeepsMessageIdAndClientId() {
        AtomicInteger rejections = new AtomicInteger(3);
        cluster.configure(group ->
                group.answerSendsByBody(body -> rejections.getAndDecrement() > 0 ? Code.TOO_MANY_REQUESTS : Code.OK));
        try (Producer producer = client.producer().build()) {
            producer.send(textMessage("t", "x"));
        }

        assertThat(cluster.arrivals).hasSize(4);
        assertThat(cluster.arrivals.stream().map(Arrival::messageIds).distinct())
                .hasSize(1);
        assertThat(cluster.arrivals.stream().map(Arrival::clientId).distinct()).hasSize(1);
    }

    @Test
    void rejectedSendFailsImmediatelyWithTheReason() {
        cluster.configure(group -> group.answerSendsByBody(body -> Code.ILLEGAL_MESSAGE_TAG));
        try (Producer producer = client.producer().build()) {
            assertThatThrownBy(() -> producer.send(textMessage("t", "x")))
                    .isInstanceOf(ArgosyException.Refused.class)
                    .hasMessageContaining("ILLEGAL_MESSAGE_TAG")
                    .satisfies(hasCode(40004))
                    .satisfies(
                            e -> assertThat(((ArgosyException) e).retryable()).isFalse());
        }

        assertThat(cluster.arrivals).hasSize(1);
    }

    @Test
    void lingerTimeAppliesOnlyToConcurrentSends() throws Exception {
        CountDownLatch response = new CountDownLatch(1);
        List<CompletableFuture<SendReceipt>> others = new ArrayList<>();
        cluster.holdSends(response, send -> firstBody(send).equals("c"));
        try (Producer producer = client.producer().linger(Duration.ofMinutes(1)).build()) {
            producer.send(textMessage("one", "a"));
            producer.send(textMessage("one", "b"));
            CompletableFuture<SendReceipt> alone = producer.sendAsync(textMessage("one", "c"));
            others.add(producer.sendAsync(textMessage("one", "d")));
            others.add(producer.sendAsync(textMessage("one", "e")));
            response.countDown();
            alone.get();
            others.add(producer.sendAsync(textMessage("one", "f")));
            producer.flush();
        }

        assertThat(others).allMatch(CompletableFuture::isDone);
        assertThat(cluster.arrivals)
                .extracting(arrival -> arrival.request().getMessagesCount())
                .containsExactly(1, 1, 1, 3);
    }

    @Test
    void outgoingRequestIncludesLingeringMessages() throws Exception {
        cluster.createTopic("wide", 3);
        CountDownLatch first = new CountDownLatch(1);
        cluster.holdSends(first, send -> firstBody(send).equals("0"));
        List<CompletableFuture<SendReceipt>> sends = new ArrayList<>();
        try (Producer producer = client.producer()
                .linger(Duration.ofMinutes(1))
                .batch(1 << 20, 2)
                .build()) {
            for (int queue : List.of(0, 1, 2, 2)) {
                sends.add(producer.sendAsync(textMessageForQueue("wide", queue, Integer.toString(queue))));
            }
            first.countDown();
            await().until(() -> sends.stream().allMatch(CompletableFuture::isDone));
        }

        assertThat(batchCountsPerRequest()).containsExactlyInAnyOrder(1, 2);
    }

    @Test
    void invalidMessageDoesNotFailTheRestOfItsBatch() {
        try (Producer producer =
                client.producer().linger(Duration.ofMillis(200)).build()) {
            List<CompletableFuture<SendReceipt>> sends = new ArrayList<>();
            sends.add(producer.sendAsync(textMessage("one", "a")));
            sends.add(producer.sendAsync(
                    Message.builder("one", "b".getBytes(UTF_8)).tag("a|b").build()));
            sends.add(producer.sendAsync(Message.builder("one", "c".getBytes(UTF_8))
                    .property("TAGS", "x")
                    .build()));
            sends.add(producer.sendAsync(textMessage("one", "d")));
            producer.flush();

            assertThat(sends.get(0)).isCompleted();
            assertThatThrownBy(sends.get(1)::join).cause().satisfies(hasCode(Code.ILLEGAL_MESSAGE_TAG_VALUE));
            assertThatThrownBy(sends.get(2)::join).cause().satisfies(hasCode(Code.ILLEGAL_MESSAGE_PROPERTY_KEY_VALUE));
            assertThat(sends.get(3).join().queueOffset()).isEqualTo(1);
        }
    }

    @Test
    void unknownTopicErrorSuggestsTheCreateCommand() {
        try (Producer producer = client.producer().build()) {
            assertThatThrownBy(() -> producer.send(textMessage("nope", "x")))
                    .isInstanceOf(ArgosyException.Refused.class)
                    .hasMessageContaining("nope")
                    .hasMessageContaining("argosy topic create");
        }
    }

    @Test
    void emptyAndOversizedBodiesAreRejectedLocally() {
        try (Producer producer = client.producer().build()) {
            assertThatThrownBy(() -> producer.send(Message.of("t", new byte[0])))
                    .satisfies(hasCode(41302));
            assertThatThrownBy(() -> producer.send(Message.of("t", new byte[(4 << 20) + 1])))
                    .satisfies(hasCode(41301));
            producer.send(Message.of("t", new byte[4 << 20]));
        }

        // On a busy machine it may be sent again.
        assertThat(cluster.arrivals)
                .isNotEmpty()
                .allMatch(arrival -> arrival.request().getMessages(0).getBody().size() == 4 << 20);
    }

    @Test
    @Tag(THREE_REPLICAS)
    void sendsGoDirectlyToTheLeader() {
        cluster.leader(2);
        try (Producer producer = client.producer().build()) {
            producer.send(textMessage("t", "first"));
            await().untilAsserted(() -> {
                cluster.arrivals.clear();
                producer.send(textMessage("t", "x"));
                assertThat(cluster.arrivals).extracting(Arrival::replica).containsExactly(2);
            });
        }
    }

    @Test
    @Tag(THREE_REPLICAS)
    void leaderKillLosesNoSendAndKeepsOrder() throws Exception {
        try (Producer producer = client.producer().build()) {
            producer.send(textMessage("one", "warm"));
            List<CompletableFuture<SendReceipt>> sends = new ArrayList<>();
            for (int i = 0; i < 3000; i++) {
                sends.add(producer.sendAsync(textMessage("one", Integer.toString(i))));
                if (i == 500) {
                    cluster.kill(1);
                }
                if (i == 1500) {
                    cluster.leader(3);
                }
            }
            producer.flush();
            sends.forEach(CompletableFuture::join);
        }

        List<String> bodies = cluster.storedMessages("one").stream()
                .map(message -> message.getBody().toStringUtf8())
                .toList();
        assertThat(bodies).hasSize(3001);
        for (int i = 0; i < 3000; i++) {
            assertThat(bodies.get(i + 1)).isEqualTo(Integer.toString(i));
        }
    }

    @Test
    @Tag(THREE_REPLICAS)
    void producerSwitchesFromAFrozenLeaderToTheNewLeader() throws Exception {
        CountDownLatch thawed = new CountDownLatch(1);
        try (ArgosyClient patient = LoopbackCluster.clientBuilder(cluster.endpoints())
                        .requestTimeout(Duration.ofMinutes(5))
                        .build();
                Producer producer = patient.producer()
                        .deliveryTimeout(Duration.ofMinutes(10))
                        .build()) {
            producer.send(textMessage("one", "warm"));
            await().untilAsserted(() -> {
                producer.send(textMessage("one", "warm too"));
                assertThat(lastReplica()).isEqualTo(1);
            });
            cluster.holdSends(thawed, arrival -> arrival.replica() == 1);
            cluster.arrivals.clear();
            CompletableFuture<SendReceipt> send = producer.sendAsync(textMessage("one", "moved"));
            await().until(() -> !cluster.arrivals.isEmpty());

            cluster.leader(3);

            assertThat(send).succeedsWithin(Duration.ofMinutes(2));
            assertThat(lastReplica()).isEqualTo(3);
        } finally {
            thawed.countDown();
        }
    }

    @Test
    @Tag(THREE_REPLICAS)
    void sendsContinueAfterAKilledReplicaCameBack() throws Exception {
        try (Producer producer = client.producer().build()) {
            producer.send(textMessage("t", "a"));
            cluster.kill(1);
            cluster.leader(2);
            producer.send(textMessage("t", "b"));
            cluster.restart(1);
            cluster.kill(2);
            cluster.kill(3);
            cluster.leader(1);
            producer.send(textMessage("t", "c"));
        }

        assertThat(cluster.storedMessages("t")).hasSize(3);
    }

    @Test
    void sendListenerIsNotifiedEvenIfAnotherListenerThrows() {
        List<SendReceipt> receipts = new CopyOnWriteArrayList<>();
        Consumer<SendReceipt> throwing = receipt -> {
            if (receipt.queueOffset() == 1) {
                throw new IllegalStateException("an exception in the application");
            }
            throw new AssertionError("an error in the application");
        };
        SendListener good = new Listener(receipts::add, failure -> fail(failure));
        SendListener bad = new Listener(throwing, failure -> fail(failure));
        try (Producer producer = client.producer().linger(Duration.ofMillis(5)).build()) {
            producer.sendAsync(textMessage("one", "0"), good);
            producer.sendAsync(textMessage("one", "1"), bad);
            producer.sendAsync(textMessage("one", "2"), bad);
            producer.sendAsync(textMessage("one", "3"), good);
            producer.flush();
        }

        assertThat(receipts).extracting(SendReceipt::queueOffset).containsExactly(0L, 3L);
    }

    @Test
    void sendListenerIsNotifiedOfRejections() {
        List<ArgosyException> failures = new ArrayList<>();
        try (Producer producer = client.producer().build()) {
            producer.sendAsync(
                    textMessage("one", ""), new Listener(receipt -> fail("stored: " + receipt), failures::add));
        }

        assertThat(failures).singleElement().isInstanceOf(ArgosyException.Refused.class);
    }

    @Test
    void sendOnAFullBufferFailsOrBlocksAsConfigured() throws Exception {
        // Fetch the route first: a new process's first lookup can take longer than a send may block here.
        assertThat(client.queues("one")).isNotEmpty();
        cluster.pause();
        try (Producer impatient =
                client.producer().buffer(50_000, Duration.ofMillis(50)).build()) {
            List<CompletableFuture<SendReceipt>> sends = new ArrayList<>();
            while (sends.isEmpty() || !sends.get(sends.size() - 1).isCompletedExceptionally()) {
                sends.add(impatient.sendAsync(textMessage("one", "x".repeat(1000))));
            }
            CompletableFuture<SendReceipt> rejected = sends.remove(sends.size() - 1);
            assertThatThrownBy(rejected::join)
                    .isInstanceOf(CompletionException.class)
                    .hasCauseInstanceOf(ArgosyException.BufferFull.class);
            assertThat(sends.size()).isBetween(30, 50);
            assertThat(impatient.bufferedBytes()).isLessThanOrEqualTo(50_000);
            cluster.leader(1);
            sends.forEach(CompletableFuture::join);
            await().until(() -> impatient.bufferedBytes() == 0);
        }
    }

    @Test
    void nonBlockingSendFailsImmediatelyIfTheBufferIsFull() {
        try (Producer producer =
                client.producer().buffer(1_000, Duration.ofSeconds(30)).build()) {
            producer.send(textMessage("one", "known"));
        }
        cluster.pause();
        try (Producer producer = client.producer().buffer(1_000, Duration.ZERO).build()) {
            CompletableFuture<SendReceipt> taken = producer.sendAsync(textMessage("one", "x".repeat(900)));
            CompletableFuture<SendReceipt> rejected = producer.sendAsync(textMessage("one", "y"));

            assertThatThrownBy(rejected::join).hasCauseInstanceOf(ArgosyException.BufferFull.class);
            assertThatThrownBy(() -> producer.sendOneWay(textMessage("one", "z")))
                    .isInstanceOf(ArgosyException.BufferFull.class)
                    .satisfies(e -> assertThat(e.getStackTrace()).isNotEmpty());
            cluster.leader(1);
            assertThat(taken.join().queueOffset()).isEqualTo(1);
        }
    }

    @Test
    void refusedConnectionIsExplained() throws Exception {
        try (Socket deaf = new Socket()) {
            deaf.bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0));
            String address = "127.0.0.1:" + deaf.getLocalPort();

            assertNotReachable(LoopbackCluster.clientBuilder(address), "no process listens at " + address);
        }
    }

    @Test
    void unknownHostNameIsExplained() {
        assertNotReachable(LoopbackCluster.clientBuilder("no-such-host.invalid:8081"), "cannot be resolved");
    }

    @Test
    void tlsToAPlaintextPortIsExplained() {
        assertNotReachable(LoopbackCluster.clientBuilder(cluster.endpoints()).tls(true), "TLS");
    }

    /** On a slow machine, the first sends time out before the reason is known. */
    private static void assertNotReachable(ArgosyClient.Builder wrong, String reason) {
        try (ArgosyClient lost = wrong.build();
                Producer producer =
                        lost.producer().buffer(1 << 20, Duration.ofMillis(300)).build()) {
            await().untilAsserted(() -> assertThatThrownBy(() -> producer.send(textMessage("t", "x")))
                    .isInstanceOf(ArgosyException.NotReachable.class)
                    .hasMessageContaining(reason));
        }
    }

    @Test
    void blockingSendInsideACallbackThrowsInsteadOfDeadlocking() throws Exception {
        try (Producer producer = client.producer().build()) {
            producer.send(textMessage("t", "warm"));
            CountDownLatch go = new CountDownLatch(1);
            cluster.holdSends(go, request -> true);
            CompletableFuture<Throwable> inside = producer.sendAsync(textMessage("t", "a"))
                    .thenApply(receipt -> catchThrowable(() -> producer.send(textMessage("t", "b"))));
            go.countDown();
            assertThat(inside.get()).isInstanceOf(IllegalStateException.class);
        }
    }

    @Test
    void closedProducerRejectsSendsAndLosesNoAcceptedMessage() throws Exception {
        Producer producer = client.producer().linger(Duration.ofMinutes(1)).build();
        List<CompletableFuture<SendReceipt>> sends = new ArrayList<>();
        for (int i = 0; i < 50; i++) {
            sends.add(producer.sendAsync(textMessage("one", "m" + i)));
        }
        producer.close();

        assertThat(sends).allSatisfy(send -> assertThat(send).isCompleted());
        assertThatThrownBy(() -> producer.send(textMessage("one", "late"))).isInstanceOf(ArgosyException.Closed.class);
    }

    /** The notification times out after one second, which a slow machine may exceed. */
    @Test
    void producerNotifiesTheBrokerOnClose() {
        await().until(() -> {
            try (Producer producer = client.producer().build()) {
                producer.send(textMessage("t", "x"));
            }
            return !cluster.requests(NotifyClientTerminationRequest.class).isEmpty();
        });
    }

    @Test
    void closingTheClientFailsInFlightSends() throws Exception {
        Producer producer =
                client.producer().deliveryTimeout(Duration.ofMillis(300)).build();
        // On a slow machine the first ones take longer than they may.
        await().ignoreExceptionsInstanceOf(ArgosyException.class)
                .untilAsserted(() -> producer.send(textMessage("t", "warm")));
        cluster.pause();
        CompletableFuture<SendReceipt> stuck = producer.sendAsync(textMessage("t", "x"));
        client.close();

        assertThatThrownBy(stuck::get).hasCauseInstanceOf(ArgosyException.class);
    }

    @Test
    void settingsAreSentOnATelemetryStream() {
        try (Producer producer = client.producer()
                .transactionChecker(message -> TransactionDecision.UNKNOWN)
                .build()) {
            producer.sendInTransaction(textMessage("t", "x"));

            await().untilAsserted(() -> assertThat(cluster.requests(TelemetryCommand.class))
                    .anySatisfy(command -> {
                        assertThat(command.getSettings().getPublishing().getTopicsList())
                                .extracting(io.argosy.proto.v2.Resource::getName)
                                .containsExactly("t");
                        assertThat(command.getSettings().getUserAgent().getHostname())
                                .isNotEmpty();
                    }));
        }
    }

    @Test
    void sendToAHighQueueIdReachesThatQueue() {
        cluster.createTopic("wide", 20_000);
        try (Producer producer = client.producer().build()) {
            for (int queue : List.of(0, 127, 128, 16_383, 16_384, 19_999)) {
                SendReceipt receipt = producer.send(textMessageForQueue("wide", queue, "x"));

                assertThat(receipt.queue().queueId()).isEqualTo(queue);
                assertThat(cluster.storedMessages("wide", queue)).hasSize(1);
            }
        }
    }

    private static String firstBody(Arrival send) {
        return send.request().getMessages(0).getBody().toStringUtf8();
    }

    private Stream<Integer> batchCountsPerRequest() {
        return cluster.requests(InboundProduceRequest.class).stream()
                .map(request -> request.batches().size());
    }

    private int lastReplica() {
        int last = cluster.arrivals.size() - 1;
        return cluster.arrivals.get(last).replica();
    }

    private static Consumer<Throwable> hasCode(int code) {
        return failure -> assertThat(((ArgosyException) failure).code()).isEqualTo(code);
    }

    private record Listener(Consumer<SendReceipt> onStored, Consumer<ArgosyException> onFailed)
            implements SendListener {
        @Override
        public void stored(SendReceipt receipt) {
            onStored.accept(receipt);
        }

        @Override
        public void failed(ArgosyException failure) {
            onFailed.accept(failure);
        }
    }

    private static Message textMessageForQueue(String topic, int queue, String body) {
        return Message.builder(topic, body.getBytes(UTF_8)).queueIndex(queue).build();
    }
}
