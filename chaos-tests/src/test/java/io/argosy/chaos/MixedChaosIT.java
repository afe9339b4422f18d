package io.argosy.chaos;

import io.argosy.wire.testing.LongRun;
import java.io.IOException;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The chaos scenarios that combine process, network and disk faults. */
@LongRun
class MixedChaosIT {

    @ParameterizedTest
    @ValueSource(strings = {"S8", "S11"})
    void noGuaranteeIsViolated(String scenario) throws IOException {
        ChaosScenarioRunner.assertNoViolation(scenario);
    }
}
