package io.argosy.cli;

import static io.argosy.cli.TestClusters.awaitCommand;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.argosy.admin.CliExitCodes;
import io.argosy.broker.Broker;
import io.argosy.broker.BrokerInternals;
import io.argosy.broker.state.topic.TopicView;
import io.argosy.embedded.topology.Topology;
import io.argosy.wire.testing.FakeIdentityProvider;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Dry runs end as their real runs do while broker group g3 is down and no name server lists it, and during a hand-over. */
final class TopicDryRunOutageTest extends GrowingCluster {

    private FakeIdentityProvider provider;

    @Override
    Topology withSettings(Topology topology) {
        return topology.withBackup(directory.resolve("backup")).withSetting("backup.interval", "100ms");
    }

    @BeforeAll
    void loseABrokerGroup() throws Exception {
        Files.createDirectories(directory.resolve("backup"));
        start(3);
        awaitAllLeaders();
        awaitCommand().untilAsserted(() -> createTopic("reachable --broker-group g1,g2 --pin --if-not-exists"));
        provider = new FakeIdentityProvider();
        runOk("g1", "cluster oidc add " + provider.url() + " --audience argosy");
        createTopic("local --broker-group g1 --retention 1d");
        createTopic("spread --broker-group g1,g2");
        createTopic("split --broker-group g1,g3 --queues 4");
        createTopic("keyed --broker-group g1,g3 --queues 4 --ordered");
        createTopic("plain --broker-group g3");
        createTopic("payments --broker-group g3 --type fifo");
        createTopic("ledger --broker-group g3 --type fifo");
        createTopic("removed --broker-group g1");
        runOk("g1", "topic delete removed --yes");
        createTopic("partial --broker-group g1 --queues 1 --pin");
        awaitCommand().untilAsserted(() -> runOk("g1", "topic spread partial --broker-group g3 --queues 1 --yes"));

        // The next periodic survey could come too late to report these topics.
        for (Broker broker : brokers.values()) {
            awaitCommand()
                    .until(() -> BrokerInternals.brokerGroupsOf(broker)
                            .survey()
                            .get()
                            .unavailable()
                            .isEmpty());
        }
        killUnobserved("g3");
        // Noticing the outage takes longer than recording the topics that the name server still lists.
        for (String group : brokers.keySet()) {
            awaitCommand().until(() -> Files.exists(directory.resolve(group).resolve("outage-reports")));
        }
        restartNameServer();
        awaitAllLeaders();
        awaitCommand().untilAsserted(() -> assertThat(replicaCounts()).containsExactly("1", "1", "0"));
    }

    @AfterAll
    void stopProvider() {
        provider.close();
    }

