package io.argosy.benchmarks.harness;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Locale;
import java.util.Map;
import java.util.Random;
import java.util.function.IntToDoubleFunction;
import org.junit.jupiter.api.Test;

/** Runs the comparison in virtual time, on a machine with the disturbances that mislead A/B benchmarks. */
class QuickComparisonTest {

    private static final String ALIKE = "Verdict: no measurable difference";

    private final FakeBuild baseline = new FakeBuild();
    private final FakeBuild current = new FakeBuild();
    private IntToDoubleFunction slowdownOfTurn = turn -> 1;
    private double slowdownAfterOtherBuild = 1;
    private FakeBuild lastBuild = baseline;
    private double externalCpuShare;
    private int turns;
    private long nowNanos;

    @Test
    void machineThatSlowsDownSteadilyFavorsNeitherBuild() throws Exception {
        slowdownOfTurn = turn -> 1 + 0.1 * turn;

        assertThat(compare()).containsPattern("CPU us/message .* 1.000 ").contains(ALIKE);
    }

    @Test
    void costOfSwitchingBetweenTheBuildsNeitherShiftsNorWidensTheInterval() throws Exception {
        slowdownAfterOtherBuild = 1.3;

        assertThat(compare()).containsPattern("CPU us/message .* 1.000 .1.000-1.000");
    }

    @Test
    void differenceIsFoundInBothDirectionsDespiteNoise() throws Exception {
        Random random = new Random(1);
        slowdownOfTurn = turn -> 1 + 0.3 * random.nextDouble();
        assertThat(compare()).contains(ALIKE);

        current.microsPerMessage *= 1.15;
        assertThat(compare()).containsPattern("Verdict: slower.* 1\\d% more");

        baseline.microsPerMessage = current.microsPerMessage * 1.2;
        assertThat(compare()).containsPattern("Verdict: faster.* 1\\d% less");
        assertThat(current.messages).isEqualTo(baseline.messages);
    }

    @Test
    void smallConstantDifferenceBetweenTwoClustersIsNotReported() throws Exception {
        current.microsPerMessage *= 1.02;

        assertThat(compare()).contains(ALIKE);
    }

    @Test
    void oneLongDisturbanceIsInconclusive() throws Exception {
        slowdownOfTurn = turn -> turn == 50 ? 20 : 1;

        assertThat(compare()).contains("Verdict: inconclusive");
    }

    @Test
    void compilationIsNotCountedButCausesAWarning() throws Exception {
        assertThat(compare()).doesNotContain("Warning");

        current.compilerCores = 0.5;
        assertThat(compare()).contains(ALIKE, "Raise --warm-up");
    }

    @Test
    void busyMachineMakesAModerateDifferenceInconclusive() throws Exception {
        current.microsPerMessage *= 1.08;
        assertThat(compare()).contains("Verdict: slower");

        externalCpuShare = 0.2;
        assertThat(compare()).contains("other processes used 20%", "Verdict: inconclusive");
    }

    @Test
    void workBetweenTurnsIsShownForTheBuildThatDoesIt() throws Exception {
        current.idleCores = 0.4;

        assertThat(compare())
                .containsPattern("idle CPU, % of a core +0.00 .* 40.00 ")
                .doesNotContain("NaN");
    }

    @Test
    void applierIsShownAsAPartOfTheServers() throws Exception {
        current.applierShare = 0.1;

        assertThat(compare())
                .containsPattern("leader's applier +8.00 .* 2.00 .* 0.250 ")
                .contains(ALIKE);
    }

    @Test
    void failedSendsGiveNoVerdict() {
        current.failuresPerTurn = 1;

        assertThatThrownBy(this::compare).hasMessageContaining("sends failed");
    }

    @Test
    void electionGivesNoVerdict() {
        baseline.electionTurn = 50;

        assertThatThrownBy(this::compare).hasMessageContaining("election");
    }

    @Test
    void scriptOffersEveryWorkload() throws IOException {
        String script = Files.readString(Path.of("../scripts/bench-compare.sh"));

        for (QuickWorkload workload : QuickWorkload.values()) {
            assertThat(script)
                    .contains("\n  " + workload.name().toLowerCase(Locale.ROOT).replace('_', '-') + "  ");
        }
    }

    private String compare() throws Exception {
        QuickComparison comparison = new QuickComparison(QuickWorkload.SEND, baseline, current, () -> nowNanos);
        comparison.runUnmeasured(10);
        return new QuickComparisonReport(comparison.measure(100), externalCpuShare).format();
    }

    private final class FakeBuild implements ComparedBuild {
        private double microsPerMessage = 20;
        private double applierShare = 0.4;
        private double compilerCores;
        private double idleCores;
        private double failuresPerTurn;
        private int electionTurn = Integer.MAX_VALUE;
        private double busySeconds;
        private long messages;

        @Override
        public Map<String, Double> run(LoadWorkerRequest request) {
            double slowdown = slowdownOfTurn.applyAsDouble(turns++) * (equals(lastBuild) ? 1 : slowdownAfterOtherBuild);
            double seconds = request.messages() * microsPerMessage / 1e6 * slowdown;
            lastBuild = this;
            messages += request.messages();
            busySeconds += seconds;
            nowNanos += (long) (seconds * 1e9);
            return Map.of(
                    ComparisonMetricNames.MESSAGES,
                    (double) request.messages(),
                    ComparisonMetricNames.FAILURES,
                    failuresPerTurn);
        }

        @Override
        public CpuSeconds cpuSeconds() {
            double idleSeconds = nowNanos / 1e9 - busySeconds;
            return new CpuSeconds(
                    0.8 * busySeconds + idleCores * idleSeconds,
                    applierShare * busySeconds,
                    0.2 * busySeconds,
                    compilerCores * busySeconds);
        }

        @Override
        public long raftTerm() {
            return turns < electionTurn ? 1 : 2;
        }
    }
}
