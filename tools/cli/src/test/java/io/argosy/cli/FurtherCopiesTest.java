package io.argosy.cli;

import static io.argosy.cli.TestClusters.awaitCommand;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.argosy.admin.CliExitCodes;
import io.argosy.broker.BrokerInternals;
import io.argosy.client.ArgosyClient;
import io.argosy.client.Message;
import io.argosy.embedded.topology.Topology;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;

/** A further copy or part of a topic continues the existing ones, whichever command adds it. */
final class FurtherCopiesTest extends GrowingCluster {

    @Override
    Topology withSettings(Topology topology) {
        return topology.withGroupSetting("g2", "topic.retention", "2h");
    }

    private JsonNode describe(String topic, String group) throws IOException {
        return runForJson("topic describe " + topic + " --broker-group " + group);
    }

    private void sendTo(String group, String topic) {
        awaitCommand().untilAsserted(() -> {
            try (ArgosyClient client = TestClusters.client(nameServerAddress());
                    var producer = client.producer().build()) {
                var receipt = producer.send(Message.builder(topic, new byte[1]).build());
                assertThat(receipt.queue().group()).isEqualTo(group);
            }
        });
    }

    private void startReadingFromLatest(String topic, String host, String consumerGroup) {
        runOk("g1", "group create " + consumerGroup + " --from latest");
        try (var admin = Run.connectionOptions("-e", nameServerAddress(), "--secret-file=" + secretFile)
                .openAdminClient(TestClusters.TIMEOUT)) {
            var group = admin.groups().stream()
                    .filter(each -> each.name().equals(host))
                    .findFirst()
                    .orElseThrow();
            awaitCommand().untilAsserted(() -> {
                runOk(host, "consume " + topic + " --group " + consumerGroup + " --idle 500ms");
                assertThat(admin.forGroup(group).describeTopic(topic, true).getConsumerGroupsList())
                        .contains(consumerGroup);
            });
        }
    }

    private void assertReadsAllMessages(String topic, String consumerGroup) throws IOException {
        long count = sumQueueField(topic, "maxOffset").values().stream()
                .mapToLong(Long::longValue)
                .sum();
        assertThat(count).isPositive();
        // A broker learns the route of a new copy after the name server, and a consumer keeps its route for 30 seconds.
        Run.of(
                        "consume " + topic + " --group " + consumerGroup + " --idle 40s --count " + count,
                        "--endpoints=" + nameServerAddress(),
                        "--secret-file=" + secretFile)
                .assertSucceeded();
    }

    @Test
    @Order(1)
    void stoppedConsumerGroupReadsTheCopyFromItsFirstMessage() throws IOException {
        createTopic("clicks --broker-group g1 --queues 1");
        startReadingFromLatest("clicks", "g1", "counters");

        createTopic("clicks --broker-group g2 --queues 3");
        sendTo("g2", "clicks");

        assertReadsAllMessages("clicks", "counters");
    }

    @Test
    @Order(1)
    void copyTakesUnchangedSettingsInsteadOfItsOwnDefaults() throws IOException {
        JsonNode first = createTopic("views --broker-group g1");

        assertThat(createTopic("views --broker-group g2").path("retentionMillis"))
                .isEqualTo(first.path("retentionMillis"));
    }

    @Test
    @Order(1)
    void reserveOfTheCopyMustFit() throws IOException {
        createTopic("hoard --broker-group g2 --reserve 64MiB");
        createTopic("payments --broker-group g1 --reserve 64MiB");

        assertFails(CliExitCodes.REJECTED, "topic create payments --broker-group g2", "does not fit");
        assertThat(sumQueueField("payments", "")).containsOnlyKeys("g1");
    }

    @Test
    @Order(1)
    void pendingReductionsWaitInANewCopyAndInANewPart() throws IOException {
        createTopic("copied --broker-group g1 --queues 1 --retention forever");
        createTopic("parted --broker-group g1 --queues 1 --retention forever --pin");
        runOk("g1", "topic alter copied --retention 1m --retention-bytes 1KiB");
        runOk("g1", "topic alter parted --retention 1m --retention-bytes 1KiB");

        createTopic("copied --broker-group g2");
        runOk("g1", "topic spread parted --queues 1");

        for (String topic : new String[] {"copied", "parted"}) {
            awaitCommand().untilAsserted(() -> {
                JsonNode added = describe(topic, "g2");
                assertThat(added.path("retentionMillis").asLong()).isEqualTo(60_000);
                assertThat(added.path("oldRetentionMillis").asLong()).isEqualTo(-1);
                assertThat(added.has("retentionBytesFrom")).isTrue();
            });
        }
    }

    @Test
    @Order(1)
    void pendingCleanupPolicyKeepsItsTimeInANewPart() throws IOException {
        createTopic("table --broker-group g1 --queues 1 --pin");
        createTopic("stream --broker-group g1 --queues 1 --pin --cleanup-policy compact");
        runOk("g1", "topic alter table --cleanup-policy compact");
        runOk("g1", "topic alter stream --cleanup-policy delete");

        for (String topic : new String[] {"table", "stream"}) {
            runOk("g1", "topic spread " + topic + " --queues 1");
            assertThat(describe(topic, "g2").path("cleanupPolicyFrom").asText())
                    .isNotEmpty()
                    .isEqualTo(describe(topic, "g1").path("cleanupPolicyFrom").asText());
        }
    }

    @Test
    @Order(2)
    void copyOfATopicWhoseHostIsDownKeepsItsSettingsAndConsumerGroups() throws Exception {
        createTopic("plain --broker-group g2 --queues 1");
        startReadingFromLatest("plain", "g2", "readers");
        createTopic("ledger --broker-group g2 --retention forever --when-full refuse");
        var peers = BrokerInternals.brokerGroupsOf(requireNonNull(brokers.get("g1")));
        awaitCommand().until(() -> peers.view().mayHost("g2", "ledger"));
        kill("g2", "g1");

        createTopic("plain --retention 1m");
        sendTo("g1", "plain");
        killUnobserved("g1");
        start(1);
        awaitAllLeaders();
        createTopic("ledger --retention 1d");
        runOk("g1", "topic alter ledger --permission read");
        start(2);
        awaitAllLeaders();

        awaitCommand()
                .untilAsserted(() -> assertThat(
                                describe("ledger", "g2").path("permission").asText())
                        .isEqualTo("read"));
        assertThat(describe("ledger", "g2").path("retentionMillis").asLong()).isEqualTo(-1);
        assertThat(describe("ledger", "g2").path("whenFull").asText()).isEqualTo("refuse");
        assertThat(describe("plain", "g2").path("retentionMillis").asLong()).isEqualTo(7_200_000);
        assertReadsAllMessages("plain", "readers");
    }

    @Test
    @Order(3)
    void reserveOfTheCopyNeedsThePermissionToRaiseOne() throws IOException {
        createTopic("tenants --broker-group g1 --reserve 1MiB");
        Path secret = Files.writeString(directory.resolve("tenant"), runForJsonField("user create tenant", "secret"));
        runOk("g1", "acl grant tenant manage topic:tenants");
        String endpoint = requireNonNull(brokers.get("g1")).clientAddress().toString();

        awaitCommand()
                .untilAsserted(() -> Run.of(
                                "topic create tenants --broker-group g2 --user tenant -e " + endpoint,
                                "--user-secret-file=" + secret)
                        .assertFailed(CliExitCodes.REJECTED, "manage cluster"));
    }
}
