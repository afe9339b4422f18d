package io.argosy.client;

import static io.argosy.wire.bulk.ProduceFetchRpcDescriptors.SERVER_SIDE_PRODUCE_METHOD;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.argosy.client.sim.SimulatedExecutor;
import io.argosy.client.sim.SimulatedGroup;
import io.argosy.client.sim.SimulatedHost;
import io.argosy.proto.v1.BulkGrpc;
import io.argosy.proto.v1.ClusterGrpc;
import io.argosy.proto.v1.DescribeClusterResponse;
import io.argosy.proto.v1.FetchResponse;
import io.argosy.proto.v1.ProduceOutcome;
import io.argosy.proto.v1.ProduceResponse;
import io.argosy.proto.v2.AckMessageResponse;
import io.argosy.proto.v2.Code;
import io.argosy.proto.v2.MessagingServiceGrpc;
import io.argosy.proto.v2.ReceiveMessageResponse;
import io.argosy.wire.bulk.InboundProduceRequest;
import io.argosy.wire.protocol.Statuses;
import io.grpc.Status;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A client adds no load to a slow broker, and still leaves a frozen one. Runs in virtual time. */
final class SlowBrokerTest extends SimulationFixture {

    private final SimulatedGroup group = cluster.createBrokerGroup("g1", 3);
    private final SimulatedHost leader = group.hosts().get(0);
    private final AtomicInteger requests = new AtomicInteger();

    @Test
    void batchesThatWaitBehindOthersAreNotResent() {
        leader.registerMethod(
                SERVER_SIDE_PRODUCE_METHOD,
                responses -> request -> leader.runAfter(
                        1_000.0 * requests.incrementAndGet(), () -> responses.send(response(request, Code.OK))));

        time.await(sendToQueues(connect().producer().build(), 8));

        assertThat(requests).hasValue(8);
    }

    @Test
    void batchIsNotResentWhileKeepalivesArrive() {
        respondWithKeepalivesAfter(20);

        time.await(sendToQueues(connect().producer().build(), 1));

        assertThat(requests).hasValue(1);
    }

    @Test
    void producerWaitsLongerForASlowBrokerWithoutKeepalives() {
        leader.registerMethod(SERVER_SIDE_PRODUCE_METHOD, responses -> request -> {
            requests.incrementAndGet();
            leader.runAfter(5_000, () -> responses.send(response(request, Code.OK)));
        });
        Producer producer = connect().producer().build();

        time.await(sendToQueues(producer, 1));
        time.await(sendToQueues(producer, 1));

        assertThat(requests).as("only the first batch is resent").hasValue(3);
    }

    @Test
    void slowResponsesHalveTheBytesInFlightUntilResponsesAreFast() {
        AtomicInteger delayMillis = new AtomicInteger(2_000);
        leader.registerMethod(SERVER_SIDE_PRODUCE_METHOD, responses -> request -> {
            requests.incrementAndGet();
            leader.runAfter(delayMillis.get(), () -> responses.send(response(request, Code.OK)));
        });
        Producer producer = connect().producer().inFlight(8, 8 * 40_000L).build();
        assertThat(concurrentRequestsOf(producer)).isEqualTo(8);
        delayMillis.set(200);

        assertThat(concurrentRequestsOf(producer)).isEqualTo(4);
        assertThat(concurrentRequestsOf(producer)).isEqualTo(8);
    }

    private int concurrentRequestsOf(Producer producer) {
        requests.set(0);
        CompletableFuture<Void> sent = sendToQueues(producer, 8);
        time.advance(Duration.ofMillis(100));
        int concurrent = requests.get();
        time.await(sent);
        return concurrent;
    }

    @Test
    void slowAcknowledgementIsResentOnlyOnce() {
        ArgosyClient client = connect();
        time.await(sendToQueues(client.producer().build(), 1));
        SimpleConsumer consumer = client.simpleConsumer("c").subscribe("t").build();
        List<ReceivedMessage> messages = time.await(receive(consumer));
        for (SimulatedHost host : group.hosts()) {
            host.registerMethod(MessagingServiceGrpc.getAckMessageMethod(), responses -> request -> {
                requests.incrementAndGet();
                host.runAfter(4_000, () -> {
                    responses.send(AckMessageResponse.newBuilder()
                            .setStatus(Statuses.OK)
                            .build());
                    responses.close(Status.OK);
                });
            });
        }

        time.await(consumer.acknowledge(messages).get(0));

        assertThat(requests).hasValue(2);
    }

    @ParameterizedTest
    @ValueSource(strings = {"producer", "push", "simple", "pull"})
    void clientBacksOffAfterTooManyRequests(String kind) {
        leader.registerMethod(SERVER_SIDE_PRODUCE_METHOD, responses -> request -> {
            requests.incrementAndGet();
            responses.send(response(request, Code.TOO_MANY_REQUESTS));
        });
        leader.registerUnaryMethod(MessagingServiceGrpc.getReceiveMessageMethod(), request -> {
            requests.incrementAndGet();
            return ReceiveMessageResponse.newBuilder()
                    .setStatus(Statuses.of(Code.TOO_MANY_REQUESTS))
                    .build();
        });
        leader.registerMethod(BulkGrpc.getFetchMethod(), responses -> request -> {
            requests.incrementAndGet();
            responses.send(FetchResponse.newBuilder()
                    .setCorrelation(request.getCorrelation())
                    .setCode(Code.TOO_MANY_REQUESTS_VALUE)
                    .build());
        });
        ArgosyClient client = connect();
        switch (kind) {
            case "producer" ->
                assertThat(sendToQueues(client.producer().build(), 1)).isNotDone();
            case "simple" ->
                assertThat(receive(client.simpleConsumer("c").subscribe("t").build()))
                        .isNotDone();
            case "push" ->
                client.pushConsumer("c")
                        .subscribe("t")
                        .threads(new SimulatedExecutor(time, () -> 0))
                        .listener(message -> ConsumeResult.SUCCESS)
                        .build();
            default -> client.pullConsumer("c").build().assign(new QueueRef("t", "g1", 0), 0);
        }

        time.advance(Duration.ofSeconds(10));

        assertThat(requests.get()).isBetween(5, 30);
    }

