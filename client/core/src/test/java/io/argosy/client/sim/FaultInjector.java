package io.argosy.client.sim;

import java.time.Duration;
import java.util.random.RandomGenerator;

/** Calls fail in all ways, and replicas die, freeze and lose their connections, until all is well at once. */
public final class FaultInjector {

    private FaultInjector() {}

    /** Returns when it is over. */
    public static void runWithFaults(SimulatedGroup group, Duration time) {
        SimulatedNetwork network = group.network();
        network.faults(Faults.randomFaults(network.random));
        long endNanos = network.time.nanoTime() + time.toNanos();
        while (network.time.nanoTime() < endNanos) {
            injectFault(group, network.random);
            network.time.advance(Duration.ofMillis(50 + network.random.nextInt(3_000)));
        }
        network.faults(Faults.NONE);
        for (SimulatedHost host : group.hosts()) {
            host.start();
            host.thaw();
        }
        group.electLeader();
    }

    private static void injectFault(SimulatedGroup group, RandomGenerator random) {
        SimulatedHost host = group.hosts().get(random.nextInt(group.hosts().size()));
        switch (random.nextInt(8)) {
            case 0 -> group.hosts().forEach(SimulatedHost::freeze);
            case 1 -> host.freeze();
            case 2, 3 -> group.hosts().forEach(SimulatedHost::thaw);
            case 4 -> host.kill();
            case 5 -> host.start();
            case 6 -> group.network().disconnect(host);
            default -> group.electLeader();
        }
    }
}
