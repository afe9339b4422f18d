package io.argosy.cli.users;

import static io.argosy.cli.TestClusters.awaitCommand;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.argosy.admin.CliExitCodes;
import io.argosy.cli.ClusterPerClass;
import io.argosy.cli.Run;
import io.argosy.cli.TestClusters;
import io.argosy.client.ArgosyClient;
import io.argosy.client.Message;
import io.argosy.client.Producer;
import io.argosy.client.TopicOptions;
import io.argosy.embedded.DevCluster;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;

/** Sets the reserves of topics and namespaces in a running cluster. */
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
final class ReserveCommandsTest extends ClusterPerClass {

    private static final String SECRET = "the same for all users";

    private Path secret;

    @Override
    protected DevCluster newCluster() {
        return TestClusters.start(directory);
    }

    @BeforeAll
    void start() throws IOException {
        secret = Files.writeString(directory.resolve("secret"), SECRET);
        runOk("user create root --superuser --secret-from", secret.toString());
    }

    private String runRejected(int exitCode, String line) {
        return run(line).assertExitCode(exitCode).err();
    }

    private String reservedSpaceOf(String topic) throws IOException {
        return runOk("export -o json")
                .json()
                .at("/topics/" + topic + "/reserve")
                .asText();
    }

    @Test
    @Order(1)
    void topicSpaceReservationIsLimitedByCapacityAndPersistsUntilRemoved() throws IOException {
        runOk("topic create payments --reserve 2MiB");
        runOk("topic alter payments --retention 7d");
        assertThat(reservedSpaceOf("payments")).isEqualTo("2MiB");

        assertThat(runRejected(CliExitCodes.REJECTED, "topic create large --reserve 16GiB"))
                .contains(
                        "a reserve of 16GiB does not fit: the limit for all reserves",
                        "other topics have reserved 2MiB");
        assertThat(reservedSpaceOf("large")).isEmpty();
        for (String size : new String[] {"17GiB", "100", "1GB", "-1MiB"}) {
            assertThat(runRejected(CliExitCodes.USAGE, "topic alter payments --reserve=" + size))
                    .contains("up to 16GiB, or none");
        }

        runOk("topic alter payments --reserve 1023KiB").assertErrContains("is only 1023KiB", "at least 1MiB");
        assertThat(runOk("topic alter payments --reserve 1MiB").err()).doesNotContain("warning");

        assertThat(runOk("topic alter payments --reserve none").err()).doesNotContain("warning");
        assertThat(reservedSpaceOf("payments")).isEqualTo("none");
        runOk("audit list -o json").assertOutContains("reserve bytes 2097152", "reserve bytes 0");
    }

    @Test
    @Order(2)
    void javaAdminApiSetsAndRemovesReservedSpace() {
        try (ArgosyClient client = TestClusters.clientBuilder(cluster.endpoints())
                .accessKey("root", SECRET)
                .build()) {
            var admin = client.admin();
            admin.createTopic("invoices", new TopicOptions().reserveBytes(1000));
            admin.alterTopic("invoices", new TopicOptions().reserveBytes(2000));
            assertThatThrownBy(() -> admin.alterTopic("invoices", new TopicOptions().reserveBytes(1L << 40)))
                    .hasMessageContaining("at most 16GiB");
            assertThat(admin.describeTopic("invoices").orElseThrow().reserveBytes())
                    .isEqualTo(2000);

            admin.alterTopic("invoices", new TopicOptions().reserveBytes(0));

            assertThat(admin.describeTopic("invoices").orElseThrow().reserveBytes())
                    .isZero();
        }
    }

