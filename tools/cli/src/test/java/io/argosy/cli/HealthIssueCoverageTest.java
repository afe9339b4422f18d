package io.argosy.cli;

import static java.util.Map.entry;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.argosy.admin.CliExitCodes;
import io.argosy.admin.ClusterConnectionConfig;
import io.argosy.admin.health.AlertThreshold;
import io.argosy.admin.health.HealthIssueKind;
import io.argosy.admin.health.HealthIssueKind.ConsolePage;
import io.argosy.cli.connection.ClusterConnectionOptions;
import io.argosy.console.ConsoleBackend;
import io.argosy.console.WebConsoleServer;
import io.argosy.server.ops.HttpServerFactory;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;
import picocli.CommandLine.ParseResult;

/** Each kind of health issue reaches {@code cluster status}, {@code group explain}, the console and the alerts. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
final class HealthIssueCoverageTest {

    private static final Duration TIMEOUT = Duration.ofMinutes(2);
    private static final Path ALERTS_FILE = Path.of("../../packaging/monitoring/alerts.yaml");
    private static final String[] ALL_GROUPS = {"shop", "full", "ill", "lost", "split"};

    /**
     * The subject of each kind of health issue in the {@link UnhealthyCluster}. The issue that no broker is running is
     * missing, because it cannot occur together with the others.
     */
    private static final Map<String, String> SUBJECTS_BY_ISSUE_KIND = Map.ofEntries(
            entry("NO_LEADER", "split"),
            entry("NO_ROOM", "full/1"),
            entry("TOPIC_FULL", "payments"),
            entry("REPLICA_DOWN", "ill/3"),
            entry("REPLICA_UNASKED", "split/2"),
            entry("DATA_LOST", "lost/2"),
            entry("DAMAGE", "ill/1"),
            entry("NAME_TAKEN", "ill/1"),
            entry("SECRETS_DIFFER", ""),
            entry("CLOCK_WRONG", "ill/1"),
            entry("BROKER_GROUP_FENCED", "ill"),
            entry("BACKUP_BROKEN", "ill"),
            entry("BACKUP_GAP", "ill"),
            entry("BACKUP_LAGS", "ill"),
            entry("OFFLOADED_FILES_MISSING", "ill"),
            entry("OFFLOAD_STORE_FAILING", "ill"),
            entry("OFFLOADED_FILES_EXPIRING", "ill"),
            entry("PARTLY_OFFLOADED", "shop"),
            entry("DISK_SLOW", "ill/2"),
            entry("ADDRESS_UNREACHABLE", "shop/2"),
            entry("PINNED_TOPIC_SPLIT", "orders"),
            entry("PART_MISSING", "clicks"),
            entry("PART_WITHOUT_OWNER", "views"),
            entry("FIFO_TOPIC_SPLIT", "steps"),
            entry("COMPACTED_TOPIC_SPLIT", "prices"),
            entry("PRIORITY_TOPIC_SPLIT", "jobs"),
            entry("DELAYED_LATE", "ill"),
            entry("ALL_FAIL", "down"),
            entry("NO_CONSUMER", "alone"),
            entry("FEWER", "fewer"),
            entry("GROWS", "grows"),
            entry("STANDS", "stands"),
            entry("REFUSED_FILTER", "refused"),
            entry("DIFFERENT_FILTERS", "mixed"),
            entry("DIFFERENT_TOPICS", "mixed"),
            entry("SAME_CLIENT_ID", "mixed"),
            entry("DISJOINT_SUBSCRIPTIONS", "mixed"),
            entry("NOT_KNOWN", "lost"),
            entry("PARKED", ""),
            entry("OLD_KAFKA_TRANSACTION", ""),
            entry("WAITING_PRODUCER", "former"),
            entry("LETTERS_AGAIN", "again"),
            entry("LETTERS", "letters"),
            entry("FAILURE", "fails"),
            entry("FAILING", "fails"),
            entry("PENDING_RETRIES", "retries"),
            entry("ABSENT_FILTER", "filtered"),
            entry("LEFT_TOPIC", "left"),
            entry("STARVED_LEVEL", "filtered"),
            entry("WILDCARD_TAG", "filtered"),
            entry("EXPIRED_BACKLOG", "filtered"),
            entry("BLOCKING_TRANSACTION", "filtered"),
            entry("STAYS", "stays"),
            entry("LATE", "late"),
            entry("SHRINKS", "shrinks"),
            entry("REPLICA_CATCHES_UP", "ill/2"),
            entry("REPLICA_LAGS", "ill/2"),
            entry("RECENT_LOSS", "invoices"),
            entry("CAPACITY_LOW", "ill/1"),
            entry("LIMIT_FALLS_SOON", "ill"),
            entry("RETENTION_BLOCKED", "ill"),
            entry("UNREAD_EXPIRING", "ledger"),
            entry("GROUP_EXPIRING", "audit"),
            entry("COMPACTION_FAILED", "failed"),
            entry("COMPACTION_OVERDUE", "overdue"),
            entry("COMPACTION_PAUSED", "paused"),
            entry("TOPIC_AT_RISK", "receipts"),
            entry("RETENTION_AT_RISK", "clicks"),
            entry("DISK_NEARLY_FULL", "ill/1"),
            entry("LEADER_CHANGES", "ill"),
            entry("LEADERS_UNEVEN", ""),
            entry("NAME_SERVER_MISSING", ""),
            entry("CERTIFICATE_ENDS", ""),
            entry("CONNECTIONS_FULL", "ill/1"),
            entry("CLIENT_MEMORY_FULL", "ill/1"),
            entry("HELD_MEMORY_FULL", "ill/1"),
            entry("PAUSED", "paused"),
            entry("LOST_UNREAD", "loses"),
            entry("DEAD_LETTERS_DELETED", "loses"),
            entry("DELETED_WITHOUT_GROUP", "invoices"),
            entry("REPLICA_MOVES", "ill/1"),
            entry("UNPROTECTED", ""));

    /** Maps the kinds that only {@code group explain} detects to the kinds that lists report instead. */
    private static final Map<String, String> LIST_KIND_BY_EXPLAIN_KIND = Map.of("FEWER", "GROWS", "FAILURE", "FAILING");

    /** These kinds need the description of one consumer group, so lists omit them. */
    private static final Set<String> DESCRIPTION_BASED_KINDS =
            Set.of("WILDCARD_TAG", "EXPIRED_BACKLOG", "BLOCKING_TRANSACTION");

    /** These kinds need rates. With a single sample, the consumer group is only reported as lagging. */
    private static final Set<String> RATE_BASED_KINDS = Set.of("GROWS", "STANDS", "STAYS", "SHRINKS");

    /** Why a kind has no alert. */
    private static final Map<HealthIssueKind, String> NO_ALERT_REASONS = Map.ofEntries(
            entry(HealthIssueKind.NOT_KNOWN, "it describes a failed query of the tool"),
            entry(HealthIssueKind.REPLICA_MOVES, "an operator began it"),
            entry(HealthIssueKind.UNPROTECTED, "it is a choice"),
            entry(HealthIssueKind.PARTLY_OFFLOADED, "no single server has a metric for it"),
            entry(HealthIssueKind.PART_MISSING, "no single server has a metric for it"),
            entry(HealthIssueKind.PART_WITHOUT_OWNER, "no single server has a metric for it"),
            entry(HealthIssueKind.PINNED_TOPIC_SPLIT, "no single server has a metric for it"),
            entry(HealthIssueKind.LEADERS_UNEVEN, "no single server has a metric for it"),
            entry(HealthIssueKind.COMPACTED_TOPIC_SPLIT, "no single server has a metric for it"),
            entry(HealthIssueKind.PRIORITY_TOPIC_SPLIT, "no single server has a metric for it"),
            entry(HealthIssueKind.FIFO_TOPIC_SPLIT, "no single server has a metric for it"),
            entry(HealthIssueKind.DIFFERENT_FILTERS, "a rolling update causes it, and there is no metric for it"),
            entry(HealthIssueKind.SAME_CLIENT_ID, "there is no metric for it"),
            entry(HealthIssueKind.DISJOINT_SUBSCRIPTIONS, "it is advice"),
            entry(HealthIssueKind.WILDCARD_TAG, "such tags are valid"),
            entry(HealthIssueKind.KEEPS, "it means healthy"));

    @TempDir
    private static Path directory;

    private final HttpClient http = HttpClient.newHttpClient();
    private final Map<String, String> alertRulesByName = new HashMap<>();

    @AutoClose
    private UnhealthyCluster cluster;

    /** The time of the snapshot after which the last refresh was requested. */
    private long refreshRequestedAt;

    @BeforeAll
    void start() throws IOException {
        for (String rule : Files.readString(ALERTS_FILE).split("- alert: ", -1)) {
            if (rule.startsWith("Argosy")) {
                alertRulesByName.put(rule.lines().findFirst().orElseThrow(), rule);
            }
        }
        cluster = new UnhealthyCluster(directory, this::thresholdOf);
    }

    /** The first number that the alert compares with. */
    private double thresholdOf(String alert) {
        Matcher number =
                Pattern.compile("[<>] (?:on .*\\()?(\\d[\\d.]*)").matcher(requireNonNull(alertRulesByName.get(alert)));
        assertThat(number.find()).as(alert).isTrue();
        return Double.parseDouble(number.group(1));
    }

    private Run run(String... words) {
        return Run.runWithOptions(words, cluster.connectionArgs().toArray(String[]::new));
    }

    private static Set<String> issueNames(JsonNode issues) {
        Set<String> named = new TreeSet<>();
        issues.forEach(issue ->
                named.add(issue.get("code").asText() + " " + issue.get("thing").asText()));
        return named;
    }

    private static Set<String> expectedIssues(boolean singleSample) {
        Set<String> listed = new TreeSet<>(Set.of("NOT_KNOWN split"));
        SUBJECTS_BY_ISSUE_KIND.forEach((kind, thing) -> {
            String inList = LIST_KIND_BY_EXPLAIN_KIND.getOrDefault(kind, kind);
            if (!DESCRIPTION_BASED_KINDS.contains(kind)) {
                listed.add((singleSample && RATE_BASED_KINDS.contains(inList) ? "LATE" : inList) + " " + thing);
            }
        });
        return listed;
    }

    @Test
    void everyIssueKindHasAScenario() {
        assertThat(EnumSet.complementOf(EnumSet.of(HealthIssueKind.NO_BROKER, HealthIssueKind.KEEPS)))
                .extracting(HealthIssueKind::name)
                .hasSameElementsAs(SUBJECTS_BY_ISSUE_KIND.keySet());
    }

    @Test
    void clusterStatusReportsExactlyTheExpectedIssues() throws IOException {
        cluster.setVisibleBrokerGroups(ALL_GROUPS);

        Run status = run("cluster status -o json");

        assertThat(issueNames(status.json().get("troubles"))).isEqualTo(expectedIssues(true));
        status.assertExitCode(CliExitCodes.PARTIAL);
        String text = run("cluster status").out();
        for (JsonNode issue : status.json().get("troubles")) {
            if (!issue.get("code").asText().equals("LATE")) {
                assertThat(text).contains(issue.get("what").asText());
            }
        }
        assertThat(text).contains("note: consumer group late: The lag is 109 messages", "note: 1 more consumer group");
    }

    @Test
    void clusterStatusExitsWithZeroDespiteConsumerAndTransactionIssues() throws IOException {
        cluster.setVisibleBrokerGroups("shop");

        Run status = run("cluster status -o json");

        status.assertSucceeded();
        assertThat(status.json().get("healthy").asBoolean()).isTrue();
        assertThat(status.json().get("problems")).isEmpty();
        assertThat(issueNames(status.json().get("troubles"))).contains("PARKED ", "NO_CONSUMER alone");
    }

    @Test
    void noWrongStatisticIsShownWithoutALeader() throws IOException {
        cluster.setVisibleBrokerGroups("split");

        JsonNode status = run("cluster status -o json").json();
        JsonNode parked = run("txn list -o json").json().at("/items/0");

        assertThat(status.at("/groups/0/leaderId").asInt(-1)).isZero();
        assertThat(issueNames(status.get("troubles"))).contains("PARKED ", "NOT_KNOWN split");
        assertThat(parked.fieldNames()).toIterable().contains("state").doesNotContain("checks", "nextCheckMillis");
    }

    @Test
    void groupExplainReportsEveryIssueOfItsGroup() throws IOException {
        cluster.setVisibleBrokerGroups("shop");
        Map<String, Set<String>> expected = new HashMap<>(Map.of("well", Set.of("KEEPS well")));
        SUBJECTS_BY_ISSUE_KIND.forEach((kind, thing) -> {
            if (Set.of(ConsolePage.GROUPS, ConsolePage.DEAD)
                    .contains(HealthIssueKind.valueOf(kind).page())) {
                // Detecting a stalled consumer group takes a minute.
                expected.computeIfAbsent(thing, first -> new TreeSet<>())
                        .add((kind.equals("STANDS") ? "LATE" : kind) + " " + thing);
            }
        });

        for (Map.Entry<String, Set<String>> group : expected.entrySet()) {
            assertThat(explainedIssues(group.getKey())).containsAll(group.getValue());
        }
        cluster.setVisibleBrokerGroups("shop", "full");
        assertThat(explainedIssues("late")).containsExactly("LATE late", "TOPIC_FULL payments");
    }

    @Test
    void groupListAndExplainCommandsShowLagForecastAndBackoffStartTime() throws IOException {
        cluster.setVisibleBrokerGroups("shop");

        String table = run("group list --lag-threshold=1h").out();

        assertThat(table).contains("LAGGING AT", "BACKOFF SINCE").containsPattern("\ngrows .* \\d\\d:\\d\\d");
        assertThat(table.lines().filter(line -> line.matches("(well|shrinks) .*")))
                .hasSize(2)
                .noneMatch(line -> line.matches(".*\\d:\\d\\d.*"));
        assertThat(run("group explain grows --for=1ms --lag-threshold=1h").out())
                .containsPattern("At this rate, the consumer group will lag by 1h at [-0-9 ]*\\d\\d:\\d\\d");
        assertThat(run("group explain shrinks --for=1ms --lag-threshold=1h -o json")
                        .json()
                        .has("lateAt"))
                .isFalse();
    }

    @Test
    void controlCharactersOfATransactionalIdAreEscaped() {
        cluster.setVisibleBrokerGroups("shop");

        run("txn list").assertOutContains("two\\nlines");
    }

    @Test
    void emptyReplicaIsShownAsUninitializedButJsonKeepsTheLegacyRoleName() throws IOException {
        cluster.setVisibleBrokerGroups("lost");

        assertThat(run("cluster status").out()).contains("UNINITIALIZED").doesNotContain("UNBORN");
        assertThat(run("cluster status -o json").json().findValuesAsText("role"))
                .contains("UNBORN");
    }

    private Set<String> explainedIssues(String group) throws IOException {
        return issueNames(
                run("group explain", group, "--for=1ms", "-o", "json").json().get("reasons"));
    }

    @Test
    void consoleOverviewListsEveryIssueAndTheMenuCountsThem() throws Exception {
        cluster.setVisibleBrokerGroups(ALL_GROUPS);

        ParseResult parsed = ArgosyMain.commandLineFor(new String[] {"console"})
                .parseArgs(Stream.concat(Stream.of("console"), cluster.connectionArgs().stream())
                        .toArray(String[]::new));
        ClusterConnectionConfig config = ClusterConnectionOptions.of(
                        parsed.subcommand().commandSpec())
                .orElseThrow()
                .config()
                .nonInteractive();
        ConsoleBackend commands = ConsoleBackend.of(config);
        try (WebConsoleServer console = WebConsoleServer.start(
                HttpServerFactory.bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), "console"),
                commands,
                (user, secret) -> commands,
                Optional.empty(),
                () -> Instant.ofEpochSecond(60 * cluster.pollCount.get() + 1),
                new SecureRandom())) {
            await().atMost(TIMEOUT)
                    .untilAsserted(() -> assertThat(issueNames(overview(console).path("troubles")))
                            .isEqualTo(expectedIssues(false)));

            JsonNode overview = overview(console);
            Map<String, Integer> marks = new HashMap<>();
            for (String each : expectedIssues(false)) {
                HealthIssueKind kind = HealthIssueKind.valueOf(each.substring(0, each.indexOf(' ')));
                if (kind.severity().needsAttention()) {
                    marks.merge(kind.page().name().toLowerCase(Locale.ROOT), 1, Integer::sum);
                }
            }
            assertThat(marks)
                    .hasSize(ConsolePage.values().length)
                    .allSatisfy((page, count) -> assertThat(
                                    overview.at("/marks/" + page + "/count").asInt())
                            .isEqualTo(count));
            assertThat(overview.at("/marks/backup/count").asInt()).isEqualTo(8);
            assertThat(overview.at("/marks/groups/kind").asText()).isEqualTo("wrong");
            assertThat(overview.at("/marks/transactions/kind").asText()).isEqualTo("late");
            String words = callConsole(console, "troubles.js", Optional.empty());
            assertThat(HealthIssueKind.values())
                    .allSatisfy(kind -> assertThat(words).contains("\n  " + kind + ": "));

            cluster.setVisibleBrokerGroups();
            refreshRequestedAt = 0;
            await().atMost(TIMEOUT)
                    .untilAsserted(() -> assertThat(issueNames(overview(console).path("troubles")))
                            .containsExactly("NO_BROKER "));
            assertThat(issueNames(run("cluster status -o json").json().get("troubles")))
                    .containsExactly("NO_BROKER ");
        }
    }

    /** Also requests a refresh: the console polls immediately after any change, even a failed one. */
    private JsonNode overview(WebConsoleServer console) throws Exception {
        JsonNode overview = new ObjectMapper().readTree(callConsole(console, "api/overview", Optional.empty()));
        if (overview.path("at").asLong() != refreshRequestedAt) {
            refreshRequestedAt = overview.path("at").asLong();
            callConsole(console, "api/run", Optional.of("{\"words\": [\"group\", \"resume\"]}"));
        }
        return overview;
    }

    private String callConsole(WebConsoleServer console, String path, Optional<String> body) throws Exception {
        String address = console.address("127.0.0.1");
        HttpRequest.Builder request = HttpRequest.newBuilder(URI.create(address.replaceFirst("\\?.*", path)))
                .header("X-Argosy-Console", address.replaceFirst(".*token=", ""));
        body.ifPresent(
                json -> request.header("Content-Type", "application/json").POST(BodyPublishers.ofString(json)));
        return http.send(request.build(), BodyHandlers.ofString()).body();
    }

    @Test
    void chineseTranslationOfEveryIssuePreservesNumbersAndCommands(@TempDir Path scripts) throws Exception {
        List<JsonNode> issues = new ArrayList<>();
        for (String[] scene : List.of(ALL_GROUPS, new String[0])) {
            cluster.setVisibleBrokerGroups(scene);
            run("cluster status -o json").json().get("troubles").forEach(issues::add);
        }
        cluster.setVisibleBrokerGroups("shop");
        for (String group : List.of("fails", "filtered", "fewer", "grows", "stays", "shrinks", "late", "well")) {
            run("group explain", group, "--for=1ms", "-o", "json")
                    .json()
                    .get("reasons")
                    .forEach(issues::add);
        }

        assertThat(issues)
                .extracting(issue -> HealthIssueKind.valueOf(issue.get("code").asText()))
                .containsAll(EnumSet.complementOf(EnumSet.of(HealthIssueKind.STANDS)));
        assertThat(HealthIssueTexts.translationErrors(issues, scripts)).isEmpty();
    }

    @Test
    void consoleHeadlineSaysThatTheLagOfMessagesWithoutACommittedOffsetIsUnknown(@TempDir Path scripts)
            throws Exception {
        var unread = new ObjectMapper()
                .createObjectNode()
                .put("noCommittedOffset", true)
                .put("minOffset", 2)
                .put("maxOffset", 3);
        List<JsonNode> queues = List.of(
                unread, unread.deepCopy().put("minOffset", 3), unread.deepCopy().put("noCommittedOffset", false));

        assertThat(HealthIssueTexts.renderInChinese("q => noLagHeadline([], [q])", queues, scripts))
                .extracting(headline -> headline.asText().contains("堆积未知"))
                .containsExactly(true, false, false);
    }

    @Test
    void alertThresholdsMatchHealthCheckThresholds() throws IOException {
        String file = Files.readString(ALERTS_FILE);

        assertThat(Run.of("generate alerts").out())
                .as("argosy generate alerts makes the file")
                .isEqualTo(file);
        assertThat(Run.of("generate alerts --lag-threshold=5m").out()).isEqualTo(file.replace(") > 900", ") > 300"));
        assertThat(AlertThreshold.values())
                .flatExtracting(AlertThreshold::alertNames)
                .isSubsetOf(alertRulesByName.keySet());
    }

    @Test
    void everyIssueKindHasAnAlertAndViceVersa() {
        // A standby registers with no name server, so 'cluster status' cannot have an issue for it.
        Set<String> named = new TreeSet<>(Set.of("ArgosyStandbyLags"));
        for (HealthIssueKind kind : HealthIssueKind.values()) {
            assertThat(kind.alertNames().isEmpty()).as(kind.name()).isEqualTo(NO_ALERT_REASONS.containsKey(kind));
            named.addAll(kind.alertNames());
        }

        assertThat(named).hasSameElementsAs(alertRulesByName.keySet());
    }
}
