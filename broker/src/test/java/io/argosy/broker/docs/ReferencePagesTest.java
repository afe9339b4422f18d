package io.argosy.broker.docs;

import static java.util.Map.entry;
import static org.assertj.core.api.Assertions.assertThat;

import io.argosy.broker.metrics.AlertRules;
import io.argosy.broker.state.feature.Feature;
import io.argosy.server.config.ConfigDocsGenerator;
import io.argosy.server.ops.MetricCatalog;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Fails when a generated table in {@code docs/reference} is stale. {@code -Ddocs.rewrite=true} rewrites the tables. */
final class ReferencePagesTest {

    /** Descriptions for features whose label is too short to explain them. */
    private static final Map<Feature, String> FEATURES = Map.ofEntries(
            entry(
                    Feature.SETTINGS,
                    "Topics that reject sends when the log is full, changes to topic settings, and deletion of consumer groups"),
            entry(
                    Feature.ATTEMPTS,
                    "Consumer group settings, maximum delivery attempts, dead-letter queues and offset resets"),
            entry(Feature.ORDER, "FIFO topics, read/write permissions of topics, and adding queues"),
            entry(Feature.DELAY, "Delayed messages"),
            entry(Feature.TRANSACTIONS, "Transactional messages"),
            entry(Feature.TOGETHER, "Atomic sends"),
            entry(Feature.KEPT_FILTERS, "Keeping messages for the filters of offline consumers"),
            entry(Feature.SHARED_SETTINGS, "Users and permissions"),
            entry(Feature.AUDIT, "Audit log of administrative changes"),
            entry(Feature.AUDIT_ROOMS, "More kinds of audit events, with separate retention for each user"),
            entry(Feature.FORGET_TOPIC, "`argosy group forget`"),
            entry(Feature.USERS_OF_CLIENTS, "Clients identified by user and client ID; RocketMQ remoting clients"),
            entry(Feature.FAILURES, "Stored failure reasons of consumers"),
            entry(Feature.SPREAD, "Settings synchronized between broker groups, and `argosy topic spread`"),
            entry(Feature.WAITING_IN_LOG, "Delayed and half messages stored in the log instead of the state store"),
            entry(Feature.GROUPS_WAIT, "Backoff when all messages of a consumer group fail"),
            entry(Feature.LEAVING, "Draining and removing broker groups"),
            entry(Feature.KNOWN_SHARERS, "Immediate queue assignment for pull consumers of a new consumer group"),
            entry(
                    Feature.UNDO,
                    "Restoring deleted topics and consumer groups; a one-hour grace period for a shorter retention"),
            entry(Feature.BATCH_VERSION_2, "Compact batches for ordered, delayed and transactional messages"),
            entry(Feature.REPETITIONS_BY_ID, "Deduplication of retried batches by message ID"));

    @Test
    void limitsAreCurrent() throws Exception {
        assertCurrent("limits", LimitsTable.markdown());
    }

    @Test
    void metricsAreCurrent() throws IOException {
        assertCurrent(
                "metrics",
                table(
                        MetricCatalog.all().stream()
                                .map(metric -> row(
                                        "`" + metric.name() + "`",
                                        metric.kind().name().toLowerCase(Locale.ROOT),
                                        String.join(", ", metric.labels()),
                                        metric.meaning())),
                        "Metric",
                        "Type",
                        "Labels",
                        "Description"));
    }

    @Test
    void alertsAreCurrent() throws IOException {
        assertCurrent(
                "alerts",
                table(
                        AlertRules.all().stream()
                                .map(rule -> row(
                                        rule.alert(), rule.severity(), rule.duration(), "`" + rule.expression() + "`")),
                        "Alert",
                        "Severity",
                        "Fires after",
                        "Expression"));
    }

    @Test
    void featureLevelsAreCurrent() throws IOException {
        assertCurrent(
                "feature-levels",
                table(
                        Stream.of(Feature.values())
                                .map(feature -> row(
                                        String.valueOf(feature.level()),
                                        FEATURES.getOrDefault(feature, capitalized(feature.label())))),
                        "Level",
                        "Feature"));
    }

    private static void assertCurrent(String name, String table) throws IOException {
        Path page = Path.of("../docs/reference", name + ".md");
        String expected = ConfigDocsGenerator.withSection(Files.readString(page), name, table);
        if (Boolean.getBoolean("docs.rewrite")) {
            Files.writeString(page, expected);
        }
        assertThat(Files.readString(page))
                .as("%s is stale; run this test with -Ddocs.rewrite=true", page)
                .isEqualTo(expected);
    }

    private static String table(Stream<String> rows, String... headers) {
        return row(headers) + "|---".repeat(headers.length) + "|\n" + rows.collect(Collectors.joining());
    }

    private static String row(String... cells) {
        return Stream.of(cells).map(cell -> cell.replace("|", "\\|")).collect(Collectors.joining(" | ", "| ", " |\n"));
    }

    private static String capitalized(String text) {
        return text.substring(0, 1).toUpperCase(Locale.ROOT) + text.substring(1);
    }
}
