package io.argosy.cli.combination;

import io.argosy.wire.testing.LongRun;
import java.util.stream.IntStream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Applies random sequences of {@link Operation}s to a topic in one broker group. */
class FeatureCombinationTest extends CombinationTestBase {

    static IntStream seeds() {
        if (LongRun.RELEASE) {
            return SequenceRunner.seeds(70);
        }
        return SequenceRunner.seeds(LongRun.ENABLED ? 32 : 1);
    }

    @ParameterizedTest(name = "seed {0}")
    @MethodSource("seeds")
    void everyReaderAgreesWithAPlainListAfterEveryOperation(int seed) throws Exception {
        runner.verifyRandomSequence(Layout.ONE_BROKER_GROUP, seed);
    }
}
