package io.argosy.cli;

import static io.argosy.cli.TestClusters.awaitCommand;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.argosy.admin.CliExitCodes;
import io.argosy.server.remoting.RemotingFrame;
import io.argosy.server.remoting.RemotingSocket;
import io.argosy.server.remoting.RemotingSocket.ReceivedFrame;
import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.FutureTask;
import java.util.regex.Pattern;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;
import picocli.CommandLine;

/** The requests of {@code mqadmin} and the CLI for topics in two broker groups. */
final class ClusterTopicRulesTest extends GrowingCluster {
    private static final int UPDATE_TOPIC = 17;
    private static final int ROUTE = 105;
    private static final int TOPIC_OFFSETS = 202;
    private static final int LIST_TOPICS = 206;
    private static final int DELETE_TOPIC = 215;
    private static final int GROUPS_OF_TOPIC = 300;
    private static final int TOPIC_CONFIG = 351;
    private static final String FIFO = "+message.type=FIFO";
    private static final String PRIORITY = "+message.type=PRIORITY";
    private final Map<String, String> secrets = new HashMap<>();

    @BeforeAll
    void createUsers() throws IOException {
        secrets.put("tenant", runForJsonField("user create tenant", "secret"));
        runForJson("acl grant tenant describe topic:listed-g2");
        secrets.put("operator", runForJsonField("user create operator --superuser", "secret"));
        for (String group : brokers.keySet()) {
            awaitCommand().untilAsserted(() -> ok(call(group, LIST_TOPICS, "")));
        }
    }

    private RemotingSocket connect(String group, String user) throws IOException {
        return new RemotingSocket(
                requireNonNull(brokers.get(group)).clientAddress().port(), user, requireNonNull(secrets.get(user)));
    }

    private ReceivedFrame call(String group, int code, String topic, String... fields) throws IOException {
        try (var socket = connect(group, "operator")) {
            return socket.call(code, RemotingSocket.sendRequestFields(topic, fields), "");
        }
    }

    private ReceivedFrame update(String group, String topic, int queues, String attributes) throws IOException {
        return call(
                group,
                UPDATE_TOPIC,
                topic,
                "readQueueNums",
                "" + queues,
                "writeQueueNums",
                "" + queues,
                "attributes",
                attributes);
    }

    private static String ok(ReceivedFrame response) {
        assertThat(response.code()).as(response.remark()).isZero();
        return response.bodyText();
    }

    /** Returns the type and the queue count in each running host. */
    private Map<String, String> copies(String topic) throws IOException {
        Map<String, String> copies = new TreeMap<>();
        for (String group : brokers.keySet()) {
            ReceivedFrame config = call(group, TOPIC_CONFIG, topic);
            if (!config.remark().contains("there is no topic")) {
                copies.put(
                        group, ok(config).replaceAll(".*message.type\":\"(\\w+).*readQueueNums\":(\\d+).*", "$1 $2"));
            }
        }
        return copies;
    }

    @Test
    @Order(1)
    void updateOfTheWholeClusterChangesTheOnlyHost() throws IOException {
        for (String group : List.of("g1", "g2", "g2", "g1")) {
            ok(update(group, "steps", 2, FIFO));
            ok(update(group, "table", 2, "+cleanup.policy=COMPACTION"));
        }
        ok(update("g2", "steps", 3, ""));
        assertFails(CliExitCodes.REJECTED, "topic create steps --broker-group g2", "exists in broker group g1");
        assertThat(copies("steps")).isEqualTo(Map.of("g1", "FIFO 3"));
        assertThat(copies("table")).containsOnlyKeys("g1");

        runForJson("topic alter table --cleanup-policy compact,delete");
        ok(update("g2", "table", 2, "+cleanup.policy=COMPACTION"));
        run("topic describe table").assertOutContains("compact,delete");
    }

