package io.argosy.broker.protocol.kafka;

import io.argosy.server.listener.ByteBudget;
import io.argosy.server.listener.ClientConnection;
import io.argosy.server.listener.ClientLimits;

/** The memory limits to which a caller's requests, responses and waiting calls are charged. */
record MemoryShares(ByteBudget requests, ByteBudget responses, ByteBudget sessions) {
    /** @param user empty for an anonymous client */
    static MemoryShares of(ClientConnection client, String user) {
        ClientLimits limits = client.limits();
        return new MemoryShares(
                client.perCallerBudgetOf(limits.requestBudget(), user),
                client.perCallerBudgetOf(limits.responseBudget(), user),
                user.isEmpty()
                        ? limits.anonymousSessionMemoryBudget()
                        : limits.sessionMemoryBudget().forUser(user));
    }

    /** Returns memory outside the shared limits, for a request whose size {@link KafkaLogin} has limited. */
    static MemoryShares beforeLogin() {
        ByteBudget own = new ByteBudget(Integer.MAX_VALUE, 0);
        return new MemoryShares(own, own, own);
    }
}
