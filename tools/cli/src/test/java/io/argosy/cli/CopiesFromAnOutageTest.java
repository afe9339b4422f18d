package io.argosy.cli;

import static io.argosy.cli.TestClusters.awaitCommand;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.argosy.admin.CliExitCodes;
import io.argosy.broker.BrokerInternals;
import io.argosy.embedded.topology.Topology;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Copies were created and changed while their host g2 was down and the name server had forgotten it. Now g2 is back. */
final class CopiesFromAnOutageTest extends GrowingCluster {

    private static final long HOUR_MILLIS = Duration.ofHours(1).toMillis();

    private static final List<String> SHORTENED = List.of("spread", "copied");

    @Override
    Topology withSettings(Topology topology) {
        return topology.withGroupSetting("g2", "topic.retention", "30d");
    }

    @BeforeAll
    void changeCopiesDuringAnOutage() throws Exception {
        createTopic("ledger --broker-group g2 --retention forever");
        createTopic("steps --broker-group g2 --retention forever --type fifo");
        createTopic("plain --broker-group g2");
        createTopic("twice --broker-group g2");
        createTopic("declared --broker-group g2");
        createTopic("replaced --broker-group g2 --retention forever");
        createTopic("handed --broker-group g2 --retention 7d");
        createTopic("chosen --broker-group g2 --type fifo");
        createTopic("whole --broker-group g2");
        for (String topic : SHORTENED) {
            createTopic(topic + " --broker-group g1 --queues 1");
        }
        createTopic("halved --broker-group g1");
        for (String topic : List.of("brief", "tied")) {
            createTopic(topic + " --broker-group g1 --retention 30d --ttl 1m");
            runOk("g1", "topic delete " + topic + " --yes");
        }
        createTopic("tied --broker-group g2 --retention 7d");
        var first = BrokerInternals.brokerGroupsOf(requireNonNull(brokers.get("g1")));
        var state = BrokerInternals.stateOf(requireNonNull(brokers.get("g1")));
        awaitCommand().until(() -> state.peerTopics().topicsOf("g2").containsAll(List.of("steps", "chosen")));
        awaitCommand().until(() -> first.view().mayHost("g2", "twice"));
        createTopic("late --broker-group g2 --retention forever");
        kill("g2", "g1");
        start(3);
        awaitAllLeaders();
        var joined = BrokerInternals.brokerGroupsOf(requireNonNull(brokers.get("g3")));
        awaitCommand().until(() -> joined.stored().listings().size() == 3);
        restartNameServer();
        awaitAllLeaders();

        for (String copy : List.of(
                "ledger --broker-group g3",
                "plain --broker-group g1",
                "late --broker-group g1",
                "twice --broker-group g1 --retention 30d --retention-bytes 1MiB")) {
            createTopic(copy);
        }
        awaitCommand().untilAsserted(() -> createTopic("steps --broker-group g1 --type fifo --if-not-exists"));
        for (String topic : List.of("ledger", "steps", "plain", "late", "twice")) {
            awaitCommand().untilAsserted(() -> runOk("g1", "topic alter " + topic + " --ttl 1h"));
        }
        createTopic("reused --broker-group g1");
        awaitCommand().untilAsserted(() -> runOk("g1", "topic alter reused --retention 1h --yes"));
        awaitCommand()
                .untilAsserted(
                        () -> run("topic delete reused --broker-group g1 --yes").assertSucceeded());
        changeTwoCopiesInTurn();
        createTopic("declared --broker-group g1");
        for (String topic : SHORTENED) {
            runOk("g1", "topic alter " + topic + " --retention 1h --ttl 1h --yes");
        }
        createTopic("halved --broker-group g3");
        runOk("g1", "topic alter halved --ttl 1h");
        runOk("g1", "topic delete halved --broker-group g3 --yes");
        replaceAndHandOverCopies();
        start(2);
        awaitAllLeaders();
    }

