package io.argosy.cli;

import static io.argosy.cli.TestClusters.awaitCommand;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.argosy.admin.CliExitCodes;
import io.argosy.broker.Broker;
import io.argosy.broker.BrokerInternals;
import io.argosy.client.Message;
import io.argosy.proto.v1.QueueList;
import io.argosy.server.remoting.ProducerQueueList;
import io.argosy.server.remoting.RemotingSocket;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;

/** The queue lists of topics on two broker groups, through outages, restarts and operator commands. */
final class OrderedTopicsTest extends GrowingCluster {

    private static final List<String> BOTH = List.of("g1:0", "g1:1", "g2:0", "g2:1");

    private String address(String group) {
        return requireNonNull(brokers.get(group)).clientAddress().toString();
    }

    private void awaitList(String topic, List<String> expected) {
        for (String server : List.of(nameServerAddress(), address("g1"))) {
            awaitCommand()
                    .untilAsserted(() ->
                            assertThat(ProducerQueueList.from(server, topic)).isEqualTo(expected));
        }
    }

    private void awaitStoredHosts(String topic, int count) {
        var topics = BrokerInternals.stateOf(requireNonNull(brokers.get("g1"))).topics();
        awaitCommand()
                .until(() -> QueueList.parseFrom(topics.topic(topic)
                                        .orElseThrow()
                                        .queueList()
                                        .otherHosts())
                                .getOtherHostsCount()
                        == count);
    }

    @Test
    @Order(1)
    void mqadminStoresTheOrderAndALaterUpdateKeepsIt() throws Exception {
        String secret = runForJsonField("user create operator --superuser", "secret");
        for (String order : List.of("true", "false")) {
            for (Broker broker : brokers.values()) {
                try (var tool = new RemotingSocket(broker.clientAddress().port(), "operator", secret)) {
                    var topic = Map.of("topic", "orders", "readQueueNums", "2", "writeQueueNums", "2", "order", order);
                    awaitCommand()
                            .untilAsserted(
                                    () -> assertThat(tool.call(17, topic, "").remark())
                                            .isEmpty());
                    assertThat(tool.call(351, Map.of("topic", "orders"), "").bodyText())
                            .contains("\"order\":true");
                }
            }
        }
        createTopic("plain --groups 2 --queues 4");
        createTopic("remote --queues 2 --broker-group g2");
        assertThat(runForJsonField("topic describe orders", "ordered")).isEqualTo("true");
        awaitList("orders", BOTH);
        awaitList("plain", BOTH);
        awaitStoredHosts("orders", 1);

        try (var tool = new RemotingSocket(
                        requireNonNull(brokers.get("g1")).clientAddress().port(), "operator", secret);
                var nameServer = new RemotingSocket(nameServerAddress())) {
            var entry = Map.of("namespace", "ORDER_TOPIC_CONFIG", "key", "remote", "value", "g2:2");
            awaitList("remote", BOTH.subList(2, 4));
            assertThat(nameServer.call(100, entry, "").remark()).contains("topic alter --ordered");
            assertThat(tool.call(100, entry, "").remark()).isEmpty();
            assertThat(runForJsonField("topic describe remote", "ordered")).isEqualTo("true");

            var update = Map.of("topic", "remote", "readQueueNums", "2", "writeQueueNums", "2");
            assertThat(tool.call(17, update, "").remark()).isEmpty();
            assertThat(sumQueueField("remote", ""))
                    .as("an update without -o true adds no host")
                    .containsOnlyKeys("g2");
        }
    }

    @Test
    @Order(1)
    void creationAddsNoHostAfterTheFirstMessage() throws Exception {
        createTopic("used --ordered --queues 2 --broker-group g1");
        runOk("g1", "produce used -m x --partition-key a");

        assertFails(CliExitCodes.REJECTED, "topic create used --ordered --broker-group g2", "would move keys");
    }

    @Test
    @Order(1)
    void formerHostRestoresItsCopyAfterTheFirstMessage() throws Exception {
        createTopic("restored --ordered --queues 4 --groups 2");
        awaitList("restored", BOTH);
        runOk("g1", "produce restored --count 20");
        runOk("g1", "topic delete restored --broker-group g2 --yes");

        runOk("g1", "topic undelete restored --broker-group g2");

        awaitList("restored", BOTH);
    }

