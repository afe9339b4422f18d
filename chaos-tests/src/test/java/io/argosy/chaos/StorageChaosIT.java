package io.argosy.chaos;

import io.argosy.wire.testing.LongRun;
import java.io.IOException;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** The chaos scenarios that inject disk faults and remove replicas. */
@LongRun
class StorageChaosIT {

    static List<String> scenarios() {
        return ChaosPart.STORAGE.scenarios(LongRun.RELEASE);
    }

    @ParameterizedTest
    @MethodSource("scenarios")
    void noGuaranteeIsViolated(String scenario) throws IOException {
        ChaosScenarioRunner.assertNoViolation(scenario);
    }
}
