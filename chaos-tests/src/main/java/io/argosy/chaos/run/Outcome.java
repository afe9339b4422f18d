package io.argosy.chaos.run;

import io.argosy.chaos.history.Anomalies;
import io.argosy.chaos.history.History;
import io.argosy.chaos.run.Observer.Library;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * The result of a chaos run.
 *
 * @param seconds the duration of the run
 * @param logsEqual whether all replicas have the same log
 * @param brokenOff the reason why the run was aborted, or empty if it completed
 * @param official whether the RocketMQ gRPC client took part
 */
record Outcome(
        Scenario scenario,
        long seed,
        long seconds,
        List<Struck> struck,
        History.Totals totals,
        Anomalies anomalies,
        boolean logsEqual,
        String logs,
        Optional<String> brokenOff,
        boolean official) {

    /** The write gap statistics for one fault and one client library, in milliseconds. */
    record Gaps(int count, long p50, long p99, long max) {}

    boolean isGood() {
        return brokenOff.isEmpty()
                && logsEqual
                && anomalies.isEmpty()
                && struck.stream().allMatch(done -> done.idle().isEmpty());
    }

    long failovers() {
        return struck.stream().filter(Struck::newLeader).count();
    }

    Map<Strike.Kind, Integer> faults() {
        Map<Strike.Kind, Integer> faults = new EnumMap<>(Strike.Kind.class);
        struck.forEach(done -> faults.merge(done.strike().kind(), 1, Integer::sum));
        return faults;
    }

    /** Returns the write gap statistics by fault name, in order of first occurrence. */
    Map<String, Map<Library, Gaps>> gaps() {
        Map<String, Map<Library, List<Long>>> all = new LinkedHashMap<>();
        for (Struck done : struck) {
            Map<Library, List<Long>> of =
                    all.computeIfAbsent(done.strike().name(), first -> new EnumMap<>(Library.class));
            done.gapMillis()
                    .forEach((library, gap) -> of.computeIfAbsent(library, first -> new ArrayList<>())
                            .add(gap));
        }
        Map<String, Map<Library, Gaps>> result = new LinkedHashMap<>();
        all.forEach((name, byLibrary) -> {
            Map<Library, Gaps> of = new EnumMap<>(Library.class);
            byLibrary.forEach((library, millis) -> of.put(library, gaps(millis)));
            result.put(name, of);
        });
        return result;
    }

    private static Gaps gaps(List<Long> millis) {
        List<Long> sorted = millis.stream().sorted().toList();
        int count = sorted.size();
        return new Gaps(
                count,
                sorted.get((count - 1) / 2),
                sorted.get((int) Math.ceil(count * 0.99) - 1),
                sorted.get(count - 1));
    }
}
