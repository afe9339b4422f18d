package io.argosy.chaos.run;

import static io.argosy.chaos.run.ChaosFault.Kind.NETWORK;

import io.argosy.chaos.PollingWaiter;
import io.argosy.chaos.link.FaultProxy.Direction;
import java.util.List;
import java.util.function.Consumer;
import java.util.stream.Stream;

/** Network faults: partitions, connection resets, latency and bandwidth limits. */
final class NetworkFaults {

    private static final long LATENCY_MILLIS = 50;
    private static final long THROTTLED_BYTES_PER_SECOND = 200_000;

    static final ChaosFault ISOLATE_LEADER =
            new ChaosFault("the leader reaches no replica, and none reaches it", NETWORK, context -> {
                int leader = context.leader();
                partition(
                        context,
                        leader,
                        concat(
                                context.linkProxies().directionsToReplica(leader),
                                context.linkProxies().directionsFromReplica(leader)));
            });

    static final ChaosFault BLOCK_LEADER_INBOUND =
            new ChaosFault("nothing reaches the leader, what it sends arrives", NETWORK, context -> {
                int leader = context.leader();
                partition(context, leader, context.linkProxies().directionsToReplica(leader));
            });

    static final ChaosFault BLOCK_LEADER_OUTBOUND =
            new ChaosFault("nothing that the leader sends to replicas arrives", NETWORK, context -> {
                int leader = context.leader();
                partition(context, leader, context.linkProxies().directionsFromReplica(leader));
            });

    static final ChaosFault BRIDGE_PARTITION =
            new ChaosFault("two followers reach only the leader", NETWORK, context -> {
                List<Integer> followers = context.followers(context.leader());
                int one = followers.get(0);
                int other = followers.get(1);
                // Unlike other network faults, this one does not fail the test if it blocks no bytes, because followers
                // rarely
                // talk to each other.
                List<Direction> directions = concat(
                        context.linkProxies().trafficDirectionsBetween(one, other),
                        context.linkProxies().trafficDirectionsBetween(other, one));
                directions.forEach(Direction::block);
                context.sleepForFaultDuration();
                directions.forEach(Direction::heal);
            });

    static final ChaosFault RESET_CLIENTS = new ChaosFault("all connections of clients break", NETWORK, context -> {
        if (context.linkProxies().resetClientConnections() == 0) {
            throw new IneffectiveFaultException("no client was connected");
        }
    });

    static final ChaosFault RESET_PEERS = new ChaosFault("all connections between replicas break", NETWORK, context -> {
        if (context.linkProxies().resetPeerConnections() == 0) {
            throw new IneffectiveFaultException("no replicas were connected");
        }
    });

    static final ChaosFault REFUSE_CLIENTS =
            new ChaosFault("clients lose the leader and cannot connect to it again", NETWORK, context -> {
                int leader = context.leader();
                long ignored = context.linkProxies().rejectClients(leader, true);
                context.linkProxies().resetClientConnections();
                context.sleepForFaultDuration();
                if (context.linkProxies().rejectClients(leader, false) == 0) {
                    throw new IneffectiveFaultException("no client tried");
                }
            });

    static final ChaosFault DELAY_CLIENTS = new ChaosFault(
            "clients are 50 ms further away",
            NETWORK,
            context -> degradeLinks(
                    context, context.linkProxies().clientTrafficDirections(), way -> way.delay(LATENCY_MILLIS)));

    static final ChaosFault THROTTLE_PEERS = new ChaosFault(
            "a follower is reached with 200 kB/s",
            NETWORK,
            context -> degradeLinks(
                    context,
                    context.linkProxies().directionsToReplica(context.follower()),
                    way -> way.throttle(THROTTLED_BYTES_PER_SECOND)));

    static final ChaosFault HALF_OPEN_CONNECTIONS =
            new ChaosFault("a killed follower leaves its connections half-open", NETWORK, context -> {
                int follower = context.follower();
                List<Direction> directions = context.linkProxies().directionsFromReplica(follower);
                directions.forEach(Direction::makeHalfOpen);
                context.cluster().kill(follower);
                PollingWaiter.pause(2_000);
                try {
                    heal(directions);
                } finally {
                    context.cluster().restart(follower);
                }
            });

    private NetworkFaults() {}

    private static void partition(FaultInjectionContext context, int leader, List<Direction> directions) {
        directions.forEach(Direction::block);
        try {
            context.sleepForFaultDuration();
            context.requireLeaderChange(leader);
        } finally {
            heal(directions);
        }
    }

    private static void degradeLinks(
            FaultInjectionContext context, List<Direction> directions, Consumer<Direction> how) {
        directions.forEach(how);
        context.sleepForFaultDuration();
        heal(directions);
    }

    private static void heal(List<Direction> directions) {
        long hindered =
                directions.stream().mapToLong(Direction::bytesAffectedByFault).sum();
        directions.forEach(Direction::heal);
        if (hindered == 0) {
            throw new IneffectiveFaultException("no byte was held up");
        }
    }

    private static List<Direction> concat(List<Direction> one, List<Direction> other) {
        return Stream.concat(one.stream(), other.stream()).toList();
    }
}
