package io.argosy.broker.leader.retention;

import io.argosy.broker.state.group.GroupQueueKey;
import java.util.Map;
import java.util.function.BooleanSupplier;

/**
 * A hook that runs before the log is trimmed, to dead-letter the delivered but unacknowledged messages that the trim
 * would delete.
 */
@FunctionalInterface
public interface PreTrimHook {

    /**
     * Called before retention deletes old log entries. Moves their delivered but unacknowledged messages to dead-letter
     * queues, as far as a time limit allows. Then runs {@code then} once. Callable from any thread; does not block.
     *
     * @param deleted for each affected consumer group and queue, the first offset that survives the deletion
     * @param full whether the log has no space left for dead-letter messages
     */
    void beforeTrim(Map<GroupQueueKey, Long> deleted, BooleanSupplier full, Runnable then);
}
