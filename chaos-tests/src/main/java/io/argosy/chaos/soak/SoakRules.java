package io.argosy.chaos.soak;

import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.function.ToDoubleFunction;
import java.util.regex.Pattern;
import java.util.stream.DoubleStream;
import java.util.stream.IntStream;

/** Decides from the samples whether the cluster stayed healthy. The first sample precedes the main load. */
record SoakRules(int warmUpSeconds, int rate, int logTrimCountMin) {

    private static final double TARGET_RATE_FRACTION_MIN = 0.98;
    private static final int BACKUP_LAG_SECONDS_MAX = 30;
    private static final int BACKUP_STATE_ARCHIVING = 2;
    private static final Pattern RAFT_ROLE_CHANGE_METRICS = Pattern.compile("argosy_raft_(step_downs|elections)_total");

    /** Returns the samples of the intervals that began after the warm-up. */
    List<SoakSample> samplesAfterWarmUp(List<SoakSample> samples) {
        return samples.stream()
                .filter(sample -> sample.elapsedSeconds() >= warmUpSeconds)
                .skip(1)
                .toList();
    }

    double meanRate(List<SoakSample> samples) {
        int first = samples.size() - samplesAfterWarmUp(samples).size();
        double sends = 0;
        for (int i = first; i < samples.size(); i++) {
            sends += samples.get(i).rate()
                    * (samples.get(i).elapsedSeconds() - samples.get(i - 1).elapsedSeconds());
        }
        return sends
                / (samples.get(samples.size() - 1).elapsedSeconds()
                        - samples.get(first - 1).elapsedSeconds());
    }

    /** Returns the number of intervals in which the start of the log advanced, on the replica with the fewest. */
    static long trimCount(List<SoakSample> samples) {
        return IntStream.range(0, samples.get(0).replicas().size())
                .mapToLong(i -> values(samples, i, sample -> sample.metric("argosy_raft_first_index"))
                                .distinct()
                                .count()
                        - 1)
                .min()
                .orElseThrow();
    }

    /** @param end the replicas after the last send has completed */
    List<String> violations(List<SoakSample> samples, List<ReplicaSample> end) {
        List<String> found = new ArrayList<>();
        for (int i = 0; i < end.size(); i++) {
            ReplicaSample replica = end.get(i);
            String name = "replica " + (i + 1);
            if (replica.anonymousMemoryMib() == 0) {
                found.add(name + " exited");
            }
            if (!replica.rejectedSends().isEmpty()) {
                found.add(name + " rejected sends: " + replica.rejectedSends());
            }
            if (replica.metric("argosy_raft_term") > samples.get(0).term()) {
                found.add(name + " saw a leader change; reasons since its start: "
                        + replica.positiveMetricsMatching(RAFT_ROLE_CHANGE_METRICS));
            }
        }
        if (meanRate(samples) < rate * TARGET_RATE_FRACTION_MIN) {
            found.add("the rate was " + Math.round(meanRate(samples)) + "/s instead of " + rate + "/s");
        }
        if (trimCount(samples) < logTrimCountMin) {
            found.add("too few trims: " + trimCount(samples) + " instead of " + logTrimCountMin);
        }
        List<SoakSample> measured = samplesAfterWarmUp(samples);
        for (String topic : samples.get(0).completedMessageCounts().keySet()) {
            if (measured.stream()
                            .map(sample -> sample.completedMessageCounts().get(topic))
                            .distinct()
                            .count()
                    < measured.size()) {
                found.add(topic + ": the clients made no progress for a whole interval");
            }
        }
        measured.stream()
                .filter(sample -> sample.maxMetric("argosy_backup_state") != BACKUP_STATE_ARCHIVING
                        || sample.maxMetric("argosy_backup_lag_seconds") > BACKUP_LAG_SECONDS_MAX
                        || sample.maxMetric("argosy_backup_gaps_total") > 0
                        || sample.maxMetric("argosy_backup_broken") > 0)
                .findFirst()
                .ifPresent(first ->
                        found.add("the backup lagged or failed at " + Math.round(first.elapsedSeconds()) + " s: "
                                + first.replicas().stream()
                                        .map(sample -> sample.positiveMetricsMatching(Pattern.compile("argosy_backup")))
                                        .toList()));
        return found;
    }

    /** A comparison of an earlier and a later memory size. */
    record MemoryGrowth(String name, double beforeMib, double afterMib) {

        double limitMib() {
            return beforeMib + Math.max(32, beforeMib / 10);
        }

        boolean isViolation() {
            return afterMib > limitMib();
        }

        @Override
        public String toString() {
            return String.format(
                    Locale.ROOT, "%s: from %.0f to %.0f MiB, limit %.0f", name, beforeMib, afterMib, limitMib());
        }
    }

    /**
     * Compares a replica's memory between the thirds of the time after the warm-up.
     *
     * <p>Heap use after a young collection includes old garbage, so it can rise for hours without a leak. The later heap
     * size therefore comes from a full collection. The same garbage makes more heap pages resident, so their
     * increase is subtracted from the later resident size. Native caches may fill during the first third.
     *
     * @param replica the replica's index, from 0
     * @param liveHeapMib the heap use after a full collection at the end, with the clients still connected
     */
    List<MemoryGrowth> memoryGrowth(List<SoakSample> samples, int replica, double liveHeapMib) {
        List<SoakSample> measured = samplesAfterWarmUp(samples);
        int third = measured.size() / 3;
        List<SoakSample> middle = measured.subList(third, 2 * third);
        List<SoakSample> last = measured.subList(2 * third, measured.size());
        double heapRise = median(last, replica, ReplicaSample::residentHeapMib)
                - median(middle, replica, ReplicaSample::residentHeapMib);
        return List.of(
                new MemoryGrowth(
                        "heap after GC of replica " + (replica + 1),
                        values(measured.subList(0, third), replica, ReplicaSample::heapMib)
                                .min()
                                .orElseThrow(),
                        liveHeapMib),
                new MemoryGrowth(
                        "anonymous memory of replica " + (replica + 1),
                        median(middle, replica, ReplicaSample::anonymousMemoryMib),
                        median(last, replica, ReplicaSample::anonymousMemoryMib) - heapRise));
    }

    private static double median(List<SoakSample> samples, int replica, ToDoubleFunction<ReplicaSample> value) {
        return values(samples, replica, value).sorted().toArray()[samples.size() / 2];
    }

    private static DoubleStream values(List<SoakSample> samples, int replica, ToDoubleFunction<ReplicaSample> value) {
        return samples.stream().map(sample -> sample.replicas().get(replica)).mapToDouble(value);
    }
}
