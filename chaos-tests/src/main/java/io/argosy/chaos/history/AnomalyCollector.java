package io.argosy.chaos.history;

import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;

/** Counts the anomalies of a run and keeps the first few examples of each kind. Thread-safe. */
public final class AnomalyCollector {

    private static final int EXAMPLES_MAX = 5;

    /**
     * @param id the message ID, or a negative number if the anomaly concerns no single message
     * @param atMillis the time since the start of the run, or 0 if the anomaly was detected in the final check
     */
    public record Example(GuaranteeViolation kind, String description, long id, long atMillis) {}

    private final Map<GuaranteeViolation, Long> counts = new EnumMap<>(GuaranteeViolation.class);
    private final List<Example> examples = new ArrayList<>();

    synchronized void add(GuaranteeViolation kind, String description, long id, long atMillis) {
        if (counts.merge(kind, 1L, Long::sum) <= EXAMPLES_MAX) {
            examples.add(new Example(kind, description, id, atMillis));
        }
    }

    public synchronized long count(GuaranteeViolation kind) {
        return counts.getOrDefault(kind, 0L);
    }

    public synchronized boolean isEmpty() {
        return counts.isEmpty();
    }

    public synchronized List<Example> examples() {
        return List.copyOf(examples);
    }
}
