package io.argosy.chaos;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class ChaosScenarioRunnerTest {

    @Test
    void scenarioGetsTheSeedOfTheTestRunAndItsOwnOptions() {
        long seed = ChaosScenarioRunner.seed();
        System.setProperty("argosy.firstSeed", "4711");
        try {
            assertThat(ChaosScenarioRunner.options("S2 --with=S13"))
                    .contains("--seed=4711", "--with=S13")
                    .doesNotContain("S2");
        } finally {
            System.setProperty("argosy.firstSeed", Long.toString(seed));
        }
    }
}
