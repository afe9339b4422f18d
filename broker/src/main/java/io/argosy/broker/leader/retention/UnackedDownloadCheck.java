package io.argosy.broker.leader.retention;

import io.argosy.broker.state.ReplicatedState;
import io.argosy.broker.state.group.GroupQueueKey;
import io.argosy.broker.state.history.FileNotCachedException;
import io.argosy.broker.state.history.HistoryExtent;
import io.argosy.raft.RaftNode.CorruptEntryException;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;

/**
 * Finds the queues whose delivered, unacknowledged messages cannot be dead-lettered until the store has supplied them. A check requests
 * the download. Its argument has the first offset that survives a deletion, for each consumer group and queue.
 *
 * <p>The check reads the leases instead of a report of the dead-letter job, because the job skips the messages whose move has already begun,
 * such as those that have used up their attempts. These moves can wait for the store too.
 */
record UnackedDownloadCheck(ReplicatedState state) {

    /** Returns the queues whose first such message needs a download. The later ones need not fit into the cache together with it. */
    Set<GroupQueueKey> queuesThatCannotBegin(Map<GroupQueueKey, Long> losses) {
        Set<GroupQueueKey> waiting = queuesWithLoss(losses);
        waiting.removeIf(queue -> !awaitsDownload(queue, firstLeasedOffset(queue)));
        return waiting;
    }

    /** Call it after the dead-lettering. If any message has waited for the store, all other queues may have missed their turn. */
    Set<GroupQueueKey> queuesToSpare(Map<GroupQueueKey, Long> losses) {
        Set<GroupQueueKey> affected = queuesWithLoss(losses);
        for (var loss : losses.entrySet()) {
            if (affected.contains(loss.getKey()) && anyAwaitsDownload(loss.getKey(), loss.getValue())) {
                return affected;
            }
        }
        return Set.of();
    }

    private Set<GroupQueueKey> queuesWithLoss(Map<GroupQueueKey, Long> losses) {
        Set<GroupQueueKey> affected = new HashSet<>();
        losses.forEach((queue, firstRetained) -> {
            if (firstLeasedOffset(queue) < firstRetained) {
                affected.add(queue);
            }
        });
        return affected;
    }

    private long firstLeasedOffset(GroupQueueKey queue) {
        return state.consumerGroups().nextLeased(queue, state.queues().minOffset(queue.topicId(), queue.queueId()));
    }

    private boolean anyAwaitsDownload(GroupQueueKey queue, long firstRetained) {
        if (!state.queues().hasOffloaded(queue.topicId())) {
            return false;
        }
        long end = Math.min(firstRetained, state.history().endOffset(queue.topicId(), queue.queueId()));
        long offset = firstLeasedOffset(queue);
        while (offset < end) {
            if (awaitsDownload(queue, offset)) {
                return true;
            }
            long next = state.history()
                    .offloadedExtentAt(queue.topicId(), queue.queueId(), offset)
                    .map(HistoryExtent::endOffset)
                    .orElse(offset + 1);
            offset = state.consumerGroups().nextLeased(queue, Math.max(next, offset + 1));
        }
        return false;
    }

    private boolean awaitsDownload(GroupQueueKey queue, long offset) {
        try {
            if (state.history()
                    .offloadedExtentAt(queue.topicId(), queue.queueId(), offset)
                    .isPresent()) {
                var _ = state.queues().historyReader().read(queue.topicId(), queue.queueId(), offset, offset + 1, 0);
            }
            return false;
        } catch (CorruptEntryException e) {
            // A missing object must not prevent its own deletion.
            return e instanceof FileNotCachedException;
        }
    }
}
