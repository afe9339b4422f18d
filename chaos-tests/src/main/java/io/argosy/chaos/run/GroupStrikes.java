package io.argosy.chaos.run;

import io.argosy.chaos.Cluster;
import io.argosy.chaos.Cluster.ScriptResult;
import io.argosy.chaos.Patience;
import io.argosy.chaos.run.Strike.Kind;
import java.util.stream.Stream;

/** Faults that change the Raft group's membership, leader or broker versions. */
final class GroupStrikes {

    static final Strike TRANSFER = new Strike("leadership is handed over", Kind.TRANSFER, arena -> {
        // On a busy machine, the chosen follower may have been elected in the meantime. In that case, pick another.
        Patience.await("a follower takes over on demand", () -> {
            String to = Integer.toString(arena.follower());
            ScriptResult result = arena.cluster().argosyResult("raft", "transfer", "--timeout", "60s", "--to", to);
            // Earlier releases print the second message.
            if (result.exitCode() != 0
                    && !result.output().contains("is already the leader")
                    && !result.output().contains("leads already")) {
                throw new IllegalStateException(result.output());
            }
            return result.exitCode() == 0;
        });
    });

    static final Strike TRANSFER_STORM = new Strike("leadership is handed over six times", Kind.TRANSFER, arena -> {
        for (int i = 0; i < 6; i++) {
            TRANSFER.action().run(arena);
        }
    });

    static final Strike REPLACE_DEAD = new Strike("a dead replica is replaced by a new one", Kind.MEMBERS, arena -> {
        int dead = arena.follower();
        arena.cluster().kill(dead);
        replace(arena, dead);
    });

    static final Strike REPLACE_LEADER =
            new Strike("the leader is replaced while a follower stands still", Kind.MEMBERS, arena -> {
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

    static final Strike GROW_AND_SHRINK =
            new Strike("a replica is added, the leader killed, another one removed", Kind.MEMBERS, arena -> {
                int added = add(arena);
                int leader = arena.leader();
                arena.cluster().kill(leader);
                arena.cluster().restart(leader);
                arena.awaitReady(leader);
                int removed = arena.followers(added).get(0);
                arena.cluster().remove(removed);
                arena.left(removed);
            });

    private GroupStrikes() {}

    private static int add(Arena arena) {
        int added = arena.newReplica();
        arena.cluster().add(added);
        arena.membership().add(added);
        return added;
    }

    private static void replace(Arena arena, int old) {
        int added = arena.newReplica();
        arena.cluster().replace(old, added);
        arena.left(old);
        arena.membership().add(added);
    }

    /** Returns a rolling restart into another release, followers first. */
    static Strike exchange(String name, Cluster startsThem) {
        return new Strike(name, Kind.VERSION, arena -> {
            int leader = arena.leader();
            for (int replica : Stream.concat(arena.followers(leader).stream(), Stream.of(leader))
                    .toList()) {
                startsThem.restart(replica);
                arena.awaitReady(replica);
            }
        });
    }

    /** Returns a fault that kills the leader while the replicas run two different releases. */
    static Strike killAmongOthers(Cluster startsIt) {
        return new Strike("one replica becomes the other release, then the leader is killed", Kind.VERSION, arena -> {
            int follower = arena.follower();
            startsIt.restart(follower);
            arena.awaitReady(follower);
            ProcessStrikes.KILL_LEADER.action().run(arena);
        });
    }
}
