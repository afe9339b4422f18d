package io.argosy.broker.simulation.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.argosy.wire.testing.LongRun;
import java.util.Optional;
import java.util.stream.LongStream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.MethodSource;

/** Runs {@link ClusterSimulation}. {@code -Dargosy.firstSeed} selects other seeds. */
final class BrokerGroupSeedsTest {

    static LongStream seeds() {
        long first = Long.getLong("argosy.firstSeed", 1);
        return LongStream.range(first, first + (LongRun.ENABLED ? 200 : 1));
    }

    @ParameterizedTest
    @MethodSource("seeds")
    void offsetsNeverMixOrGoBackAndTheClusterRecovers(long seed) {
        var simulation = new ClusterSimulation(seed, PlantedFault.NONE);
        assertThat(simulation.run()).isEmpty();
        simulation.assertRecovers();
    }

    @LongRun
    @ParameterizedTest
    @EnumSource(names = "NONE", mode = EnumSource.Mode.EXCLUDE)
    void plantedFaultIsFound(PlantedFault fault) {
        Optional<String> violation = LongStream.rangeClosed(1, 500)
                .boxed()
                .flatMap(seed ->
                        new ClusterSimulation(seed, fault).run().stream().map(text -> "seed " + seed + ", " + text))
                .findFirst();
        assertThat(violation).isPresent();
        System.out.println(fault + ": " + violation.orElseThrow());
    }
}
