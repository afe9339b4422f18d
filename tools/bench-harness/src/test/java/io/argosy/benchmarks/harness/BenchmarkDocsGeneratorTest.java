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

class BenchmarkDocsGeneratorTest {

    private static final Path ROOT = Path.of("../..");
    private static final ComparisonWorkload WORKLOAD = ComparisonWorkload.THROUGHPUT_1K;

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
        assertThat(Files.readString(root.resolve("README.md"))).contains(summary, "not measured", "## Quick start");
        assertThat(Files.readString(root.resolve("README_zh.md"))).contains(summary, "未测量");
        assertThat(Files.readString(root.resolve("docs/reference/benchmarks.md")))
                .contains(summary, "| Argosy | 2 | 1,000 |", "Kafka: round 4 failed")
                .doesNotContain("777");
        assertThat(Files.readString(root.resolve(BenchmarkDocsGenerator.RESULTS_FILE)))
                .doesNotContain("777", "/home/me");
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
