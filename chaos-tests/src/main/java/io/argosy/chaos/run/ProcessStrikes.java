package io.argosy.chaos.run;

import io.argosy.chaos.Patience;
import io.argosy.chaos.run.Strike.Kind;
import java.util.List;

/** Faults that kill or suspend broker processes. With {@code ForgetfulDisk}, a kill simulates a power failure. */
final class ProcessStrikes {

    static final Strike KILL_LEADER =
            new Strike("kill -9 of the leader", Kind.KILL, arena -> killAndRestart(arena, arena.leader()));

    static final Strike KILL_FOLLOWER =
            new Strike("kill -9 of a follower", Kind.KILL, arena -> killAndRestart(arena, arena.follower()));

    static final Strike KILL_ALL = new Strike("kill -9 of all replicas", Kind.KILL, ProcessStrikes::stopAll);

    static final Strike POWER_OF_LEADER =
            new Strike("the leader's machine loses its power", Kind.POWER, KILL_LEADER.action());

    static final Strike POWER_OF_TWO = new Strike("the leader and another one lose their power", Kind.POWER, arena -> {
        int leader = arena.leader();
        int other = arena.followers(leader).get(0);
        arena.cluster().kill(leader);
        arena.cluster().kill(other);
        arena.cluster().restart(other);
        arena.cluster().restart(leader);
    });

    static final Strike POWER_OF_ALL =
            new Strike("all machines lose their power at once", Kind.POWER, ProcessStrikes::stopAll);

    static final Strike PAUSE_LEADER = new Strike("SIGSTOP of the leader", Kind.PAUSE, arena -> {
        int leader = arena.leader();
        arena.cluster().pause(leader);
        try {
            arena.last();
            arena.requireDeposed(leader);
        } finally {
            arena.cluster().resume(leader);
        }
    });

    static final Strike HICCUPS = new Strike("the leader stops for 50 to 300 ms, ten times", Kind.PAUSE, arena -> {
        int leader = arena.leader();
        for (int i = 0; i < 10; i++) {
            arena.cluster().pause(leader);
            Patience.pause(50 + arena.random().nextInt(250));
            arena.cluster().resume(leader);
            Patience.pause(100);
        }
    });

    /**
     * Suspends one follower while the other two replicas commit entries. That follower must then get all those entries
     * from the leader after the leader's power failure.
     */
    static final Strike SPLIT_BRAIN = new Strike(
            "one stands still, the leader loses its power, and those two go on without the third",
            Kind.POWER,
            arena -> {
                int leader = arena.leader();
                List<Integer> others = arena.followers(leader);
                int behind = others.get(0);
                int complete = others.get(1);
                arena.cluster().pause(behind);
                arena.last();
                arena.cluster().kill(leader);
                arena.cluster().pause(complete);
                arena.cluster().resume(behind);
                try {
                    arena.cluster().restart(leader);
                    arena.last();
                } finally {
                    arena.cluster().resume(complete);
                }
            });

    private ProcessStrikes() {}

    private static void stopAll(Arena arena) {
        arena.cluster().script("kill", "all");
        arena.cluster().script("restart", "all");
    }

    private static void killAndRestart(Arena arena, int replica) {
        arena.cluster().kill(replica);
        arena.cluster().restart(replica);
    }
}
