package io.argosy.cli.users;

import static io.argosy.cli.TestClusters.simpleConsumer;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import io.argosy.admin.CliExitCodes;
import io.argosy.cli.OperatedCluster;
import io.argosy.cli.Run;
import io.argosy.cli.ScramClients;
import io.argosy.cli.TestClusters;
import io.argosy.client.ArgosyClient;
import io.argosy.client.ArgosyException;
import io.argosy.client.Message;
import io.argosy.client.Producer;
import io.argosy.client.ReceivedMessage;
import io.argosy.client.SimpleConsumer;
import io.argosy.proto.v2.Code;
import io.argosy.wire.testing.LongRun;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Adds users and permissions to a running cluster, and checks the effect on its clients. */
final class AccessControlCommandsTest {

    @TempDir
    private Path directory;

    @AutoClose
    @SuppressWarnings("NullAway.Init") // Each test starts its cluster.
    private OperatedCluster cluster;

    private OperatedCluster startSmallCluster() {
        return LongRun.ENABLED ? OperatedCluster.start(directory) : OperatedCluster.startWithOneReplica(directory);
    }

    private ArgosyClient client(String user, String secret) {
        return TestClusters.clientBuilder(cluster.endpoints())
                .accessKey(user, secret)
                .build();
    }

    private static List<ReceivedMessage> sendAndReceive(ArgosyClient client) {
        try (Producer producer = client.producer().build();
                SimpleConsumer consumer = simpleConsumer(client, "billing", "orders")) {
            producer.send(Message.of("orders", new byte[] {1}));
            List<ReceivedMessage> received = new ArrayList<>();
            await().until(() -> {
                received.addAll(consumer.receive(10, Duration.ofSeconds(30)));
                return !received.isEmpty();
            });
            consumer.ack(received);
            return received;
        }
    }

    private static void assertRejected(Code code, String text, Runnable action) {
        assertThatThrownBy(action::run)
                .isInstanceOf(ArgosyException.class)
                .hasMessageContaining(text)
                .satisfies(e -> assertThat(((ArgosyException) e).code()).isEqualTo(code.getNumber()));
    }

    @Test
    void accessControlIsEnabledLiveWithoutRejectingARequest() throws IOException {
        cluster = OperatedCluster.start(directory);
        assertThat(cluster.runOk("cluster access").out()).startsWith("off: ");
        cluster.run("cluster access on").assertErrContains("argosy cluster access log");
        cluster.run("cluster access on --yes").assertErrContains("superuser");
        cluster.runOk("user create root --superuser");
        String secret = cluster.runOk("user create shop -o json").text("secret");
        cluster.run("user create shop").assertExitCode(CliExitCodes.REJECTED);
        cluster.runOk("cluster access log");

        try (ArgosyClient shop = client("shop", secret);
                ArgosyClient anonymous = TestClusters.client(cluster.endpoints());
                ArgosyClient forger = client("shop", "wrong")) {
            sendAndReceive(shop);
            JsonNode missing = cluster.runOk("acl missing -o json").items();
            assertThat(missing)
                    .extracting(permission -> permission.get("resource").asText())
                    .contains("topic:orders", "group:billing");
            cluster.run("cluster access on").assertErrContains("argosy acl missing");
            for (JsonNode permission : missing) {
                String suggested = permission.get("command").asText();
                cluster.runOk(suggested.replace("'", "").substring("argosy ".length()));
            }
            assertThat(cluster.runOk("acl missing -o json").items()).isEmpty();
            sendAndReceive(forger);
            assertThat(cluster.runOk("acl missing -o json").items())
                    .singleElement()
                    .satisfies(
                            key -> assertThat(key.get("problem").asText()).contains("no user 'shop' with this secret"));
            assertThat(cluster.runOk("cluster access on"))
                    .satisfies(on -> assertThat(on.out()).startsWith("on: "))
                    .satisfies(on -> on.assertErrContains("access keys that belong to no user"));

            sendAndReceive(shop);
            assertRejected(Code.UNAUTHORIZED, "it sends no access key", () -> sendAndReceive(anonymous));
            assertRejected(Code.UNAUTHORIZED, "there is no user 'shop' with this secret", () -> sendAndReceive(forger));
            try (Producer producer = shop.producer().build()) {
                assertRejected(
                        Code.FORBIDDEN,
                        "argosy acl grant shop publish topic:payments",
                        () -> producer.send(Message.of("payments", new byte[1])));
                producer.send(Message.of("orders", new byte[1]));
                await().untilAsserted(() -> assertThat(
                                cluster.runOk("user list -o json").items())
                        .anySatisfy(user -> {
                            assertThat(user.get("name").asText()).isEqualTo("shop");
                            assertThat(user.get("addresses").asInt()).isEqualTo(1);
                        }));
                cluster.runOk("acl revoke shop publish topic:orders");
                await().untilAsserted(() -> assertRejected(
                        Code.FORBIDDEN,
                        "lacks the permission",
                        () -> producer.send(Message.of("orders", new byte[1]))));
            }

            cluster.runOk("cluster access off");
            sendAndReceive(anonymous);
        }
    }

