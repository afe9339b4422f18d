package io.argosy.chaos;

import io.argosy.wire.testing.LongRun;
import java.io.IOException;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The chaos scenarios with changing majorities, lost majorities and mixed releases. */
@LongRun
class QuorumChaosIT {

    @ParameterizedTest
    @ValueSource(strings = {"S6", "S9", "S12"})
    void noGuaranteeIsViolated(String scenario) throws IOException {
        ChaosScenarioRunner.assertNoViolation(scenario);
    }
}
