package io.argosy.chaos;

import io.argosy.wire.testing.LongRun;
import java.io.IOException;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** The chaos scenarios for transactions, delayed messages and message groups. */
@LongRun
class DeliveryChaosIT {

    static List<String> scenarios() {
        return ChaosPart.DELIVERY.scenarios(LongRun.RELEASE);
    }

    @ParameterizedTest
    @MethodSource("scenarios")
    void noGuaranteeIsViolated(String scenario) throws IOException {
        ChaosScenarioRunner.assertNoViolation(scenario);
    }
}
