package io.argosy.chaos.run;

import io.argosy.chaos.Patience;
import io.argosy.chaos.run.Strike.Kind;

/** Faults that kill or suspend client processes. */
final class ClientStrikes {

    static final Strike KILL_CLIENT = new Strike(
            "kill -9 of a client", Kind.CLIENT, arena -> arena.clients().kill(any(arena)));

    static final Strike PAUSE_CLIENT = new Strike(
            "SIGSTOP of a client", Kind.CLIENT, arena -> arena.clients().whilePaused(any(arena), arena::last));

    /**
     * Suspends a client for longer than both the first transaction status check and the reassignment of its queues
     * take.
     */
    static final Strike ZOMBIE =
            new Strike("a client stands still for 16 s, and the leader dies meanwhile", Kind.CLIENT, arena -> {
                arena.clients().whilePaused(any(arena), () -> {
                    ProcessStrikes.KILL_LEADER.action().run(arena);
                    Patience.pause(12_000);
                });
            });

    private ClientStrikes() {}

    private static int any(Arena arena) {
        return arena.random().nextInt(arena.clients().count());
    }
}
