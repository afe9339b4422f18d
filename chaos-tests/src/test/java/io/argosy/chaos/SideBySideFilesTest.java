package io.argosy.chaos;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;

/** Checks the files of the side-by-side suite against each other and against the migration guide. */
class SideBySideFilesTest {

    @Test
    void everyRocketMqClientSetterIsTestedOrListedAsClientSideOnly() throws IOException {
        Set<String> unused = new TreeSet<>();
        Set<String> used = new HashSet<>();
        for (String version : Observations.CLIENT_VERSIONS) {
            Observations recorded = Observations.readRecorded(version);
            unused.addAll(splitOnSpaces(recorded.get("api.surface/setters")));
            used.addAll(usedFeatures(recorded));
        }
        unused.removeAll(used);

        List<String> listed = Files.readAllLines(Observations.DIRECTORY.resolve("client-side-setters.txt")).stream()
                .filter(line -> !line.isBlank() && !line.startsWith("#"))
                .toList();
        assertThat(listed).containsExactlyInAnyOrderElementsOf(unused);
    }

    @Test
    void everyMessagePropertyIsUsedByAScenario() throws IOException {
        for (String version : Observations.CLIENT_VERSIONS) {
            Observations recorded = Observations.readRecorded(version);

            assertThat(usedFeatures(recorded)).containsAll(splitOnSpaces(recorded.get("api.surface/properties")));
        }
    }

    private static Set<String> usedFeatures(Observations observations) {
        return observations.scenarios().stream()
                .map(scenario -> scenario + "/uses")
                .filter(observations.values()::containsKey)
                .flatMap(key -> splitOnSpaces(observations.get(key)).stream())
                .collect(Collectors.toSet());
    }

    private static List<String> splitOnSpaces(String text) {
        return List.of(text.split(" ", -1));
    }

    @Test
    void everyListedDifferenceDiffersFromRocketMq() throws IOException {
        for (String version : Observations.ALL_VERSIONS) {
            Observations recorded = Observations.readRecorded(version);

            assertThat(Difference.observationsForVersion(version).values()).allSatisfy((key, value) -> {
                assertThat(recorded.scenarios()).as(version).contains(Observations.scenarioOf(key));
                assertThat(value).as("%s %s", version, key).isNotEqualTo(recorded.get(key));
            });
        }
    }

    @Test
    void noScenarioIsAborted() throws IOException {
        for (String version : Observations.ALL_VERSIONS) {
            Observations all =
                    Observations.readRecorded(version).overriddenBy(Difference.observationsForVersion(version));

            assertThat(all.values().keySet()).noneMatch(key -> key.endsWith("/ABORTED"));
        }
    }

    @Test
    void englishGuideShowsTheDifferences() throws IOException {
        DifferenceTable.english("RocketMQ", Difference.all()).assertShownIn("guides/migrate-from-rocketmq.md");
    }

    @Test
    void chineseGuideShowsTheDifferences() throws IOException {
        DifferenceTable.chinese("RocketMQ", Difference.all()).assertShownIn("zh/guides/migrate-from-rocketmq.md");
    }
}
