package io.argosy.chaos.run;

import io.argosy.chaos.PollingWaiter;
import io.argosy.chaos.run.ChaosFault.Kind;

/** Faults that kill or suspend client processes. */
final class ClientFaults {

    static final ChaosFault KILL_CLIENT = new ChaosFault(
            "kill -9 of a client", Kind.CLIENT, arena -> arena.clients().kill(any(arena)));

    static final ChaosFault PAUSE_CLIENT = new ChaosFault(
            "SIGSTOP of a client", Kind.CLIENT, arena -> arena.clients().whilePaused(any(arena), arena::sustainFault));

    /**
     * Suspends a client process for so long that the broker reassigns the client's queues and starts status checks for
     * its open transactions.
     */
    static final ChaosFault ZOMBIE =
            new ChaosFault("a client stands still for 16 s, and the leader dies meanwhile", Kind.CLIENT, arena -> {
                arena.clients().whilePaused(any(arena), () -> {
                    BrokerProcessFaults.KILL_LEADER.action().run(arena);
                    PollingWaiter.pause(12_000);
                });
            });

    private ClientFaults() {}

    private static int any(FaultInjectionContext arena) {
        return arena.random().nextInt(arena.clients().count());
    }
}
