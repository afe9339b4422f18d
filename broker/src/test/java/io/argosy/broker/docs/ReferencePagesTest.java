package io.argosy.broker.docs;

import static org.assertj.core.api.Assertions.assertThat;

import io.argosy.broker.state.feature.Feature;
import io.argosy.server.config.ConfigDocsGenerator;
import io.argosy.server.ops.MetricCatalog;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Locale;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Fails when a generated table in {@code docs} is stale. {@code -Ddocs.rewrite=true} rewrites the tables. */
final class ReferencePagesTest {

    @Test
    void limitsAreCurrent() throws Exception {
        assertPageIsUpToDate("reference", "limits", LimitsTable.markdown());
    }

    @Test
    void metricsAreCurrent() throws IOException {
        var rows = MetricCatalog.all().stream()
                .map(metric -> row(
                        "`" + metric.name() + "`",
                        metric.kind().name().toLowerCase(Locale.ROOT),
                        String.join(", ", metric.labels()),
                        metric.description()));
        assertPageIsUpToDate("reference", "metrics", table(rows, "Metric", "Type", "Labels", "Description"));
    }

    @Test
    void featureLevelsAreCurrent() throws IOException {
        var rows = Stream.of(Feature.values())
                .map(feature -> row(String.valueOf(feature.level()), capitalized(feature.label())));
        assertPageIsUpToDate("internals", "feature-levels", table(rows, "Level", "Feature"));
    }

    private static void assertPageIsUpToDate(String directory, String name, String table) throws IOException {
        Path page = Path.of("../docs", directory, name + ".md");
        String expected = ConfigDocsGenerator.replaceMarkedSection(Files.readString(page), name, table);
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
