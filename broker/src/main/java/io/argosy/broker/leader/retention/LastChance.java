package io.argosy.broker.leader.retention;

import io.argosy.broker.state.group.QueueRef;
import java.util.Map;
import java.util.function.BooleanSupplier;

/** Saves messages that are about to be deleted. */
@FunctionalInterface
public interface LastChance {

    /**
     * Saves what it can within a bounded time, then runs the action, once. Any thread; waits for nothing itself.
     *
     * @param deleted queues of which a group holds or held messages that will go, each with the first offset that stays
     * @param full there is no room left for what would be saved
     */
    void use(Map<QueueRef, Long> deleted, BooleanSupplier full, Runnable then);
}
