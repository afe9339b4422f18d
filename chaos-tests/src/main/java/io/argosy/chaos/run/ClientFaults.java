package io.argosy.chaos.run;

import io.argosy.chaos.PollingWaiter;
import io.argosy.chaos.run.ChaosFault.Kind;

/** Faults that kill or suspend client processes. */
final class ClientFaults {

    static final ChaosFault KILL_CLIENT = new ChaosFault(
            "kill -9 of a client", Kind.CLIENT, context -> context.clients().kill(randomClient(context)));

    static final ChaosFault PAUSE_CLIENT = new ChaosFault(
            "SIGSTOP of a client",
            Kind.CLIENT,
            context -> context.clients().runWhileClientPaused(randomClient(context), context::sleepForFaultDuration));

    /**
     * Suspends a client process and kills the leader meanwhile. The suspension lasts long enough for the broker to give
     * up on the client. The broker then reassigns the client's queues, and asks other producers about its open
     * transactions.
     */
    static final ChaosFault PAUSE_CLIENT_ACROSS_FAILOVER =
            new ChaosFault("a client is paused for 16 s, and the leader dies meanwhile", Kind.CLIENT, context -> {
                context.clients().runWhileClientPaused(randomClient(context), () -> {
                    BrokerProcessFaults.KILL_LEADER.action().run(context);
                    PollingWaiter.pause(12_000);
                });
            });

    private ClientFaults() {}

    private static int randomClient(FaultInjectionContext context) {
        return context.random().nextInt(context.clients().count());
    }
}
