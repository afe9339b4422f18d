package io.argosy.chaos;

import static org.assertj.core.api.Assertions.assertThat;

import io.argosy.server.config.ConfigDocsGenerator;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Collectors;

/** The manual's table of differences from another broker. Equal rows appear once. */
record DifferenceTable(String markdown) {

    static DifferenceTable english(String broker, List<Difference> differences) {
        return of("Situation | " + broker, "**Known fault.** ", differences, Difference::englishTableCells);
    }

    static DifferenceTable chinese(String broker, List<Difference> differences) {
        return of("场景 | " + broker, "**已知缺陷。** ", differences, Difference::chineseTableCells);
    }

    private static DifferenceTable of(
            String header,
            String faultMark,
            List<Difference> differences,
            Function<Difference, List<String>> language) {
        Set<String> rows = new LinkedHashSet<>();
        for (Difference difference : differences) {
            List<String> cells = language.apply(difference);
            rows.add("| %s | %s | %s%s |\n"
                    .formatted(cells.get(0), cells.get(1), difference.knownBug() ? faultMark : "", cells.get(2)));
        }
        return new DifferenceTable("| " + header + " | Argosy |\n|---|---|---|\n" + String.join("", rows));
    }

    /** Returns the header and the first rows. */
    DifferenceTable firstRows(int count) {
        return new DifferenceTable(markdown.lines().limit(2L + count).collect(Collectors.joining("\n", "", "\n")));
    }

    void assertShownIn(String name) throws IOException {
        Path page = Path.of("../docs", name);
        String expected = ConfigDocsGenerator.replaceMarkedSection(Files.readString(page), "differences", markdown);
        if (Boolean.getBoolean("docs.rewrite")) {
            Files.writeString(page, expected);
        }
        assertThat(Files.readString(page))
                .as("%s is stale; run this test with -Ddocs.rewrite=true", page)
                .isEqualTo(expected);
    }
}
