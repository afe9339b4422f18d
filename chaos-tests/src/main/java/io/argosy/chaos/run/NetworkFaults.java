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
    private static final long BANDWIDTH_BYTES = 200_000;

    static final ChaosFault ISOLATE_LEADER =
            new ChaosFault("the leader reaches no replica, and none reaches it", NETWORK, context -> {
                int leader = context.leader();
                partition(
                        context,
                        leader,
                        concat(
                                context.links().directionsToReplica(leader),
                                context.links().directionsFromReplica(leader)));
            });

    static final ChaosFault BLOCK_LEADER_INBOUND =
            new ChaosFault("nothing reaches the leader, what it sends arrives", NETWORK, context -> {
                int leader = context.leader();
                partition(context, leader, context.links().directionsToReplica(leader));
            });

    static final ChaosFault BLOCK_LEADER_OUTBOUND =
            new ChaosFault("nothing that the leader sends to replicas arrives", NETWORK, context -> {
                int leader = context.leader();
                partition(context, leader, context.links().directionsFromReplica(leader));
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
                        context.links().directionsBetween(one, other),
                        context.links().directionsBetween(other, one));
                directions.forEach(Direction::block);
                context.sustainFault();
                directions.forEach(Direction::heal);
            });

    static final ChaosFault RESET_CLIENTS = new ChaosFault("all connections of clients break", NETWORK, context -> {
        if (context.links().resetClientConnections() == 0) {
            throw new IneffectiveFaultException("no client was connected");
        }
    });

    static final ChaosFault RESET_PEERS = new ChaosFault("all connections between replicas break", NETWORK, context -> {
        if (context.links().resetPeerConnections() == 0) {
            throw new IneffectiveFaultException("no replicas were connected");
        }
    });

    static final ChaosFault REFUSE_CLIENTS =
            new ChaosFault("clients lose the leader and cannot connect to it again", NETWORK, context -> {
                int leader = context.leader();
                long ignored = context.links().rejectClients(leader, true);
                context.links().resetClientConnections();
                context.sustainFault();
                if (context.links().rejectClients(leader, false) == 0) {
                    throw new IneffectiveFaultException("no client tried");
                }
            });

    static final ChaosFault DELAY_CLIENTS = new ChaosFault(
            "clients are 50 ms further away",
            NETWORK,
            context -> degrade(context, context.links().clientDirections(), way -> way.delay(LATENCY_MILLIS)));

    static final ChaosFault THROTTLE_PEERS = new ChaosFault(
            "a follower is reached with 200 kB/s",
            NETWORK,
            context -> degrade(
                    context,
                    context.links().directionsToReplica(context.follower()),
                    way -> way.throttle(BANDWIDTH_BYTES)));

    static final ChaosFault HALF_OPEN_CONNECTIONS =
            new ChaosFault("a killed follower leaves its connections half-open", NETWORK, context -> {
                int follower = context.follower();
                List<Direction> directions = context.links().directionsFromReplica(follower);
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
            context.sustainFault();
            context.requireLeaderChange(leader);
        } finally {
            heal(directions);
        }
    }

    private static void degrade(FaultInjectionContext context, List<Direction> directions, Consumer<Direction> how) {
        directions.forEach(how);
        context.sustainFault();
        heal(directions);
    }

    private static void heal(List<Direction> directions) {
        long hindered = directions.stream().mapToLong(Direction::affectedBytes).sum();
        directions.forEach(Direction::heal);
        if (hindered == 0) {
            throw new IneffectiveFaultException("no byte was held up");
        }
    }

    private static List<Direction> concat(List<Direction> one, List<Direction> other) {
        return Stream.concat(one.stream(), other.stream()).toList();
    }
}
