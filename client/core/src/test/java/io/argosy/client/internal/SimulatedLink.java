package io.argosy.client.internal;

import io.argosy.client.sim.SimulatedCluster;
import io.argosy.client.sim.SimulatedGroup;
import io.argosy.client.sim.SimulatedNetwork;
import io.argosy.client.sim.VirtualTime;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import java.util.Random;

/** A client's link to a simulated group with a topic "t" of two queues. */
final class SimulatedLink {

    final VirtualTime time = new VirtualTime();
    final SimulatedNetwork network = new SimulatedNetwork(time, new Random(1));
    final SimulatedGroup group;
    final RequestHeaderSigner signer;
    final ClusterLink link;

    SimulatedLink() {
        this(1);
    }

    SimulatedLink(int replicas) {
        SimulatedCluster cluster = new SimulatedCluster(network);
        group = cluster.createBrokerGroup("g1", replicas);
        cluster.createTopic("t", 2);
        ClientSettings settings = new ClientSettings(
                List.of(server()),
                "",
                Optional.empty(),
                Optional.empty(),
                false,
                Optional.empty(),
                false,
                Optional.empty(),
                Duration.ofSeconds(3),
                InstantSource.system());
        signer = new RequestHeaderSigner("test", settings);
        link = new ClusterLink(settings, signer, new ClientEnvironment(time, network, new Random(2)));
        time.await(link.route("t", Duration.ofSeconds(1)));
        time.advance(Duration.ofSeconds(1));
    }

    HostPort server() {
        return new HostPort("g1-1", 8081);
    }
}
