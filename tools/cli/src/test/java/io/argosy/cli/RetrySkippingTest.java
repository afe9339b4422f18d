package io.argosy.cli;

import static io.argosy.cli.TestClusters.awaitCommand;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import io.argosy.client.ArgosyException;
import io.argosy.server.remoting.RemotingSocket;
import io.argosy.server.remoting.RemotingSocket.ReceivedFrame;
import io.argosy.server.remoting.RequestCode;
import java.io.IOException;
import java.nio.file.Files;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.TreeSet;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;

/** Offset resets and the retries of remoting consumers. Each test has its own consumer group. */
final class RetrySkippingTest extends GrowingCluster {

    /** The delay level of a retry that stays pending, and of one that is due at once. */
    private static final int LATER = 2;

    private static final int NOW = 1;

    /** The offset message IDs by body. */
    private final Map<String, String> ids = new HashMap<>();

    @Test
    @Order(1)
    void resetToTheLatestOffsetSkipsTheRetriesOfItsTopicInAllBrokerGroups() throws IOException {
        runOk("g1", "cluster delay-levels", "0s 5h");
        createTopic("orders --groups 2 --queues 4");
        createTopic("refunds --broker-group g1 --queues 1");
        for (String body :
                List.of("g1-orders-0-a", "g1-orders-0-b", "g1-orders-1-a", "g2-orders-0-a", "g1-refunds-0-a")) {
            String[] parts = body.split("-", -1);
            ids.put(
                    body,
                    call(parts[0], RequestCode.SEND, body, "topic", parts[1], "queueId", parts[2])
                            .field("msgId"));
        }
        failAll("billing");

        runOk("g1", "group seek billing orders --to-latest --dry-run")
                .assertOutContains("0 unread messages and 8 messages waiting for a retry");
        assertThat(dueRetries("g1", "billing")).hasSize(4);
        assertThat(runForJsonField("group seek billing orders --to-latest", "skippedRetries"))
                .isEqualTo("8");

        // A paused consumer keeps committing the offset that it had before the reset.
        call(
                "g1",
                RequestCode.COMMIT_OFFSET,
                "",
                "consumerGroup",
                "billing",
                "topic",
                "%RETRY%billing",
                "queueId",
                "0",
                "commitOffset",
                "0");
        commit("g1", "billing", "refunds", 0, 0);
        assertThat(dueRetries("g1", "billing")).containsExactly("g1-refunds-0-a");
        assertThat(dueRetries("g2", "billing")).isEmpty();
        assertThat(runForJson("timer list %RETRY%billing").get("items")).hasSize(1);
        assertThat(runForJsonField("group seek billing orders --to-latest", "skippedRetries"))
                .isEqualTo("0");
    }

    @Test
    @Order(2)
    void resetOfOneQueueSkipsOnlyTheRetriesBeforeItsNewOffset() throws IOException {
        failAll("partial");
        commit("g1", "partial", "orders", 0, 0);

        assertThat(runForJsonField(
                        "group seek partial orders --broker-group g1 --queue 0 --to-offset 1", "skippedRetries"))
                .isEqualTo("2");

        assertThat(dueRetries("g1", "partial"))
                .containsExactlyInAnyOrder("g1-orders-0-b", "g1-orders-1-a", "g1-refunds-0-a");
        assertThat(dueRetries("g2", "partial")).hasSize(1);
    }

    @Test
    @Order(3)
    void backwardResetLeavesTheRetries() throws IOException {
        failAll("replaying");

        for (String target : List.of("--broker-group g1 --queue 0 --to-offset 1", "--to-time 1h", "--to-earliest")) {
            assertThat(runForJsonField("group seek replaying orders " + target, "skippedRetries"))
                    .as(target)
                    .isEqualTo("0");
        }
        assertThat(runForJsonField("group skip replaying orders --older-than 1h", "skippedRetries"))
                .isEqualTo("0");

        assertThat(dueRetries("g1", "replaying")).hasSize(4);
        assertThat(runForJson("timer list %RETRY%replaying").get("items")).hasSize(5);
    }

    /** A consumer sends such a copy if its request to return the message has failed. */
    @Test
    @Order(4)
    void copyWithoutItsQueueIsSkippedOnlyWithTheWholeTopic() throws IOException {
        commit("g1", "sending", "orders", 0, 2);
        String origin = RemotingSocket.properties(Map.of("RETRY_TOPIC", "orders"));
        call("g1", RequestCode.SEND, "copy", "topic", "%RETRY%sending", "properties", origin);

        assertThat(runForJsonField(
                        "group seek sending orders --broker-group g1 --queue 0 --to-latest", "skippedRetries"))
                .isEqualTo("0");
        assertThat(runForJsonField("group seek sending orders --to-latest", "skippedRetries"))
                .isEqualTo("1");
        assertThat(dueRetries("g1", "sending")).isEmpty();
    }

