package io.argosy.chaos;

import io.argosy.wire.testing.LongRun;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** The chaos scenarios that kill, pause and partition processes, and block message groups. */
@LongRun
class ProcessChaosIT {

    static List<String> scenarios() {
        return ChaosPart.PROCESS.scenarios(LongRun.RELEASE);
    }

    @ParameterizedTest
    @MethodSource("scenarios")
    @Timeout(value = 20, unit = TimeUnit.MINUTES)
    void noGuaranteeIsViolated(String scenario) throws IOException {
        ChaosScenarioRunner.assertNoViolation(scenario);
    }
}
