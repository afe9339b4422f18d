package io.argosy.cli.migrate.plan;

import static io.argosy.cli.migrate.plan.PlanCommandTest.texts;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import io.argosy.cli.Run;
import io.argosy.cli.TestClusters;
import io.argosy.cli.migrate.source.NetworkNamespace;
import io.argosy.cli.migrate.source.RealRocketMq;
import io.argosy.cli.migrate.source.RealRocketMq.Layout;
import io.argosy.cli.migrate.source.RealRocketMq.Mode;
import io.argosy.cli.migrate.source.RealRocketMq.Version;
import io.argosy.cli.migrate.source.RocketMqCluster;
import io.argosy.cli.migrate.source.RocketMqRequests;
import io.argosy.cli.migrate.source.SourceBroker;
import io.argosy.cli.migrate.source.SourceException;
import io.argosy.cli.migrate.source.SourceQueue;
import io.argosy.cli.migrate.source.SourceTopic;
import io.argosy.cli.migrate.source.TestAccess;
import io.argosy.embedded.DevCluster;
import io.argosy.embedded.DevPorts;
import io.argosy.wire.testing.LongRun;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

@LongRun
@ExtendWith(NetworkNamespace.class)
final class RealRocketMqPlanTest {

    private static final String USER = "shopping";
    private static final String SECRET = "123456789012";
    private static final SourceQueue ORDERS = new SourceQueue("orders", 0);
    private static final SourceQueue PRIVATE = new SourceQueue("secret", 0);

    @Test
    void usersOfPlainAclKeepTheirSecretsAndPermissions(@TempDir(cleanup = CleanupMode.ON_SUCCESS) Path directory)
            throws Exception {
        Layout layout = Layout.of(Version.V4, Mode.MASTER_SLAVE, 1, 1).withAccessControl(PlanCommandTest.ACCOUNTS);
        try (var rocketMq = RealRocketMq.start(directory, layout)) {
            check(rocketMq, directory);
        }
    }

    @Test
    void usersOfAcl2KeepTheirSecretsAndPermissions(@TempDir(cleanup = CleanupMode.ON_SUCCESS) Path directory)
            throws Exception {
        Layout layout = Layout.of(Version.V5, Mode.MASTER_SLAVE, 1, 1).withAccessControl("");
        try (var rocketMq = RealRocketMq.start(directory, layout);
                RocketMqRequests requests = rocketMq.requests("broker-a")) {
            requests.createUser(
                    USER,
                    SECRET,
                    "Normal",
                    entry("Topic:orders", "\"Pub\",\"Sub\"", "Allow"),
                    entry("Group:*", "\"Sub\"", "Allow"));
            requests.createUser(
                    "everything-but",
                    SECRET,
                    "Normal",
                    entry("Topic:*", "\"Pub\"", "Allow"),
                    entry("Topic:secret", "\"Pub\"", "Deny"));
            requests.createUser("reader", SECRET, "Normal", entry("*", "\"Sub\",\"Get\",\"List\"", "Allow"));
            check(rocketMq, directory);

            Run plan = plan("reader", SECRET, directory).assertSucceeded();
            assertThat(plan.out()).contains("orders:");
            try (var source = RocketMqCluster.open(TestAccess.asUser(rocketMq.access(), "reader", SECRET))) {
                assertThat(firstBroker(source).read(ORDERS, 0, 1).messages()).hasSize(1);
                assertDenied(() -> firstBroker(source).updateTopic(SourceTopic.of("orders", 2)));
            }
        }
    }

    private static String entry(String resource, String actions, String decision) {
        return "{\"resource\":\"" + resource + "\",\"actions\":[" + actions + "],\"decision\":\"" + decision + "\"}";
    }

