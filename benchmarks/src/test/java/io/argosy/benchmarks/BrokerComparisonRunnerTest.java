package io.argosy.benchmarks;

import static io.argosy.benchmarks.ComparisonResultLine.ARGOSY;
import static io.argosy.benchmarks.ComparisonResultLine.BASELINE;
import static io.argosy.benchmarks.ComparisonResultLine.KAFKA;
import static io.argosy.benchmarks.ComparisonResultLine.ROCKETMQ;
import static org.assertj.core.api.Assertions.assertThat;

import io.argosy.benchmarks.BrokerComparisonRunner.Part;
import io.argosy.benchmarks.ComparisonResultLine.Kind;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;

class BrokerComparisonRunnerTest {

    private final FakeSystem kafka = new FakeSystem();
    private final FakeSystem rocketmq = new FakeSystem();
    private final List<ComparisonResultLine> lines = new ArrayList<>();

    @Test
    void everyRowHasFiveRoundsOfBothSystems() throws Exception {
        ComparisonResults results = run(Part.values());

        for (ComparisonWorkload row : ComparisonWorkload.values()) {
            assertThat(results.of(Kind.ROUND, row, row.reference()))
                    .as("%s", row)
                    .hasSize(5);
            assertThat(results.of(Kind.ROUND, row, ARGOSY))
                    .as("%s", row)
                    .hasSize(row == ComparisonWorkload.DISK ? 0 : 5);
        }
        assertThat(lines)
                .filteredOn(line -> line.kind() == Kind.ROUND && line.system().equals(BASELINE))
                .extracting(ComparisonResultLine::row)
                .containsOnly(
                        ComparisonWorkload.LATENCY, ComparisonWorkload.DRAIN, ComparisonWorkload.LATENCY_DURING_DRAIN);
    }

    @Test
    void bothSystemsWarmUpOnceAndThenAlternate() throws Exception {
        run(Part.REMOTING);

        assertThat(lines)
                .extracting(line -> line.system() + " " + line.round())
                .startsWith("argosy 0", "rocketmq 0", "argosy 1", "rocketmq 1", "argosy 2", "rocketmq 2")
                .hasSize(12);
        assertThat(kafka.requests).isZero();
    }

    @Test
    void aFailingSystemDoesNotLoseTheOtherResults() throws Exception {
        kafka.failing = true;

        ComparisonResults results = run(Part.values());

        assertThat(results.of(Kind.FAILURE, ComparisonWorkload.THROUGHPUT_1K, KAFKA))
                .hasSize(2);
        assertThat(results.of(Kind.ROUND, ComparisonWorkload.THROUGHPUT_1K, ARGOSY))
                .hasSize(5);
        assertThat(results.of(Kind.ROUND, ComparisonWorkload.DRAIN, ARGOSY)).hasSize(5);
        assertThat(results.of(Kind.ROUND, ComparisonWorkload.SINGLE_SENDS, ROCKETMQ))
                .hasSize(5);
    }

    @Test
    void aWarmUpLastsUntilCpuPerMessageStopsFallingWithinItsBounds() {
        WarmUpPolicy warmUp = new WarmUpPolicy(4, 6);

        assertThat(warmUp.isOver(List.of(10.0, 10.0, 10.0))).isFalse();
        assertThat(warmUp.isOver(List.of(40.0, 30.0, 20.0, 10.0))).isFalse();
        assertThat(warmUp.isOver(List.of(40.0, 30.0, 20.0, 10.0, 9.9))).isTrue();
        assertThat(warmUp.isOver(List.of(60.0, 50.0, 40.0, 30.0, 20.0, 10.0))).isTrue();
    }

    private ComparisonResults run(Part... parts) throws Exception {
        new BrokerComparisonRunner(
                        Map.of(ARGOSY, new FakeSystem(), BASELINE, new FakeSystem(), KAFKA, kafka, ROCKETMQ, rocketmq),
                        () -> 500.0,
                        new BrokerComparisonRunner.Settings(5, 1),
                        (kind, row, system, round, figures, details) -> lines.add(
                                new ComparisonResultLine(kind, "a", "1", row, system, round, figures, details)))
                .run(List.of(parts));
        return new ComparisonResults(lines);
    }

    private static final class FakeSystem implements ComparedSystem {
        private final Set<Workload> warm = new HashSet<>();
        private boolean failing;
        private int requests;

        @Override
        public Map<String, Double> run(LoadWorkerRequest request) throws IOException {
            requests++;
            if (failing) {
                throw new IOException("the cluster did not start");
            }
            return Map.of(ComparisonMetricNames.CPU, 10.0, ComparisonMetricNames.MESSAGES, 1000.0);
        }

        @Override
        public double settle() {
            return 0;
        }

        @Override
        public boolean isWarm(Workload workload) {
            return warm.contains(workload);
        }

        @Override
        public void markWarm(Workload workload) {
            warm.add(workload);
        }

        @Override
        public void stop() {
            warm.clear();
        }
    }
}
