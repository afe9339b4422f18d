package io.argosy.chaos;

import io.argosy.wire.testing.LongRun;
import java.io.IOException;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** The chaos scenarios for several broker groups, restores and reserves. */
@LongRun
class FeatureChaosIT {

    static List<String> scenarios() {
        return ChaosPart.FEATURE.scenarios(LongRun.RELEASE);
    }

    @ParameterizedTest
    @MethodSource("scenarios")
    void noGuaranteeIsViolated(String scenario) throws IOException {
        ChaosScenarioRunner.assertNoViolation(scenario);
    }
}
