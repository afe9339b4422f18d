package io.argosy.chaos.run;

import io.argosy.chaos.history.AnomalyCollector;
import io.argosy.chaos.history.ChaosHistoryChecker;
import io.argosy.chaos.run.HistoryFileTailer.ClientLibrary;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * The result of a chaos run.
 *
 * @param durationSeconds the duration of the run
 * @param replicaLogsEqual whether all replicas have the same log
 * @param abortReason the reason why the run was aborted, or empty if it completed
 * @param withRocketMqClient whether the RocketMQ gRPC client took part
 */
record ChaosRunResult(
        ChaosScenario scenario,
        long seed,
        long durationSeconds,
        List<InjectedFaultResult> injectedFaults,
        ChaosHistoryChecker.Totals totals,
        AnomalyCollector anomalies,
        boolean replicaLogsEqual,
        String logComparison,
        Optional<String> abortReason,
        boolean withRocketMqClient) {

    /**
     * Statistics of write unavailability for one fault and one client library. Each injection of the fault contributes
     * one sample: the longest time without a successful send, in milliseconds.
     */
    record WriteGapStats(int count, long p50, long p99, long max) {}

    boolean passed() {
        return abortReason.isEmpty()
                && replicaLogsEqual
                && anomalies.isEmpty()
                && injectedFaults.stream()
                        .allMatch(done -> done.noEffectReason().isEmpty());
    }

    long failovers() {
        return injectedFaults.stream()
                .filter(InjectedFaultResult::leaderChanged)
                .count();
    }

    Map<ChaosFault.Kind, Integer> faultCounts() {
        Map<ChaosFault.Kind, Integer> faults = new EnumMap<>(ChaosFault.Kind.class);
        injectedFaults.forEach(done -> faults.merge(done.fault().kind(), 1, Integer::sum));
        return faults;
    }

    /**
     * Returns statistics of write unavailability (the longest time without a successful send) for each fault and client
     * library. Faults are keyed by name, in the order in which they were first injected.
     */
    Map<String, Map<ClientLibrary, WriteGapStats>> writeGaps() {
        Map<String, Map<ClientLibrary, List<Long>>> all = new LinkedHashMap<>();
        for (InjectedFaultResult done : injectedFaults) {
            Map<ClientLibrary, List<Long>> of =
                    all.computeIfAbsent(done.fault().name(), first -> new EnumMap<>(ClientLibrary.class));
            done.ackGapMillisByLibrary()
                    .forEach((library, gap) -> of.computeIfAbsent(library, first -> new ArrayList<>())
                            .add(gap));
        }
        Map<String, Map<ClientLibrary, WriteGapStats>> result = new LinkedHashMap<>();
        all.forEach((name, byLibrary) -> {
            Map<ClientLibrary, WriteGapStats> of = new EnumMap<>(ClientLibrary.class);
            byLibrary.forEach((library, millis) -> of.put(library, writeGaps(millis)));
            result.put(name, of);
        });
        return result;
    }

    private static WriteGapStats writeGaps(List<Long> millis) {
        List<Long> sorted = millis.stream().sorted().toList();
        int count = sorted.size();
        long p99 = sorted.get((int) Math.ceil(count * 0.99) - 1);
        return new WriteGapStats(count, sorted.get((count - 1) / 2), p99, sorted.get(count - 1));
    }
}
