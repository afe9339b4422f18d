package io.argosy.broker.simulation;

import static org.assertj.core.api.Assertions.fail;

import io.argosy.raft.sim.SilentReplicas;
import io.argosy.raft.sim.Violation;
import io.argosy.raft.sim.World;
import io.argosy.wire.testing.LongRun;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/**
 * Seeds with the broker's state machine, others with each commit: replicas and their lives after crashes end in equal
 * state.
 */
@ExtendWith(SilentReplicas.class)
class BrokerSeedsTest {

    private static final long FIRST = Long.getLong("argosy.firstSeed", 1);

    @Test
    @Tag("R59")
    void replicasOfTheBrokerEndInEqualStateWhateverBreaks() {
        for (long seed = FIRST; seed < FIRST + (LongRun.ENABLED ? 30 : 8); seed++) {
            assertThatSeed(seed, BrokerWorkload.inMemory());
        }
    }

    /** More of them: {@code scripts/simulate.sh --state rocksdb}. */
    @Test
    void rocksDbHoldsWhatTheMapsHoldWhateverBreaks() {
        for (long seed = FIRST; seed < FIRST + (LongRun.ENABLED ? 4 : 1); seed++) {
            assertThatSeed(seed, BrokerWorkload.onRocksDb());
        }
    }

    private static void assertThatSeed(long seed, BrokerWorkload workload) {
        World world = World.of(seed, workload);
        try (workload) {
            world.run();
        } catch (Violation e) {
            fail("seed " + seed + ": " + e.getMessage() + "\n" + world.trace().words(), e);
        }
    }
}