    @Test
    void browsingRequiresPermissionOnlyOnTheBrowsedResource() throws IOException {
        cluster = startSmallCluster();
        cluster.runOk("user create root --superuser");
        String secret = cluster.runOk("user create shop -o json").text("secret");
        String secretFile =
                Files.writeString(directory.resolve("shop.secret"), secret).toString();
        cluster.runOk("acl grant shop subscribe topic:orders");
        cluster.runOk("acl grant shop subscribe group:billing");
        for (String topic : List.of("orders", "salaries")) {
            cluster.runOk("topic create", topic, "--queues", "1");
            cluster.runOk("produce", topic, "-m", "one of " + topic);
        }
        cluster.runOk("cluster access log");
        cluster.runOk("consume orders --until-end --user shop --user-secret-file", secretFile);
        assertThat(cluster.runOk("acl missing -o json").items()).isEmpty();

        cluster.runOk("cluster access on");

        cluster.runOk("consume orders --until-end --user shop --user-secret-file", secretFile)
                .assertOutContains("one of orders");
        cluster.run("consume salaries --until-end --user shop --user-secret-file", secretFile)
                .assertErrContains("no permission on topic:salaries");
    }

    @Test
    void secretRotatesWithoutOutageAndTheCliCanLogInAsAUser() throws IOException {
        cluster = startSmallCluster();
        Path given = Files.writeString(directory.resolve("given"), "what its clients have\n");
        cluster.runOk("user create root --superuser --secret-from", given.toString());
        cluster.runOk("user create second --superuser");
        cluster.runOk("cluster access on --yes");
        String next = cluster.runOk("user secret root -o json").text("secret");
        Path file = Files.writeString(directory.resolve("next"), next);

        for (Path secret : List.of(given, file)) {
            cluster.runOk("produce orders -m a --user root --user-secret-file", secret.toString());
        }
        assertThat(cluster.runOk("user list").out()).containsPattern("(?m)^root .* 2, old one used \\S+ ago");
        cluster.runOk("user secret root --end");
        assertThat(cluster.runOk("user list").out()).doesNotContain("old one used");
        cluster.run("produce orders -m a --user root --user-secret-file", given.toString())
                .assertErrContains("there is no user 'root' with this secret");
        cluster.runOk("produce orders -m a --user root --user-secret-file", file.toString());
        cluster.run("produce orders -m a").assertErrContains("it sends no access key");
        String bench = "bench produce --rate 50 --warm-up 0 --seconds 0.5 --slice 0.5";
        Run anonymous = cluster.run(bench).assertErrContains("it sends no access key");
        assertThat(anonymous.exitCode()).isNotZero();
        cluster.runOk(bench, "--user", "root", "--user-secret-file", file.toString());

        Run limited = cluster.runOk("user alter root --messages-in 100 --connections 50 -o json");
        assertThat(limited.json().get("quotas")).hasToString("{\"messagesIn\":100,\"connections\":50}");
        cluster.runOk("user alter root --connections none");
        JsonNode users = cluster.runOk("user list -o json").items();
        assertThat(users.findValues("quotas").toString())
                .contains("{\"messagesIn\":100}")
                .doesNotContain("connections");
        cluster.run("user alter root --bytes-in 0").assertFailed(CliExitCodes.USAGE, "use a number above 0, or 'none'");

        cluster.runOk("acl test root publish topic:orders").assertOutContains("root is a superuser");
        cluster.runOk("user alter root --disabled true");
        cluster.run("acl test root publish topic:orders").assertExitCode(CliExitCodes.REJECTED);
        cluster.run("user delete second --yes").assertErrContains("superuser");
    }

