package io.argosy.broker.simulation.leader;

import static org.assertj.core.api.Assertions.assertThat;

import io.argosy.raft.sim.ReplicaLogSilencer;
import io.argosy.raft.storage.CaseSampler;
import io.argosy.wire.testing.LongRun;
import java.util.EnumMap;
import java.util.Map;
import java.util.Optional;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** Simulates consumers, producers and operators on the leader layer, and checks the documented guarantees. */
@ExtendWith(ReplicaLogSilencer.class)
class HistoryCheckerSeedsTest {

    /** To run more seeds, use {@code scripts/simulate.sh --judge --minutes 10 --jobs 2}. */
    private static final int SEEDS = LongRun.ENABLED ? 200 : 50;

    /** The first Kafka history whose log is large enough for {@link KafkaRestore}. */
    private static final long KAFKA_RESTORE_SEED = 106;

    /** Seeds that have exposed a bug in the broker or in the history checker. */
    private static final long[] REGRESSION_SEEDS = {
        1_534_030,
        1_544_582,
        1_630_861,
        1_804_724,
        3_105_994,
        3_243_029,
        6_007_071,
        6_008_648,
        7_153_847,
        8_022_678,
        31_007_960,
        31_010_449,
        47_000_973,
        47_011_942,
        48_004_750,
        50_018_791,
        55_000_012,
        55_000_396,
        820_001_964,
        820_002_508,
        820_007_484,
        840_004_812,
        860_007_435,
        860_016_362,
        870_008_891,
        880_005_132,
        880_010_668,
        880_011_116,
        880_016_742,
        157_853_970,
        157_854_552,
        154_965_896,
        1_861,
        1_370,
        157_853_469,
        310_000_541,
        310_004_925,
        320_000_829,
        320_003_517,
        704_285,
        5_224,
        9_710,
        148_098_798
    };

    /** The ordinary run takes one seed per scenario: the last, because seeds below 40 send no batches. */
    private static LongStream seeds() {
        long first = Long.getLong("argosy.firstSeed", 1);
        long count = Long.getLong("sim.judged", SEEDS);
        LongStream seeds = LongStream.range(first, first + count);
        if (LongRun.ENABLED || count != SEEDS) {
            return seeds;
        }
        Map<Script.Scenario, Long> lastSeeds = new EnumMap<>(Script.Scenario.class);
        seeds.forEach(seed -> lastSeeds.put(Script.Scenario.of(seed), seed));
        if (first == 1) {
            // KafkaTransactionThemeTest already checks two fixed seeds of this scenario.
            lastSeeds.remove(Script.Scenario.KAFKA_TRANSACTIONS);
        }
        return LongStream.concat(
                lastSeeds.values().stream().mapToLong(Long::longValue), LongStream.of(KAFKA_RESTORE_SEED));
    }

    /** The ordinary run takes a sample without floods, which are slow. {@link #seeds} has three floods. */
    private static LongStream regressionSeeds() {
        return IntStream.range(0, REGRESSION_SEEDS.length)
                .filter(i -> CaseSampler.includes(i, 10))
                .mapToLong(i -> REGRESSION_SEEDS[i])
                .filter(seed -> LongRun.ENABLED || !Script.Scenario.of(seed).hasFlood());
    }

    @Test
    void noSeedViolatesAGuarantee() {
        Optional<ScriptResult> broken = LongStream.concat(regressionSeeds(), seeds())
                .parallel()
                .mapToObj(seed -> ScriptResult.of(Script.of(seed)))
                .filter(trial -> trial.violatedRule().isPresent())
                .findFirst();

        assertThat(broken.map(trial -> ScriptShrinker.shrinkFailure(trial).describe()))
                .isEmpty();
    }
}
