package io.argosy.benchmarks.harness;

import static org.assertj.core.api.Assertions.assertThat;

import io.argosy.benchmarks.MedianAndRange;
import io.argosy.benchmarks.harness.ComparisonResultLine.Kind;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class BenchmarkDocsGeneratorTest {

    private static final Path ROOT = Path.of("..");
    private static final ComparisonWorkload WORKLOAD = ComparisonWorkload.CONSUME;

    private final List<ComparisonResultLine> lines = new ArrayList<>();

    /** {@code -Ddocs.rewrite=true} rewrites the pages. */
    @Test
    void pagesShowThePublishedResults() throws IOException {
        for (Map.Entry<Path, String> page :
                BenchmarkDocsGenerator.generate(ROOT).entrySet()) {
            if (Boolean.getBoolean("docs.rewrite")) {
                Files.writeString(page.getKey(), page.getValue());
            }
            assertThat(Files.readString(page.getKey()))
                    .as("%s is stale; run this test with -Ddocs.rewrite=true", page.getKey())
                    .isEqualTo(page.getValue());
        }
    }

    @Test
    void publishedPagesShowSummaryStatisticsAndOmitBaselineResults(@TempDir Path root) throws IOException {
        for (Path page : BenchmarkDocsGenerator.generate(ROOT).keySet()) {
            Path copy = root.resolve(ROOT.relativize(page));
            Files.createDirectories(copy.getParent());
            Files.copy(page, copy);
        }
        addRounds("a", "1", ComparisonResultLine.ARGOSY, 3000, 1000, 9000);
        addRounds("a", "1", ComparisonResultLine.KAFKA, 1500, 2500, 2000);
        addRounds("a", "1", ComparisonResultLine.SYSTEM_ARGOSY_BASELINE, 777);
        lines.add(new ComparisonResultLine(
                Kind.ROUND,
                "a",
                "1",
                ComparisonWorkload.DRAIN,
                "argosy",
                1,
                Map.of(ComparisonMetricNames.MESSAGES_PER_SECOND, 5.0),
                Map.of()));
        lines.add(new ComparisonResultLine(
                Kind.FAILURE, "a", "1", WORKLOAD, "kafka", 4, Map.of(), Map.of("reason", "/home/me")));

        BenchmarkDocsGenerator.publish(root, new ComparisonResults(lines).forPublication());

        String summary = "| 3,000 (1,000–9,000) | Kafka | 2,000 (1,500–2,500) | 1.50 |";
        assertThat(Files.readString(root.resolve("README.md")))
                .contains("3,000 and 2,000 messages/s", "not measured", "## Quick start");
        assertThat(Files.readString(root.resolve("README_zh.md"))).contains("每秒 3,000 与 2,000 条", "未测量");
        assertThat(Files.readString(root.resolve("docs/reference/benchmarks.md")))
                .contains(summary, "| Argosy | 2 | 1,000 |", "Kafka: round 4 failed")
                .doesNotContain("777");
        assertThat(Files.readString(root.resolve(BenchmarkDocsGenerator.RESULTS_FILE)))
                .doesNotContain("777", "/home/me");
    }

    @ParameterizedTest
    @CsvSource({
        "DRAIN, 170, 190, 1.8 times faster",
        "DRAIN, 40, 60, 2.0 times slower",
        "DRAIN, 110, 900, No significant difference",
        "DRAIN, 10, 90, No significant difference",
        "LATENCY, 170, 190, 1.8 times slower",
        "LATENCY, 40, 60, 2.0 times faster"
    })
    void readmeNamesTheFasterSystemUnlessTheRangesOverlap(
            ComparisonWorkload workload, double min, double max, String expected) {
        String metric = workload.summaryMetrics().get(0);
        addRound(workload, ComparisonResultLine.ARGOSY, 1, Map.of(metric, min));
        addRound(workload, ComparisonResultLine.ARGOSY, 2, Map.of(metric, max));
        addRound(workload, ComparisonResultLine.KAFKA, 1, Map.of(metric, 90.0));
        addRound(workload, ComparisonResultLine.KAFKA, 2, Map.of(metric, 110.0));

        assertThat(tables().formatReadmeTable()).contains("| **" + expected + "** |");
    }

    @Test
    void failedSendsAreShownAndAColumnOfZerosBecomesANote() {
        Map.of(ComparisonResultLine.ARGOSY, 3.0, ComparisonResultLine.KAFKA, 0.0)
                .forEach((system, failures) -> addRound(
                        WORKLOAD,
                        system,
                        1,
                        Map.of(
                                ComparisonMetricNames.MESSAGES_PER_SECOND, 5.0,
                                ComparisonMetricNames.FAILURES, failures,
                                ComparisonMetricNames.DUPLICATES, 0.0)));

        assertThat(tables().formatReadmeTable()).contains("failed sends: 3");
        assertThat(tables().allTables())
                .contains("| Failed sends |", "- Duplicates: 0.")
                .doesNotContain("| Duplicates |");
    }

    @Test
    void rerunWorkloadReplacesEarlierResultsUnlessItCompletedFewerRounds() {
        addRounds("a", "1", ComparisonResultLine.ARGOSY, 90, 90);
        addRounds("a", "2", ComparisonResultLine.ARGOSY, 20, 40);
        addRounds("a", "3", ComparisonResultLine.ARGOSY, 70);

        assertThat(new ComparisonResults(lines)
                        .forLatestCommit()
                        .medianAndRange(
                                WORKLOAD, ComparisonResultLine.ARGOSY, ComparisonMetricNames.MESSAGES_PER_SECOND))
                .contains(new MedianAndRange(30, 20, 40));
    }

    @Test
    void resultsOfEarlierCommitsAreIgnored() {
        addRounds("a", "1", ComparisonResultLine.KAFKA, 90, 90);
        addRounds("b", "2", ComparisonResultLine.ARGOSY, 20);

        assertThat(new ComparisonResults(lines).forLatestCommit().lines())
                .extracting(ComparisonResultLine::commit)
                .containsExactly("b");
    }

    private ComparisonTables tables() {
        return new ComparisonTables(new ComparisonResults(lines), DocumentationLanguage.ENGLISH);
    }

    private void addRound(ComparisonWorkload workload, String system, int round, Map<String, Double> figures) {
        lines.add(new ComparisonResultLine(Kind.ROUND, "a", "1", workload, system, round, figures, Map.of()));
    }

    private void addRounds(String commit, String started, String system, double... rates) {
        for (int i = 0; i < rates.length; i++) {
            lines.add(new ComparisonResultLine(
                    Kind.ROUND,
                    commit,
                    started,
                    WORKLOAD,
                    system,
                    i + 1,
                    Map.of(ComparisonMetricNames.MESSAGES_PER_SECOND, rates[i]),
                    Map.of()));
        }
    }
}
