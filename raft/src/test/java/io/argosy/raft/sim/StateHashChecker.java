package io.argosy.raft.sim;

import java.util.HashMap;
import java.util.Map;

/** E11: state is a function of the applied index, on every node and in every life. Compared where runs end alike. */
final class StateHashChecker {

    private static final int SAMPLE_INTERVAL = 16;

    private final RaftSimulation simulation;
    private final Map<Long, Long> hashesByIndex = new HashMap<>();

    StateHashChecker(RaftSimulation simulation) {
        this.simulation = simulation;
    }

    void compareHashIfSampled(SimulatedNode node) {
        long index = node.appliedIndex();
        if (index % SAMPLE_INTERVAL == 0) {
            compareHashWithOtherNodes(node);
        }
    }

    void compareHashWithOtherNodes(SimulatedNode node) {
        long hash = node.machine().stateHash();
        Long other = hashesByIndex.putIfAbsent(node.appliedIndex(), hash);
        if (other != null && other != hash) {
            throw simulation.checks().violation(node, "E11 state at " + node.appliedIndex() + " differs");
        }
    }
}
