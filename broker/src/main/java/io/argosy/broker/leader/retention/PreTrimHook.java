package io.argosy.broker.leader.retention;

import io.argosy.broker.state.group.GroupQueueKey;
import java.util.Map;
import java.util.function.BooleanSupplier;

/** A hook that runs before a trim, to save delivered but unacknowledged messages that the trim would delete. */
@FunctionalInterface
public interface PreTrimHook {

    /**
     * Saves as many messages as possible within a bounded time, then runs {@code then} once. Callable from any thread;
     * does not block.
     *
     * @param deleted the affected consumer group queues, each with its first surviving offset
     * @param full whether the log has no space left for saved messages
     */
    void beforeTrim(Map<GroupQueueKey, Long> deleted, BooleanSupplier full, Runnable then);
}
