package io.argosy.raft.sim;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** Machines of the simulator must fail as real ones do, and not otherwise. */
@ExtendWith(ReplicaLogSilencer.class)
class SimulatedNodeTest {

    private static final long MILLI = 1_000_000;

    @Test
    void eventsDuringTwoPausesAreDeliveredInOrder() {
        RaftSimulation simulation = RaftSimulation.withoutFaults(3, 1);
        SimulatedNode node = simulation.nodes().get(0);
        List<String> received = new ArrayList<>();

        node.pause(100 * MILLI);
        simulation.runFor(50 * MILLI);
        node.runInCurrentProcess(() -> received.add("first"));
        node.pause(100 * MILLI);
        node.runInCurrentProcess(() -> received.add("second"));
        simulation.runFor(1_000 * MILLI);

        assertThat(received).containsExactly("first", "second");
    }
}
