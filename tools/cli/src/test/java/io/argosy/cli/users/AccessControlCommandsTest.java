package io.argosy.cli.users;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import io.argosy.admin.CliExitCodes;
import io.argosy.cli.OperatedCluster;
import io.argosy.cli.TestClusters;
import io.argosy.client.ArgosyClient;
import io.argosy.client.ArgosyException;
import io.argosy.client.Message;
import io.argosy.client.Producer;
import io.argosy.client.ReceivedMessage;
import io.argosy.client.SimpleConsumer;
import io.argosy.proto.v2.Code;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Users and rights, as an operator brings them into a cluster that runs, and as its clients see that. */
final class AccessControlCommandsTest {

    @TempDir
    private Path directory;

    @AutoClose
    private OperatedCluster cluster;

    @BeforeEach
    void start() {
        cluster = OperatedCluster.start(directory);
    }

    private ArgosyClient client(String user, String secret) {
        return TestClusters.clientBuilder(cluster.endpoints())
                .accessKey(user, secret)
                .build();
    }

    private static List<ReceivedMessage> sendAndReceive(ArgosyClient client) {
        try (Producer producer = client.producer().build();
                SimpleConsumer consumer =
                        client.simpleConsumer("billing").subscribe("orders").build()) {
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
        assertThat(cluster.runOk("cluster", "access").out()).startsWith("off: ");
        assertThat(cluster.run("cluster", "access", "on").err()).contains("argosy cluster access log");
        assertThat(cluster.run("cluster", "access", "on", "--yes").err()).contains("superuser");
        cluster.runOk("user", "create", "root", "--superuser");
        String secret = cluster.runOk("user", "create", "shop", "-o", "json").text("secret");
        assertThat(cluster.run("user", "create", "shop").code()).isEqualTo(CliExitCodes.REJECTED);
        cluster.runOk("cluster", "access", "log");

        try (ArgosyClient shop = client("shop", secret);
                ArgosyClient anonymous = TestClusters.client(cluster.endpoints());
                ArgosyClient forger = client("shop", "wrong")) {
            sendAndReceive(shop);
            JsonNode missing =
                    cluster.runOk("acl", "missing", "-o", "json").json().get("items");
            assertThat(missing)
                    .extracting(permission -> permission.get("resource").asText())
                    .contains("topic:orders", "group:billing");
            assertThat(cluster.run("cluster", "access", "on").err()).contains("argosy acl missing");
            for (JsonNode permission : missing) {
                // As an operator does: the command that is printed.
                cluster.runOk(permission
                        .get("command")
                        .asText()
                        .replace("'", "")
                        .substring("argosy ".length())
                        .split(" ", -1));
            }
            assertThat(cluster.runOk("acl", "missing", "-o", "json").json().get("items"))
                    .isEmpty();
            sendAndReceive(forger);
            assertThat(cluster.runOk("acl", "missing", "-o", "json").json().get("items"))
                    .singleElement()
                    .satisfies(
                            key -> assertThat(key.get("problem").asText()).contains("no user 'shop' with this secret"));
            assertThat(cluster.runOk("cluster", "access", "on"))
                    .satisfies(on -> assertThat(on.out()).startsWith("on: "))
                    .satisfies(on -> assertThat(on.err()).contains("access keys that belong to no user"));

            sendAndReceive(shop);
            assertRejected(Code.UNAUTHORIZED, "it sends no access key", () -> sendAndReceive(anonymous));
            assertRejected(Code.UNAUTHORIZED, "there is no user 'shop' with this secret", () -> sendAndReceive(forger));
            try (Producer producer = shop.producer().build()) {
                assertRejected(
                        Code.FORBIDDEN,
                        "argosy acl grant shop publish topic:payments",
                        () -> producer.send(Message.of("payments", new byte[1])));
                producer.send(Message.of("orders", new byte[1]));
                await().untilAsserted(() -> assertThat(cluster.runOk("user", "list", "-o", "json")
                                .json()
                                .get("items"))
                        .anySatisfy(user -> {
                            assertThat(user.get("name").asText()).isEqualTo("shop");
                            assertThat(user.get("addresses").asInt()).isEqualTo(1);
                        }));
                cluster.runOk("acl", "revoke", "shop", "publish", "topic:orders");
                await().untilAsserted(() -> assertRejected(
                        Code.FORBIDDEN,
                        "lacks the permission",
                        () -> producer.send(Message.of("orders", new byte[1]))));
            }

            cluster.runOk("cluster", "access", "off");
            sendAndReceive(anonymous);
        }
    }

    @Test
    void browsingRequiresPermissionOnlyOnTheBrowsedResource() throws IOException {
        cluster.runOk("user", "create", "root", "--superuser");
        String secret = cluster.runOk("user", "create", "shop", "-o", "json").text("secret");
        String secretFile =
                Files.writeString(directory.resolve("shop.secret"), secret).toString();
        cluster.runOk("acl", "grant", "shop", "subscribe", "topic:orders");
        cluster.runOk("acl", "grant", "shop", "subscribe", "group:billing");
        for (String topic : List.of("orders", "salaries")) {
            cluster.runOk("topic", "create", topic, "--queues", "1");
            cluster.runOk("produce", topic, "-m", "one of " + topic);
        }
        cluster.runOk("cluster", "access", "log");
        cluster.runOk("consume", "orders", "--until-end", "--user", "shop", "--user-secret-file", secretFile);
        assertThat(cluster.runOk("acl", "missing", "-o", "json").json().get("items"))
                .isEmpty();

        cluster.runOk("cluster", "access", "on");

        assertThat(cluster.runOk("consume", "orders", "--until-end", "--user", "shop", "--user-secret-file", secretFile)
                        .out())
                .contains("one of orders");
        assertThat(cluster.run("consume", "salaries", "--until-end", "--user", "shop", "--user-secret-file", secretFile)
                        .err())
                .contains("no permission on topic:salaries");
    }

    @Test
    void secretRotatesWithoutOutageAndTheCliCanLogInAsAUser() throws IOException {
        Path given = Files.writeString(directory.resolve("given"), "what its clients have\n");
        cluster.runOk("user", "create", "root", "--superuser", "--secret-from", given.toString());
        cluster.runOk("user", "create", "second", "--superuser");
        cluster.runOk("cluster", "access", "on", "--yes");
        String next = cluster.runOk("user", "secret", "root", "-o", "json").text("secret");
        Path file = Files.writeString(directory.resolve("next"), next);

        for (Path secret : List.of(given, file)) {
            cluster.runOk("produce", "orders", "-m", "a", "--user", "root", "--user-secret-file", secret.toString());
        }
        assertThat(cluster.runOk("user", "list").out()).containsPattern("(?m)^root .* 2, old one used \\S+ ago");
        cluster.runOk("user", "secret", "root", "--end");
        assertThat(cluster.runOk("user", "list").out()).doesNotContain("old one used");
        assertThat(cluster.run("produce", "orders", "-m", "a", "--user", "root", "--user-secret-file", given.toString())
                        .err())
                .contains("there is no user 'root' with this secret");
        cluster.runOk("produce", "orders", "-m", "a", "--user", "root", "--user-secret-file", file.toString());
        assertThat(cluster.run("produce", "orders", "-m", "a").err()).contains("it sends no access key");
        List<String> bench =
                List.of("bench", "produce", "--rate", "50", "--warm-up", "0", "--seconds", "0.5", "--slice", "0.5");
        assertThat(cluster.run(bench.toArray(String[]::new)))
                .satisfies(rejected -> assertThat(rejected.code()).isNotZero())
                .satisfies(rejected -> assertThat(rejected.err()).contains("it sends no access key"));
        List<String> withUser = new ArrayList<>(bench);
        withUser.addAll(List.of("--user", "root", "--user-secret-file", file.toString()));
        cluster.runOk(withUser.toArray(String[]::new));

        assertThat(cluster.runOk("user", "alter", "root", "--messages-in", "100", "--connections", "50", "-o", "json")
                        .json()
                        .get("quotas")
                        .toString())
                .isEqualTo("{\"messagesIn\":100,\"connections\":50}");
        cluster.runOk("user", "alter", "root", "--connections", "none");
        assertThat(cluster.runOk("user", "list", "-o", "json")
                        .json()
                        .get("items")
                        .findValues("quotas")
                        .toString())
                .contains("{\"messagesIn\":100}")
                .doesNotContain("connections");
        assertThat(cluster.run("user", "alter", "root", "--bytes-in", "0"))
                .satisfies(rejected -> assertThat(rejected.code()).isEqualTo(CliExitCodes.USAGE))
                .satisfies(rejected -> assertThat(rejected.err()).contains("use a number above 0, or 'none'"));

        assertThat(cluster.runOk("acl", "test", "root", "publish", "topic:orders")
                        .out())
                .contains("root is a superuser");
        cluster.runOk("user", "alter", "root", "--disabled", "true");
        assertThat(cluster.run("acl", "test", "root", "publish", "topic:orders").code())
                .isEqualTo(CliExitCodes.REJECTED);
        assertThat(cluster.run("user", "delete", "second", "--yes").err()).contains("superuser");
    }
}
