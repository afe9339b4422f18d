package io.argosy.broker.leader.consume;

import io.argosy.broker.leader.LeaderWiring;
import io.argosy.server.listener.ByteBudget;

/** Gives tests of other packages the response memory of a running broker. */
public final class ResponseBudgets {
    private ResponseBudgets() {}

    public static ByteBudget of(LeaderWiring leader) {
        return leader.consumeService().dependencies().responseBudget();
    }
}
