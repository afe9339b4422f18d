package io.argosy.cli;

import static io.argosy.cli.TestClusters.awaitCommand;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.argosy.server.config.HostPort;
import io.argosy.server.remoting.ProducerQueueList;
import io.argosy.server.remoting.RemotingSocket;
import io.argosy.server.remoting.RemotingSocket.ReceivedFrame;
import io.argosy.server.remoting.RequestCode;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;

/** The routes of topics that do not exist, and of the names of the cluster and its two broker groups. */
final class RemotingRoutesTest extends GrowingCluster {

    private static final String PLACEHOLDER = "TBW102";
    private static final int NO_TOPIC = 17;

    private String secret = "";

    @Test
    @Order(1)
    void operatorIsToldThatATopicIsMissingAndCreatesIt() throws IOException {
        secret = runForJsonField("user create operator --superuser", "secret");
        try (RemotingSocket admin = connectOperator()) {
            for (String topic : List.of("configs", "positions", "statuses")) {
                assertThat(route(admin, topic).code()).isEqualTo(NO_TOPIC);
                var create = Map.of("topic", topic, "readQueueNums", "1", "writeQueueNums", "1", "perm", "6");
                assertThat(admin.call(RequestCode.CREATE_TOPIC.number(), create, "")
                                .code())
                        .isZero();

                assertThat(queuesIn(route(admin, topic))).containsExactly("g1:0");
                var progress = Map.of("consumerGroup", "workers", "topic", topic);
                assertThat(admin.call(RequestCode.GET_GROUP_OFFSETS.number(), progress, "")
                                .bodyText())
                        .as("before the first read")
                        .contains("\"consumerOffset\":0");
            }
        }
    }

    @Test
    @Order(2)
    void operatorsProducerAndConsumerGetTheQueuesThatTheTopicWillHave() throws IOException {
        for (String topic : List.of(topicFor("g1"), topicFor("g2"))) {
            List<String> expected = ProducerQueueList.from(nameServerAddress(), topic);
            try (RemotingSocket client = connectOperator()) {
                assertThat(route(client, topic).code()).isEqualTo(NO_TOPIC);

                ReceivedFrame fallback = route(client, PLACEHOLDER);
                assertThat(queuesIn(fallback)).isEqualTo(expected).hasSize(8);
                assertThat(fallback.bodyText())
                        .as("or the client keeps only four")
                        .contains("orderTopicConf");
                assertThat(brokersIn(fallback)).containsExactlyInAnyOrder("g1", "g2");
                assertThat(queuesIn(route(client, topic))).as("for a consumer").isEqualTo(expected);
            }
        }
    }

    @Test
    @Order(3)
    void concurrentFirstSendsDoNotShareTheFallbackToOneBrokerGroup() throws IOException {
        String first = topicFor("g1");
        String second = topicFor("g2");
        try (RemotingSocket producer = connectOperator()) {
            assertThat(route(producer, first).code()).isEqualTo(NO_TOPIC);

            assertThat(queuesIn(route(producer, second))).contains("g2:7");
            assertThat(queuesIn(route(producer, PLACEHOLDER))).contains("g1:7");
        }
    }

    @Test
    @Order(4)
    void otherClientsGetTheRouteAtOnce() throws IOException {
        String shopSecret = runForJsonField("user create shop", "secret");
        try (RemotingSocket application = new RemotingSocket(port(), "shop", shopSecret);
                RemotingSocket pullConsumer = connectOperator()) {
            assertThat(queuesIn(route(application, "later"))).hasSize(8);
            assertThat(queuesIn(route(application, PLACEHOLDER))).isEmpty();
            assertThat(pullConsumer
                            .call(RequestCode.GET_ROUTE.number(), Map.of("topic", "later", "ReqT", "0"), "")
                            .code())
                    .isZero();
            for (String internal : List.of("%RETRY%billing", "%DLQ%billing", "argosy_REPLY_TOPIC")) {
                assertThat(route(pullConsumer, internal).code()).as(internal).isZero();
            }
        }
    }

    @Test
    @Order(5)
    void namesOfTheClusterAndItsBrokerGroupsListTheirBrokersUntilASendCreatesOneTopic() throws IOException {
        var expected = Map.of("argosy", List.of("g1", "g2"), "g1", List.of("g1"), "g2", List.of("g2"));
        try (RemotingSocket nameServer = new RemotingSocket(nameServerAddress());
                RemotingSocket admin = connectOperator()) {
            for (String name : expected.keySet()) {
                assertThat(brokersIn(route(admin, name))).containsExactlyInAnyOrderElementsOf(expected.get(name));
                ReceivedFrame route = route(nameServer, name);
                assertThat(brokersIn(route)).containsExactlyInAnyOrderElementsOf(expected.get(name));
                assertThat(queuesIn(route)).hasSize(8);

                String host = queuesIn(route).get(0).substring(0, 2);
                try (var producer = new RemotingSocket(requireNonNull(
                        ProducerQueueList.addressesOf(route.bodyText()).get(host)))) {
                    ReceivedFrame sent =
                            producer.call(RemotingSocket.SEND_CODE, RemotingSocket.sendRequestFields(name), "x");
                    assertThat(sent.code()).as(sent.remark()).isZero();
                }
                awaitCommand()
                        .untilAsserted(() ->
                                assertThat(brokersIn(route(nameServer, name))).containsExactly(host));
            }
        }
    }

