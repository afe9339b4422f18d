package io.argosy.cli.migrate;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/** Warns of changes in RocketMQ that affect the cut-over of some copies: changed queues or messages, missing offsets, and consumer offsets that fall. */
final class SourceWatcher {

    private static final long INTERVAL_NANOS = Duration.ofSeconds(5).toNanos();

    /** A comparison reads a message of every queue from both clusters, so it runs less often. */
    private static final long COMPARISON_INTERVAL_NANOS = Duration.ofMinutes(5).toNanos();

    private final Migration migration;
    private final Supplier<List<TopicCopy>> copies;
    private long nextNanos = System.nanoTime();
    private long nextComparisonNanos = nextNanos;
    private List<String> replacedMessages = List.of();
    private Set<String> printedProblems = Set.of();
    private SourceOffsets offsets = new SourceOffsets(Map.of());

    SourceWatcher(Migration migration, Supplier<List<TopicCopy>> copies) {
        this.migration = migration;
        this.copies = copies;
    }

    /** Checks at most every few seconds, and prints a problem once while it lasts. A failed check is such a problem. */
    void checkIfDue() {
        if (System.nanoTime() - nextNanos < 0) {
            return;
        }
        Set<String> problems = new TreeSet<>();
        CopyRound.failureOf(() -> {
                    List<TopicCopy> watched = copies.get();
                    problems.addAll(migration.mismatchesOf(watched));
                    checkOffsets(watched.stream().map(TopicCopy::name).collect(Collectors.toSet()));
                    problems.addAll(compareIfDue(watched));
                })
                .ifPresent(failure -> problems.add(failure.getMessage()));
        Set<String> newProblems = new TreeSet<>(problems);
        newProblems.removeAll(printedProblems);
        newProblems.forEach(problem -> migration.notes().accept("warning: " + problem));
        printedProblems = problems;
        nextNanos = System.nanoTime() + INTERVAL_NANOS;
    }

    private List<String> compareIfDue(List<TopicCopy> watched) {
        if (System.nanoTime() - nextComparisonNanos >= 0) {
            replacedMessages = migration.replacedMessagesOf(watched);
            nextComparisonNanos = System.nanoTime() + COMPARISON_INTERVAL_NANOS;
        }
        return replacedMessages;
    }

    private void checkOffsets(Set<String> topics) {
        SourceOffsets current = SourceOffsets.read(migration.source(), topics::contains);
        offsets.warnOfFalls(
                current,
                "as after a change of master or an offset reset; the consumer group will read those messages again",
                migration.notes());
        offsets = current;
    }
}
