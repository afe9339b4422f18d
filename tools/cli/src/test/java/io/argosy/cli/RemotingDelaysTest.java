package io.argosy.cli;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import io.argosy.broker.BrokerInternals;
import io.argosy.broker.api.RecallHandle;
import io.argosy.client.ArgosyClient;
import io.argosy.client.Message;
import io.argosy.client.Producer;
import io.argosy.server.remoting.ProducerQueueList;
import io.argosy.server.remoting.RemotingSocket;
import io.argosy.server.remoting.RemotingSocket.ReceivedFrame;
import io.argosy.server.remoting.RequestCode;
import io.argosy.wire.name.ResourceNames;
import io.argosy.wire.protocol.DelayLevels;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Base64;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;

/** Delay levels, recalls and dead letters of remoting clients, with two broker groups. */
final class RemotingDelaysTest extends GrowingCluster {

    private static final String LEVELS = "cluster delay-levels";

    private long startMillis;

    @Test
    @Order(1)
    void customLevelsApplyInEveryBrokerGroupUntilTheyAreReset() throws IOException {
        createTopic("orders --groups 2");
        startMillis = RecallHandle.decode(sendDelayed("g1", 5)).orElseThrow().dueMillis() - 60_000;
        String before = sendDelayed("g2", 19);

        runOk("g1", LEVELS, " " + DelayLevels.DEFAULT + "  24h 366d").assertOutContains("1h 2h 1d 366d");

        assertThat(hoursUntilDue(sendDelayed("g1", 19))).isEqualTo(24);
        assertThat(hoursUntilDue(sendDelayed("g2", 19))).isEqualTo(24);
        assertThat(hoursUntilDue(sendDelayed("g2", 99))).isEqualTo(366 * 24);
        assertThat(hoursUntilDue(before)).isEqualTo(2);
        assertThat(pendingHours("orders")).contains(2L);
        run("audit list -o json").assertOutContains("delay levels 1s 5s");

        runOk("g2", LEVELS, "default");
        assertThat(hoursUntilDue(sendDelayed("g2", 19))).isEqualTo(2);
        assertThat(run("export").assertSucceeded().out()).doesNotContain("delay-levels");
    }

    @Test
    @Order(2)
    void appliedLevelsDetermineRetryDelays() throws IOException {
        Path file = Files.writeString(directory.resolve("levels.yaml"), "cluster: {delay-levels: 0s 300m 7h 9h}");
        runOk("g1", "apply -f", file.toString());
        run("export").assertOutContains("0s 5h 7h 9h");
        String id = call("g2", RequestCode.SEND, "orders").field("msgId");
        String offset = Long.toString(HexFormat.fromHexDigitsToLong(id, 16, 32));

        for (String level : List.of("0", "2")) {
            call("g2", RequestCode.SEND_BACK, "orders", "group", "billing", "offset", offset, "delayLevel", level);
        }

        assertThat(pendingHours("%RETRY%billing")).containsExactlyInAnyOrder(5L, 7L);
        assertThat(sendDelayed("g2", 1))
                .as("handle of a message without a delay")
                .isEmpty();
    }

    @Test
    @Order(3)
    void invalidLevelsAreRejected() {
        for (String levels : List.of("", "1s,5s", "5", "1s -1s", "1.5h", "500ms", "1s 367d", "99999999999999999999d")) {
            run("g1", LEVELS, levels).assertFailed(2, "is not a valid delay level");
        }
    }

    @Test
    @Order(4)
    void handleNamesItsBrokerGroupAndAlsoWorksElsewhere() throws IOException {
        String handle = sendDelayed("g2", 4);
        assertThat(new String(Base64.getUrlDecoder().decode(handle), UTF_8)).startsWith("v1 orders g2 ");
        assertThat(pendingHours("orders")).contains(9L);

        call("g1", RequestCode.RECALL, "orders", "recallHandle", handle);
        runOk("g1", "timer recall", sendDelayed("g2", 4));

        assertThat(pendingHours("orders")).doesNotContain(9L);
    }