    @Test
    @Order(1)
    void updateThatAddsAHostKeepsTheOtherSettings() throws IOException {
        createTopic("ledger --broker-group g1 --queues 2 --retention forever --when-full refuse --ttl 1h");

        for (String group : List.of("g1", "g2")) {
            ok(call(group, UPDATE_TOPIC, "ledger", "readQueueNums", "2", "writeQueueNums", "2", "perm", "4"));
        }

        for (String group : List.of("g1", "g2")) {
            var topic = runForJson("topic describe ledger --broker-group " + group);
            assertThat(topic.path("permission").asText()).isEqualTo("read");
            assertThat(topic.path("retentionMillis").asLong()).isEqualTo(-1);
            assertThat(topic.path("whenFull").asText()).isEqualTo("refuse");
            assertThat(topic.path("ttlMillis").asLong()).isEqualTo(3_600_000);
        }
    }

    @Test
    @Order(1)
    void creationBesideACopyCannotChangeItsSettings() throws IOException {
        createTopic("journal --broker-group g1");
        String creation = "topic create journal --broker-group g2 --if-not-exists ";

        assertFails(CliExitCodes.REJECTED, creation + "--retention 1h", "other settings");
        assertFails(CliExitCodes.REJECTED, creation + "--pin", "other settings");

        runOk("g1", creation + "--retention 3d");
    }

    @Test
    @Order(1)
    void orderedCopyTakesTheSettingsOfTheExistingOne() throws IOException {
        createTopic("trades --broker-group g1 --queues 2 --retention 1d --when-full refuse");

        ok(call("g2", UPDATE_TOPIC, "trades", "readQueueNums", "2", "writeQueueNums", "2", "order", "true"));

        var topic = runForJson("topic describe trades --broker-group g2");
        assertThat(topic.path("whenFull").asText()).isEqualTo("refuse");
        assertThat(topic.path("ordered").asBoolean()).isTrue();
    }

    @Test
    @Order(1)
    void changeOfOneHostKeepsAnEarlierChangeOfAnother() throws IOException {
        createTopic("audit --groups 2 --queues 2");
        awaitCommand()
                .untilAsserted(() -> assertThat(ok(call("g2", ROUTE, "audit"))).contains("g1", "g2"));
        runOk("g1", "topic alter audit --when-full refuse --broker-group g1");

        runOk("g1", "topic alter audit --ttl 1h --broker-group g2");

        assertThat(runForJsonField("topic describe audit --broker-group g2", "whenFull"))
                .isEqualTo("refuse");
    }

    @Test
    @Order(1)
    void compactedTopicCannotBeRestoredAsADeadLetterQueue() throws IOException {
        createTopic("quotes --cleanup-policy compact");
        runForJson("topic delete quotes --yes");

        assertFails(CliExitCodes.REJECTED, "topic undelete quotes --as %DLQ%billing", "cannot be compacted");

        runForJson("topic undelete quotes --as offers");
    }

    @Test
    @Order(1)
    void restoredCopyDoesNotChangeAnotherTopicOfItsName() throws IOException {
        createTopic("scratch --broker-group g2");
        runForJson("topic alter scratch --retention 1m");
        runForJson("topic delete scratch --yes");
        createTopic("scratch --broker-group g1 --retention 30d");
        createTopic("archive --broker-group g1");

        assertFails(CliExitCodes.REJECTED, "topic undelete scratch --broker-group g2", "the name is taken");
        assertFails(
                CliExitCodes.REJECTED, "topic undelete scratch --as archive --broker-group g2", "the name is taken");

        runForJson("topic undelete scratch --as draft --broker-group g2");
    }

