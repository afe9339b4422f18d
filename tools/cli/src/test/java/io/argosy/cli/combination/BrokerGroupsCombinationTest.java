package io.argosy.cli.combination;

import io.argosy.wire.testing.LongRun;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Applies random sequences of {@link Operation}s to a topic that spans broker groups, in each such {@link Layout} or in
 * that of {@code -Dargosy.layout}.
 */
@LongRun
class BrokerGroupsCombinationTest extends CombinationTestBase {

    static Stream<Arguments> seeds() {
        String only = System.getProperty("argosy.layout");
        Stream<Layout> layouts =
                only == null ? Stream.of(Layout.values()).filter(Layout::isMapped) : Stream.of(Layout.valueOf(only));
        return layouts.flatMap(
                layout -> SequenceRunner.seeds(LongRun.RELEASE ? 17 : 8).mapToObj(seed -> Arguments.of(layout, seed)));
    }

    @ParameterizedTest(name = "{0}, seed {1}")
    @MethodSource("seeds")
    void everyReaderAgreesWithAPlainListAfterEveryOperation(Layout layout, int seed) throws Exception {
        runner.verifyRandomSequence(layout, seed);
    }
}
