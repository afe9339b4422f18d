package io.argosy.chaos.history;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.LongUnaryOperator;

/** Checks that a consumer group never resumes a queue before an offset that it has already committed. */
@SuppressWarnings("EnumOrdinal") // Enum ordinals are safe, because they are not kept beyond one test run.
final class OffsetCommitChecker {

    private record GroupQueue(int group, int queueKey) {}

    private record TimedOffset(long atNanos, long offset) {}

    private static final class OffsetHistory {
        private final List<TimedOffset> commits = new ArrayList<>();
        private final List<TimedOffset> resumeOffsets = new ArrayList<>();
    }

    private final Map<GroupQueue, OffsetHistory> historyByGroupQueue = new HashMap<>();

    private OffsetHistory historyOf(HistoryEvent event) {
        return historyByGroupQueue.computeIfAbsent(
                new GroupQueue(event.groupOrMessageKindOrdinal(), event.queueKey()), first -> new OffsetHistory());
    }

    void onCommitted(HistoryEvent event) {
        historyOf(event).commits.add(new TimedOffset(event.endedNanos(), event.offset()));
    }

    void onConsumerResumed(HistoryEvent event) {
        historyOf(event).resumeOffsets.add(new TimedOffset(event.startNanos(), event.offset()));
    }

    /** @param millis converts a {@code nanoTime} value to milliseconds since the start of the run */
    void check(AnomalyCollector anomalies, LongUnaryOperator millis) {
        historyByGroupQueue.forEach((line, known) -> {
            for (TimedOffset resume : known.resumeOffsets) {
                long committed = known.commits.stream()
                        .filter(commit -> commit.atNanos - resume.atNanos < 0)
                        .mapToLong(TimedOffset::offset)
                        .max()
                        .orElse(0);
                if (resume.offset < committed) {
                    anomalies.add(
                            GuaranteeViolation.BACKWARDS,
                            ChaosConsumerGroup.values()[line.group].groupName() + " resumed at " + line.queueKey + "@"
                                    + resume.offset + " and had committed " + committed,
                            -1,
                            millis.applyAsLong(resume.atNanos));
                }
            }
        });
    }
}
