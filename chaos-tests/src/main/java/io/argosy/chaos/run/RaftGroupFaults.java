package io.argosy.chaos.run;

import io.argosy.chaos.PollingWaiter;
import io.argosy.chaos.ProcessCluster;
import io.argosy.chaos.ProcessCluster.ScriptResult;
import io.argosy.chaos.run.ChaosFault.Kind;
import java.util.stream.Stream;

/** Faults that change the Raft group's membership, leader or broker versions. */
final class RaftGroupFaults {

    static final ChaosFault TRANSFER = new ChaosFault("leadership is transferred", Kind.TRANSFER, arena -> {
        // On a busy machine, the follower chosen as transfer target may win an election before the transfer starts. In
        // that case, retry with another follower.
        PollingWaiter.await("a follower takes over on demand", () -> {
            String to = Integer.toString(arena.follower());
            ScriptResult result = arena.cluster().argosyResult("raft", "transfer", "--timeout", "60s", "--to", to);
            // Tolerate the error that the target is already the leader. Earlier releases word it as "leads already".
            if (result.exitCode() != 0
                    && !result.output().contains("is already the leader")
                    && !result.output().contains("leads already")) {
                throw new IllegalStateException(result.output());
            }
            return result.exitCode() == 0;
        });
    });

    static final ChaosFault TRANSFER_STORM =
            new ChaosFault("leadership is transferred six times", Kind.TRANSFER, arena -> {
                for (int i = 0; i < 6; i++) {
                    TRANSFER.action().run(arena);
                }
            });

    static final ChaosFault REPLACE_DEAD =
            new ChaosFault("a dead replica is replaced by a new one", Kind.MEMBERS, arena -> {
                int dead = arena.follower();
                arena.cluster().kill(dead);
                replace(arena, dead);
            });

    static final ChaosFault REPLACE_LEADER =
            new ChaosFault("the leader is replaced while a follower is paused", Kind.MEMBERS, arena -> {
                int leader = arena.leader();
                int frozen = arena.followers(leader).get(0);
                int added = add(arena);
                arena.cluster().pause(frozen);
                try {
                    arena.cluster().remove(leader);
                    arena.left(leader);
                } finally {
                    arena.cluster().resume(frozen);
                }
                arena.awaitReady(added);
            });

    static final ChaosFault GROW_AND_SHRINK =
            new ChaosFault("a replica is added, the leader killed, another one removed", Kind.MEMBERS, arena -> {
                int added = add(arena);
                int leader = arena.leader();
                arena.cluster().kill(leader);
                arena.cluster().restart(leader);
                arena.awaitReady(leader);
                int removed = arena.followers(added).get(0);
                arena.cluster().remove(removed);
                arena.left(removed);
            });

    private RaftGroupFaults() {}

    private static int add(FaultInjectionContext arena) {
        int added = arena.newReplica();
        arena.cluster().add(added);
        arena.membership().add(added);
        return added;
    }

    private static void replace(FaultInjectionContext arena, int old) {
        int added = arena.newReplica();
        arena.cluster().replace(old, added);
        arena.left(old);
        arena.membership().add(added);
    }

    /**
     * Returns a fault that restarts the replicas one at a time, followers first, with the broker release that
     * {@code startsThem} launches.
     */
    static ChaosFault rollingRestart(String name, ProcessCluster startsThem) {
        return new ChaosFault(name, Kind.VERSION, arena -> {
            int leader = arena.leader();
            for (int replica : Stream.concat(arena.followers(leader).stream(), Stream.of(leader))
                    .toList()) {
                startsThem.restart(replica);
                arena.awaitReady(replica);
            }
        });
    }

    /** Returns a fault that kills the leader while the replicas run two different releases. */
    static ChaosFault killWhileMixed(ProcessCluster startsIt) {
        return new ChaosFault(
                "one replica becomes the other release, then the leader is killed", Kind.VERSION, arena -> {
                    int follower = arena.follower();
                    startsIt.restart(follower);
                    arena.awaitReady(follower);
                    BrokerProcessFaults.KILL_LEADER.action().run(arena);
                });
    }
}
