package io.argosy.chaos.history;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.LongUnaryOperator;

/** Checks that a consumer group never resumes a queue before an offset that it has already committed. */
@SuppressWarnings("EnumOrdinal") // The ordinals are used only within one run.
final class Commits {

    private record Line(int group, int place) {}

    private record Step(long atNanos, long offset) {}

    private static final class Progress {
        private final List<Step> commits = new ArrayList<>();
        private final List<Step> resumes = new ArrayList<>();
    }

    private final Map<Line, Progress> progress = new HashMap<>();

    private Progress of(Fact fact) {
        return progress.computeIfAbsent(new Line(fact.which(), fact.place()), first -> new Progress());
    }

    void committed(Fact fact) {
        of(fact).commits.add(new Step(fact.endedNanos(), fact.offset()));
    }

    void resumed(Fact fact) {
        of(fact).resumes.add(new Step(fact.beganNanos(), fact.offset()));
    }

    /** @param millis converts a {@code nanoTime} value to milliseconds since the start of the run */
    void judge(Anomalies anomalies, LongUnaryOperator millis) {
        progress.forEach((line, known) -> {
            for (Step resume : known.resumes) {
                long committed = known.commits.stream()
                        .filter(commit -> commit.atNanos - resume.atNanos < 0)
                        .mapToLong(Step::offset)
                        .max()
                        .orElse(0);
                if (resume.offset < committed) {
                    anomalies.add(
                            Anomaly.BACKWARDS,
                            Group.values()[line.group].title() + " went on at " + line.place + "@" + resume.offset
                                    + " and had committed " + committed,
                            -1,
                            millis.applyAsLong(resume.atNanos));
                }
            }
        });
    }
}
