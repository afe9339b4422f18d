package io.argosy.chaos.run;

import io.argosy.chaos.PollingWaiter;
import io.argosy.chaos.ProcessCluster;
import io.argosy.chaos.ProcessCluster.ScriptResult;
import io.argosy.chaos.run.ChaosFault.Kind;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** Faults that change the Raft group's membership, leader or broker versions. */
final class RaftGroupFaults {

    /**
     * The target may have won an election before the transfer starts, or may still report the preceding disk or clock
     * fault. A replica that never recovers fails the end of the run, when each replica must become the leader.
     */
    private static final Pattern TEMPORARY_TRANSFER_REJECTION =
            Pattern.compile("is already the leader|leads already|reports a slow or full disk or a wrong clock");

    static final ChaosFault TRANSFER_LEADER = new ChaosFault("leadership is transferred", Kind.TRANSFER, context -> {
        PollingWaiter.await("a follower takes over on demand", () -> {
            String to = Integer.toString(context.follower());
            ScriptResult result = context.cluster().cliResult("raft", "transfer", "--timeout", "60s", "--to", to);
            if (result.exitCode() != 0
                    && !TEMPORARY_TRANSFER_REJECTION.matcher(result.output()).find()) {
                throw new IllegalStateException(result.output());
            }
            return result.exitCode() == 0;
        });
    });

    static final ChaosFault TRANSFER_STORM =
            new ChaosFault("leadership is transferred six times", Kind.TRANSFER, context -> {
                for (int i = 0; i < 6; i++) {
                    TRANSFER_LEADER.action().run(context);
                }
            });

    static final ChaosFault REPLACE_DEAD_REPLICA =
            new ChaosFault("a dead replica is replaced by a new one", Kind.MEMBERS, context -> {
                int dead = context.follower();
                context.cluster().kill(dead);
                replaceReplica(context, dead);
            });

    static final ChaosFault REPLACE_LEADER =
            new ChaosFault("the leader is replaced while a follower is paused", Kind.MEMBERS, context -> {
                int leader = context.leader();
                int frozen = context.followers(leader).get(0);
                int added = addReplica(context);
                context.cluster().pause(frozen);
                try {
                    context.cluster().removeReplica(leader);
                    context.onReplicaRemoved(leader);
                } finally {
                    context.cluster().resume(frozen);
                }
                context.awaitReady(added);
            });

    static final ChaosFault GROW_AND_SHRINK =
            new ChaosFault("a replica is added, the leader killed, another one removed", Kind.MEMBERS, context -> {
                int added = addReplica(context);
                int leader = context.leader();
                context.cluster().kill(leader);
                context.cluster().restart(leader);
                context.awaitReady(leader);
                int removed = context.followers(added).get(0);
                context.cluster().removeReplica(removed);
                context.onReplicaRemoved(removed);
            });

    private RaftGroupFaults() {}

    private static int addReplica(FaultInjectionContext context) {
        int added = context.newReplica();
        context.cluster().addReplica(added);
        context.membership().add(added);
        return added;
    }

    private static void replaceReplica(FaultInjectionContext context, int old) {
        int added = context.newReplica();
        context.cluster().replaceReplica(old, added);
        context.onReplicaRemoved(old);
        context.membership().add(added);
    }

    /** Restarts the replicas one at a time, followers first, with the release that {@code startsThem} launches. */
    static ChaosFault rollingRestart(String name, ProcessCluster startsThem) {
        return new ChaosFault(name, Kind.VERSION, context -> {
            int leader = context.leader();
            for (int replica : Stream.concat(context.followers(leader).stream(), Stream.of(leader))
                    .toList()) {
                startsThem.restart(replica);
                context.awaitReady(replica);
            }
        });
    }

    /** Returns a fault that kills the leader while the replicas run two different releases. */
    static ChaosFault killDuringUpgrade(ProcessCluster startsIt) {
        return new ChaosFault(
                "one replica becomes the other release, then the leader is killed", Kind.VERSION, context -> {
                    int follower = context.follower();
                    startsIt.restart(follower);
                    context.awaitReady(follower);
                    BrokerProcessFaults.KILL_LEADER.action().run(context);
                });
    }
}
