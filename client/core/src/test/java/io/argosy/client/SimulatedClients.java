package io.argosy.client;

import io.argosy.client.internal.ClientEnvironment;
import io.argosy.client.sim.SimulatedNetwork;
import io.argosy.client.sim.VirtualTime;
import java.time.Duration;
import java.time.Instant;
import java.util.Random;
import java.util.function.IntConsumer;

/** Builds clients that run in virtual time. They keep the default timeouts, which a slow machine cannot exceed. */
final class SimulatedClients {

    private SimulatedClients() {}

    static ArgosyClient.Builder builder(String endpoints, ClientEnvironment environment) {
        return ArgosyClient.builder().endpoints(endpoints).environment(environment);
    }

    /** Returns a client of the three replicas of g1 that knows the topic's route. */
    static ArgosyClient connect(String topic, VirtualTime time, SimulatedNetwork network, Random random) {
        ArgosyClient client = builder("g1-1;g1-2;g1-3", new ClientEnvironment(time, network, random))
                .clock(() -> Instant.ofEpochSecond(1_000_000_000, time.nanoTime()))
                .build();
        time.await(client.link().route(topic, Duration.ofSeconds(10)));
        return client;
    }

    static void forEachSeed(int defaultCount, IntConsumer test) {
        int first = Integer.getInteger("argosy.firstSeed", 1);
        for (int seed = first; seed < first + Integer.getInteger("argosy.seeds", defaultCount); seed++) {
            try {
                test.accept(seed);
            } catch (AssertionError | RuntimeException e) {
                throw new AssertionError("seed " + seed + " (-Dargosy.seeds=1 -Dargosy.firstSeed=" + seed + ")", e);
            }
        }
    }
}
