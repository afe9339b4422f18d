package io.argosy.raft.sim;

import io.argosy.raft.core.RaftMessage;
import java.util.Arrays;
import java.util.random.RandomGenerator;

/** Delays, loses, duplicates and reorders messages; links are cut one way or both. */
final class SimulatedNetwork {

    /**
     * @param inOrder messages of one link arrive in the order in which they left, as streams have it
     * @param slowMessageRate share of messages that take {@code slowMessageDelayNanos} more
     * @param packetLossRate share of packets below the streams that are lost: no message is, but each may be late
     */
    record Quality(
            boolean inOrder,
            double lossRate,
            double duplicateRate,
            double slowMessageRate,
            long delayNanos,
            long slowMessageDelayNanos,
            double packetLossRate) {
        static final Quality GOOD = new Quality(true, 0, 0, 0, 200_000, 0, 0);

        /** As TCP makes of it. */
        static Quality lossy(double packetLossRate) {
            return new Quality(true, 0, 0, 0, 200_000, 0, packetLossRate);
        }

        /**
         * How late a message is. A lost packet is sent again at once if what was sent after it tells of the gap, which
         * one loss in five prevents; else after 200 ms, 400 ms more, and so on. With a fifth lost and 20 messages a
         * second, measured on Linux: silences of more than 0.3 s every 2 s, of 0.6 s every 12 s, of 1.2 s every minute,
         * of 2.4 s every 4 minutes.
         */
        long randomDelayNanos(RandomGenerator random) {
            long lateNanos = 0;
            if (packetLossRate > 0 && random.nextDouble() < packetLossRate * packetLossRate) {
                long waitNanos = 200_000_000;
                do {
                    lateNanos += waitNanos;
                    waitNanos *= 2;
                } while (random.nextDouble() < packetLossRate);
            }
            return lateNanos;
        }

        static Quality random(RandomGenerator random) {
            return new Quality(
                    random.nextBoolean(),
                    random.nextBoolean() ? 0 : random.nextDouble() * 0.1,
                    random.nextBoolean() ? 0 : random.nextDouble() * 0.05,
                    random.nextBoolean() ? 0 : random.nextDouble() * 0.05,
                    500_000 + random.nextLong(random.nextBoolean() ? 2_000_000 : 30_000_000),
                    random.nextLong(800_000_000),
                    0);
        }
    }

    private final EventQueue events;
    private final RandomGenerator random;
    private final boolean[][] cutLinks;
    private final long[][] arrivalNanos;
    private Quality quality = Quality.GOOD;

    SimulatedNetwork(EventQueue events, RandomGenerator random, int replicas) {
        this.events = events;
        this.random = random;
        this.cutLinks = new boolean[replicas][replicas];
        this.arrivalNanos = new long[replicas][replicas];
    }

    void quality(Quality newQuality) {
        quality = newQuality;
    }

    void cutLink(int from, int to) {
        cutLinks[from][to] = true;
    }

    void healAll() {
        for (boolean[] links : cutLinks) {
            Arrays.fill(links, false);
        }
    }

    void send(SimulatedReplica from, SimulatedReplica to, RaftMessage message) {
        if (cutLinks[from.replicaIndex()][to.replicaIndex()] || random.nextDouble() < quality.lossRate()) {
            return;
        }
        int copies = random.nextDouble() < quality.duplicateRate() ? 2 : 1;
        for (int i = 0; i < copies; i++) {
            long delayNanos = 50_000 + random.nextLong(quality.delayNanos()) + quality.randomDelayNanos(random);
            if (random.nextDouble() < quality.slowMessageRate()) {
                delayNanos += quality.slowMessageDelayNanos();
            }
            if (quality.inOrder()) {
                long[] links = arrivalNanos[from.replicaIndex()];
                delayNanos = Math.max(delayNanos, links[to.replicaIndex()] - events.nowNanos());
                links[to.replicaIndex()] = events.nowNanos() + delayNanos;
            }
            events.schedule(delayNanos, () -> {
                if (!cutLinks[from.replicaIndex()][to.replicaIndex()]) {
                    to.receive(from.id(), message);
                }
            });
        }
    }
}
