package io.argosy.chaos.run;

import static io.argosy.chaos.run.ChaosFault.Kind.KILL;
import static io.argosy.chaos.run.ChaosFault.Kind.PAUSE;
import static io.argosy.chaos.run.ChaosFault.Kind.POWER;

import io.argosy.chaos.PollingWaiter;
import java.util.List;

/** Faults that kill or suspend broker processes. With {@code PowerLossDisk}, a kill simulates a power failure. */
final class BrokerProcessFaults {

    static final ChaosFault KILL_LEADER =
            new ChaosFault("kill -9 of the leader", KILL, context -> killAndRestart(context, context.leader()));

    static final ChaosFault KILL_FOLLOWER =
            new ChaosFault("kill -9 of a follower", KILL, context -> killAndRestart(context, context.follower()));

    static final ChaosFault KILL_ALL = new ChaosFault("kill -9 of all replicas", KILL, BrokerProcessFaults::stopAll);

    static final ChaosFault POWER_LOSS_ON_LEADER =
            new ChaosFault("the leader's machine loses its power", POWER, KILL_LEADER.action());

    static final ChaosFault POWER_LOSS_ON_TWO_REPLICAS =
            new ChaosFault("the leader and another one lose their power", POWER, context -> {
                int leader = context.leader();
                int other = context.followers(leader).get(0);
                context.cluster().kill(leader);
                context.cluster().kill(other);
                context.cluster().restart(other);
                context.cluster().restart(leader);
            });

    static final ChaosFault POWER_LOSS_ON_ALL_REPLICAS =
            new ChaosFault("all machines lose their power at once", POWER, BrokerProcessFaults::stopAll);

    static final ChaosFault PAUSE_LEADER = new ChaosFault("SIGSTOP of the leader", PAUSE, context -> {
        int leader = context.leader();
        context.cluster().pause(leader);
        try {
            context.sleepForFaultDuration();
            context.requireLeaderChange(leader);
        } finally {
            context.cluster().resume(leader);
        }
    });

    static final ChaosFault SHORT_PAUSES =
            new ChaosFault("the leader stops for 50 to 300 ms, ten times", PAUSE, context -> {
                int leader = context.leader();
                for (int i = 0; i < 10; i++) {
                    context.cluster().pause(leader);
                    PollingWaiter.pause(50 + context.random().nextInt(250));
                    context.cluster().resume(leader);
                    PollingWaiter.pause(100);
                }
            });

    /**
     * Tests that committed entries survive a power failure. One follower is suspended while the other two replicas
     * commit entries. Then the leader loses power and the up-to-date follower is suspended instead, so the restarted
     * leader is the only source of those entries.
     */
    static final ChaosFault SPLIT_BRAIN = new ChaosFault(
            "one replica is paused, the leader loses power, and those two continue alone", POWER, context -> {
                int leader = context.leader();
                List<Integer> others = context.followers(leader);
                int behind = others.get(0);
                int complete = others.get(1);
                context.cluster().pause(behind);
                context.sleepForFaultDuration();
                context.cluster().kill(leader);
                context.cluster().pause(complete);
                context.cluster().resume(behind);
                try {
                    context.cluster().restart(leader);
                    context.sleepForFaultDuration();
                } finally {
                    context.cluster().resume(complete);
                }
            });

    private BrokerProcessFaults() {}

    private static void stopAll(FaultInjectionContext context) {
        context.cluster().runScript("kill", "all");
        context.cluster().runScript("restart", "all");
    }

    private static void killAndRestart(FaultInjectionContext context, int replica) {
        context.cluster().kill(replica);
        context.cluster().restart(replica);
    }
}
