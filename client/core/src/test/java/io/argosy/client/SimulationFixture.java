package io.argosy.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.argosy.client.internal.ClientEnvironment;
import io.argosy.client.sim.SimulatedCluster;
import io.argosy.client.sim.SimulatedNetwork;
import io.argosy.client.sim.VirtualTime;
import java.time.Duration;
import java.util.Random;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.AfterEach;

/** The base of tests that run a client and a cluster in virtual time, with fixed seeds. */
abstract class SimulationFixture {

    final VirtualTime time = new VirtualTime();
    final SimulatedNetwork network = new SimulatedNetwork(time, new Random(1));
    final SimulatedCluster cluster = new SimulatedCluster(network);

    final ArgosyClient newClient(String endpoints) {
        return SimulatedClients.builder(endpoints, new ClientEnvironment(time, network, new Random(2)))
                .build();
    }

    /** Creates the topic "t", and returns a client that knows its route. */
    final ArgosyClient connect(String endpoints, int queues) {
        cluster.createTopic("t", queues);
        ArgosyClient client = newClient(endpoints);
        time.await(client.link().route("t", Duration.ofSeconds(5)));
        return client;
    }

    final void assertWithin(Duration limit, BooleanSupplier condition) {
        assertThat(time.awaitWithin(limit, condition)).isTrue();
    }

    @AfterEach
    final void assertNoTaskThrew() {
        assertThat(time.taskFailures()).isEmpty();
    }
}