    /** An orderly consumer does not send its copy to the broker group of the original topic. */
    @Test
    @Order(5)
    void deadLetterOutsideTheBrokerGroupOfItsTopicIsListedAndRedriven() throws IOException {
        createTopic("steps --broker-group g1");
        String origin = RemotingSocket.properties(Map.of("RETRY_TOPIC", "steps"));
        String retries = "%RETRY%steppers";
        call("g2", RequestCode.SEND, retries, "properties", origin, "reconsumeTimes", "1", "maxReconsumeTimes", "0");

        run("dlq list").assertOutContains("steppers");
        runOk("g1", "dlq redrive steppers");

        assertThat(call("g2", RequestCode.GET_MAX_OFFSET, retries, "queueId", "0")
                        .field("offset"))
                .isEqualTo("1");
    }

    /** The consumer sends its copies to the writable queues of the retry topic in turn, and reads all queues concurrently. */
    @Test
    @Order(6)
    void deadLettersOfAnOrderlyConsumerAreRedrivenInOrderToOneQueue() throws IOException {
        String retries = "%RETRY%sorters";
        for (int i = 0; i < 4; i++) {
            List<String> writable = ProducerQueueList.from(addressOf(i < 2 ? "g1" : "g2"), retries);
            String brokerGroup = writable.get(i % writable.size()).substring(0, 2);
            String properties = RemotingSocket.properties(Map.of("RETRY_TOPIC", "orders", "step", "step-" + i));
            call(
                    brokerGroup,
                    RequestCode.SEND,
                    retries,
                    "properties",
                    properties,
                    "reconsumeTimes",
                    "1",
                    "maxReconsumeTimes",
                    "0");
        }

        runOk("g1", "dlq redrive sorters");

        assertThat(List.of(redriven("g1", retries), redriven("g2", retries)))
                .containsExactlyInAnyOrder(List.of(), List.of("step-0", "step-1", "step-2", "step-3"));
    }

    @Test
    @Order(7)
    void changeNeedsEveryBrokerGroupAndLevelsSurviveARestart() throws Exception {
        kill("g2", "g1");
        run(LEVELS + " 1h --timeout 2s").assertErrContains("broker group g2");

        start(2);
        awaitAllLeaders();

        assertThat(runForJsonField(LEVELS, "levels")).isEqualTo("0s 5h 7h 9h");
        assertThat(hoursUntilDue(sendDelayed("g2", 2))).isEqualTo(5);
    }

    /** A producer retries a send on another broker name, and gets only the handle of the last attempt. */
    @Test
    @Order(8)
    void recallCancelsTheAttemptsInAllBrokerGroups() throws IOException {
        createTopic("timeouts --groups 2");
        sendAttempt("g1", "recalled");
        sendAttempt("g2", "recalled");
        String handle = sendAttempt("g2", "recalled");
        sendAttempt("g1", "by-operator");
        runOk("g1", "timer recall", sendAttempt("g2", "by-operator"));
        sendAttempt("g1", "kept");

        call("g2", RequestCode.RECALL, "timeouts", "recallHandle", handle);

        assertThat(runForJson("timer list timeouts").findValuesAsText("messageId"))
                .containsExactly("kept");
    }

    @Test
    @Order(9)
    void recallFailsUntilEveryHostOfTheTopicHasConfirmedIt() throws Exception {
        createTopic("local --broker-group g1");
        sendAttempt("g2", "late");
        String handle = sendAttempt("g1", "late");
        kill("g2", "g1");

        try (var socket = new RemotingSocket(addressOf("g1"))) {
            var fields = RemotingSocket.sendRequestFields("timeouts", "recallHandle", handle);
            ReceivedFrame response = socket.call(RequestCode.RECALL.number(), fields, "");
            assertThat(response.code()).isNotZero();
            assertThat(response.remark()).contains("broker group g2 does not respond");
        }
        String local = call(
                        "g1", RequestCode.SEND, "local", "properties", RemotingSocket.properties(Map.of("DELAY", "4")))
                .field("recallHandle");
        call("g1", RequestCode.RECALL, "local", "recallHandle", local);
        start(2);
        awaitAllLeaders();
        call("g1", RequestCode.RECALL, "timeouts", "recallHandle", handle);

        assertThat(runForJson("timer list timeouts").findValuesAsText("messageId"))
                .containsExactly("kept");
    }

