package io.argosy.raft.sim;

import java.util.List;
import java.util.SplittableRandom;

/** Breaks things at random and repairs most of them again. */
final class Chaos {

    private static final long MILLI = 1_000_000;

    private final SimulatedCluster cluster;
    private final EventQueue events;
    private final SplittableRandom random;
    private final long meanFaultIntervalNanos;
    private boolean stopped;

    Chaos(SimulatedCluster cluster, EventQueue events, SplittableRandom random) {
        this.cluster = cluster;
        this.events = events;
        this.random = random;
        this.meanFaultIntervalNanos = (50 + random.nextLong(1_500)) * MILLI;
        scheduleNextFault();
        churnMembership(random.nextLong(1, 1_000) * MILLI);
    }

    /** Changes the group's members all the time, as an operator could. */
    private void churnMembership(long meanGap) {
        events.schedule(random.nextLong(2 * meanGap), () -> {
            if (!stopped) {
                cluster.changeMembershipRandomly();
                churnMembership(meanGap);
            }
        });
    }

    void stop() {
        stopped = true;
    }

    boolean isStopped() {
        return stopped;
    }

    private void scheduleNextFault() {
        events.schedule(random.nextLong(2 * meanFaultIntervalNanos), () -> {
            if (!stopped) {
                injectFault();
                scheduleNextFault();
            }
        });
    }

    private void injectFault() {
        List<SimulatedReplica> all = cluster.replicas();
        SimulatedReplica victim = random.nextInt(3) == 0 && cluster.anyLeader().isPresent()
                ? cluster.anyLeader().get()
                : all.get(random.nextInt(all.size()));
        switch (random.nextInt(16)) {
            case 0, 1 -> kill(victim);
            case 2 -> all.forEach(this::kill);
            case 3 -> isolate(victim, true, true);
            case 4 -> isolate(victim, random.nextBoolean(), random.nextBoolean());
            case 5 -> cutLink(victim, all.get(random.nextInt(all.size())));
            case 6 -> victim.pause(random.nextLong(5_000) * MILLI / (1 + random.nextInt(50)));
            case 7, 8 -> cluster.breakStream(victim, all.get(random.nextInt(all.size())));
            case 9 -> victim.stallDisk(random.nextLong(1_500) * MILLI);
            case 10 -> {
                victim.electable(false);
                events.schedule(random.nextLong(2_000) * MILLI, () -> victim.electable(true));
            }
            case 11 -> victim.resign();
            case 12, 13 -> cluster.transferLeadershipRandomly();
            case 14 -> transferLeadershipRepeatedly();
            default -> cluster.trimRandomly();
        }
    }

    private void transferLeadershipRepeatedly() {
        for (int i = 0; i < 20; i++) {
            events.schedule(random.nextLong(1_000) * MILLI, cluster::transferLeadershipRandomly);
        }
    }

    private void kill(SimulatedReplica victim) {
        if (victim.isUp()) {
            cluster.kill(victim, random.nextInt(5) > 0);
            events.schedule(random.nextLong(1_500) * MILLI, () -> cluster.restart(victim));
        }
    }

    private void isolate(SimulatedReplica victim, boolean in, boolean out) {
        for (SimulatedReplica other : cluster.replicas()) {
            if (in) {
                cluster.network().cutLink(other.replicaIndex(), victim.replicaIndex());
            }
            if (out) {
                cluster.network().cutLink(victim.replicaIndex(), other.replicaIndex());
            }
        }
        scheduleNetworkHeal();
    }

    private void cutLink(SimulatedReplica a, SimulatedReplica b) {
        cluster.network().cutLink(a.replicaIndex(), b.replicaIndex());
        if (random.nextBoolean()) {
            cluster.network().cutLink(b.replicaIndex(), a.replicaIndex());
        }
        scheduleNetworkHeal();
    }

    private void scheduleNetworkHeal() {
        events.schedule(random.nextLong(3_000) * MILLI, cluster.network()::healAll);
    }
}