    @Test
    @Order(1)
    void concurrentRequestsCreateAtMostOneCopy() throws Exception {
        for (int i = 0; i < 10; i++) {
            String topic = "race" + i;
            var other = new FutureTask<>(() -> update("g2", topic, 1, FIFO));
            new Thread(other).start();
            for (ReceivedFrame response : List.of(update("g1", topic, 1, i % 2 == 0 ? FIFO : ""), other.get())) {
                assertThat(response.remark()).matches("|.*try again");
            }
            ok(update("g2", topic, 1, FIFO));
            assertThat(copies(topic).values()).containsExactly("FIFO 1");
        }
    }

    @Test
    @Order(1)
    void typeChangesInAllHostsOrInNone() throws IOException {
        ok(update("g1", "wide", 2, ""));
        ok(update("g2", "wide", 3, ""));
        assertThat(update("g1", "wide", 2, FIFO).remark()).contains("one broker group");
        assertThat(update("g1", "wide", 2, PRIORITY).remark()).contains("cannot be reduced");
        assertThat(update("g2", "wide", 2, PRIORITY).remark()).contains("cannot be reduced");
        assertThat(copies("wide").values()).containsExactly("NORMAL 2", "NORMAL 3");
        ok(update("g2", "wide", 3, PRIORITY));
        assertThat(copies("wide").values()).containsExactly("PRIORITY 3", "PRIORITY 3");
        ok(update("g1", "wide", 4, ""));
        runForJson("topic alter wide --type normal --broker-group g1");
        assertThat(copies("wide").values()).containsExactly("NORMAL 4", "NORMAL 4");
        runForJson("topic alter wide --type priority");
        assertThat(copies("wide").values()).containsExactly("PRIORITY 4", "PRIORITY 4");
    }

    @Test
    @Order(1)
    void deletionSucceedsWhereTheTopicIsAbsentAndUndeleteMakesNoCopy() throws IOException {
        ok(update("g2", "gone", 1, FIFO));
        ok(call("g1", DELETE_TOPIC, "gone"));
        assertThat(copies("gone")).containsOnlyKeys("g2");
        ok(call("g2", DELETE_TOPIC, "gone"));
        assertThat(copies("gone")).isEmpty();
        runForJson("topic create gone --broker-group g1");
        assertFails(CliExitCodes.REJECTED, "topic undelete gone --replace --broker-group g2", "one broker group");
        runForJson("topic undelete gone --replace");
        assertThat(copies("gone")).isEqualTo(Map.of("g2", "FIFO 1"));
    }

    @Test
    @Order(1)
    void goClientDeletesEveryCopyThroughOneBroker() throws IOException {
        runForJson("topic create both --groups 2");
        int go = 9;
        var fields = RemotingSocket.signedFields(
                "operator", requireNonNull(secrets.get("operator")), Map.of("topic", "both"), ByteString.EMPTY);
        try (var socket = connect("g1", "operator")) {
            socket.write(new RemotingFrame(true, DELETE_TOPIC, go, 317, 1, 0, "", fields, ByteString.EMPTY));
            ok(socket.nextFrame());
        }
        assertThat(copies("both")).isEmpty();
    }

    @Test
    @Order(1)
    void listsCoverAllBrokerGroupsWithinThePermissions() throws IOException {
        ok(update("g1", "listed-g1", 1, ""));
        ok(update("g2", "listed-g2", 1, ""));
        runOk("g2", "produce listed-g2 -m x");
        runOk("g2", "consume listed-g2 --group readers --count 1");
        assertThat(ok(call("g1", LIST_TOPICS, ""))).contains("listed-g1", "listed-g2", "%RETRY%readers");
        assertThat(ok(call("g1", GROUPS_OF_TOPIC, "listed-g2"))).contains("readers");
        assertThat(ok(call("g1", TOPIC_OFFSETS, "%RETRY%readers"))).contains("\"maxOffset\":0");
        try (var tenant = connect("g1", "tenant")) {
            assertThat(ok(tenant.call(LIST_TOPICS, Map.of(), ""))).isEqualTo("{\"topicList\":[\"listed-g2\"]}");
            assertThat(ok(tenant.call(GROUPS_OF_TOPIC, Map.of("topic", "listed-g2"), "")))
                    .isEqualTo("{\"groupList\":[]}");
        }
    }

