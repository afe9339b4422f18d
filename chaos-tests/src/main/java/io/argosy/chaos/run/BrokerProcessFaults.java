package io.argosy.chaos.run;

import io.argosy.chaos.PollingWaiter;
import io.argosy.chaos.run.ChaosFault.Kind;
import java.util.List;

/** Faults that kill or suspend broker processes. With {@code PowerLossDisk}, a kill simulates a power failure. */
final class BrokerProcessFaults {

    static final ChaosFault KILL_LEADER =
            new ChaosFault("kill -9 of the leader", Kind.KILL, arena -> killAndRestart(arena, arena.leader()));

    static final ChaosFault KILL_FOLLOWER =
            new ChaosFault("kill -9 of a follower", Kind.KILL, arena -> killAndRestart(arena, arena.follower()));

    static final ChaosFault KILL_ALL =
            new ChaosFault("kill -9 of all replicas", Kind.KILL, BrokerProcessFaults::stopAll);

    static final ChaosFault POWER_OF_LEADER =
            new ChaosFault("the leader's machine loses its power", Kind.POWER, KILL_LEADER.action());

    static final ChaosFault POWER_OF_TWO =
            new ChaosFault("the leader and another one lose their power", Kind.POWER, arena -> {
                int leader = arena.leader();
                int other = arena.followers(leader).get(0);
                arena.cluster().kill(leader);
                arena.cluster().kill(other);
                arena.cluster().restart(other);
                arena.cluster().restart(leader);
            });

    static final ChaosFault POWER_OF_ALL =
            new ChaosFault("all machines lose their power at once", Kind.POWER, BrokerProcessFaults::stopAll);

    static final ChaosFault PAUSE_LEADER = new ChaosFault("SIGSTOP of the leader", Kind.PAUSE, arena -> {
        int leader = arena.leader();
        arena.cluster().pause(leader);
        try {
            arena.sustainFault();
            arena.requireDeposed(leader);
        } finally {
            arena.cluster().resume(leader);
        }
    });

    static final ChaosFault HICCUPS =
            new ChaosFault("the leader stops for 50 to 300 ms, ten times", Kind.PAUSE, arena -> {
                int leader = arena.leader();
                for (int i = 0; i < 10; i++) {
                    arena.cluster().pause(leader);
                    PollingWaiter.pause(50 + arena.random().nextInt(250));
                    arena.cluster().resume(leader);
                    PollingWaiter.pause(100);
                }
            });

    /**
     * Suspends one follower while the other two replicas commit entries, and then simulates a power failure of the
     * leader. The restarted leader must still have all those entries, because it alone supplies them to the suspended
     * follower.
     */
    static final ChaosFault SPLIT_BRAIN = new ChaosFault(
            "one stands still, the leader loses its power, and those two go on without the third",
            Kind.POWER,
            arena -> {
                int leader = arena.leader();
                List<Integer> others = arena.followers(leader);
                int behind = others.get(0);
                int complete = others.get(1);
                arena.cluster().pause(behind);
                arena.sustainFault();
                arena.cluster().kill(leader);
                arena.cluster().pause(complete);
                arena.cluster().resume(behind);
                try {
                    arena.cluster().restart(leader);
                    arena.sustainFault();
                } finally {
                    arena.cluster().resume(complete);
                }
            });

    private BrokerProcessFaults() {}

    private static void stopAll(FaultInjectionContext arena) {
        arena.cluster().script("kill", "all");
        arena.cluster().script("restart", "all");
    }

    private static void killAndRestart(FaultInjectionContext arena, int replica) {
        arena.cluster().kill(replica);
        arena.cluster().restart(replica);
    }
}