    @Test
    @Order(2)
    void atomicSendUsesTheQueueOfItsKeyOrFails() {
        try (var client = client("g1");
                var producer = client.producer().build()) {
            var all = producer.atomicSend();
            for (int key = 0; key < 8; key++) {
                Message message = Message.builder("orders", new byte[1])
                        .partitionKey("key-" + key)
                        .build();
                assertThat(producer.atomicSend().add(message).send().get(0).queue())
                        .isEqualTo(producer.send(message).queue());
                all.add(message);
            }
            assertThatThrownBy(all::send)
                    .hasMessageContaining("a key of a pinned or an ordered topic belongs to another");
        }
    }

    @Test
    @Order(3)
    void orderedTopicIsNeitherSpreadNorDrained() {
        assertFails(CliExitCodes.REJECTED, "topic spread remote", "--no-ordered remote");
        run("broker-group drain g2").assertErrContains("--no-ordered orders");
        awaitList("plain", BOTH.subList(0, 2));
        awaitList("orders", BOTH);
        awaitList("RMQ_SYS_TRACE_TOPIC", List.of("g1:0"));
        runOk("g1", "broker-group undrain g2");
        awaitList("RMQ_SYS_TRACE_TOPIC", List.of("g1:0", "g2:0"));
        awaitList("plain", BOTH);
    }

    @Test
    @Order(4)
    void listOutlastsAnOutageAndTheRestartOfAllOtherServers() throws Exception {
        kill("g2", "g1");
        awaitList("plain", BOTH.subList(0, 2));
        awaitList("orders", BOTH);

        requireNonNull(brokers.remove("g1")).close();
        restartNameServer();
        start(1);
        awaitAllLeaders();
        assertThat(ProducerQueueList.from(nameServerAddress(), "orders")).isEqualTo(BOTH);
        assertThat(ProducerQueueList.from(address("g1"), "orders")).isEqualTo(BOTH);
        try (var client = client("g1")) {
            assertThat(client.queues("orders")).hasSize(4);
        }
        try (var producer = new RemotingSocket(address("g1"))) {
            assertThat(producer.call(10, RemotingSocket.sendRequestFields("remote"), "x")
                            .remark())
                    .contains("broker group g2, which is unavailable");
        }
    }

    @Test
    @Order(5)
    void operatorCanGiveUpTheOrderDuringTheOutage() throws Exception {
        runOk("g1", "topic alter orders --no-ordered").assertErrContains("will move to other queues");
        awaitList("orders", BOTH.subList(0, 2));
        awaitStoredHosts("orders", 0);
    }

    @Test
    @Order(6)
    void hostThatDeletesTheTopicLeavesTheList() throws Exception {
        start(2);
        awaitAllLeaders();
        runForJson("topic alter orders --ordered");
        awaitStoredHosts("orders", 1);
        runForJson("topic delete orders --broker-group g2 --yes");
        awaitStoredHosts("orders", 0);
        awaitList("orders", BOTH.subList(0, 2));
    }

    @Test
    @Order(7)
    void replacedHostStaysInTheListAndCanCreateItsQueuesAgain() throws Exception {
        createTopic("ledger --ordered --queues 4 --groups 2");
        awaitList("ledger", BOTH);
        awaitStoredHosts("ledger", 1);
        runOk("g1", "produce ledger --count 20");
        kill("g2", "g1");
        runOk("g1", "broker-group forget g2 --yes");

        replace("g2");

        assertThat(ProducerQueueList.from(nameServerAddress(), "ledger")).isEqualTo(BOTH);
        assertThat(ProducerQueueList.from(address("g1"), "ledger")).isEqualTo(BOTH);
        assertFails(CliExitCodes.REJECTED, "topic create ledger --ordered --broker-group g2", "pass --queues 2");
        assertFails(CliExitCodes.REJECTED, "topic spread ledger --yes", "topic create --ordered --broker-group");
        createTopic("ledger --ordered --queues 2 --broker-group g2");
        awaitList("ledger", BOTH);
        assertThat(sumQueueField("ledger", "")).containsOnlyKeys("g1", "g2");
    }
}
