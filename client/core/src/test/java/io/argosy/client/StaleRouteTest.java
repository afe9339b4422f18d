package io.argosy.client;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.argosy.client.internal.ClientEnvironment;
import io.argosy.client.sim.SimulatedCluster;
import io.argosy.client.sim.SimulatedExecutor;
import io.argosy.client.sim.SimulatedGroup;
import io.argosy.client.sim.SimulatedNetwork;
import io.argosy.client.sim.StoredLog.StoredMessage;
import io.argosy.client.sim.VirtualTime;
import io.argosy.proto.v2.Code;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A topic is deleted in one broker group and created in another, while the client has the old route. */
final class StaleRouteTest {

    private static final Duration NAME_SERVER_LAG = Duration.ofMillis(500);

    private final VirtualTime time = new VirtualTime();
    private final Random random = new Random(1);
    private final SimulatedNetwork network = new SimulatedNetwork(time, random);
    private final SimulatedCluster cluster = new SimulatedCluster(network);
    private final SimulatedGroup oldGroup = cluster.createBrokerGroup("g1", 1);
    private final SimulatedGroup newGroup = cluster.createBrokerGroup("g2", 1);
    private ArgosyClient client;
    private Producer producer;

    enum SendPath {
        NORMAL,
        PARTITION_KEY,
        ORDERED,
        ORDERED_IN_BATCHES,
        DELAYED,
        DELAYED_IN_BATCHES,
        TRANSACTION,
        TRANSACTION_IN_BATCHES,
        ATOMIC
    }

    @BeforeEach
    void createTopicOnOldGroup() {
        cluster.createTopic("t", 4);
        cluster.remove(newGroup);
        client = newClient();
        producer = client.producer().build();
    }

    /** Lets the brokers support the send path, and connects a producer that knows this. */
    private void connectProducer(SendPath path) {
        if (path.name().endsWith("IN_BATCHES")) {
            for (SimulatedGroup group : List.of(oldGroup, newGroup)) {
                group.enableBatchVersion2();
                group.sendLog().setFifoQueueCount(4);
            }
            client = newClient();
            producer = client.producer().build();
        }
    }

    private ArgosyClient newClient() {
        ArgosyClient fresh = SimulatedClients.builder("g1-1", new ClientEnvironment(time, network, random))
                .build();
        time.await(fresh.link().route("t", Duration.ofSeconds(5)));
        time.advance(Duration.ofSeconds(1));
        return fresh;
    }

    @AfterEach
    void assertNoTaskThrew() {
        assertThat(time.taskFailures()).isEmpty();
    }

    private void moveTopic() {
        oldGroup.deleteTopics();
        time.schedule(NAME_SERVER_LAG.toNanos(), () -> {
            cluster.remove(oldGroup);
            cluster.add(newGroup);
        });
    }

    private CompletableFuture<SendReceipt> send(SendPath path, int number) {
        Message.Builder message = Message.builder("t", String.valueOf(number).getBytes(UTF_8));
        return switch (path) {
            case NORMAL -> producer.sendAsync(message.build());
            case PARTITION_KEY -> producer.sendAsync(message.partitionKey("k").build());
            case ORDERED, ORDERED_IN_BATCHES ->
                producer.sendAsync(message.messageGroup("k").build());
            case DELAYED, DELAYED_IN_BATCHES ->
                producer.sendAsync(message.deliverAfter(Duration.ofHours(1)).build());
            case TRANSACTION, TRANSACTION_IN_BATCHES ->
                producer.sendInTransactionAsync(message.build()).thenApply(Transaction::receipt);
            case ATOMIC ->
                producer.atomicSend().add(message.build()).sendAsync().thenApply(all -> all.get(0));
        };
    }

    @ParameterizedTest
    @EnumSource(SendPath.class)
    void sendsAreReroutedWhenTheTopicMoves(SendPath path) {
        connectProducer(path);
        assertThat(time.await(send(path, 0)).queue().group()).isEqualTo("g1");

        moveTopic();
        List<CompletableFuture<SendReceipt>> sends = new ArrayList<>();
        for (int i = 1; i <= 5; i++) {
            sends.add(send(path, i));
            time.advance(Duration.ofMillis(20));
        }
        time.advance(Duration.ofSeconds(3));

        assertThat(sends)
                .allSatisfy(send -> assertThat(send)
                        .isCompletedWithValueMatching(
                                receipt -> receipt.queue().group().equals("g2")));
    }

