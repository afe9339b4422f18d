package io.argosy.chaos;

import io.argosy.wire.testing.LongRun;
import java.io.IOException;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The chaos scenarios that kill, pause and partition processes. */
@LongRun
class ProcessChaosIT {

    @ParameterizedTest
    @ValueSource(strings = {"S1", "S2", "S10"})
    void noGuaranteeIsViolated(String scenario) throws IOException {
        ChaosScenarioRunner.assertNoViolation(scenario);
    }
}
