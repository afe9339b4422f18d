package io.argosy.cli;

import static io.argosy.cli.TestClusters.awaitCommand;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.argosy.admin.CliExitCodes;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

/** Broker group g2 returns after it was forgotten, and g1 has meanwhile created topics with the same names. */
final class TopicWithTwoCopiesTest extends GrowingCluster {

    @BeforeAll
    void replaceTheTopicsOfALostBrokerGroup() throws Exception {
        createTopic("prices --broker-group g2 --cleanup-policy compact");
        createTopic("rates --broker-group g2 --cleanup-policy compact");
        createTopic("steps --broker-group g2 --type fifo");
        createTopic("jobs --broker-group g2 --type priority --queues 2");
        createTopic("alerts --broker-group g2 --type priority --queues 2 --retention 9d");
        createTopic("tasks --broker-group g2 --type priority --queues 2");
        kill("g2", "g1");
        runOk("g1", "broker-group forget g2 --yes");
        awaitCommand().untilAsserted(() -> runOk("g1", "export"));
        createTopic("prices --cleanup-policy compact");
        createTopic("rates --cleanup-policy compact");
        createTopic("steps");
        createTopic("alerts --queues 4");
        createTopic("tasks --type priority --queues 4");
        createTopic("jobs --cleanup-policy compact --queues 2");
        runOk("g1", "topic alter jobs --delete-retention 3d");
        start(2);
        awaitAllLeaders();
        awaitCommand().untilAsserted(() -> runOk("g1", "topic describe steps --broker-group g2"));
    }

    @Test
    void compactedTopicIsReportedUntilItIsPinned() throws IOException {
        awaitCommand().untilAsserted(() -> assertThat(issuesOf("prices")).containsExactly("COMPACTED_TOPIC_SPLIT"));
        run("cluster status").assertOutContains("argosy topic alter --pin prices");

        awaitCommand().untilAsserted(() -> runOk("g1", "topic alter --pin prices --yes"));

        assertThat(issuesOf("prices")).isEmpty();
    }

    @Test
    void fileChangesTheSettingsOfACompactedTopicAsTheCommandDoes() throws IOException {
        runOk("g1", "topic alter rates --delete-retention 2d");
        runOk("g1", apply("rates: {cleanup-policy: compact, delete-retention: 3d}"));

        String reason = "must be hosted on one broker group";
        assertFails(CliExitCodes.REJECTED, "topic alter rates --cleanup-policy compact,delete --dry-run", reason);
        assertFails(CliExitCodes.REJECTED, apply("rates: {cleanup-policy: 'compact,delete'}") + " --dry-run", reason);
    }

    @Test
    void fifoTopicBesideANormalOneIsReportedUntilAFileGivesBothOneType() throws IOException {
        awaitCommand().untilAsserted(() -> assertThat(issuesOf("steps")).containsExactly("FIFO_TOPIC_SPLIT"));
        assertFails(CliExitCodes.REJECTED, apply("steps: {type: fifo}") + " --dry-run", "hosted on one broker group");

        runOk("g1", apply("steps: {type: normal}"));

        assertThat(runForJsonField("topic describe steps --broker-group g2", "type"))
                .isEqualTo("normal");
        assertThat(issuesOf("steps")).isEmpty();
    }

    @Test
    void priorityTopicBesideANormalOneIsReportedUntilBothHaveTheSameLevels() throws IOException {
        awaitCommand().untilAsserted(() -> assertThat(issuesOf("alerts")).containsExactly("PRIORITY_TOPIC_SPLIT"));
        run("cluster status").assertOutContains("argosy topic alter --type priority --queues 4 alerts");
        runOk("g1", apply("alerts: {ttl: 1h}"));
        runOk("g1", "topic alter alerts --retention 10d --broker-group g2");
        assertFails(CliExitCodes.REJECTED, apply("alerts: {type: priority}") + " --dry-run", "same number of queues");
        assertFails(CliExitCodes.REJECTED, "topic alter alerts --queues +1 --yes", "also set the type");

        runOk("g1", "topic alter --type priority --queues 4 alerts --yes");

        assertThat(issuesOf("alerts")).isEmpty();
    }

    @Test
    void differentLevelsAreReportedUntilAFileGivesTheirNumber() throws IOException {
        awaitCommand().untilAsserted(() -> assertThat(issuesOf("tasks")).containsExactly("PRIORITY_TOPIC_SPLIT"));

        runOk("g1", apply("tasks: {type: priority, queues: 4}"));

        assertThat(issuesOf("tasks")).isEmpty();
    }

    @Test
    void copyThatCannotBeCompactedDoesNotBlockOtherChanges() throws IOException {
        runOk("g1", "topic alter jobs --permission read --dry-run");
        runOk("g1", "topic alter jobs --permission read --yes");

        for (String host : brokers.keySet()) {
            assertThat(runForJsonField("topic describe jobs --broker-group " + host, "permission"))
                    .isEqualTo("read");
        }
        assertThat(runForJsonField("topic describe jobs --broker-group g1", "cleanupPolicy"))
                .isEqualTo("compact");
    }

    private List<String> issuesOf(String topic) throws IOException {
        List<String> codes = new ArrayList<>();
        for (JsonNode issue : run("cluster status -o json").json().path("troubles")) {
            if (issue.path("thing").asText().equals(topic)) {
                codes.add(issue.path("code").asText());
            }
        }
        return codes;
    }

    private String apply(String topic) throws IOException {
        Path file = Files.writeString(directory.resolve("topics.yaml"), "{topics: {" + topic + "}}");
        return "apply --yes --file " + file;
    }
}
