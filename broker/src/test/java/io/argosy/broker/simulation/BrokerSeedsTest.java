package io.argosy.broker.simulation;

import static org.assertj.core.api.Assertions.fail;

import io.argosy.raft.sim.RaftSimulation;
import io.argosy.raft.sim.ReplicaLogSilencer;
import io.argosy.raft.sim.Violation;
import io.argosy.wire.testing.LongRun;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/**
 * Seeds with the broker's state machine, others with each commit: replicas and their lives after crashes end in equal
 * state.
 */
@ExtendWith(ReplicaLogSilencer.class)
class BrokerSeedsTest {

    private static final long FIRST_SEED = Long.getLong("argosy.firstSeed", 1);

    @Test
    @Tag("R59")
    void replicasReachEqualStateUnderFaults() {
        for (long seed = FIRST_SEED; seed < FIRST_SEED + (LongRun.ENABLED ? 30 : 3); seed++) {
            assertSeedPasses(seed, BrokerWorkload.inMemory());
        }
    }

    /** More of them: {@code scripts/simulate.sh --state rocksdb}. */
    @Test
    void rocksDbMatchesTheInMemoryStoreUnderFaults() {
        for (long seed = FIRST_SEED; seed < FIRST_SEED + (LongRun.ENABLED ? 4 : 1); seed++) {
            assertSeedPasses(seed, BrokerWorkload.onRocksDb());
        }
    }

    private static void assertSeedPasses(long seed, BrokerWorkload workload) {
        RaftSimulation simulation = RaftSimulation.of(seed, workload);
        try (workload) {
            simulation.run();
        } catch (Violation e) {
            fail(
                    "seed " + seed + ": " + e.getMessage() + "\n"
                            + simulation.trace().format(),
                    e);
        }
    }
}
