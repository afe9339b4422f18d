package io.argosy.cli;

import static io.argosy.cli.TestClusters.awaitCommand;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import io.argosy.admin.CliExitCodes;
import io.argosy.broker.BrokerInternals;
import java.io.IOException;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

/** The host g2 is down, and the name server has forgotten it. The first change of a new copy starts from the settings of g2. */
final class CopiesFromAnOutageTest extends GrowingCluster {

    @BeforeAll
    void stopTheHost() throws Exception {
        createTopic("ledger --broker-group g2 --retention forever");
        createTopic("steps --broker-group g2 --retention forever --type fifo");
        createTopic("prices --broker-group g2 --retention forever --max-compaction-lag 1h");
        var state = BrokerInternals.stateOf(requireNonNull(brokers.get("g1")));
        awaitCommand().untilAsserted(() -> {
            assertThat(state.peerSettings().settingsOf("g2")).containsKeys("ledger", "steps", "prices");
            assertThat(state.peerTopics().topicsOf("g2")).contains("steps");
        });
        kill("g2", "g1");
        start(3);
        awaitAllLeaders();
        var joined = BrokerInternals.brokerGroupsOf(requireNonNull(brokers.get("g3")));
        awaitCommand().until(() -> joined.stored().listings().size() == 3);
        restartNameServer();
        awaitAllLeaders();
    }

    private void assertChangeKeepsRetention(String topic) throws IOException {
        assertThat(runForJsonField("topic alter " + topic + " --ttl 1h", "retentionMillis"))
                .isEqualTo("-1");
    }

    @Test
    void brokerGroupThatJoinedMeanwhileGetsTheSettingsFromAnother() throws IOException {
        createTopic("ledger --broker-group g3");

        awaitCommand().untilAsserted(() -> runOk("g1", "topic describe ledger --broker-group g3"));
        assertChangeKeepsRetention("ledger");
    }

    @Test
    void replacementOfAFifoTopicIsNoException() throws IOException {
        awaitCommand().untilAsserted(() -> createTopic("steps --broker-group g1 --type fifo"));

        assertChangeKeepsRetention("steps");
    }

    @Test
    void dryRunUsesTheSettingsWithoutStoringThem() throws IOException {
        String retention =
                createTopic("prices --broker-group g1").path("retentionMillis").asText();

        assertFails(CliExitCodes.REJECTED, "topic alter prices --min-compaction-lag 2h --dry-run", "must not be below");
        runOk("g1", "topic alter prices --retention 7d --dry-run").assertErrContains("--retention forever");

        assertThat(runForJsonField("topic describe prices --broker-group g1", "retentionMillis"))
                .isEqualTo(retention);
    }
}
