package io.argosy.chaos;

import static org.assertj.core.api.Assertions.assertThat;

import io.argosy.chaos.frames.FrameSuite;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.common.protocol.ApiKeys;
import org.junit.jupiter.api.Test;

/** Checks the records of Kafka against the scenarios, the listed differences and the broker's source. */
class KafkaRecordingTest {

    private static final int ROWS_IN_GUIDE = 15;

    private static final Path PROTOCOL_SOURCES = Path.of("../broker/src/main/java/io/argosy/broker/protocol/kafka");
    private static final KafkaRecording FRAMES = KafkaRecording.of("frames");

    @Test
    void everyScenarioIsRecorded() throws IOException {
        assertThat(FRAMES.kafka().scenarios())
                .containsExactlyInAnyOrderElementsOf(FrameSuite.scenarios().keySet());
    }

    @Test
    void everyAdvertisedVersionHasAScenario() throws IOException {
        List<String> advertised = new ArrayList<>();
        for (Path source : list(PROTOCOL_SOURCES)) {
            find("new KafkaApi<>\\(\\s*(\\d+), (\\d+), (\\d+),", Files.readString(source))
                    .forEach(api -> {
                        String name =
                                ApiKeys.forId(Integer.parseInt(api.group(1))).name();
                        IntStream.rangeClosed(Integer.parseInt(api.group(2)), Integer.parseInt(api.group(3)))
                                .forEach(version -> advertised.add(name + " v" + version));
                    });
        }

        assertThat(find("/([A-Z_]+ v\\d+): ", FRAMES.kafka().lines().toString()).map(label -> label.group(1)))
                .containsExactlyInAnyOrderElementsOf(advertised);
    }

    @Test
    void everyErrorHasAScenarioOrAReason() throws IOException {
        Set<String> unobserved = new TreeSet<>();
        find("([A-Z_]+)\\(-?\\d+\\)", Files.readString(PROTOCOL_SOURCES.resolve("KafkaError.java")))
                .forEach(error -> unobserved.add(error.group(1)));
        find("errorCode=(\\w+)", FRAMES.argosy().lines().toString())
                .forEach(error -> unobserved.remove(error.group(1)));

        Path reasons = FRAMES.directory().resolve("errors-without-scenario.txt");
        assertThat(Observations.read(reasons).values().keySet())
                .as("%s", reasons)
                .containsExactlyInAnyOrderElementsOf(unobserved);
    }

    @Test
    void everyListedDifferenceDiffersFromKafkaAndNoScenarioIsAborted() throws IOException {
        for (Path suite : list(KafkaRecording.SUITES)) {
            KafkaRecording recording = new KafkaRecording(suite);
            Observations kafka = recording.kafka();

            assertThat(recording.differences().values()).allSatisfy((key, value) -> {
                assertThat(kafka.scenarios()).contains(Observations.scenarioOf(key));
                assertThat(value).as(key).isNotEqualTo(kafka.get(key));
            });
            assertThat(recording.argosy().values().keySet()).noneMatch(key -> key.endsWith("/ABORTED"));
        }
    }

    @Test
    void guidesShowTheMostNoticeableDifferences() throws IOException {
        List<Difference> differences = new ArrayList<>();
        for (Path suite : list(KafkaRecording.SUITES)) {
            differences.addAll(Difference.read(suite));
        }
        DifferenceTable english = DifferenceTable.english("Kafka", differences);
        DifferenceTable chinese = DifferenceTable.chinese("Kafka", differences);

        english.firstRows(ROWS_IN_GUIDE).assertShownIn("get-started/from-kafka.md");
        chinese.firstRows(ROWS_IN_GUIDE).assertShownIn("zh/get-started/from-kafka.md");
        assertThat(chinese.markdown().lines())
                .hasSameSizeAs(english.markdown().lines().toList());
    }

    private static Stream<MatchResult> find(String regex, String text) {
        return Pattern.compile(regex).matcher(text).results();
    }

    private static List<Path> list(Path directory) throws IOException {
        try (Stream<Path> files = Files.list(directory)) {
            return files.sorted().toList();
        }
    }
}