    private void replaceAndHandOverCopies() throws IOException {
        createTopic("replaced --broker-group g1");
        runOk("g1", "topic alter replaced --ttl 1h");
        runOk("g1", "topic delete replaced --broker-group g1 --yes");
        createTopic("replaced --broker-group g1");
        assertFails(CliExitCodes.REJECTED, "topic undelete replaced --replace --broker-group g1", "g2 is unreachable");
        assertThat(run("topic undelete replaced --replace").exitCode()).isNotZero();

        createTopic("handed --broker-group g1");
        runOk("g1", "topic alter handed --retention forever --ttl 1h");
        createTopic("handed --broker-group g3");
        runOk("g1", "topic delete handed --broker-group g1 --yes");

        createTopic("chosen --broker-group g1 --type fifo --retention 1d");
        runOk("g1", "topic alter chosen --ttl 1h");

        createTopic("whole --broker-group g1");

        createTopic("undone --broker-group g1 --retention forever --ttl 1h");
        runOk("g1", "topic delete undone --broker-group g1 --yes");
        createTopic("undone --broker-group g1");
        createTopic("undone --broker-group g3");
        runOk("g1", "topic alter undone --retention 1h --yes");

        for (String topic : List.of("moved", "%DLQ%moved")) {
            createTopic(topic + " --broker-group g1");
            runOk("g1", "topic alter " + topic + " --retention forever");
            createTopic(topic + " --broker-group g3");
            runOk("g1", "topic delete " + topic + " --broker-group g1 --yes");
        }

        createTopic("brief --broker-group g3");
        runOk("g1", "topic alter brief --ttl 1h");

        createTopic("renewed --broker-group g1");
        runOk("g1", "topic alter renewed --retention 1h --yes");
        runOk("g1", "topic delete renewed --broker-group g1 --yes");
        createTopic("renewed --broker-group g3");
        runOk("g1", "topic alter renewed --ttl 1h");
    }

    /** The last change reaches g1 before its synchronization has the second. */
    private void changeTwoCopiesInTurn() throws IOException {
        createTopic("turns --broker-group g1");
        createTopic("turns --broker-group g3");
        awaitCommand().untilAsserted(() -> runOk("g1", "topic alter turns --broker-group g3 --retention 1d --yes"));
        awaitCommand()
                .untilAsserted(() -> assertThat(
                                describe("turns", "g1").path("retentionMillis").asLong())
                        .isEqualTo(24 * HOUR_MILLIS));
        runOk("g1", "topic alter turns --broker-group g3 --retention forever");
        runOk("g1", "topic alter turns --broker-group g1 --ttl 1h");
    }

    private JsonNode describe(String topic, String group) throws IOException {
        return runForJson("topic describe " + topic + " --broker-group " + group);
    }

    private void awaitSettings(String topic, String group, long retentionMillis) {
        awaitCommand().untilAsserted(() -> {
            JsonNode copy = describe(topic, group);
            assertThat(copy.path("ttlMillis").asLong()).isEqualTo(HOUR_MILLIS);
            assertThat(copy.path("retentionMillis").asLong()).isEqualTo(retentionMillis);
        });
    }

    @ParameterizedTest
    @CsvSource({"ledger, g3", "steps, g1", "late, g1", "handed, g3"})
    void bothCopiesGetTheChosenSettingsAndTheChange(String topic, String groupOfCopy) {
        awaitSettings(topic, "g2", -1);
        awaitSettings(topic, groupOfCopy, -1);
    }

    @Test
    void hostKeepsItsOwnDefaults() {
        awaitSettings("plain", "g2", Duration.ofDays(30).toMillis());
        awaitSettings("chosen", "g2", Duration.ofDays(30).toMillis());

        awaitCommand()
                .untilAsserted(() ->
                        runOk("g1", "export --sections topics").assertErrContains("omits retention of topic plain"));
    }

    @Test
    void changeOfOneCopyKeepsTheEarlierChangeOfAnother() {
        awaitSettings("turns", "g1", -1);
        awaitSettings("turns", "g3", -1);
    }

    @ParameterizedTest
    @CsvSource({"spread, spread", "copied, create"})
    void newCopyGetsAPendingRetentionWithItsGracePeriod(String topic, String command) throws IOException {
        runOk("g1", "topic " + command + " " + topic + " --broker-group g3");

        for (String group : List.of("g3", "g1")) {
            awaitSettings(topic, group, HOUR_MILLIS);
            assertThat(describe(topic, group).path("oldRetentionMillis").asLong())
                    .isEqualTo(Duration.ofDays(3).toMillis());
        }
    }

