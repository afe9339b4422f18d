package io.argosy.cli.migrate.source;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.argosy.cli.migrate.source.QueueRead.Gap;
import io.argosy.server.remoting.StoredRemotingMessage;
import io.argosy.wire.testing.FreePort;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class SourceBrokerTest {

    private static final SourceQueue QUEUE = new SourceQueue("orders", 0);

    private final FakeRocketMq rocketMq = new FakeRocketMq();
    private final SourceCluster source = RocketMqCluster.open(rocketMq.access());
    private final SourceBroker broker = source.brokers().firstEntry().getValue();

    SourceBrokerTest() throws IOException {}

    @AfterEach
    void stop() throws IOException {
        source.close();
        rocketMq.close();
    }

    private void fill(int count, boolean sealed) {
        for (int i = 0; i < count; i++) {
            rocketMq.append(QUEUE, message -> message);
        }
        if (sealed) {
            rocketMq.putTopic(SourceTopic.of("orders", 1).sealed());
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void readReturnsConsecutiveMessagesBeyondTheLimitOfOnePull(boolean sealed) {
        fill(1000, sealed);

        QueueRead read = broker.read(QUEUE, 7, 900);

        assertThat(read.messages())
                .extracting(StoredRemotingMessage::queueOffset)
                .isEqualTo(LongStream.range(7, 907).boxed().toList());
        assertThat(read.gap()).isEmpty();
        assertThat(read.end()).isEqualTo(1000);
    }

    @Test
    void readOfLargeMessagesIsLimitedBySize() {
        for (int i = 0; i < 400; i++) {
            rocketMq.append(QUEUE, message -> message.body(new byte[50_000]));
        }

        assertThat(broker.read(QUEUE, 0, 400).messages()).hasSizeBetween(32, 200);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void eachKindOfGapEndsTheReadAtItsOffset(boolean sealed) {
        fill(100, sealed);
        rocketMq.deleteBefore(QUEUE, 10);
        rocketMq.corrupt(QUEUE, 50);
        rocketMq.redirect(QUEUE, 60, 3);
        rocketMq.redirect(QUEUE, 70, 5000);

        assertGap(2, 0, Gap.Kind.DELETED, 10, "retention");
        assertGap(10, 40, Gap.Kind.DAMAGED, 51, "checksum");
        assertGap(51, 9, Gap.Kind.DAMAGED, 61, "leads to offset 3 of queue 0 of topic 'orders'");
        assertGap(61, 9, Gap.Kind.MISSING, 71, "no record");
        assertThat(broker.read(QUEUE, 71, 100).messages()).hasSize(29);
    }

    private void assertGap(long offset, int messages, Gap.Kind kind, long nextOffset, String detail) {
        QueueRead read = broker.read(QUEUE, offset, 100);
        assertThat(read.messages()).hasSize(messages);
        assertThat(read.gap()).hasValueSatisfying(gap -> {
            assertThat(gap.kind()).isEqualTo(kind);
            assertThat(gap.offset()).isEqualTo(offset + messages);
            assertThat(gap.nextOffset()).isEqualTo(nextOffset);
            assertThat(gap.detail()).contains(detail);
            assertThat(gap.raw().isEmpty()).isEqualTo(kind != Gap.Kind.DAMAGED);
        });
    }

    @Test
    void offsetsOutsideTheQueueAreNeverPulled() {
        fill(10, false);
        rocketMq.deleteBefore(QUEUE, 5);

        for (long offset : List.of(0L, 10L, 11L)) {
            assertThat(broker.read(QUEUE, offset, 10).messages()).isEmpty();
        }

        assertThat(rocketMq.requests()).noneMatch(request -> request.code() == 11);
    }

    @Test
    void deniedPullIsAnErrorAndIsNotReplacedByOtherRequests() {
        fill(1, false);
        rocketMq.respond(
                11,
                1,
                "org.apache.rocketmq.acl.common.AclException: No default permission for topic:orders, "
                        + "org.apache.rocketmq.acl.plain.PlainPermissionManager.checkPerm(PlainPermissionManager.java:605)",
                "");

        assertThatThrownBy(() -> broker.read(QUEUE, 0, 1))
                .isInstanceOfSatisfying(
                        SourceException.class, e -> assertThat(e.reason()).isEqualTo(SourceException.Reason.PERMISSION))
                .hasMessageStartingWith(
                        "cannot read queue 0 of topic 'orders' on RocketMQ broker 'broker-a': No default"
                                + " permission for topic:orders. Pass the --from-access-key");
        assertThat(rocketMq.requests()).noneMatch(request -> request.code() == 33);
    }

    @Test
    void restartAndChangeOfTheMasterRaiseTheEpoch() throws IOException {
        fill(3, false);
        assertThat(broker.bounds(QUEUE).end()).isEqualTo(3);
        long first = broker.masterEpoch();
        assertThat(broker.bounds(QUEUE).end()).isEqualTo(3);
        assertThat(broker.masterEpoch()).isEqualTo(first);

        rocketMq.disconnect();
        assertThat(broker.bounds(QUEUE).end()).isEqualTo(3);
        assertThat(broker.masterEpoch()).isEqualTo(first + 1);

        // The old master still responds.
        try (FakeRocketMq successor = new FakeRocketMq()) {
            rocketMq.register("broker-a", successor);
            await().until(() -> broker.bounds(QUEUE).end() == 0);
            assertThat(broker.masterEpoch()).isEqualTo(first + 2);
        }
    }

    @Test
    void unreachableMasterIsNamedWithTheQueue() throws IOException {
        try (FakeRocketMq stopped = new FakeRocketMq()) {
            rocketMq.register("broker-b", stopped);
        }
        try (var impatient = RocketMqCluster.open(TestAccess.of(rocketMq.address(), Duration.ofMillis(50)))) {
            assertThatThrownBy(() -> impatient.brokers().lastEntry().getValue().bounds(QUEUE))
                    .hasMessageContainingAll("queue 0 of topic 'orders'", "'broker-b'", "mqadmin clusterList");
        }
    }

    @Test
    void nameServerThatIsDownIsSkipped() {
        String down = "127.0.0.1:" + FreePort.address().getPort();
        SourceAccess both = new SourceAccess(
                List.of(down, rocketMq.address()), Optional.empty(), Optional.empty(), Optional.empty(), Duration.ZERO);

        try (var cluster = RocketMqCluster.open(both)) {
            assertThat(cluster.brokers()).containsOnlyKeys("broker-a");
        }
        assertThatThrownBy(() -> RocketMqCluster.open(TestAccess.of(down, SourceAccess.DEFAULT_PATIENCE))
                        .close())
                .hasMessageContainingAll(down, "--from");
    }

    @Test
    void knownBrokerIsFoundWithoutTheNameServers() {
        int requestCount = rocketMq.requests().size();

        assertThat(source.findBroker("broker-a")).containsSame(broker);
        assertThat(rocketMq.requests()).hasSize(requestCount);

        rocketMq.register("broker-b", rocketMq);
        assertThat(source.findBroker("broker-b")).isPresent();
        assertThat(source.findBroker("broker-c")).isEmpty();
    }

    @Test
    void waitingPopIsFoundOnlyWhereRocketMqServesPop() {
        List<SourceQueue> queues = List.of(QUEUE);
        rocketMq.respond(SourceRequest.COUNT_WAITING_POPS, Map.of("pollingNum", "1"));
        assertThat(broker.hasWaitingPop("billing", queues)).isFalse();

        rocketMq.set("popPollingSize", "1024");
        assertThat(broker.hasWaitingPop("billing", queues)).isTrue();

        for (String remark : List.of(
                "the topic[orders] peeking message is forbidden", "subscription group no permission, billing")) {
            rocketMq.respond(SourceRequest.COUNT_WAITING_POPS, 16, remark, "");
            assertThat(broker.hasWaitingPop("billing", queues)).isFalse();
        }
    }

    @Test
    void brokerThatTheRouteOmitsStillCountsForItsTopics() {
        fill(1, false);

        assertThat(source.producerOrder("orders")).containsExactly("broker-a");
        assertThat(source.producerOrder("absent")).isEmpty();
    }

    /** The route also shows brokerPermission and 'mqadmin wipeWritePerm', which the topic's settings do not. */
    @Test
    void topicIsRejectedIfItsProducersOmitOnlySomeOfItsBrokers() throws IOException {
        try (var second = new FakeRocketMq()) {
            rocketMq.register("broker-b", second);

            route(/* permissionOfA= */ 4, /* queuesOfA= */ 2, /* permissionOfB= */ 6, "");
            assertThatThrownBy(() -> source.producerOrder("orders"))
                    .hasMessageContainingAll("omit the read-only broker-a", "brokerPermission", "addWritePerm");

            route(/* permissionOfA= */ 4, /* queuesOfA= */ 2, /* permissionOfB= */ 4, "");
            assertThat(source.producerOrder("orders")).as("all are read-only").containsExactly("broker-a", "broker-b");
            route(/* permissionOfA= */ 4, /* queuesOfA= */ 0, /* permissionOfB= */ 6, "");
            assertThat(source.producerOrder("orders")).as("one is sealed").containsExactly("broker-a", "broker-b");
            route(/* permissionOfA= */ 4, /* queuesOfA= */ 2, /* permissionOfB= */ 6, "broker-b:2;broker-a:2");
            assertThat(source.producerOrder("orders")).as("fixed list").containsExactly("broker-b", "broker-a");
        }
    }

    private void route(int permissionOfA, int queuesOfA, int permissionOfB, String order) {
        String route = String.format(Locale.ROOT, """
                {"orderTopicConf":"%s","queueDatas":[{"brokerName":"broker-a","perm":%d,"writeQueueNums":%d},
                {"brokerName":"broker-b","perm":%d,"writeQueueNums":2}]}""", order, permissionOfA, queuesOfA, permissionOfB);
        rocketMq.respond(105, 0, "", route);
    }

    @Test
    void storedSettingsOfATopicAreReadBackUnchanged() {
        SourceTopic topic = new SourceTopic(
                "a|b", SourceTopic.Kind.STATIC, 4, 8, 7, "MULTI_TAG", 2, true, Map.of("message.type", "F\"IFO"));

        assertThat(SourceTopic.decode(topic.encode())).isEqualTo(topic);
    }

    /** Consumers never read the additional write queues, so their messages have no consumer offsets. */
    @Test
    void moreWriteQueuesThanReadQueuesAreAnObstacle() {
        SourceTopic topic = new SourceTopic("t", SourceTopic.Kind.USER, 4, 8, 6, "SINGLE_TAG", 0, false, Map.of());

        assertThat(topic.obstacle().orElseThrow()).contains("4 read queues and 8 write queues");
        assertThat(SourceTopic.of("t", 4).sealed().obstacle()).isEmpty();
    }
}
