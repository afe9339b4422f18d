package io.argosy.client.sim;

import io.argosy.client.internal.ChannelFactory;
import io.argosy.client.internal.HostPort;
import io.grpc.ManagedChannel;
import io.grpc.Status;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.random.RandomGenerator;

/** Hosts, and what the client's connections to them go through. */
public final class SimulatedNetwork implements ChannelFactory {

    final VirtualTime time;
    final RandomGenerator random;
    private final Map<HostPort, SimulatedHost> hosts = new LinkedHashMap<>();
    private final List<SimulatedChannel> channels = new ArrayList<>();
    private Faults faults = Faults.NONE;

    public SimulatedNetwork(VirtualTime time, RandomGenerator random) {
        this.time = time;
        this.random = random;
    }

    public SimulatedHost host(HostPort address) {
        return hosts.computeIfAbsent(address, name -> new SimulatedHost(name, this));
    }

    public void faults(Faults from) {
        faults = from;
    }

    Faults faults() {
        return faults;
    }

    boolean withProbability(double probability) {
        return probability > 0 && random.nextDouble() < probability;
    }

    /** One way. */
    double latencyMillis() {
        return 0.1 + random.nextDouble() * (faults.equals(Faults.NONE) ? 0.5 : 5);
    }

    @Override
    public ManagedChannel dial(HostPort server) {
        SimulatedChannel channel = new SimulatedChannel(host(server), this);
        channels.add(channel);
        return channel;
    }

    /** Cuts the connections to the host: calls on them end in any order. */
    public void disconnect(SimulatedHost host) {
        channels.stream()
                .filter(channel -> channel.connectsTo(host))
                .forEach(channel -> channel.onConnectionLost(unavailable()));
    }

    static Status unavailable() {
        return Status.UNAVAILABLE.withDescription("connection reset");
    }
}
