package io.argosy.chaos.soak;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class SoakRulesTest {

    private final SoakRules rules = new SoakRules(30, 1000, 10);

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            argosy_refused_total{method="Produce"}     | 1   | rejected sends
            argosy_refused_total{method="SendMessage"} | 1   | rejected sends
            argosy_raft_term                           | 2   | leader change
            argosy_raft_first_index                    | 8   | too few trims
            argosy_backup_lag_seconds                  | 31  | the backup
            argosy_backup_state                        | 0   | the backup
            argosy_backup_gaps_total                   | 1   | the backup
            argosy_backup_broken                       | 1   | the backup
            rate                                       | 900 | the rate was 967/s
            progress                                   | 9   | no progress
            anonymous                                  | 0   | exited
            anonymous                                  | 551 | anonymous memory
            live                                       | 133 | heap after GC
            """)
    void eachOutOfBoundsMetricIsReportedAsOneViolation(String name, double value, String violation) {
        assertThat(violations(Map.of(name, value))).singleElement().asString().contains(violation);
    }

    @Test
    void uncollectedGarbageDoesNotCountAsMemoryGrowth() {
        assertThat(violations(Map.of("heap", 300.0, "anonymous", 700.0))).isEmpty();
    }

    /** Checks a healthy run with a slow warm-up, in whose last third the given values change. */
    private List<String> violations(Map<String, Double> changes) {
        List<SoakSample> samples = new ArrayList<>();
        for (int i = 0; i <= 12; i++) {
            Map<String, Double> values = new HashMap<>(Map.of(
                    "argosy_raft_term", 1.0,
                    "argosy_raft_first_index", (double) i,
                    "argosy_backup_state", 2.0,
                    "argosy_backup_lag_seconds", 5.0,
                    "argosy_backup_gaps_total", 0.0,
                    "argosy_backup_broken", 0.0));
            if (i >= 10) {
                values.putAll(changes);
            }
            double heap = values.getOrDefault("heap", 100.0);
            var replica = new ReplicaSample(values, values.getOrDefault("anonymous", 500.0), heap, heap + 100, 1);
            double rate = i <= 3 ? 0 : values.getOrDefault("rate", 1000.0);
            long progress = values.getOrDefault("progress", (double) i).longValue();
            samples.add(new SoakSample(10 * i, rate, 1, 1, 0, Map.of("t", progress), List.of(replica)));
        }
        List<String> found =
                new ArrayList<>(rules.violations(samples, samples.get(12).replicas()));
        rules.memoryGrowth(samples, 0, changes.getOrDefault("live", 100.0)).stream()
                .filter(SoakRules.MemoryGrowth::isViolation)
                .forEach(growth -> found.add(growth.toString()));
        return found;
    }
}