    @Test
    void followersAreRarelyAskedAboutASlowLeader() {
        respondWithKeepalivesAfter(2);
        Producer producer = connect().producer().build();
        AtomicInteger lookups = new AtomicInteger();
        for (SimulatedHost follower : group.hosts().subList(1, 3)) {
            follower.registerUnaryMethod(ClusterGrpc.getDescribeClusterMethod(), request -> {
                lookups.incrementAndGet();
                return DescribeClusterResponse.getDefaultInstance();
            });
        }

        for (int i = 0; i < 5; i++) {
            time.await(sendToQueues(producer, 1));
        }

        assertThat(lookups.get()).isBetween(10, 30);
    }

    @Test
    void leaderThatStoresBatchesIsKeptAlthoughLookupsTimeOut() {
        Producer producer = connect().producer().build();
        group.hosts()
                .forEach(host ->
                        host.registerMethod(ClusterGrpc.getDescribeClusterMethod(), responses -> request -> {}));
        for (SimulatedHost follower : group.hosts().subList(1, 3)) {
            follower.registerMethod(SERVER_SIDE_PRODUCE_METHOD, responses -> request -> requests.incrementAndGet());
        }

        for (int i = 0; i < 30; i++) {
            time.await(sendToQueues(producer, 1));
            time.advance(Duration.ofMillis(200));
        }

        assertThat(requests).hasValue(0);
    }

    @Test
    void producerLeavesAReplacedLeaderThatStillSendsKeepalives() {
        respondWithKeepalivesAfter(20);
        CompletableFuture<Void> sent = sendToQueues(connect().producer().build(), 1);
        time.advance(Duration.ofSeconds(10));

        group.setLeader(2);

        assertWithin(Duration.ofSeconds(1), sent::isDone);
        assertThat(sent).isCompleted();
    }

    @ParameterizedTest
    @ValueSource(ints = {100, 700, 1_100, 1_700, 4_100})
    void clientWithOnlyALongPollLeavesAFrozenLeaderWithinFiveSeconds(int freezeAfterMillis) {
        Producer producer = connect().producer().build();
        var received = receive(connect().simpleConsumer("c").subscribe("t").build());
        time.advance(Duration.ofMillis(freezeAfterMillis));

        leader.freeze();
        CompletableFuture<Void> sent = sendToQueues(producer, 1);
        time.advance(Duration.ofSeconds(1));
        group.setLeader(2);
        time.advance(Duration.ofSeconds(1));

        assertThat(sent).isCompleted();
        assertWithin(Duration.ofSeconds(3), received::isDone);
        assertThat(received.join()).hasSize(1);
    }

    @Test
    void firstLookupWaitsForASlowConnection() {
        time.await(sendToQueues(connect().producer().build(), 1));
        leader.freeze();
        var received =
                receive(newClient("g1-1").simpleConsumer("c").subscribe("t").build());

        time.advance(Duration.ofSeconds(10));
        leader.thaw();

        assertThat(time.await(received)).hasSize(1);
    }

    @Test
    void firstLookupFailsAfterOneRequestTimeoutIfTheConnectionIsRefused() {
        leader.kill();
        var received =
                receive(newClient("g1-1").simpleConsumer("c").subscribe("t").build());

        assertWithin(Duration.ofMillis(3_100), received::isDone);
        assertThatThrownBy(received::join).hasMessageContaining("looking up topic t");
    }

    /** Returns a client that knows the leader. */
    private ArgosyClient connect() {
        ArgosyClient client = connect("g1-1", 8);
        time.advance(Duration.ofSeconds(1));
        return client;
    }

    private void respondWithKeepalivesAfter(int seconds) {
        leader.registerMethod(SERVER_SIDE_PRODUCE_METHOD, responses -> request -> {
            requests.incrementAndGet();
            for (int millis = 200; millis < seconds * 1_000; millis += 200) {
                leader.runAfter(millis, () -> responses.send(ProduceResponse.getDefaultInstance()));
            }
            leader.runAfter(seconds * 1_000.0, () -> responses.send(response(request, Code.OK)));
        });
    }

    private static CompletableFuture<List<ReceivedMessage>> receive(SimpleConsumer consumer) {
        return consumer.startReceive(1, Duration.ofSeconds(30)).result;
    }

    /** Sends one message to each queue. The messages are too large to share a request. */
    private static CompletableFuture<Void> sendToQueues(Producer producer, int queues) {
        return CompletableFuture.allOf(IntStream.range(0, queues)
                .mapToObj(queue -> producer.sendAsync(
                        Message.builder("t", new byte[40_000]).queueIndex(queue).build()))
                .toArray(CompletableFuture<?>[]::new));
    }

    private static ProduceResponse response(InboundProduceRequest request, Code code) {
        return ProduceResponse.newBuilder()
                .addOutcomes(ProduceOutcome.newBuilder()
                        .setCorrelation(request.correlationId())
                        .setCode(code.getNumber()))
                .build();
    }
}
