package io.argosy.cli.groups;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.ObjectMapper;
import com.google.protobuf.ByteString;
import io.argosy.admin.CliExitCodes;
import io.argosy.admin.health.HealthIssueKind;
import io.argosy.cli.ClusterPerClass;
import io.argosy.cli.Run;
import io.argosy.server.remoting.RemotingSocket;
import io.argosy.server.remoting.RemotingSocket.ReceivedFrame;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

/** Setup mistakes of remoting clients against a running cluster: what the clients get, and what operators see. */
final class RemotingSetupTest extends ClusterPerClass {

    private static final Duration TIMEOUT = Duration.ofSeconds(90);

    private static final int SEND_CODE = 10;
    private static final int PULL_CODE = 11;
    private static final int QUERY_OFFSET_CODE = 14;
    private static final int COMMIT_OFFSET_CODE = 15;
    private static final int CREATE_TOPIC_CODE = 17;
    private static final int EARLIEST_STORE_TIME_CODE = 32;
    private static final int HEARTBEAT_CODE = 34;
    private static final int MEMBER_LIST_CODE = 38;
    private static final int GET_ROUTE_CODE = 105;
    private static final int CONSUMER_CONNECTION_CODE = 203;
    private static final int CONSUMER_PROGRESS_CODE = 208;
    private static final int RUNNING_INFO_CODE = 307;
    private static final int SUBSCRIPTION_NOT_LATEST = 25;

    private final List<RemotingSocket> sockets = new ArrayList<>();
    private String address;
    private String operatorSecret;

    @BeforeAll
    void start() throws IOException {
        operatorSecret = run("user create operator --superuser -o json").text("secret");
        try (RemotingSocket nameServer = new RemotingSocket(cluster.endpoints().split("[;,]", -1)[0])) {
            ReceivedFrame route = await().atMost(TIMEOUT)
                    .until(
                            () -> nameServer.call(GET_ROUTE_CODE, Map.of("topic", "TBW102"), ""),
                            any -> any.code() == 0);
            address = new ObjectMapper()
                    .readTree(route.bodyText())
                    .at("/brokerDatas/0/brokerAddrs/0")
                    .asText();
            assertThat(route.bodyText()).as("no producer may send to it").contains("\"writeQueueNums\":0");
        }
        RemotingSocket producer = connect();
        await().atMost(TIMEOUT).until(() -> createTopic(producer, "events", 1).code() == 0);
        send(producer, "events", "TAGS\u0001bill\u0002", "first-bill");
        send(producer, "events", "TAGS\u0001parcel\u0002", "first-parcel");
    }

    @AfterEach
    void disconnect() throws IOException {
        for (RemotingSocket socket : sockets) {
            socket.close();
        }
        sockets.clear();
    }

    private RemotingSocket connect() throws IOException {
        RemotingSocket socket = new RemotingSocket(address);
        sockets.add(socket);
        return socket;
    }

    private static ReceivedFrame assertSucceeded(ReceivedFrame response) {
        assertThat(response.code()).as(response.remark()).isZero();
        return response;
    }

    private static ReceivedFrame createTopic(RemotingSocket client, String topic, int queues) throws IOException {
        String count = Integer.toString(queues);
        return client.call(
                CREATE_TOPIC_CODE,
                Map.of("topic", topic, "readQueueNums", count, "writeQueueNums", count, "perm", "6"),
                "");
    }

    private static void send(RemotingSocket client, String topic, String properties, String body) throws IOException {
        assertSucceeded(client.call(
                SEND_CODE,
                Map.of("topic", topic, "producerGroup", "p", "queueId", "0", "properties", properties),
                body));
    }

    private static String subscription(String topic, String type, String filter, long version) {
        return "{\"topic\":\"%s\",\"expressionType\":\"%s\",\"subString\":\"%s\",\"subVersion\":%s}"
                .formatted(topic, type, filter, version);
    }

    private static String tagSubscription(String topic, String filter) {
        return subscription(topic, "TAG", filter, 1);
    }

    /** @param mode more members of the heartbeat's JSON object, each with its comma */
    private RemotingSocket connectConsumer(String id, String group, String mode, String... subscriptions)
            throws IOException {
        RemotingSocket client = connect();
        assertSucceeded(client.call(
                HEARTBEAT_CODE,
                Map.of(),
                "{\"clientID\":\"%s\",\"consumerDataSet\":[{%s\"groupName\":\"%s\",\"subscriptionDataSet\":[%s]}]}"
                        .formatted(id, mode, group, String.join(",", subscriptions))));
        return client;
    }

