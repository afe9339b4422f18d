package io.argosy.cli.config;

import static java.util.stream.Collectors.joining;
import static org.assertj.core.api.Assertions.assertThat;

import io.argosy.admin.ParallelRequests;
import io.argosy.wire.testing.LongRun;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Queue;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * For every placement and topic key, a dry run ends as the real run does, and all tools that can express the change give
 * one verdict and one result. {@link TopicCase} generates the cases from the table of settings. Choose another sample with
 * {@code -Dargosy.firstSeed}, or select cases of the long run by their descriptions with {@code -Dargosy.scenarios=REGEX}.
 */
final class TopicVerdictsTest {

    private static final int SAMPLE_SIZE = 60;

    /** Several cases run at a time, because the tools wait for disks and routes. */
    private static final int THREADS = 4;

    @TempDir
    private Path directory;

    private final Set<String> seenVerdicts = new HashSet<>();

    @Test
    void everyKeyOfAConfigurationFileHasCases() {
        assertThat(TopicCase.all().stream()
                        .flatMap(change -> change.wanted().keySet().stream())
                        .distinct())
                .containsExactlyInAnyOrderElementsOf(ConfigSchema.TOPICS.settings().stream()
                        .map(Setting::name)
                        .toList());
    }

    @Test
    void toolsAndDryRunsAgreeOnASample() throws IOException {
        List<TopicCase> cases = new ArrayList<>(TopicCase.all());
        Collections.shuffle(cases, new Random(Long.getLong("argosy.firstSeed", 1)));

        assertAgreement(cases.subList(0, SAMPLE_SIZE));
    }

    @Test
    void everyToolCompactsASpreadTopic() throws IOException {
        assertAgreement(TopicCase.all().stream()
                .filter(change -> change.toString()
                        .endsWith("change unread {groups=2, queues=4} to {cleanup-policy=compact, pin=true}"))
                .toList());
    }

    @Test
    @LongRun
    void toolsAndDryRunsAgreeOnAllCases() throws IOException {
        String selection = System.getProperty("argosy.scenarios", "");
        Pattern selected = Pattern.compile(selection);

        assertAgreement(TopicCase.all().stream()
                .filter(change -> selected.matcher(change.toString()).find())
                .toList());

        if (selection.isEmpty()) {
            for (String tool : List.of("apply", "CLI", "console", "Kafka", "mqadmin")) {
                assertThat(seenVerdicts).contains(tool + " ACCEPTED", tool + " REJECTED");
            }
        }
    }

    private void assertAgreement(List<TopicCase> cases) throws IOException {
        assertThat(cases).isNotEmpty();
        List<String> disagreements = new ArrayList<>();
        for (int brokerGroups : List.of(1, 2)) {
            Queue<TopicCase> remaining = new ConcurrentLinkedQueue<>(cases);
            remaining.removeIf(change -> change.brokerGroups() != brokerGroups);
            try (var comparison = new TopicToolComparison(directory.resolve("cluster-" + brokerGroups), brokerGroups)) {
                ParallelRequests.start(Collections.nCopies(THREADS, remaining), queue -> runAll(queue, comparison))
                        .forEach(found -> disagreements.addAll(found.get()));
                seenVerdicts.addAll(comparison.seenVerdicts());
            }
        }
        assertThat(disagreements)
                .withFailMessage(
                        "%d of %d cases have disagreements:%n%s",
                        disagreements.size(),
                        cases.size(),
                        disagreements.stream().sorted().collect(joining("\n")))
                .isEmpty();
    }

    private static List<String> runAll(Queue<TopicCase> remaining, TopicToolComparison comparison) {
        List<String> disagreements = new ArrayList<>();
        try (StoredTopics topics = comparison.openTopics()) {
            for (TopicCase change = remaining.poll(); change != null; change = remaining.poll()) {
                List<String> found;
                try {
                    found = comparison.disagreementsAbout(change, topics);
                } catch (Exception e) {
                    found = List.of("cannot run the case: " + e);
                }
                if (!found.isEmpty()) {
                    disagreements.add(change + "\n    " + String.join("\n    ", found));
                }
            }
        }
        return disagreements;
    }
}
