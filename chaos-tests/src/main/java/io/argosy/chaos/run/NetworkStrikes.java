package io.argosy.chaos.run;

import io.argosy.chaos.Patience;
import io.argosy.chaos.link.FaultProxy.Way;
import io.argosy.chaos.run.Strike.Kind;
import java.util.List;
import java.util.function.Consumer;
import java.util.stream.Stream;

/** Network faults: partitions, connection resets, latency and bandwidth limits. */
final class NetworkStrikes {

    private static final long FAR_MILLIS = 50;
    private static final long NARROW_BYTES = 200_000;

    static final Strike ISOLATE_LEADER =
            new Strike("the leader reaches no replica, and none reaches it", Kind.NETWORK, arena -> {
                int leader = arena.leader();
                cut(
                        arena,
                        leader,
                        both(arena.links().toReplica(leader), arena.links().fromReplica(leader)));
            });

    static final Strike DEAF_LEADER =
            new Strike("nothing reaches the leader, what it sends arrives", Kind.NETWORK, arena -> {
                int leader = arena.leader();
                cut(arena, leader, arena.links().toReplica(leader));
            });

    static final Strike MUTE_LEADER =
            new Strike("nothing that the leader sends to replicas arrives", Kind.NETWORK, arena -> {
                int leader = arena.leader();
                cut(arena, leader, arena.links().fromReplica(leader));
            });

    static final Strike BRIDGE = new Strike("two followers reach only the leader", Kind.NETWORK, arena -> {
        List<Integer> followers = arena.followers(arena.leader());
        int one = followers.get(0);
        int other = followers.get(1);
        // Followers rarely talk to each other, so do not require that any bytes were blocked.
        List<Way> ways = both(arena.links().between(one, other), arena.links().between(other, one));
        ways.forEach(Way::hold);
        arena.last();
        ways.forEach(Way::letGo);
    });

    static final Strike RESET_CLIENTS = new Strike("all connections of clients break", Kind.NETWORK, arena -> {
        if (arena.links().resetClients() == 0) {
            throw new NoEffect("no client was connected");
        }
    });

    static final Strike RESET_PEERS = new Strike("all connections between replicas break", Kind.NETWORK, arena -> {
        if (arena.links().resetPeers() == 0) {
            throw new NoEffect("no replicas were connected");
        }
    });

    static final Strike REFUSE_CLIENTS =
            new Strike("clients lose the leader and cannot connect to it again", Kind.NETWORK, arena -> {
                int leader = arena.leader();
                long ignored = arena.links().refuseClients(leader, true);
                arena.links().resetClients();
                arena.last();
                if (arena.links().refuseClients(leader, false) == 0) {
                    throw new NoEffect("no client tried");
                }
            });

    static final Strike FAR_CLIENTS = new Strike(
            "clients are 50 ms further away",
            Kind.NETWORK,
            arena -> hinder(arena, arena.links().ofClients(), way -> way.delay(FAR_MILLIS)));

    static final Strike NARROW_PEERS = new Strike(
            "a follower is reached with 200 kB/s",
            Kind.NETWORK,
            arena -> hinder(arena, arena.links().toReplica(arena.follower()), way -> way.narrow(NARROW_BYTES)));

    static final Strike HALF_OPEN =
            new Strike("a killed follower leaves its connections half-open", Kind.NETWORK, arena -> {
                int follower = arena.follower();
                List<Way> ways = arena.links().fromReplica(follower);
                ways.forEach(Way::keepSilent);
                arena.cluster().kill(follower);
                Patience.pause(2_000);
                try {
                    letGo(ways);
                } finally {
                    arena.cluster().restart(follower);
                }
            });

    private NetworkStrikes() {}

    private static void cut(Arena arena, int leader, List<Way> ways) {
        ways.forEach(Way::hold);
        try {
            arena.last();
            arena.requireDeposed(leader);
        } finally {
            letGo(ways);
        }
    }

    private static void hinder(Arena arena, List<Way> ways, Consumer<Way> how) {
        ways.forEach(how);
        arena.last();
        letGo(ways);
    }

    private static void letGo(List<Way> ways) {
        long hindered = ways.stream().mapToLong(Way::hinderedBytes).sum();
        ways.forEach(Way::letGo);
        if (hindered == 0) {
            throw new NoEffect("no byte was held up");
        }
    }

    private static List<Way> both(List<Way> one, List<Way> other) {
        return Stream.concat(one.stream(), other.stream()).toList();
    }
}