    @ParameterizedTest
    @EnumSource(names = {"PARTITION_KEY", "ORDERED", "ORDERED_IN_BATCHES"})
    void reroutedSendsStayInOrderDespiteAConcurrentRouteRefresh(SendPath path) {
        connectProducer(path);
        time.await(send(path, 0));

        moveTopic();
        time.schedule(NAME_SERVER_LAG.toNanos() + 1, () -> client.link().refreshRoute("t"));
        List<CompletableFuture<SendReceipt>> sends = new ArrayList<>();
        for (int i = 0; i < 300; i++) {
            sends.add(send(path, i));
            time.advance(Duration.ofMillis(5));
        }
        time.advance(Duration.ofSeconds(5));

        List<Integer> confirmed = new ArrayList<>();
        for (int i = 0; i < sends.size(); i++) {
            assertThat(sends.get(i)).isDone();
            if (!sends.get(i).isCompletedExceptionally()) {
                confirmed.add(i);
            }
        }
        List<String> stored = path == SendPath.PARTITION_KEY
                ? newGroup
                        .log()
                        .queueMessages("t", sends.get(299).join().queue().queueId())
                        .stream()
                        .map(StoredMessage::body)
                        .toList()
                : newGroup.sendLog().storedMessages().stream()
                        .map(message -> message.getBody().toStringUtf8())
                        .toList();
        assertThat(stored).map(Integer::valueOf).isEqualTo(confirmed);
        assertThat(confirmed).hasSizeGreaterThanOrEqualTo(path == SendPath.PARTITION_KEY ? 150 : 300);
    }

    @ParameterizedTest
    @EnumSource(SendPath.class)
    void possiblyStoredSendIsNotRerouted(SendPath path) {
        connectProducer(path);
        time.await(send(path, 0));
        cluster.remove(oldGroup);
        cluster.add(newGroup);

        oldGroup.answerSendsWith(Code.PROXY_TIMEOUT, Code.TOPIC_NOT_FOUND);

        assertThatThrownBy(() -> time.await(send(path, 1))).hasCauseInstanceOf(ArgosyException.UnknownOutcome.class);
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void sendsFailIfNoBrokerGroupHostsTheTopic(boolean nameServersKnow) {
        oldGroup.deleteTopics();
        if (nameServersKnow) {
            cluster.deleteTopic("t");
        }
        for (SendPath path : List.of(SendPath.NORMAL, SendPath.ORDERED, SendPath.ATOMIC)) {
            CompletableFuture<SendReceipt> send = send(path, 1);
            time.advance(nameServersKnow ? Duration.ofMillis(200) : Duration.ofSeconds(4));

            assertThatThrownBy(() -> send.getNow(null))
                    .hasCauseInstanceOf(ArgosyException.Refused.class)
                    .hasMessageContaining("TOPIC_NOT_FOUND");
        }
    }

    @ParameterizedTest
    @EnumSource(names = {"PARTITION_KEY", "ORDERED", "ORDERED_IN_BATCHES"})
    void sendThatExpiresBehindARejectedOneNamesTheRejection(SendPath path) {
        connectProducer(path);
        producer = client.producer().deliveryTimeout(Duration.ofMillis(3200)).build();
        time.await(send(path, 0));
        oldGroup.deleteTopics();

        List<CompletableFuture<SendReceipt>> sends = new ArrayList<>();
        for (int i = 0; i < 20; i++) {
            sends.add(send(path, i));
            time.advance(Duration.ofMillis(20));
        }
        time.advance(Duration.ofSeconds(6));

        assertThat(sends)
                .allSatisfy(
                        send -> assertThatThrownBy(() -> send.getNow(null)).hasMessageContaining("TOPIC_NOT_FOUND"));
    }

    @Test
    void consumersAreReroutedWhenTheTopicMoves() {
        List<QueueRef> pushed = new ArrayList<>();
        client.pushConsumer("push")
                .subscribe("t")
                .threads(SimulatedExecutor.serial(time, 1))
                .listener(message -> {
                    pushed.add(message.queue());
                    return ConsumeResult.SUCCESS;
                })
                .build();
        CompletableFuture<List<ReceivedMessage>> received = newClient()
                .simpleConsumer("simple")
                .subscribe("t")
                .awaitDuration(Duration.ofSeconds(10))
                .build()
                .startReceive(1, Duration.ofSeconds(30))
                .result;

        moveTopic();
        time.advance(NAME_SERVER_LAG);
        time.await(newClient().producer().build().sendAsync(Message.of("t", new byte[1])));
        time.advance(Duration.ofSeconds(1));

        assertThat(pushed).extracting(QueueRef::group).containsExactly("g2");
        assertThat(received).isCompletedWithValueMatching(messages -> messages.size() == 1);
    }
}