    private static Map<String, String> queueHeaderFields(String group, String topic, String... more) {
        Map<String, String> fields = new TreeMap<>(Map.of("consumerGroup", group, "topic", topic, "queueId", "0"));
        for (int i = 0; i < more.length; i += 2) {
            fields.put(more[i], more[i + 1]);
        }
        return fields;
    }

    private static ReceivedFrame pull(RemotingSocket client, String group, String topic, String... more)
            throws IOException {
        Map<String, String> fields = queueHeaderFields(group, topic, more);
        fields.put("queueOffset", "0");
        return client.call(PULL_CODE, fields, "");
    }

    private ReceivedFrame callAsOperator(int code, String group) throws IOException {
        Map<String, String> fields = RemotingSocket.signedFields(
                "operator", operatorSecret, Map.of("consumerGroup", group), ByteString.EMPTY);
        return connect().call(code, fields, "");
    }

    private void assertDiagnosis(String group, String code, int exitCode, String... words) throws IOException {
        run("group describe", group).assertOutContains(words);
        Run explained = run("group explain", group, "--for=1ms", "-o", "json");
        assertThat(explained.json().findValuesAsText("code")).contains(code);
        explained.assertExitCode(exitCode);
    }

    @Test
    void consumersWithDisjointTagsEachReadAllQueuesAndKeepTheirOwnOffset() throws Exception {
        RemotingSocket bills = connectConsumer("a", "disjoint", "", tagSubscription("events", "bill"));
        RemotingSocket parcels = connectConsumer("b", "disjoint", "", tagSubscription("events", "parcel"));

        assertThat(assertSucceeded(bills.call(MEMBER_LIST_CODE, Map.of("consumerGroup", "disjoint"), ""))
                        .bodyText())
                .isEqualTo("{\"consumerIdList\":[\"a\"]}");
        assertSucceeded(
                parcels.call(COMMIT_OFFSET_CODE, queueHeaderFields("disjoint", "events", "commitOffset", "1"), ""));
        assertSucceeded(
                bills.call(COMMIT_OFFSET_CODE, queueHeaderFields("disjoint", "events", "commitOffset", "2"), ""));

        assertThat(assertSucceeded(bills.call(QUERY_OFFSET_CODE, queueHeaderFields("disjoint", "events"), ""))
                        .field("offset"))
                .isEqualTo("2");
        assertThat(run("group describe disjoint -o json").number("lag")).isEqualTo(1);
        assertDiagnosis("disjoint", "DISJOINT_SUBSCRIPTIONS", CliExitCodes.OK, "events (tags bill)", "(tags parcel)");
    }

    @Test
    void retryReachesOnlyTheConsumerOfItsTopic() throws Exception {
        RemotingSocket events = connectConsumer("a", "retrying", "", tagSubscription("events", "*"));
        RemotingSocket refunds = connectConsumer("b", "retrying", "", tagSubscription("refunds", "*"));

        send(events, "%RETRY%retrying", "RETRY_TOPIC\u0001events\u0002", "failed-event");
        send(refunds, "%RETRY%retrying", "RETRY_TOPIC\u0001refunds\u0002", "failed-refund");

        assertThat(assertSucceeded(pull(events, "retrying", "%RETRY%retrying")).bodyText())
                .contains("failed-event")
                .doesNotContain("failed-refund");
        assertThat(assertSucceeded(pull(refunds, "retrying", "%RETRY%retrying")).bodyText())
                .contains("failed-refund")
                .doesNotContain("failed-event");
    }

    @Test
    void retryTopicBacklogIsReportedAsFailedMessagesOfTheConsumerGroup() throws Exception {
        String topic = "%RETRY%failing";
        RemotingSocket client = connectConsumer(
                "a",
                "failing",
                "\"consumeType\":\"CONSUME_PASSIVELY\",",
                tagSubscription("events", "*"),
                tagSubscription(topic, "*"));
        assertSucceeded(
                client.call(COMMIT_OFFSET_CODE, queueHeaderFields("failing", "events", "commitOffset", "2"), ""));
        send(client, topic, "DELAY\u000118\u0002KEYS\u0001order-7\u0002", "waiting");
        send(client, topic, "", "due");
        send(client, topic, "", "due");

        assertDiagnosis("failing", "PENDING_RETRIES", CliExitCodes.OK, "remoting consumers: 3, due now: 2");
        run("group list").assertOutContains("RETRIES");
        run("timer list", topic, "-o", "json").assertOutContains("order-7");

        assertSucceeded(client.call(COMMIT_OFFSET_CODE, queueHeaderFields("failing", topic, "commitOffset", "1"), ""));

        assertThat(run("group explain failing --for=1ms").out())
                .contains("2 messages failed", "(1 due now)")
                .doesNotContain("group forget");
    }

