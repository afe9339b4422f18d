package io.argosy.benchmarks;

import static org.assertj.core.api.Assertions.assertThat;

import io.argosy.benchmarks.BenchmarkResultFiles.Entry;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class BenchmarkReportTest {

    private static final String WORKLOAD_NAME = "produce-1k-4";

    private final List<Entry> entries = new ArrayList<>();

    private void addResult(String configuration, int run, String at, Map<String, Double> figures) {
        entries.add(new Entry(WORKLOAD_NAME, configuration, run, at, "abc", 14, 15, figures));
    }

    private void addRateResults(String configuration, double... rates) {
        for (int i = 0; i < rates.length; i++) {
            addResult(configuration, i + 1, "2026-01-01T00:00:0" + i + "Z", Map.of("messagesPerSecond", rates[i]));
        }
    }

    @Test
    void medianOfAnEvenCountLiesBetweenTheMiddleValues() {
        assertThat(MedianAndRange.of(List.of(1.0, 2.0, 10.0)).median()).isEqualTo(2);
        assertThat(MedianAndRange.of(List.of(1.0, 2.0, 4.0, 10.0)).median()).isEqualTo(3);
    }

    @Test
    void tableShowsMinMedianMaxAndDurability() throws IOException {
        addRateResults("kafka", 90_000, 110_000, 100_000);

        assertThat(BenchmarkReport.toMarkdown(entries))
                .contains("| metric | kafka |", "| acknowledged after | memory of all in-sync replicas, no fsync |")
                .contains("| messagesPerSecond | 90,000 / **100,000** / 110,000 |")
                .contains("| runs | 3 |", "| undisturbed intervals | 42/45 |");
    }

    @Test
    void runThatWasMeasuredAgainCountsOnce() throws IOException {
        addResult("kafka", 1, "2026-01-01", Map.of("messagesPerSecond", 1000.0));
        addResult("kafka", 1, "2026-01-02", Map.of("messagesPerSecond", 3000.0));

        assertThat(BenchmarkReport.toMarkdown(entries)).contains("| messagesPerSecond | **3,000** |");
    }

    @Test
    void runWithOnlyNoisyIntervalsIsFlagged() throws IOException {
        entries.add(new Entry(WORKLOAD_NAME, "kafka", 1, "a", "abc", 0, 15, Map.of("messagesPerSecond", 500.0)));

        assertThat(BenchmarkReport.toMarkdown(entries)).contains("0/15 ~ |");
    }

    @Test
    void lineTruncatedByACrashIsSkipped(@TempDir Path directory) throws IOException {
        Files.writeString(directory.resolve("a.jsonl"), """
                {"row":"idle","contestant":"kafka","run":2,"figures":{"residentMiB":7.5}}
                {"row":"idle","contes
                """);

        assertThat(BenchmarkResultFiles.read(directory))
                .singleElement()
                .satisfies(entry -> assertThat(entry.figures()).containsEntry("residentMiB", 7.5));
    }
}