    @Test
    void operationsOfKafkasAclsAreListedExportedAppliedAndRevoked() throws IOException {
        cluster = OperatedCluster.startWithOneReplica(directory);
        cluster.runOk("user create shop");
        cluster.runOk("acl grant shop kafka-write topic:orders");
        cluster.runOk("acl test shop publish topic:orders").assertOutContains("shop kafka-write topic:orders");
        cluster.run("acl test shop subscribe topic:%RETRY%nobody").assertOutContains("may not subscribe", "group");
        cluster.run("acl grant shop kafka-alter cluster").assertFailed(CliExitCodes.USAGE, "does not apply");
        Path export = Files.writeString(
                directory.resolve("users.yaml"),
                cluster.runOk("export --sections users").out());

        cluster.runOk("acl revoke shop kafka-write topic:orders");
        cluster.run("acl test shop publish topic:orders").assertExitCode(CliExitCodes.REJECTED);
        cluster.runOk("apply -f", export.toString());

        assertThat(cluster.runOk("acl list -o json").items().findValuesAsText("action"))
                .containsExactly("kafka-write");
    }

    @Test
    void grantThatLetsAllUsersChangeAResourceHasAWarning() {
        cluster = OperatedCluster.startWithOneReplica(directory);
        for (String action : List.of("manage", "kafka-all", "kafka-delete")) {
            cluster.runOk("acl grant *", action, "topic:orders").assertErrContains("every user can now " + action);
        }
        assertThat(cluster.runOk("acl grant * kafka-read topic:orders").err()).doesNotContain("every user");
    }

    @Test
    void userWithAScramCredentialKeepsItAndGetsNoSecret() throws Exception {
        cluster = OperatedCluster.startWithOneReplica(directory);
        Path secret = Files.writeString(directory.resolve("secret"), ScramClients.SUPERUSER_SECRET);
        cluster.runOk("user create root --superuser --secret-from", secret.toString());
        ScramClients.setPassword(cluster.kafkaBootstrapServers(), "root", "shop", "a-password");
        Path quota = Files.writeString(directory.resolve("quota.yaml"), "users:\n  shop:\n    connections: 9\n");
        Path withSecret =
                Files.writeString(directory.resolve("secret.yaml"), "users:\n  shop:\n    secret-from: secret\n");

        cluster.runOk("apply -f", quota.toString());
        cluster.run("user secret shop").assertErrContains("SCRAM credential");
        cluster.run("apply --dry-run -f", withSecret.toString()).assertErrContains("SCRAM credential");

        cluster.runOk("user list").assertOutContains("only SCRAM");
        ScramClients.logIn(cluster.kafkaBootstrapServers(), "shop", "a-password");
        cluster.runOk("user alter shop --disabled true");
        assertThatThrownBy(() -> ScramClients.logIn(cluster.kafkaBootstrapServers(), "shop", "a-password"))
                .hasMessageContaining("disabled");
    }
}
