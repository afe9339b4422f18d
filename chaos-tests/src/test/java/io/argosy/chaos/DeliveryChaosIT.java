package io.argosy.chaos;

import io.argosy.wire.testing.LongRun;
import java.io.IOException;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The chaos scenarios for transactions, delayed messages and message groups. */
@LongRun
class DeliveryChaosIT {

    @ParameterizedTest
    @ValueSource(strings = {"S7", "S13", "S14"})
    void noGuaranteeIsViolated(String scenario) throws IOException {
        ChaosScenarioRunner.assertNoViolation(scenario);
    }
}