    /** A Java client commits its old offset for 10 s after a reset. It then commits the new one, and reads it back. */
    @Test
    void backwardSeekOverridesTheStaleCommitOfARunningConsumer() throws Exception {
        runOk("group create replaying");
        runOk("group seek replaying events --to-offset 2");
        RemotingSocket client = connectConsumer(
                "a", "replaying", "\"consumeType\":\"CONSUME_PASSIVELY\",", tagSubscription("events", "*"));
        runOk("group seek replaying events --to-offset 1");

        assertSucceeded(
                client.call(COMMIT_OFFSET_CODE, queueHeaderFields("replaying", "events", "commitOffset", "2"), ""));
        assertSucceeded(
                client.call(COMMIT_OFFSET_CODE, queueHeaderFields("replaying", "events", "commitOffset", "1"), ""));

        assertThat(client.call(QUERY_OFFSET_CODE, queueHeaderFields("replaying", "events"), "")
                        .field("offset"))
                .isEqualTo("1");
    }

    @Test
    void errorForAFilterWithALineBreakIsPrintedOnOneLine() {
        run("group drop-filter any events", "a\nb", "--yes").assertErrContains("the filter a\\nb");
    }

    @Test
    void overlappingSubscriptionsAreDiagnosed() throws Exception {
        connectConsumer("a", "overlapping", "", tagSubscription("events", "bill"));
        connectConsumer(
                "b", "overlapping", "", tagSubscription("events", "bill || parcel"), tagSubscription("refunds", "*"));

        assertDiagnosis(
                "overlapping", "DIFFERENT_FILTERS", CliExitCodes.PARTIAL, "permanently skips", "a uses tags bill");
        assertDiagnosis("overlapping", "DIFFERENT_TOPICS", CliExitCodes.PARTIAL, "Consumer b subscribes to refunds");
    }

    @Test
    void oneClientIdInTwoProcessesIsDiagnosed() throws Exception {
        connectConsumer("10.0.0.1@1", "twins", "", tagSubscription("events", "*"));
        connectConsumer("10.0.0.1@1", "twins", "", tagSubscription("events", "*"));

        assertDiagnosis("twins", "SAME_CLIENT_ID", CliExitCodes.PARTIAL, "the same client ID 10.0.0.1@1");
    }

    @Test
    void pullWithANewerTagFilterSkipsNothing() throws Exception {
        RemotingSocket client = connectConsumer("a", "widened", "", tagSubscription("events", "bill"));

        assertThat(assertSucceeded(pull(client, "widened", "events", "subVersion", "1"))
                        .bodyText())
                .doesNotContain("first-parcel");
        assertThat(assertSucceeded(pull(client, "widened", "events", "subVersion", "2"))
                        .bodyText())
                .contains("first-parcel");
    }

    @Test
    void pullWithANewerSubscriptionVersionWaitsForTheClientsSqlFilter() throws Exception {
        String filter = "TAGS = 'bill'";
        RemotingSocket client = connectConsumer("a", "sql", "", subscription("events", "SQL92", filter, 1));
        String info = "{\"mqTable\":{{\"queueId\":0}:{}},\"subscriptionSet\":[%s]}";
        String[] newer = {"expressionType", "SQL92", "subVersion", "2"};

        client.stubResponseToServerRequest(
                RUNNING_INFO_CODE, info.replace("%s", subscription("events", "SQL92", "a = 1", 2)));
        for (int i = 0; i < 3; i++) {
            assertThat(pull(client, "sql", "events", newer).code()).isEqualTo(SUBSCRIPTION_NOT_LATEST);
        }

        client.stubResponseToServerRequest(
                RUNNING_INFO_CODE, info.replace("%s", subscription("events", "SQL92", filter, 2)));
        await().atMost(TIMEOUT)
                .untilAsserted(
                        () -> assertThat(pull(client, "sql", "events", newer).bodyText())
                                .contains("first-bill"));
    }

