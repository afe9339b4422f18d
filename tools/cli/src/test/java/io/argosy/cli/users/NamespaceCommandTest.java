package io.argosy.cli.users;

import static io.argosy.cli.TestClusters.simpleConsumer;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import io.argosy.admin.CliExitCodes;
import io.argosy.cli.OperatedCluster;
import io.argosy.cli.Run;
import io.argosy.cli.TestClusters;
import io.argosy.client.ArgosyClient;
import io.argosy.client.SimpleConsumer;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Isolates namespaces with the commands that an operator uses. */
final class NamespaceCommandTest {

    @TempDir
    private Path directory;

    @AutoClose
    private OperatedCluster cluster;

    @BeforeEach
    void start() {
        cluster = OperatedCluster.startWithOneReplica(directory);
    }

    private JsonNode singleItem(String... list) throws IOException {
        JsonNode items = cluster.runOk(list).items();
        assertThat(items).hasSize(1);
        return items.get(0);
    }

    @Test
    void deadLetterQueueCountsAgainstTheStorageLimitOfItsNamespace() {
        cluster.runOk("namespace create shop");
        cluster.runOk("topic create shop%orders --queues 1");
        cluster.runOk("group create shop%billing");
        cluster.runOk("produce shop%orders --count 1 --size 8KiB");
        cluster.runOk("group seek --to-earliest shop%billing shop%orders");
        cluster.runOk("dlq move shop%billing shop%orders 0 0");
        cluster.runOk("topic delete shop%orders --permanent --yes");

        cluster.run("namespace alter shop --storage 2KiB")
                .assertFailed(CliExitCodes.REJECTED, "deletes their oldest messages");
    }

    @Test
    void namespaceIsolationCanBeEnabledOnceTheNamespaceHasNoClients() throws IOException {
        cluster.runOk("produce orders -m", "of all", "--namespace", "shop");
        try (ArgosyClient shop = TestClusters.clientBuilder(cluster.endpoints())
                        .namespace("shop")
                        .build();
                SimpleConsumer consumer = simpleConsumer(shop, "billing", "orders")) {
            assertThat(consumer.receive(1, Duration.ofSeconds(30))).hasSize(1);
            await().until(() -> cluster.runOk("namespace list -o json").out().contains("\"shop\""));

            cluster.run("namespace create shop")
                    .assertFailed(CliExitCodes.REJECTED, "(consumer group billing)", "Let the consumers finish");
            JsonNode shared = singleItem("namespace list -o json");
            assertThat(shared.get("separate").asBoolean()).isFalse();
            assertThat(shared.get("clients").asInt()).isPositive();
        }
        await().until(() -> cluster.run("namespace create shop").exitCode() == CliExitCodes.OK);
        cluster.run("namespace create a%b").assertExitCode(CliExitCodes.USAGE);

        cluster.runOk("produce orders -m", "of the shop", "--namespace", "shop");
        assertThat(cluster.runOk("consume orders --until-end --namespace shop").out())
                .contains("of the shop")
                .doesNotContain("of all");
        cluster.runOk("consume shop%orders --until-end").assertOutContains("of the shop");
        assertThat(cluster.runOk("consume orders --until-end").out())
                .contains("of all")
                .doesNotContain("of the shop");

        cluster.runOk("namespace delete shop --yes");
        cluster.runOk("consume orders --until-end --namespace shop").assertOutContains("of all");
        cluster.run("namespace delete shop").assertExitCode(CliExitCodes.REJECTED);
    }

    @Test
    void permissionsOnQualifiedNamesGrantOnlyThatNamespace() throws IOException {
        Path secret = Files.writeString(directory.resolve("secret"), "the same for all users");
        cluster.runOk("namespace create shop");
        cluster.runOk("user create root --superuser");
        for (String user : List.of("shop", "stock")) {
            cluster.runOk("user create", user, "--secret-from", secret.toString());
            cluster.runOk("acl grant", user, "publish", "topic:" + user + "%*");
        }
        cluster.runOk("cluster access on --yes");

        cluster.runOk(argsAs("shop", secret, "produce orders -m", "an order", "--namespace", "shop"));
        cluster.runOk(argsAs("shop", secret, "produce shop%orders -m", "an order"));
        cluster.run(argsAs("stock", secret, "produce shop%orders -m", "an order"))
                .assertErrContains("user 'stock' has no permission on topic:shop%orders");
        cluster.run(argsAs("stock", secret, "produce orders -m", "an order", "--namespace", "shop"))
                .assertErrContains("user 'stock' has no permission on topic:shop%orders");
    }

    private static String[] argsAs(String user, Path secret, String... command) {
        return Run.concat(command, "--user", user, "--user-secret-file", secret.toString());
    }
}
