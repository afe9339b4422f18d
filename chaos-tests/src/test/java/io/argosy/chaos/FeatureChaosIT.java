package io.argosy.chaos;

import io.argosy.wire.testing.LongRun;
import java.io.IOException;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The chaos scenarios for several broker groups, restores and reserves. */
@LongRun
class FeatureChaosIT {

    @ParameterizedTest
    @ValueSource(strings = {"S15", "S16", "S17"})
    void noGuaranteeIsViolated(String scenario) throws IOException {
        ChaosScenarioRunner.assertNoViolation(scenario);
    }
}