    private static void check(RealRocketMq rocketMq, Path directory) throws IOException, InterruptedException {
        rocketMq.createTopic("orders", 2);
        rocketMq.createTopic("secret", 1);
        try (RocketMqRequests requests = rocketMq.requests("broker-a")) {
            requests.createGroup("billing", "\"retryMaxTimes\":4");
            requests.sendBack("billing", requests.send(ORDERS, "first").commitLogOffset(), 1);
            requests.send(ORDERS, "later", "DELAY=18");
            requests.send(PRIVATE, "hidden");
        }

        Run plan = plan(RealRocketMq.ADMIN, RealRocketMq.ADMIN_SECRET, directory);
        System.out.println(plan);
        assertThat(plan.out()).contains("# - user 'everything-but'").doesNotContain(SECRET, RealRocketMq.ADMIN_SECRET);
        try (DevCluster argosy = TestClusters.start(directory.resolve("argosy"), DevPorts::alone)) {
            JsonNode config = PlanCommandTest.applyAndExport(argosy, plan, directory);
            assertThat(config.get("topics").fieldNames()).toIterable().containsExactly("orders", "secret");
            assertThat(config.get("groups").fieldNames()).toIterable().containsExactly("billing");
            assertThat(config.at("/groups/billing/attempts").asInt()).isEqualTo(5);
            assertThat(config.at("/users/" + RealRocketMq.ADMIN + "/superuser").asBoolean())
                    .isTrue();
            assertThat(texts(config.at("/users/" + USER + "/permissions")))
                    .containsExactly("publish topic:orders", "subscribe group:*", "subscribe topic:orders");

            String login = " count=1 user=" + USER + " secret=" + SECRET;
            var allowed = rocketMq.client(argosy.endpoints(), "produce orders" + login);
            var denied = rocketMq.client(argosy.endpoints(), "produce secret" + login);
            assertThat(allowed.awaitExit().lines("sent")).as(allowed.output()).hasSize(1);
            assertThat(denied.awaitExit().lines("failed")).as(denied.output()).hasSize(1);
        }
        plan(USER, "wrong-secret", directory).assertFailed(4, "--from-access-key");
        checkReadsWithAccessControl(rocketMq);
    }

    private static void checkReadsWithAccessControl(RealRocketMq rocketMq) {
        try (var limited = RocketMqCluster.open(TestAccess.asUser(rocketMq.access(), USER, SECRET));
                var source = RocketMqCluster.open(rocketMq.access())) {
            assertDenied(() -> firstBroker(limited).read(PRIVATE, 0, 1));
            assertDenied(() -> firstBroker(limited).updateTopic(SourceTopic.of("orders", 2)));

            SourceBroker broker = firstBroker(source);
            broker.updateTopic(SourceTopic.of("orders", 2).sealed());
            await().until(() -> broker.replicasWithout(
                            List.of(SourceTopic.of("orders", 2).sealed()))
                    .isEmpty());
            assertThat(broker.read(ORDERS, 0, 10).messages()).hasSize(1);
            await().until(() ->
                    broker.bounds(new SourceQueue("%RETRY%billing", 0)).end() == 1);
            var pending = broker.pending(Set.of("orders"), Set.of("billing"));
            assertThat(pending.openTransactions()).isEmpty();
            var scan = pending.scan(pending.checkpoint(), Map.of(ORDERS, 1L));
            assertThat(scan.load(scan.items()))
                    .as("the delayed message and the retry")
                    .hasSize(2);
            broker.updateTopic(SourceTopic.of("orders", 2));
        }
    }

    private static SourceBroker firstBroker(RocketMqCluster source) {
        return source.brokers().firstEntry().getValue();
    }

    private static void assertDenied(ThrowingCallable request) {
        assertThatThrownBy(request)
                .isInstanceOfSatisfying(
                        SourceException.class,
                        e -> assertThat(e.reason()).isEqualTo(SourceException.Reason.PERMISSION));
    }

    private static Run plan(String user, String secret, Path directory) throws IOException {
        return Run.of(
                "migrate rocketmq plan --from " + RealRocketMq.NAME_SERVER + " --from-access-key " + user,
                "--from-secret-key-file",
                Files.writeString(directory.resolve("key"), secret).toString(),
                "--secrets-dir",
                directory.resolve("secrets").toString());
    }
}