    @Test
    @Order(1)
    void unsupportedRequestsNameCommandsThatExist() throws IOException {
        Set<String> named = new TreeSet<>();
        try (var socket = connect("g1", "operator")) {
            for (int code : List.of(25, 54, 205, 305, 314, 329, 1002, 3001, 3006, 9999, 200050)) {
                String remark = socket.call(code, Map.of(), "").remark();
                assertThat(remark).contains("'argosy ");
                Pattern.compile("'argosy ([^']+)'").matcher(remark).results().forEach(it -> named.add(it.group(1)));
            }
        }
        assertThat(named).contains("raft drain", "raft reload", "export", "user", "acl");
        for (String line : named) {
            String[] words = line.split(" ", -1);
            CommandLine command = Run.commandLineFor(words);
            for (String word : words) {
                if (word.startsWith("--")) {
                    assertThat(command.getCommandSpec().optionsMap()).containsKey(word);
                } else {
                    command = requireNonNull(command.getSubcommands().get(word), line);
                }
            }
        }
    }

    @Test
    @Order(1)
    void drainingBrokerGroupGetsNoFurtherCopyAndNoTopicThatCannotLeaveIt() throws IOException {
        ok(update("g1", "staying", 2, ""));
        runOk("g1", "broker-group drain g2 --yes");
        try {
            ok(update("g2", "staying", 3, ""));
            assertThat(copies("staying")).isEqualTo(Map.of("g1", "NORMAL 3"));

            assertThat(update("g2", "stuck", 1, FIFO).remark()).contains("g2 is being drained");
            assertThat(copies("stuck")).isEmpty();

            // A request for the whole cluster can reach the draining broker group first.
            ok(update("g2", "movable", 1, ""));
            ok(update("g1", "movable", 1, ""));
        } finally {
            runOk("g1", "broker-group undrain g2");
        }
    }

    @Test
    @Order(2)
    void outageOfTheHostAllowsOnlyTheDocumentedRecovery() throws Exception {
        ok(update("g2", "lost", 1, FIFO));
        ok(update("g2", "levels", 2, PRIORITY));
        ok(update("g1", "kept", 1, FIFO));
        kill("g2", "g1");
        ok(update("g1", "kept", 1, FIFO));
        ok(update("g1", "plain", 1, ""));
        ok(call("g1", DELETE_TOPIC, "%RETRY%readers"));
        ok(call("g1", DELETE_TOPIC, "%DLQ%readers"));
        assertThat(ok(call("g1", LIST_TOPICS, ""))).contains("plain");
        assertFails(CliExitCodes.REJECTED, "topic create lost", "g2 is unreachable");
        assertThat(List.of(
                        update("g1", "lost", 1, ""),
                        update("g1", "levels", 2, ""),
                        update("g1", "plain", 1, FIFO),
                        call("g1", DELETE_TOPIC, "levels")))
                .allSatisfy(response -> assertThat(response.remark()).contains("g2 is unreachable"));

        restartNameServer();
        awaitCommand().untilAsserted(() -> ok(update("g1", "plain", 1, FIFO)));
        assertThat(update("g1", "lost", 1, FIFO).remark()).contains("g2 is unreachable");
        assertThat(call("g1", DELETE_TOPIC, "lost").remark()).contains("g2 is unreachable");
        runOk("g1", "topic create lost --type fifo --queues 1")
                .assertErrContains("warning: topic lost was last hosted on broker group g2", "broker-group forget g2");

        start(2);
        awaitAllLeaders();
        assertThat(copies("lost")).hasSize(2);
        awaitCommand().untilAsserted(() -> runForJson("topic alter lost --type normal"));
        assertThat(copies("lost").values()).containsExactly("NORMAL 1", "NORMAL 1");
    }
}
