package io.argosy.client;

import io.argosy.client.internal.ClientEnvironment;
import io.argosy.client.sim.SimulatedCluster;
import io.argosy.client.sim.SimulatedNetwork;
import io.argosy.client.sim.VirtualTime;
import java.util.Random;

/** The base of tests that run a client and a cluster in virtual time, with fixed seeds. */
abstract class SimulationFixture {

    final VirtualTime time = new VirtualTime();
    final SimulatedNetwork network = new SimulatedNetwork(time, new Random(1));
    final SimulatedCluster cluster = new SimulatedCluster(network);

    final ArgosyClient newClient(String endpoints) {
        return SimulatedClients.builder(endpoints, new ClientEnvironment(time, network, new Random(2)))
                .build();
    }
}
