package io.argosy.cli.migrate.plan;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.argosy.cli.Run;
import io.argosy.cli.TestClusters;
import io.argosy.cli.migrate.source.FakeRocketMq;
import io.argosy.cli.migrate.source.SourceTopic;
import io.argosy.embedded.DevCluster;
import io.argosy.embedded.DevPorts;
import io.argosy.wire.testing.FreePort;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class PlanCommandTest {

    static final String ACCOUNTS = """
            - accessKey: shopping
              secretKey: 123456789012
              defaultTopicPerm: DENY
              defaultGroupPerm: SUB
              topicPerms:
              - orders=PUB|SUB
              - secret=DENY
              - logs*=SUB
              - '%DLQ%billing=SUB'
            - accessKey: everything-but
              secretKey: another-secret
              defaultTopicPerm: PUB|SUB
              topicPerms:
              - secret=SUB
            """;

    private static final String SAME_NAMES = "--map broker-a=broker-a --map broker-b=broker-b";

    private final FakeRocketMq rocketMq = new FakeRocketMq();
    private final FakeRocketMq second = new FakeRocketMq();

    @TempDir
    Path directory;

    PlanCommandTest() throws IOException {}

    @AfterEach
    void stop() throws IOException {
        rocketMq.close();
        second.close();
    }

    private Run plan(String options) {
        return Run.of(
                ("migrate rocketmq plan --from " + rocketMq.address() + ' ' + options).strip(),
                "--secrets-dir",
                directory.resolve("secrets").toString());
    }

    private static SourceTopic topic(String name, int read, int write, boolean order, Map<String, String> attributes) {
        return new SourceTopic(name, SourceTopic.Kind.USER, read, write, 6, "SINGLE_TAG", 0, order, attributes);
    }

    private void putOnBoth(SourceTopic topic) {
        rocketMq.register("broker-b", second);
        rocketMq.putTopic(topic);
        second.putTopic(topic);
    }

    @Test
    void planOfTwoBrokersIsAppliedAndListsWhatItLeavesOut() throws IOException {
        putOnBoth(SourceTopic.of("orders", 2));
        putOnBoth(SourceTopic.of("%RETRY%billing", 1));
        putOnBoth(SourceTopic.of("TBW102", 8));
        putOnBoth(topic("keyed", 1, 1, true, Map.of()));
        putOnBoth(topic("fifo", 3, 3, false, Map.of("message.type", "FIFO")));
        putOnBoth(topic("unequal", 2, 4, false, Map.of()));
        putOnBoth(topic("compacted", 1, 1, false, Map.of("cleanup.policy", "COMPACTION")));
        putOnBoth(SourceTopic.of("line\nbreak: {}", 1));
        rocketMq.putGroup("TOOLS_CONSUMER", "");
        rocketMq.putGroup("plain", "");
        rocketMq.putGroup("sequential", "\"consumeMessageOrderly\":true,");
        rocketMq.putGroup(
                "billing",
                "\"retryMaxTimes\":4,\"groupRetryPolicy\":{\"type\":\"EXPONENTIAL\",\"exponentialRetryPolicy\":"
                        + "{\"initial\":1000,\"max\":5000,\"multiplier\":2}},");
        second.set("fileReservedTime", "120");
        Path acl = Files.writeString(
                directory.resolve("plain_acl.yml"),
                "accounts:\n- {accessKey: root, secretKey: root-secret, admin: true}\n" + ACCOUNTS);

        try (DevCluster argosy = TestClusters.start(directory.resolve("argosy"), DevPorts::alone)) {
            String group = argosy.servingGroups().get(0);
            Run plan = plan("--map broker-a,broker-b=" + group + " --plain-acl " + acl)
                    .assertSucceeded()
                    .assertErrContains(
                            "warning: not in the plan: topic 'unequal'", "secrets of 2 users", "needs --force");
            assertThat(plan.out())
                    .contains(
                            "# - topic 'unequal': on broker-a, it has 2 read queues and 4 write queues",
                            "# - topic 'compacted'",
                            "# - settings of consumer group 'sequential': it has consumeMessageOrderly=true",
                            "# - separate permissions for dead-letter queues",
                            "these users gain that: shopping\n",
                            "# - topic 'line?break: {}'",
                            "# - user 'everything-but': its entry secret=SUB denies what its default allows",
                            "# - permission of user 'shopping': 'topic:%DLQ%billing'")
                    .doesNotContain("123456789012", "TBW102", "TOOLS_CONSUMER", "%RETRY%");
            JsonNode config = applyAndExport(argosy, plan, directory);

            assertThat(config.at("/cluster/access").asText()).isEqualTo("on");
            assertThat(config.at("/cluster/delay-levels").asText()).isEqualTo("1s 10s 1h");
            assertThat(config.get("topics").fieldNames()).toIterable().containsExactly("fifo", "keyed", "orders");
            assertThat(config.at("/topics/orders/queues").asInt()).isEqualTo(4);
            assertThat(config.at("/topics/orders/retention").asText()).isEqualTo("5d");
            assertThat(config.at("/topics/fifo/type").asText()).isEqualTo("fifo");
            assertThat(config.at("/topics/keyed/ordered").asBoolean()).isTrue();
            assertThat(config.at("/groups/billing/attempts").asInt()).isEqualTo(5);
            assertThat(texts(config.at("/groups/billing/delays"))).containsExactly("1s", "2s", "4s", "5s");
            assertThat(config.at("/groups/plain/attempts").asText()).isEqualTo("default");
            assertThat(config.get("users").fieldNames()).toIterable().containsExactly("root", "shopping");
            assertThat(texts(config.at("/users/shopping/permissions")))
                    .containsExactly("publish topic:orders", "subscribe group:*", "subscribe topic:orders");
        }
        Path secret = directory.resolve("secrets/shopping.secret");
        assertThat(secret).hasContent("123456789012");
        assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(secret)))
                .isEqualTo("rw-------");

        plan(SAME_NAMES + " --plain-acl " + acl).assertSucceeded();
        Files.writeString(secret, "other");
        plan(SAME_NAMES + " --plain-acl " + acl).assertFailed(4, "holds another secret");
    }

    static JsonNode applyAndExport(DevCluster argosy, Run plan, Path directory) throws IOException {
        Path file = Files.writeString(
                directory.resolve("cluster.yaml"), plan.assertSucceeded().out());
        Run.asOperator(argosy, "apply --force --file", file.toString()).assertSucceeded();
        return Run.asOperator(argosy, "export -o json").json();
    }

    static List<String> texts(JsonNode array) {
        List<String> texts = new ArrayList<>();
        array.forEach(item -> texts.add(item.asText()));
        return texts;
    }

    @Test
    void topicWhoseQueuesAFileCannotPlaceIsLeftOut() throws IOException {
        putOnBoth(SourceTopic.of("orders", 2));
        putOnBoth(topic("fifo", 3, 3, false, Map.of("message.type", "FIFO")));
        rocketMq.putTopic(SourceTopic.of("uneven", 2));
        second.putTopic(SourceTopic.of("uneven", 6));

        Run plan = plan(SAME_NAMES + " -o json");

        assertThat(plan.json().at("/config/topics").toString())
                .isEqualTo(
                        "{\"orders\":{\"queues\":4,\"broker-group\":[\"broker-a\",\"broker-b\"],\"retention\":\"72h\"}}");
        assertThat(plan.json().get("omitted").findValuesAsText("reason"))
                .satisfiesExactly(
                        fifo -> assertThat(fifo).contains("--map broker-a,broker-b=GROUP"),
                        uneven -> assertThat(uneven).contains("'follow' creates"));
        plan("--map broker-a=z").assertSucceeded().assertErrContains("keys of topic orders would change their queues");
        assertThat(directory.resolve("secrets")).doesNotExist();
    }

    @Test
    void lightMessageQueuesAreListedForEachBrokerThatEnablesThem() {
        putOnBoth(SourceTopic.of("orders", 2));
        rocketMq.set("enableLmq", "false");
        second.set("enableLmq", "true");

        assertThat(plan(SAME_NAMES).assertSucceeded().out())
                .contains("# - light message queues of broker 'broker-b'", "%LMQ% queues and their consumer offsets")
                .doesNotContain("of broker 'broker-a'");
    }

    @Test
    void messageGroupsOfAMixedTopicAreListed() {
        putOnBoth(topic("anything", 1, 1, false, Map.of("message.type", "MIXED")));
        putOnBoth(topic("reminders", 1, 1, false, Map.of("message.type", "DELAY")));

        assertThat(plan(SAME_NAMES).assertSucceeded().out())
                .contains("# - message groups of topic 'anything'", "  anything:")
                .doesNotContain("of topic 'reminders'");
    }

    @Test
    void severalBrokersNeedAMapping() {
        putOnBoth(SourceTopic.of("orders", 2));

        plan("").assertFailed(2, SAME_NAMES, "--map broker-a,broker-b=GROUP");
    }

    @Test
    void policiesOfAcl2NeverGrowInTranslation() throws IOException {
        putOnBoth(SourceTopic.of("orders", 1));
        String users = """
                [{"username":"app","password":"s1","userType":"Normal","userStatus":"disable"},
                 {"username":"denied","password":"s2"},{"username":"fenced","password":"s3"},
                 {"username":"root","password":"s4","userType":"Super"},{"username":"split","password":"%s"}]""";
        String acls = """
                [{"subject":"User:app","policies":[{"entries":[
                   {"resource":"Topic:orders-*","actions":["Pub","Get"],"decision":"Allow"},
                   {"resource":"Topic:half","actions":["Create"],"decision":"Allow"},
                   {"resource":"Group:billing","actions":["All"],"decision":"Allow"},
                   {"resource":"Cluster:Other","actions":["All"],"decision":"Allow"}]}]},
                 {"subject":"User:denied","policies":[{"entries":[
                   {"resource":"Topic:*","actions":["Sub"],"decision":"Allow"},
                   {"resource":"Topic:secret","actions":["Sub"],"decision":"Deny"}]}]},
                 {"subject":"User:fenced","policies":[{"entries":[
                   {"resource":"Topic:*","actions":["Sub"],"sourceIps":["192.0.2.0/24"],"decision":"Allow"}]}]}]""";
        for (FakeRocketMq broker : List.of(rocketMq, second)) {
            broker.set("authenticationEnabled", "true");
            broker.set("authenticationMetadataProvider", "Local");
            broker.set("authorizationEnabled", "true");
            broker.set("authorizationMetadataProvider", "Local");
            broker.respond(3005, 0, "", users.formatted(broker.address()));
            broker.respond(3010, 0, "", acls);
        }

        JsonNode plan = plan(SAME_NAMES + " -o json").json();

        assertThat(plan.at("/config/users").fieldNames()).toIterable().containsExactly("app", "root");
        assertThat(texts(plan.at("/config/users/app/permissions")))
                .containsExactly(
                        "describe topic:orders-*",
                        "manage group:billing",
                        "publish topic:orders-*",
                        "subscribe group:billing");
        assertThat(plan.at("/config/users/app/superuser").toString()).isEqualTo("false");
        assertThat(plan.at("/config/users/app/disabled").asBoolean()).isTrue();
        assertThat(plan.at("/config/users/root/superuser").asBoolean()).isTrue();
        assertThat(plan.get("omitted").findValuesAsText("name"))
                .containsExactly("app", "denied", "fenced", "split", "");

        second.set("authorizationEnabled", "false");
        assertThat(plan(SAME_NAMES).err()).containsOnlyOnce("it has authorizationEnabled=false");
    }

    @Test
    void lostAccessToDeadLettersIsListedAndYesMeansTrue() throws IOException {
        Path file = Files.writeString(directory.resolve("plain_acl.yml"), """
                accounts:
                - {accessKey: root, secretKey: root-secret, admin: yes}
                - {accessKey: reader, secretKey: reader-secret, defaultTopicPerm: SUB, groupPerms: [mine=SUB]}
                """);

        Run run = plan("-o json --plain-acl " + file);

        assertThat(run.json().at("/config/users/root/superuser").asBoolean()).isTrue();
        assertThat(run.err()).contains("these users lose those of other consumer groups: reader");
    }

    @Test
    void namespacesAndUsersThatOnlyProxiesRequireAreListed() {
        rocketMq.putTopic(SourceTopic.of("shop%orders", 1));
        rocketMq.set("authenticationMetadataProvider", "Local");
        rocketMq.respond(3005, 0, "", "[{\"username\":\"app\",\"password\":\"s1\"}]");

        assertThat(plan("-o json").err()).contains("argosy namespace create shop", "argosy cluster access on");
    }

    @Test
    void mistakesNameTheirRemedy() throws IOException {
        Path broken = Files.writeString(directory.resolve("broken.yml"), "accounts:\n- secretKey: \"hidden\n");

        Run.of("migrate rocketmq plan").assertFailed(2, "--from is required");
        Run.of("migrate rocketmq plan --from ns1").assertFailed(2, "write HOST:PORT");
        Run.of("migrate rocketmq plan --from 127.0.0.1:" + FreePort.address().getPort())
                .assertFailed(3, "no RocketMQ name server responds");
        plan("--from-access-key admin").assertFailed(2, "--from-secret-key-file");
        plan("--from-cluster Other").assertFailed(2, "none is named 'Other'");
        Path merged = Files.writeString(
                directory.resolve("merged.yml"),
                "accounts:\n- &base {accessKey: a, topicPerms: [payroll=DENY]}\n- {<<: *base, accessKey: b}\n");
        plan("--plain-acl " + merged).assertFailed(2, "merge key");
        plan("").assertSucceeded().assertErrContains("several broker groups, pass --map");
        plan("--map absent=g1").assertFailed(2, "unknown broker 'absent'");
        assertThat(plan("--plain-acl " + broken).assertExitCode(2).err())
                .contains("not valid YAML")
                .doesNotContain("hidden");
    }
}