    /** The reset moves no queue here, as it would not move the idle queues of a busy topic. */
    @Test
    @Order(5)
    void resetToAPastTimeLeavesTheRetriesOfIdleQueues() throws IOException {
        failAll("rewinding");
        String reset = "group seek rewinding orders --to-time 6s";
        awaitCommand().untilAsserted(() -> runOk("g1", reset + " --dry-run").assertOutContains("receives 0 messages"));

        assertThat(runForJsonField(reset, "skippedRetries")).isEqualTo("0");
        assertThat(runForJsonField("group seek rewinding orders --to-time 1ms", "skippedRetries"))
                .isEqualTo("8");
    }

    /** Gives each message a pending and a due retry, and commits the end of its queue. */
    @Test
    @Order(6)
    void javaClientDeletesTheRetriesInABrokerGroupWithoutOffsets() throws IOException {
        createTopic("invoices --broker-group g2 --queues 1");
        String id = call("g2", RequestCode.SEND, "failed", "topic", "invoices", "queueId", "0")
                .field("msgId");
        runOk("g1", "group create retired --broker-group g1");
        String offset = Long.toString(HexFormat.fromHexDigitsToLong(id, 16, 32));
        call(
                "g2",
                RequestCode.SEND_BACK,
                "",
                "group",
                "retired",
                "originTopic",
                "invoices",
                "offset",
                offset,
                "delayLevel",
                "" + NOW);
        runOk("g2", "topic describe %RETRY%retired --broker-group g2");

        runOk("g1", "user create root --superuser --secret-from", secretFile.toString());

        try (var client = TestClusters.clientBuilder(nameServerAddress())
                .accessKey("root", Files.readString(secretFile))
                .build()) {
            awaitCommand()
                    .ignoreExceptionsInstanceOf(ArgosyException.class)
                    .until(() -> client.admin().describeGroup("retired").isPresent());
            assertThat(client.admin().deleteGroup("retired")).isTrue();
        }

        assertThat(runOk("g2", "topic list --broker-group g2").out())
                .doesNotContain("%RETRY%retired")
                .contains("%RETRY%billing");
    }

    private void failAll(String group) throws IOException {
        for (String body : new TreeSet<>(ids.keySet())) {
            String[] parts = body.split("-", -1);
            String offset = Long.toString(HexFormat.fromHexDigitsToLong(ids.get(body), 16, 32));
            for (int level : List.of(LATER, NOW)) {
                call(
                        parts[0],
                        RequestCode.SEND_BACK,
                        "",
                        "group",
                        group,
                        "originTopic",
                        parts[1],
                        "offset",
                        offset,
                        "delayLevel",
                        "" + level);
            }
            commit(parts[0], group, parts[1], Integer.parseInt(parts[2]), parts[3].equals("a") ? 1 : 2);
        }
        awaitCommand()
                .until(() ->
                        dueRetries("g1", group).size() + dueRetries("g2", group).size() == ids.size());
    }

    private void commit(String brokerGroup, String group, String topic, int queueId, int offset) throws IOException {
        String[] fields = {"consumerGroup", group, "topic", topic, "queueId", "" + queueId, "commitOffset", "" + offset
        };
        call(brokerGroup, RequestCode.COMMIT_OFFSET, "", fields);
        awaitCommand()
                .untilAsserted(() -> assertThat(call(brokerGroup, RequestCode.GET_COMMITTED_OFFSET, "", fields)
                                .field("offset"))
                        .isEqualTo("" + offset));
    }

    private List<String> dueRetries(String brokerGroup, String group) throws IOException {
        var fields = RemotingSocket.sendRequestFields(
                "%RETRY%" + group,
                "consumerGroup",
                group,
                "queueId",
                "0",
                "queueOffset",
                "0",
                "sysFlag",
                "4",
                "subscription",
                "*");
        try (RemotingSocket socket = connect(brokerGroup)) {
            ReceivedFrame response = socket.call(RemotingSocket.PULL_CODE, fields, "");
            assertThat(response.code()).as(response.remark()).isIn(0, 19, 20);
            return response.messages().stream().map(RemotingSocket.Stored::body).toList();
        }
    }

    private ReceivedFrame call(String brokerGroup, RequestCode code, String body, String... fields) throws IOException {
        try (RemotingSocket socket = connect(brokerGroup)) {
            ReceivedFrame response = socket.call(code.number(), RemotingSocket.sendRequestFields("", fields), body);
            assertThat(response.code()).as(response.remark()).isZero();
            return response;
        }
    }

    private RemotingSocket connect(String brokerGroup) throws IOException {
        return new RemotingSocket(
                requireNonNull(brokers.get(brokerGroup)).clientAddress().toString());
    }
}