    @Test
    void fileSetsARetentionThatOnlyOneCopyHas() throws IOException {
        Path file =
                Files.writeString(directory.resolve("topics.yaml"), "{topics: {declared: {retention: 3d, ttl: 1h}}}");

        awaitCommand().untilAsserted(() -> runOk("g1", "apply --yes --file " + file));

        awaitSettings("declared", "g2", Duration.ofDays(3).toMillis());
    }

    @Test
    void deletedCopyBelongsToTheTopicThatHasTheSameChange() {
        assertFails(CliExitCodes.REJECTED, "topic undelete halved --replace", "--replace would delete it again");

        runOk("g1", "topic undelete halved --broker-group g3");
    }

    @Test
    void replacementOfOneCopyShortensNoRetention() {
        awaitCommand()
                .untilAsserted(() -> assertThat(describe("replaced", "g1")
                                .path("retentionMillis")
                                .asLong())
                        .isEqualTo(-1));

        awaitCommand()
                .untilAsserted(() -> assertFails(
                        CliExitCodes.REJECTED,
                        "topic undelete replaced --replace --broker-group g1",
                        "would shorten the retention"));
    }

    @Test
    void dryRunWarnsIfAnyCopyGetsAShorterRetention() {
        awaitSettings("plain", "g2", Duration.ofDays(30).toMillis());

        awaitCommand()
                .untilAsserted(() -> runOk("g1", "topic alter plain --retention 7d --dry-run")
                        .assertErrContains("even unread ones"));
        runOk("g1", "topic alter plain --retention 7d --broker-group g1 --dry-run")
                .assertErrContains("even unread ones");
    }

    @Test
    void replacementWinsOverTheReplacedChanges() {
        awaitCommand().untilAsserted(() -> runOk("g1", "topic undelete undone --replace --broker-group g1"));

        awaitSettings("undone", "g3", -1);
        awaitSettings("undone", "g1", -1);
    }

    @Test
    void replacementOfAWholeTopicKeepsTheLongestRetention() throws IOException {
        awaitCommand()
                .untilAsserted(() -> assertThat(sumQueueField("whole", "")).containsOnlyKeys("g1", "g2"));
        runOk("g1", "topic delete whole --yes");
        createTopic("whole --broker-group g1 --max-message-bytes 1KiB");
        runOk("g1", "topic undelete whole --replace");

        awaitCommand()
                .untilAsserted(() -> assertThat(
                                describe("whole", "g1").path("retentionMillis").asLong())
                        .isEqualTo(Duration.ofDays(30).toMillis()));
    }

    @Test
    void newCopyContinuesItsDeletedModel() throws IOException {
        assertThat(describe("%DLQ%moved", "g3").path("retentionMillis").asLong())
                .isEqualTo(-1);

        runOk("g1", "topic undelete moved --broker-group g1");
    }

    @ParameterizedTest
    @CsvSource({"brief, g3", "tied, g2"})
    void restoredSettingsWithAChangeTimeReachNoOtherTopic(String topic, String host) {
        // Only a host that g1 reaches can prevent the undelete.
        awaitSettings("steps", "g1", -1);
        awaitCommand().untilAsserted(() -> describe(topic, host));

        awaitCommand()
                .untilAsserted(() -> assertFails(
                        CliExitCodes.REJECTED,
                        "topic undelete " + topic + " --broker-group g1",
                        "would get the restored settings"));
    }

    @Test
    void restoredCopyChangesNoNewerTopic() throws IOException {
        createTopic("reused --broker-group g3 --retention forever");

        assertFails(
                CliExitCodes.REJECTED, "topic undelete reused --broker-group g1", "would get the restored settings");
        assertFails(
                CliExitCodes.REJECTED, "topic undelete renewed --broker-group g1", "would get the restored settings");
    }

    @Test
    void laterChangeGivesTheHostNoLimitOfTheCopy() throws IOException {
        awaitSettings("twice", "g2", Duration.ofDays(30).toMillis());
        JsonNode limit = describe("twice", "g2").path("retentionBytes");
        assertThat(describe("twice", "g1").path("retentionBytes")).isNotEqualTo(limit);

        runOk("g1", "topic alter twice --broker-group g1 --permission read");

        awaitCommand()
                .untilAsserted(() -> assertThat(
                                describe("twice", "g2").path("permission").asText())
                        .isEqualTo("read"));
        assertThat(describe("twice", "g2").path("retentionBytes")).isEqualTo(limit);
    }
}