    @Test
    @Order(6)
    void toolsSeeTheDelayLevelsAndLearnHowToChangeThem() throws IOException {
        try (RemotingSocket admin = connectOperator()) {
            assertThat(admin.call(RequestCode.GET_BROKER_CONFIG.number(), Map.of(), "")
                            .bodyText())
                    .contains("messageDelayLevel=1s 5s 10s");
            assertThat(admin.call(25, Map.of(), "messageDelayLevel=1s").remark())
                    .contains("argosy cluster delay-levels");
        }
    }

    @Test
    @Order(7)
    void clientThatHasShownAConsumerGetsFurtherRoutesAtOnce() throws IOException {
        try (RemotingSocket askedAgain = connectOperator();
                RemotingSocket registered = connectOperator()) {
            assertThat(route(askedAgain, "awaited").code()).isEqualTo(NO_TOPIC);
            assertThat(queuesIn(route(askedAgain, "awaited"))).hasSize(8);
            subscribeForBroadcast(registered, "configs", 1);

            assertThat(queuesIn(route(askedAgain, "also-awaited"))).hasSize(8);
            assertThat(queuesIn(route(registered, "awaited"))).hasSize(8);
        }
    }

    @Test
    @Order(8)
    void clusteringConsumerIsToldToRebalanceOnceItHasTheRoute() throws IOException {
        try (RemotingSocket consumer = connectOperator()) {
            assertThat(route(consumer, "awaited").code()).isEqualTo(NO_TOPIC);
            route(consumer, "%RETRY%billing");
            route(consumer, "awaited");

            assertThat(consumer.awaitServerRequest().fields()).containsEntry("consumerGroup", "billing");
        }
    }

    /** A client asks that early if its other topic has a route, which starts its rebalance. */
    @Test
    @Order(9)
    void broadcastConsumerThatAsksBeforeItsFirstHeartbeatStartsAtTheFirstMessage() throws IOException {
        String topic = topicFor("g1");
        var queue = Map.of("topic", topic, "queueId", "0");
        long stored;
        try (RemotingSocket admin = connectOperator()) {
            admin.call(RemotingSocket.SEND_CODE, RemotingSocket.sendRequestFields(topic, "queueId", "0"), "x");
            assertThat(admin.call(RequestCode.GET_MAX_OFFSET.number(), queue, "")
                            .field("offset"))
                    .as("without a consumer")
                    .isEqualTo("1");
            stored = Long.parseLong(admin.call(RequestCode.GET_OLDEST_STORE_TIME.number(), queue, "")
                    .field("timestamp"));
        }
        try (RemotingSocket early = connectOperator();
                RemotingSocket late = connectOperator()) {
            early.send(RequestCode.GET_MAX_OFFSET.number(), queue, ByteString.EMPTY);
            early.send(RemotingSocket.HEARTBEAT_CODE, Map.of(), broadcastHeartbeat(topic, stored));
            ReceivedFrame response = early.nextFrame();
            while (!response.fields().containsKey("offset")) {
                response = early.nextFrame();
            }
            subscribeForBroadcast(late, topic, stored + 1);

            assertThat(response.field("offset")).isEqualTo("0");
            assertThat(late.call(RequestCode.GET_MAX_OFFSET.number(), queue, "").field("offset"))
                    .isEqualTo("1");
        }
    }

    private static void subscribeForBroadcast(RemotingSocket client, String topic, long millis) throws IOException {
        ReceivedFrame response =
                client.call(RemotingSocket.HEARTBEAT_CODE, Map.of(), broadcastHeartbeat(topic, millis));
        assertThat(response.code()).as(response.remark()).isZero();
    }

    private static ByteString broadcastHeartbeat(String topic, long subscriptionMillis) {
        return ByteString.copyFromUtf8("""
                {"clientID": "cache-%s", "consumerDataSet": [{"groupName": "caches", "messageModel": "BROADCASTING",
                  "consumeType": "CONSUME_PASSIVELY", "consumeFromWhere": "CONSUME_FROM_LAST_OFFSET",
                  "subscriptionDataSet": [{"topic": "%s", "subString": "*", "subVersion": %s}]}]}
                """.formatted(subscriptionMillis, topic, subscriptionMillis));
    }

    /** Returns a missing topic that a send would create in the broker group. */
    private String topicFor(String brokerGroup) throws IOException {
        for (int i = 0; ; i++) {
            if (ProducerQueueList.from(nameServerAddress(), "new-" + i).get(0).startsWith(brokerGroup)) {
                return "new-" + i;
            }
        }
    }

    private int port() {
        return HostPort.parse(requireNonNull(brokers.get("g1")).clientAddress().toString())
                .port();
    }

    private RemotingSocket connectOperator() throws IOException {
        return new RemotingSocket(port(), "operator", secret);
    }

    private static ReceivedFrame route(RemotingSocket client, String topic) throws IOException {
        return client.call(RequestCode.GET_ROUTE.number(), Map.of("topic", topic), "");
    }

    private static List<String> queuesIn(ReceivedFrame route) {
        assertThat(route.code()).as(route.remark()).isZero();
        return ProducerQueueList.of(route.bodyText());
    }

    private static Set<String> brokersIn(ReceivedFrame route) {
        assertThat(route.code()).as(route.remark()).isZero();
        return ProducerQueueList.addressesOf(route.bodyText()).keySet();
    }
}