    @Test
    @Order(10)
    void remotingProducerRecallsWithTheHandlesOfOtherClients() throws IOException {
        try (ArgosyClient client = client("g1");
                Producer producer = client.producer().name("shop").build()) {
            var batched = Message.builder("local", new byte[1]).deliverAfter(Duration.ofHours(1));
            var single = Message.builder("local", new byte[1])
                    .deliverAfter(Duration.ofHours(1))
                    .id("chosen");
            for (Message message : List.of(batched.build(), single.build())) {
                String handle = producer.send(message).recallHandle().orElseThrow();
                assertThat(new String(Base64.getUrlDecoder().decode(handle), UTF_8))
                        .startsWith("v1 local g1 ");
                call("g1", RequestCode.RECALL, "local", "recallHandle", handle);
            }
        }
        assertThat(pendingHours("local")).isEmpty();
    }

    @Test
    @Order(11)
    void recallInADeletedTopicAlsoNeedsEveryHost() throws Exception {
        sendAttempt("g2", "deleted");
        String handle = sendAttempt("g1", "deleted");
        runOk("g1", "topic delete timeouts --yes");
        var survey = BrokerInternals.brokerGroupsOf(requireNonNull(brokers.get("g1")))
                .survey();
        assertThat(survey.get().mayHost("g2", "timeouts")).isFalse();
        kill("g2", "g1");

        Run rejected = run("g1", "timer recall --timeout 3s", handle);
        assertThat(rejected.exitCode()).isNotZero();
        rejected.assertErrContains("broker group g2 does not respond");
        start(2);
        awaitAllLeaders();
        runOk("g1", "timer recall", handle);
        runOk("g1", "topic undelete timeouts");

        assertThat(runForJson("timer list timeouts").findValuesAsText("messageId"))
                .containsExactly("kept");
    }

    private String sendAttempt(String group, String id) throws IOException {
        String properties = RemotingSocket.properties(Map.of("TIMER_DELAY_SEC", "3600", "UNIQ_KEY", id));
        return call(group, RequestCode.SEND, "timeouts", "properties", properties)
                .field("recallHandle");
    }

    private List<String> redriven(String brokerGroup, String retries) throws IOException {
        String group = retries.substring(ResourceNames.RETRY_PREFIX.length());
        var fields = RemotingSocket.sendRequestFields(
                retries,
                "consumerGroup",
                group,
                "queueId",
                "0",
                "queueOffset",
                "0",
                "maxMsgNums",
                "32",
                "sysFlag",
                "4",
                "subscription",
                "*");
        try (var socket = new RemotingSocket(addressOf(brokerGroup))) {
            String messages = socket.call(RequestCode.PULL.number(), fields, "").bodyText();
            return Pattern.compile("step-\\d")
                    .matcher(messages)
                    .results()
                    .map(MatchResult::group)
                    .toList();
        }
    }

    private String addressOf(String brokerGroup) {
        return requireNonNull(brokers.get(brokerGroup)).clientAddress().toString();
    }

    /** Returns the recall handle. */
    private String sendDelayed(String group, int level) throws IOException {
        String properties = RemotingSocket.properties(Map.of("DELAY", Integer.toString(level)));
        return call(group, RequestCode.SEND, "orders", "properties", properties).field("recallHandle");
    }

    private ReceivedFrame call(String group, RequestCode code, String topic, String... fields) throws IOException {
        try (var socket = new RemotingSocket(addressOf(group))) {
            ReceivedFrame response = socket.call(code.number(), RemotingSocket.sendRequestFields(topic, fields), "x");
            assertThat(response.code()).as(response.remark()).isZero();
            return response;
        }
    }

    private List<Long> pendingHours(String topic) throws IOException {
        return runForJson("timer list " + topic).findValuesAsText("recallHandle").stream()
                .map(this::hoursUntilDue)
                .toList();
    }

    private long hoursUntilDue(String handle) {
        long dueMillis = RecallHandle.decode(handle).orElseThrow().dueMillis();
        return Duration.ofMillis(dueMillis - startMillis).plusMinutes(30).toHours();
    }
}