    private List<String> replicaCounts() throws IOException {
        return runForJson("broker-group list").findValuesAsText("replicas");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "export",
                "topic delete split --yes",
                "topic undelete removed --replace",
                "topic describe payments",
                "topic alter payments --ttl 1h",
                "raft status --broker-group g3",
                "raft log-level info --replica 1 --broker-group g3",
                "topic create wide --broker-group g1,g3",
                "topic create pinned --pin"
            })
    void commandThatNeedsTheMissingBrokerGroupFailsAtEveryEndpoint(String command) {
        for (Run run : List.of(run(command), runAtNameServer(command))) {
            assertThat(run.exitCode()).as(run.err()).isEqualTo(CliExitCodes.NOT_REACHABLE);
            run.assertErrContains("broker-group forget g3");
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"cluster status", "topic list", "group list", "raft scrub", "raft features"})
    void overviewNamesTheMissingBrokerGroup(String command) {
        Run run = runAtNameServer(command);

        assertThat(run.exitCode()).as(run.err()).isEqualTo(CliExitCodes.PARTIAL);
        assertThat(run.out() + run.err()).contains("broker-group forget g3");
    }

    @Test
    void reloadNamesTheMissingBrokerGroup() {
        run("raft reload --all").assertErrContains("not reloaded: broker group g3 is down");
    }

    @Test
    void tokenTestAsksTheOtherBrokerGroupsAndNamesTheMissingOne() {
        Run test = run("cluster oidc test");

        assertThat(test.exitCode()).as(test.err()).isEqualTo(CliExitCodes.PARTIAL);
        assertThat(test.out()).contains("broker-group forget g3").containsOnlyOnce("was not tested");
    }

    private Run runAtNameServer(String command) {
        return Run.of(command + " -e " + nameServerAddress(), "--secret-file=" + secretFile);
    }

    @Test
    void javaAdminDeletesNoTopicThatTheMissingBrokerGroupMayHost() {
        try (var client = TestClusters.clientBuilder(nameServerAddress())
                .accessKey("operator", "never-checked-by-a-broker")
                .build()) {
            assertThatThrownBy(() -> client.admin().deleteTopic("split"))
                    .hasMessageContaining("broker group g3 is down");
        }
    }

    @Test
    void fileChangesNothing() throws IOException {
        assertFailsWithoutEffect(prune("local: {retention: 7d}"), CliExitCodes.NOT_REACHABLE, "broker-group forget g3");
    }

    @Test
    void forcedUnpinNeedsEveryPart() {
        assertRejected("topic alter partial --unpin --force --broker-group g1", "broker group g3");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "split --pin",
                "split --type fifo",
                "split --type priority",
                "split --cleanup-policy compact",
                "split --ordered",
                "keyed --queues 4",
                "keyed --reset-queue-list"
            })
    void changeThatAllHostsMustShareNeedsTheMissingHost(String change) {
        String remedy = "broker-group forget g3";
        assertFailsWithoutEffect("topic alter " + change, CliExitCodes.NOT_REACHABLE, remedy);
        assertRejected("topic alter " + change + " --broker-group g1", remedy);
    }

    @ParameterizedTest
    @ValueSource(strings = {"--type fifo", "--type priority --queues 2", "--ordered"})
    void topicThatContradictsACopyOfTheMissingHostIsNotCreated(String options) {
        assertFails(CliExitCodes.REJECTED, "topic create plain " + options, "broker-group forget g3");
    }

    @Test
    void changesThatTheMissingHostCanCopyOrIgnoreSucceed() {
        runOk("g1", "topic alter keyed --ttl 1h --yes");
        runOk("g1", "topic alter split --queues +1 --yes --broker-group g1");
        runOk("g1", "topic create added --type fifo");
    }

    @Test
    void operatorReplacesAFifoTopicWithAWarning() {
        runOk("g1", "topic create ledger --type fifo")
                .assertErrContains("warning: topic ledger was last hosted on broker group g3");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "produce payments -m x --message-group a",
                "produce payments -m x",
                "consume payments --group readers --count 1",
                "consume payments --count 1"
            })
    void clientOfAMissingHostsFifoTopicIsNotToldToCreateIt(String command) {
        Run run = run(command + " --timeout 2s");

        run.assertFailed(CliExitCodes.REJECTED, "broker-group forget g3");
        assertThat(run.err()).doesNotContain("topic create");
    }

    @Test
    @Order(Order.DEFAULT + 1)
    void forgottenBrokerGroupIsNoLongerNeeded() throws IOException {
        runAtNameServer("broker-group forget g3 --yes").assertSucceeded().assertErrContains("--reset-queue-list");
        runAtNameServer("export").assertSucceeded().assertOutContains("local");

        awaitCommand().untilAsserted(() -> assertThat(replicaCounts()).containsExactly("1", "1"));
        runOk("g1", "topic alter partial --unpin --dry-run");
        assertThat(runForJsonField("topic alter partial --unpin --yes", "pinned"))
                .isEqualTo("false");
    }

    @Test
    @Order(Order.DEFAULT + 2)
    void brokerGroupThatIsHandedOverRejectsDryRuns() {
        runOk("g1", "backup enable --broker-group g1");
        awaitCommand().untilAsserted(() -> runOk("g1", "backup hand-over --yes --broker-group g1"));

        assertRejected("topic alter local --ttl 1h", "handed over");
        assertRejected("topic alter spread --ttl 1h", "handed over");
    }

    private String prune(String topics) throws IOException {
        Path file = Files.writeString(directory.resolve("topics.yaml"), "{topics: {" + topics + "}}\n...\n");
        return "apply --prune --file " + file;
    }

    private void assertRejected(String command, String reason) {
        assertFailsWithoutEffect(command, CliExitCodes.REJECTED, reason);
    }

    private void assertFailsWithoutEffect(String command, int exitCode, String reason) {
        List<TopicView> before = storedTopics();

        for (Run run : List.of(run(command + " --dry-run"), run(command + " --yes"))) {
            assertThat(run.exitCode()).as(run.err()).isEqualTo(exitCode);
            run.assertErrContains(reason);
        }

        assertThat(storedTopics()).isEqualTo(before);
    }

    private List<TopicView> storedTopics() {
        return brokers.values().stream()
                .flatMap(broker -> BrokerInternals.stateOf(broker).topics().all().stream())
                .toList();
    }
}
