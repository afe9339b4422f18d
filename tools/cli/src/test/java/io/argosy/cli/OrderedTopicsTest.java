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
import java.io.IOException;
import java.nio.file.Files;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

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

    @ParameterizedTest
    @Order(1)
    @CsvSource({"used, --partition-key a", "delayed, --after 1h"})
    void creationAddsNoHostAfterTheFirstMessage(String topic, String option) throws Exception {
        createTopic(topic + " --ordered --queues 2 --broker-group g1");
        runOk("g1", "produce " + topic + " -m x " + option);

        assertFails(CliExitCodes.REJECTED, "topic create " + topic + " --ordered --broker-group g2", "would move keys");
    }

    @Test
    @Order(1)
    void undeletionAddsNoHostToANewerTopic() throws Exception {
        createTopic("reused --ordered --queues 2 --broker-group g2");
        runOk("g1", "topic delete reused --yes");
        createTopic("reused --ordered --queues 2 --broker-group g1");
        awaitList("reused", BOTH.subList(0, 2));
        runOk("g1", "produce reused -m x");

        assertFails(CliExitCodes.REJECTED, "topic undelete reused --broker-group g2", "would move keys");

        runOk("g1", "topic undelete reused --broker-group g2 --as reused-old");
    }

    @Test
    @Order(1)
    void hostThatHasLeftTheListReturnsOnlyWithoutTheOrder() throws Exception {
        createUsedTopic("restored");
        runOk("g1", "topic delete restored --broker-group g2 --yes");
        awaitStoredHosts("restored", 0);

        awaitCommand()
                .untilAsserted(() -> assertFails(
                        CliExitCodes.REJECTED, "topic undelete restored --broker-group g2", "--no-ordered restored"));

        runOk("g1", "topic alter restored --no-ordered --yes");
        runOk("g1", "topic undelete restored --broker-group g2");
        awaitList("restored", BOTH);
    }

    @Test
    @Order(1)
    void restoredTopicKeepsTheQueuesOfAHostThatIsRestoredLater() throws Exception {
        createUsedTopic("halves");
        runOk("g1", "topic delete halves --yes");

        runOk("g1", "topic undelete halves --broker-group g1");

        awaitList("halves", BOTH);
        runOk("g1", "topic undelete halves --broker-group g2");
        assertThat(sumQueueField("halves", "")).containsOnlyKeys("g1", "g2");
    }

    @Test
    @Order(1)
    void fileGivesUpTheOrderAndSpreadsTheTopic() throws Exception {
        createTopic("freed --ordered --queues 2 --broker-group g1");
        runOk("g1", "produce freed -m x");
        String rejected = apply("freed: {groups: 2, queues: 4}");
        assertFails(CliExitCodes.REJECTED, rejected + " --dry-run", "would move keys");
        assertFails(CliExitCodes.REJECTED, rejected + " --yes", "would move keys");

        String command = apply("freed: {groups: 2, queues: 4, ordered: false}");
        runOk("g1", command + " --dry-run");
        runOk("g1", command + " --yes");

        awaitList("freed", BOTH);
    }

    private void createUsedTopic(String topic) throws IOException {
        createTopic(topic + " --ordered --queues 4 --groups 2");
        awaitList(topic, BOTH);
        awaitStoredHosts(topic, 1);
        // Messages without a key can all go to one queue, and a host without messages accepts another host.
        try (var client = client("g1");
                var producer = client.producer().build()) {
            Set<String> usedHosts = new HashSet<>();
            for (int key = 0; key < 20; key++) {
                Message message = Message.builder(topic, new byte[1])
                        .partitionKey("key-" + key)
                        .build();
                usedHosts.add(producer.send(message).queue().group());
            }
            assertThat(usedHosts).containsExactlyInAnyOrder("g1", "g2");
        }
    }

    private String apply(String topics) throws IOException {
        return "apply --file " + Files.writeString(directory.resolve("topics.yaml"), "{topics: {" + topics + "}}");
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
        for (String mode : List.of("--dry-run", "--yes")) {
            assertFails(
                    CliExitCodes.REJECTED,
                    "topic alter plain --ordered --broker-group g1 " + mode,
                    "g2 is unreachable");
        }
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
        for (String topic : List.of("ledger", "applied", "widened", "undone", "reduced")) {
            createUsedTopic(topic);
        }
        kill("g2", "g1");
        runOk("g1", "broker-group forget g2 --yes");

        replace("g2");

        assertThat(ProducerQueueList.from(nameServerAddress(), "ledger")).isEqualTo(BOTH);
        assertThat(ProducerQueueList.from(address("g1"), "ledger")).isEqualTo(BOTH);
        assertFails(CliExitCodes.REJECTED, "topic create ledger --ordered --broker-group g2", repairOf("ledger"));
        createTopic("ledger --ordered --queues 2 --broker-group g2");
        assertRepaired("ledger");
    }

    @Test
    @Order(8)
    void statusAndSendErrorNameTheRepair() throws Exception {
        assertThat(runForJson("cluster status").toString())
                .contains(repairOf("widened"))
                .doesNotContain(repairOf("ledger"));
        try (var producer = new RemotingSocket(address("g2"))) {
            assertThat(producer.call(10, RemotingSocket.sendRequestFields("widened"), "x")
                            .remark())
                    .contains(repairOf("widened"));
        }
        Run send = run("produce widened --count 20 --timeout 5s");
        assertThat(send.err()).contains(repairOf("widened")).doesNotContain("topic create");
    }

    @Test
    @Order(9)
    void spreadRecreatesTheQueuesOfAReplacedHost() throws Exception {
        for (String mode : List.of("--dry-run", "--yes")) {
            assertFails(CliExitCodes.REJECTED, "topic spread widened --queues 3 " + mode, repairOf("widened"));
        }

        runOk("g1", repairOf("widened") + " --dry-run");
        runOk("g1", repairOf("widened"));

        assertRepaired("widened");
    }

    @Test
    @Order(9)
    void fileRecreatesTheQueuesOfAReplacedHost() throws Exception {
        String command = apply("applied: {broker-group: [g1, g2], queues: 4, ordered: true}");

        runOk("g1", command + " --dry-run");
        runOk("g1", command + " --yes");

        assertRepaired("applied");
    }

    @Test
    @Order(9)
    void undeletionKeepsAReplacedHost() throws Exception {
        runOk("g1", "topic delete undone --yes");

        runOk("g1", "topic undelete undone");

        awaitList("undone", BOTH);
    }

    @Test
    @Order(9)
    void operatorCanGiveUpTheQueuesOfAReplacedHost() {
        runOk("g1", "topic alter reduced --reset-queue-list --yes");

        awaitList("reduced", BOTH.subList(0, 2));
    }

    @Test
    @Order(10)
    void partitionMapDropsNoListedHost() throws Exception {
        start(3);
        awaitAllLeaders();
        createTopic("thirds --ordered --queues 6 --groups 3");
        awaitStoredHosts("thirds", 2);
        runOk("g1", "topic delete thirds --yes");
        runOk("g1", "topic undelete thirds --broker-group g1,g3");

        for (String mode : List.of("--dry-run", "--yes")) {
            assertFails(CliExitCodes.REJECTED, "topic alter thirds --pin " + mode, repairOf("thirds"));
        }

        runOk("g1", "topic undelete thirds --broker-group g2");
        awaitCommand().untilAsserted(() -> runOk("g1", "topic alter thirds --pin --yes"));
    }

    @Test
    @Order(11)
    void soleRemainingHostKeepsItsQueuesUntilApplyHasRepairedTheOthers() throws Exception {
        createTopic("uneven --ordered --queues 8 --groups 3");
        awaitStoredHosts("uneven", 2);
        runOk("g1", "topic delete uneven --yes");
        runOk("g1", "topic undelete uneven --broker-group g1");
        Map<String, Integer> listed = new TreeMap<>();
        QueueList.parseFrom(BrokerInternals.stateOf(requireNonNull(brokers.get("g1")))
                        .topics()
                        .topic("uneven")
                        .orElseThrow()
                        .queueList()
                        .otherHosts())
                .getOtherHostsList()
                .forEach(host -> listed.put(host.getGroup(), host.getQueueCount()));

        for (String change : List.of("--pin", "--type fifo", "--cleanup-policy compact", "--queues 8")) {
            for (String mode : List.of("--dry-run", "--yes")) {
                assertFails(CliExitCodes.REJECTED, "topic alter uneven " + change + " " + mode, "are missing");
            }
        }
        runOk("g1", "export --sections topics")
                .assertErrContains("the export omits queues", "uneven in broker group g3");

        String repair = apply("uneven: {queues: 8, ordered: true, broker-group: [g1, g2, g3]}");
        runOk("g1", repair + " --dry-run");
        runOk("g1", repair + " --yes");
        listed.forEach((host, queues) -> assertThat(BrokerInternals.stateOf(requireNonNull(brokers.get(host)))
                        .topics()
                        .topic("uneven")
                        .orElseThrow()
                        .queueCount())
                .isEqualTo(queues));
    }

    private static String repairOf(String topic) {
        return "topic spread --broker-group g2 --queues 2 " + topic;
    }

    private void assertRepaired(String topic) throws IOException {
        awaitList(topic, BOTH);
        assertThat(sumQueueField(topic, "")).isEqualTo(Map.of("g1", 2L, "g2", 2L));
    }
}
