package io.argosy.benchmarks.harness;

import io.argosy.benchmarks.harness.ComparedBuild.CpuSeconds;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.LongSupplier;
import java.util.stream.Stream;

/**
 * Gives two running builds the same work in short turns, and measures each turn. ADR 74 has the reasons
 * for the method. Not thread-safe.
 */
final class QuickComparison {

    /** Fewer rounds give no useful confidence interval. */
    private static final int ROUNDS_MIN = 4;

    private static final double TURN_SECONDS = 1;
    private static final long FIRST_TURN_MESSAGES = 500;
    private static final double TURN_GROWTH_MAX = 8;

    /**
     * One request to one build, from an idle client until its last message is complete.
     *
     * @param otherBuildCpu the CPU time that the idle build used meanwhile
     * @param metrics the client's results, by {@link ComparisonMetricNames}
     */
    record Turn(double seconds, CpuSeconds cpu, CpuSeconds otherBuildCpu, Map<String, Double> metrics) {

        double metric(String name) {
            return metrics.getOrDefault(name, 0.0);
        }

        /** Includes the messages that were read from a backlog beside the sends. */
        double messages() {
            return metric(ComparisonMetricNames.MESSAGES)
                    + metric(ComparisonMetricNames.DRAIN_RATE) * metric(ComparisonMetricNames.SECONDS);
        }

        /** Prefers the client's figure, which excludes the time that a consumer needs to connect. */
        double rate() {
            return metrics.getOrDefault(ComparisonMetricNames.MESSAGES_PER_SECOND, messages() / seconds);
        }
    }

    /** Four consecutive turns: the baseline, the current build twice, and the baseline again. */
    record Round(List<Turn> baseline, List<Turn> current) {

        Stream<Turn> turns() {
            return Stream.concat(baseline.stream(), current.stream());
        }
    }

    private final QuickWorkload workload;
    private final ComparedBuild baseline;
    private final ComparedBuild current;
    private final LongSupplier nanoClock;
    private long messagesPerTurn = FIRST_TURN_MESSAGES;

    QuickComparison(QuickWorkload workload, ComparedBuild baseline, ComparedBuild current, LongSupplier nanoClock) {
        this.workload = workload;
        this.baseline = baseline;
        this.current = current;
        this.nanoClock = nanoClock;
    }

    /** Runs turns without measuring them, and finds the number of messages that makes a turn last a second. */
    void runUnmeasured(double seconds) throws IOException, InterruptedException {
        long startNanos = nanoClock.getAsLong();
        while (secondsSince(startNanos) < seconds) {
            // The shorter turn decides, so that one stall does not shrink all later turns.
            double turnSeconds = Math.min(runTurn(current, baseline).seconds, runTurn(baseline, current).seconds);
            messagesPerTurn = Math.max(FIRST_TURN_MESSAGES, (long)
                    (messagesPerTurn * Math.min(TURN_GROWTH_MAX, TURN_SECONDS / turnSeconds)));
        }
    }

    /** Measures whole rounds for this time. Throws if a send fails or a cluster holds an election. */
    List<Round> measure(double seconds) throws IOException, InterruptedException {
        List<Long> terms = raftTerms();
        List<Round> rounds = new ArrayList<>();
        long startNanos = nanoClock.getAsLong();
        while (rounds.size() < ROUNDS_MIN || secondsSince(startNanos) < seconds) {
            Turn first = runTurn(baseline, current);
            List<Turn> middle = List.of(runTurn(current, baseline), runTurn(current, baseline));
            Round round = new Round(List.of(first, runTurn(baseline, current)), middle);
            if (round.turns().anyMatch(turn -> turn.metric(ComparisonMetricNames.FAILURES) > 0)) {
                throw new IOException("sends failed, so the builds did not do the same work");
            }
            rounds.add(round);
        }
        if (!terms.equals(raftTerms())) {
            throw new IOException("a cluster held an election, and a new leader is not warmed up");
        }
        return rounds;
    }

    private List<Long> raftTerms() throws IOException, InterruptedException {
        return List.of(baseline.raftTerm(), current.raftTerm());
    }

    private Turn runTurn(ComparedBuild build, ComparedBuild other) throws IOException, InterruptedException {
        CpuSeconds otherBefore = other.cpuSeconds();
        CpuSeconds before = build.cpuSeconds();
        long startNanos = nanoClock.getAsLong();
        Map<String, Double> metrics = build.run(workload.turn(messagesPerTurn, TURN_SECONDS));
        return new Turn(
                secondsSince(startNanos),
                build.cpuSeconds().minus(before),
                other.cpuSeconds().minus(otherBefore),
                metrics);
    }

    private double secondsSince(long startNanos) {
        return (nanoClock.getAsLong() - startNanos) / 1e9;
    }
}
