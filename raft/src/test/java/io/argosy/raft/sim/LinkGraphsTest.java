package io.argosy.raft.sim;

import static org.assertj.core.api.Assertions.assertThat;

import io.argosy.raft.ReplicaId;
import io.argosy.raft.storage.CaseSampler;
import io.argosy.wire.testing.LongRun;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * R10: the ways in which the ten links between five replicas can be up or down. Each commit tries another twelfth of
 * them, and one of the five leads, another one with the next graph; with {@code -Dargosy.long=true} it is all graphs
 * with each leader. Ids break ties: one leader is not like another.
 */
@ExtendWith(ReplicaLogSilencer.class)
@Tag("R10")
class LinkGraphsTest {

    private static final int REPLICA_COUNT = 5;
    private static final int LINK_COUNT = 10;
    private static final long MILLI = 1_000_000;

    @ParameterizedTest
    @ValueSource(ints = {0, 1, 2, 3, 4})
    void whileSomeReplicaReachesAMajorityTheGroupMakesProgress(int leader) {
        List<String> stuck = new ArrayList<>();
        int hopeless = 0;
        int unelectable = 0;
        RaftSimulation simulation = RaftSimulation.withoutFaults(REPLICA_COUNT, 1);
        for (int graph = 0; graph < 1 << LINK_COUNT; graph++) {
            boolean chosen = graph % REPLICA_COUNT == leader && CaseSampler.includes(graph / REPLICA_COUNT, 12);
            if (!chosen && !LongRun.ENABLED) {
                continue;
            }
            boolean[][] up = toAdjacencyMatrix(graph);
            if (!anyReplicaReachesMajority(up)) {
                hopeless++;
                continue;
            }
            heal(simulation, leader);
            cutLinks(simulation, up);
            if (!makesProgress(simulation, 15_000)) {
                if (anyReplicaIsElectable(simulation, up)) {
                    stuck.add(Integer.toBinaryString(graph) + " " + simulation.describe());
                } else {
                    unelectable++;
                }
            }
        }

        assertThat(stuck).isEmpty();
        assertThat(hopeless).isLessThan(100);
        assertThat(unelectable)
                .as("graphs whose last entries forbid every election")
                .isLessThan(20);
    }

    private static void heal(RaftSimulation simulation, int leader) {
        simulation.network().healAll();
        simulation.runFor(500 * MILLI);
        simulation.runUntil(
                "replica at " + leader + " leads", () -> makeLeader(simulation, leader), 10_000 * MILLI, 100 * MILLI);
    }

    /** If another replica leads, it is asked to hand over. */
    private static boolean makeLeader(RaftSimulation simulation, int wanted) {
        Optional<SimulatedNode> leader = simulation.anyLeader();
        if (leader.isPresent() && leader.get().nodeIndex() != wanted) {
            ReplicaId id = simulation.nodes().get(wanted).id();
            leader.get().runInCurrentProcess(() -> {
                var _ = leader.get().replica().adminOperations().transferLeadership(Optional.of(id));
            });
        }
        return leader.isPresent() && leader.get().nodeIndex() == wanted;
    }

    private static boolean[][] toAdjacencyMatrix(int graph) {
        boolean[][] up = new boolean[REPLICA_COUNT][REPLICA_COUNT];
        int bit = 0;
        for (int i = 0; i < REPLICA_COUNT; i++) {
            up[i][i] = true;
            for (int j = 0; j < i; j++) {
                up[i][j] = (graph >> bit++ & 1) == 1;
                up[j][i] = up[i][j];
            }
        }
        return up;
    }

    private static void cutLinks(RaftSimulation simulation, boolean[][] up) {
        for (int i = 0; i < REPLICA_COUNT; i++) {
            for (int j = 0; j < i; j++) {
                if (!up[i][j]) {
                    simulation.network().cut(i, j);
                    simulation.network().cut(j, i);
                }
            }
        }
    }

    private static boolean anyReplicaReachesMajority(boolean[][] up) {
        for (boolean[] row : up) {
            int count = 0;
            for (boolean linked : row) {
                count += linked ? 1 : 0;
            }
            if (count > REPLICA_COUNT / 2) {
                return true;
            }
        }
        return false;
    }

    /**
     * Whether some replica reaches a majority whose logs are not newer than its own. The old leader's last entries may
     * have reached only replicas that lack a majority themselves: then no replica can be elected (5.4.1) until a link
     * works again.
     */
    private static boolean anyReplicaIsElectable(RaftSimulation simulation, boolean[][] up) {
        for (int candidate = 0; candidate < REPLICA_COUNT; candidate++) {
            int votes = 0;
            for (int voter = 0; voter < REPLICA_COUNT; voter++) {
                votes += up[candidate][voter] && !hasNewerLog(simulation, voter, candidate) ? 1 : 0;
            }
            if (votes > REPLICA_COUNT / 2) {
                return true;
            }
        }
        return false;
    }

    private static boolean hasNewerLog(RaftSimulation simulation, int one, int other) {
        DurabilityRecorder first = simulation.nodes().get(one).durability();
        DurabilityRecorder second = simulation.nodes().get(other).durability();
        long firstTerm = first.termAt(first.lastIndex());
        long secondTerm = second.termAt(second.lastIndex());
        return firstTerm > secondTerm || (firstTerm == secondTerm && first.lastIndex() > second.lastIndex());
    }

    /** Several entries are committed, the last of them long after links were cut. */
    private static boolean makesProgress(RaftSimulation simulation, long millisMax) {
        simulation.runFor(700 * MILLI);
        long before = simulation.checks().committedIndex();
        for (long waited = 0; waited < millisMax; waited += 100) {
            simulation.runFor(100 * MILLI);
            if (simulation.checks().committedIndex() > before + 3) {
                return true;
            }
        }
        return false;
    }
}
