package io.argosy.chaos;

import io.argosy.wire.testing.LongRun;
import java.io.IOException;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The chaos scenarios with power failures, disk faults, membership changes and upgrades. */
@LongRun
class StorageChaosIT {

    @ParameterizedTest
    @ValueSource(strings = {"S3", "S4", "S5", "S6", "S9", "S12"})
    void noGuaranteeIsViolated(String scenario) throws IOException {
        ChaosScenarioRunner.assertNoViolation(scenario);
    }
}
