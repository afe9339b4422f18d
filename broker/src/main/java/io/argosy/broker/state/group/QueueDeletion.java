package io.argosy.broker.state.group;

import io.argosy.broker.state.history.DeleteBefore;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** The part of a {@link DeleteBefore} command that concerns one queue. */
record QueueDeletion(int queueId, long endOffset, List<DeleteBefore.Gap> gaps) {

    static List<QueueDeletion> of(int topicId, Map<Integer, Long> offsetsByQueue, DeleteBefore command) {
        Map<Integer, QueueDeletion> deletions = new TreeMap<>();
        offsetsByQueue.forEach(
                (queueId, end) -> deletions.put(queueId, new QueueDeletion(queueId, end, new ArrayList<>())));
        for (DeleteBefore.Gap gap : command.gaps()) {
            QueueDeletion deletion = gap.topicId() == topicId ? deletions.get(gap.queueId()) : null;
            if (deletion != null) {
                deletion.gaps.add(gap);
            }
        }
        return List.copyOf(deletions.values());
    }

    /** Counts the deleted messages from the offset on that the consumer group has not read. */
    long countUnread(QueueProgress progress, long fromOffset) {
        long count = progress.countUnread(fromOffset, endOffset);
        for (int i = 0; count > 0 && i < gaps.size(); i++) {
            DeleteBefore.Gap gap = gaps.get(i);
            count -= progress.countUnread(Math.max(fromOffset, gap.from()), Math.min(endOffset, gap.to()));
        }
        return count;
    }
}