    @Test
    @Order(3)
    void exhaustedReservedSpaceRejectsSendsAcrossFailoverUntilMessagesAreConsumed() {
        runOk("topic create ledger --queues 1 --when-full refuse --reserve 10KiB")
                .assertErrContains("warning: the reserve of topic ledger is only 10KiB", "at least 1MiB");
        runOk("produce ledger --count 1 --size 9KiB");
        awaitCommand()
                .untilAsserted(() -> run("cluster status")
                        .assertOutContains(
                                "topic ledger will reject new messages when its reserve is full",
                                "raise its --reserve if it has one"));
        runOk("produce ledger --count 1 --size 1KiB");

        runOk("raft transfer");

        try (ArgosyClient client = TestClusters.client(cluster.endpoints());
                Producer producer =
                        client.producer().deliveryTimeout(Duration.ofSeconds(1)).build()) {
            Message message = Message.of("ledger", new byte[1]);
            await().untilAsserted(() -> assertThatThrownBy(() -> producer.send(message))
                    .hasMessageContainingAll("topic ledger rejects new messages", "reserve of 10KiB"));
        }
        assertThat(runOk("topic describe ledger -o json").out()).containsPattern("\"maxOffset\" ?: ?2\\b");
        run("cluster status").assertOutContains("fill its reserve of 10KiB");

        runOk("consume ledger --group books --count 2");

        await().untilAsserted(() -> runOk("produce ledger -m accepted"));
    }

    @Test
    @Order(4)
    void tenantCanReserveOnlyWithinTheLimitOfItsNamespace() {
        runOk("namespace create shop");
        runOk("user create shop --secret-from", secret.toString());
        runOk("acl grant shop manage topic:shop%*");
        runOk("cluster access on --yes");
        String tenant = " --user shop --user-secret-file " + secret;

        runAsUser("topic create shop%orders --reserve 3MiB" + tenant)
                .assertErrContains("lacks the permission to manage cluster");

        runOk("namespace alter shop --reserve 4MiB");
        runAsUser("topic create shop%orders --reserve 3MiB" + tenant).assertSucceeded();
        runAsUser("topic create shop%mail --reserve 2MiB" + tenant)
                .assertErrContains("the reserve of namespace shop is 4MiB", "reserved 3MiB, which leaves 1MiB");
        assertThat(runRejected(CliExitCodes.REJECTED, "namespace alter shop --reserve 2MiB"))
                .contains("have reserved 3MiB");
        runOk("namespace list").assertOutContains("4MiB");

        runOk("namespace alter shop --reserve none");
        runAsUser("topic alter shop%orders --reserve 4MiB" + tenant).assertErrContains("manage cluster");
        runAsUser("topic alter shop%orders --reserve 1MiB" + tenant).assertSucceeded();
        assertThat(runRejected(CliExitCodes.REJECTED, "namespace alter other --reserve 1MiB"))
                .contains("no isolated namespace");
        runOk("audit list -o json").assertOutContains("namespace shop reserve bytes 4194304");
    }

    @Test
    @Order(5)
    void undeleteTakesNoReservedSpaceFromOtherNamespaces() {
        String tenant = " --user shop --user-secret-file " + secret;
        runOk("namespace alter shop --reserve 3MiB");
        runOk("topic create shop%old --queues 1 --reserve 2MiB");
        runOk("topic delete shop%old --yes");
        runOk("topic alter shop%orders --reserve 3MiB");
        runOk("topic alter ledger --reserve none");

        runAsUser("topic undelete shop%old" + tenant)
                .assertErrContains("cannot be restored", "the reserve of namespace shop is 3MiB");

        runOk("topic undelete shop%old");
        assertThat(runRejected(CliExitCodes.REJECTED, "topic create large --reserve 16GiB"))
                .contains("other topics have reserved 3MiB");
    }

    @Test
    @Order(6)
    void queueQuotaAppliesToAllOperationsAndCountsDeletedTopics() {
        runOk("user create bank --secret-from", secret.toString());
        runOk("acl grant bank manage topic:bank-*");
        runOk("acl grant bank publish topic:bank-*");
        runOk("user alter bank --queues 10");
        runOk("topic create bank-deleted --queues 4");
        runOk("topic delete bank-deleted --yes");
        String tenant = " --user bank --user-secret-file " + secret;

        await().untilAsserted(() ->
                runAsUser("topic create bank-a --queues 4" + tenant).assertSucceeded());
        runAsUser("topic alter bank-a --queues 6" + tenant).assertSucceeded();

        for (String line :
                new String[] {"topic create bank-b --queues 1", "topic alter bank-a --queues 7", "produce bank-c -m x"
                }) {
            runAsUser(line + tenant).assertErrContains("quota queues: 10", "--queues N");
        }
    }

    private Run runAsUser(String line) {
        return Run.of(line + " -e " + cluster.endpoints());
    }
}
