package io.argosy.chaos.run;

import io.argosy.chaos.PollingWaiter;
import io.argosy.chaos.link.FaultProxy.Direction;
import io.argosy.chaos.run.ChaosFault.Kind;
import java.util.List;
import java.util.function.Consumer;
import java.util.stream.Stream;

/** Network faults: partitions, connection resets, latency and bandwidth limits. */
final class NetworkFaults {

    private static final long FAR_MILLIS = 50;
    private static final long NARROW_BYTES = 200_000;

    static final ChaosFault ISOLATE_LEADER =
            new ChaosFault("the leader reaches no replica, and none reaches it", Kind.NETWORK, arena -> {
                int leader = arena.leader();
                cut(
                        arena,
                        leader,
                        both(arena.links().toReplica(leader), arena.links().fromReplica(leader)));
            });

    static final ChaosFault DEAF_LEADER =
            new ChaosFault("nothing reaches the leader, what it sends arrives", Kind.NETWORK, arena -> {
                int leader = arena.leader();
                cut(arena, leader, arena.links().toReplica(leader));
            });

    static final ChaosFault MUTE_LEADER =
            new ChaosFault("nothing that the leader sends to replicas arrives", Kind.NETWORK, arena -> {
                int leader = arena.leader();
                cut(arena, leader, arena.links().fromReplica(leader));
            });

    static final ChaosFault BRIDGE = new ChaosFault("two followers reach only the leader", Kind.NETWORK, arena -> {
        List<Integer> followers = arena.followers(arena.leader());
        int one = followers.get(0);
        int other = followers.get(1);
        // Followers rarely talk to each other, so do not require that any bytes were blocked.
        List<Direction> ways =
                both(arena.links().between(one, other), arena.links().between(other, one));
        ways.forEach(Direction::hold);
        arena.sustainFault();
        ways.forEach(Direction::heal);
    });

    static final ChaosFault RESET_CLIENTS = new ChaosFault("all connections of clients break", Kind.NETWORK, arena -> {
        if (arena.links().resetClients() == 0) {
            throw new IneffectiveFaultException("no client was connected");
        }
    });

    static final ChaosFault RESET_PEERS =
            new ChaosFault("all connections between replicas break", Kind.NETWORK, arena -> {
                if (arena.links().resetPeers() == 0) {
                    throw new IneffectiveFaultException("no replicas were connected");
                }
            });

    static final ChaosFault REFUSE_CLIENTS =
            new ChaosFault("clients lose the leader and cannot connect to it again", Kind.NETWORK, arena -> {
                int leader = arena.leader();
                long ignored = arena.links().refuseClients(leader, true);
                arena.links().resetClients();
                arena.sustainFault();
                if (arena.links().refuseClients(leader, false) == 0) {
                    throw new IneffectiveFaultException("no client tried");
                }
            });

    static final ChaosFault FAR_CLIENTS = new ChaosFault(
            "clients are 50 ms further away",
            Kind.NETWORK,
            arena -> degrade(arena, arena.links().ofClients(), way -> way.delay(FAR_MILLIS)));

    static final ChaosFault NARROW_PEERS = new ChaosFault(
            "a follower is reached with 200 kB/s",
            Kind.NETWORK,
            arena -> degrade(arena, arena.links().toReplica(arena.follower()), way -> way.throttle(NARROW_BYTES)));

    static final ChaosFault HALF_OPEN =
            new ChaosFault("a killed follower leaves its connections half-open", Kind.NETWORK, arena -> {
                int follower = arena.follower();
                List<Direction> ways = arena.links().fromReplica(follower);
                ways.forEach(Direction::makeHalfOpen);
                arena.cluster().kill(follower);
                PollingWaiter.pause(2_000);
                try {
                    heal(ways);
                } finally {
                    arena.cluster().restart(follower);
                }
            });

    private NetworkFaults() {}

    private static void cut(FaultInjectionContext arena, int leader, List<Direction> ways) {
        ways.forEach(Direction::hold);
        try {
            arena.sustainFault();
            arena.requireDeposed(leader);
        } finally {
            heal(ways);
        }
    }

    private static void degrade(FaultInjectionContext arena, List<Direction> ways, Consumer<Direction> how) {
        ways.forEach(how);
        arena.sustainFault();
        heal(ways);
    }

    private static void heal(List<Direction> ways) {
        long hindered = ways.stream().mapToLong(Direction::affectedBytes).sum();
        ways.forEach(Direction::heal);
        if (hindered == 0) {
            throw new IneffectiveFaultException("no byte was held up");
        }
    }

    private static List<Direction> both(List<Direction> one, List<Direction> other) {
        return Stream.concat(one.stream(), other.stream()).toList();
    }
}