    @Test
    void producerCanCreateButNotAlterATopic() throws Exception {
        RemotingSocket producer = connect();

        assertSucceeded(createTopic(producer, "own", 2));
        assertSucceeded(createTopic(producer, "own", 2));

        assertThat(createTopic(producer, "own", 4).remark()).contains("already exists with 2 queues", "topic alter");
        assertThat(createTopic(producer, "large", 65).remark()).contains("1 to 64 queues", "topic create");
        assertThat(createTopic(producer, "%DLQ%g", 1).code()).isNotZero();
        assertThat(run("topic list").out()).doesNotContain("large", "%DLQ%g");
    }

    @Test
    void broadcastingConsumersAreShownWithTheirSettings() throws Exception {
        String java = "\"messageModel\":\"BROADCASTING\",\"consumeFromWhere\":\"CONSUME_FROM_FIRST_OFFSET\",";
        String cpp = "\"messageModel\":0,\"consumeFromWhere\":4,\"consumeType\":1,";
        connectConsumer("a", "java-caches", java, tagSubscription("events", "red"));
        connectConsumer("a", "cpp-caches", cpp, tagSubscription("events", "red"));

        for (String group : List.of("java-caches", "cpp-caches")) {
            run("group describe", group).assertOutContains("broadcasting consumers");
            await().atMost(TIMEOUT)
                    .untilAsserted(() -> assertThat(callAsOperator(CONSUMER_CONNECTION_CODE, group)
                                    .bodyText())
                            .contains("BROADCASTING", "CONSUME_FROM_FIRST_OFFSET", "CONSUME_PASSIVELY", "\"red\""));
        }
        assertDiagnosis("java-caches", "KEEPS", CliExitCodes.OK, "java-caches");
    }

    @Test
    void adminToolsSeeInFlightMessagesAndExactStoreTimes() throws Exception {
        RemotingSocket client = connectConsumer("a", "working", "", tagSubscription("events", "*"));
        assertSucceeded(pull(client, "working", "events"));
        assertSucceeded(
                client.call(COMMIT_OFFSET_CODE, queueHeaderFields("working", "events", "commitOffset", "1"), ""));

        Map<String, String> earliest = assertSucceeded(
                        client.call(EARLIEST_STORE_TIME_CODE, queueHeaderFields("working", "events"), ""))
                .fields();

        // The only consumed message is the earliest one.
        assertThat(assertSucceeded(callAsOperator(CONSUMER_PROGRESS_CODE, "working"))
                        .bodyText())
                .contains("\"consumerOffset\":1,\"lastTimestamp\":" + earliest.get("timestamp") + ",\"pullOffset\":2");
    }

    @Test
    void explainHelpListsExactlyTheIssuesThatCauseExitCodeFive() {
        String help = Run.of("group explain --help").out();

        for (HealthIssueKind kind : HealthIssueKind.values()) {
            if (kind.page() == HealthIssueKind.ConsolePage.GROUPS || kind == HealthIssueKind.TOPIC_FULL) {
                assertThat(help.contains(kind.name()))
                        .as(kind.name())
                        .isEqualTo(kind.severity() == HealthIssueKind.Severity.WRONG);
            }
        }
    }

    @Test
    void describeNamesTheRetrySettingsThatRemotingConsumersIgnore() throws IOException {
        run("group create ignoring");
        assertThat(run("group describe ignoring").out()).contains("17 attempts").doesNotContain("do not apply");

        connectConsumer("a", "ignoring", "", tagSubscription("events", "*"));
        run("group describe ignoring")
                .assertOutContains("do not apply to remoting consumers: the default attempts", "the default delays");
        assertThat(run("group describe ignoring -o json").out()).doesNotContain("do not apply");

        run("group alter ignoring --attempts=3 --delays=1m");
        run("group describe ignoring")
                .assertOutContains(
                        "do not apply to remoting consumers: waiting if everything fails, and the acknowledgement timeout");
    }

    @Test
    void nonInteractiveConnectionConfigInheritsTheTimeoutOption() {
        var connection = Run.connectionOptions("--timeout 60s -e", cluster.endpoints());
        assertThat(connection.config().nonInteractive().timeout()).hasSeconds(60);
    }
}
