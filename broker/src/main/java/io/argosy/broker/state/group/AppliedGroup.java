package io.argosy.broker.state.group;

import io.argosy.broker.state.command.RetainedFilter;
import io.argosy.broker.state.group.ConsumerProgressStore.StoredGroup;
import io.argosy.broker.state.store.StateStore;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

/** A consumer group as applied on this replica. The lock of {@link ConsumerGroupTable} guards it. */
final class AppliedGroup {

    StoredGroup stored;
    /** The number of changes to this consumer group's progress since this process started. */
    long progressChangeCount;
    /** Whether this consumer group was created only by copying its settings from other brokers. Not persisted. */
    boolean createdBySettingsSync;

    final Map<Integer, Map<Integer, AppliedQueue>> queuesByTopicId = new TreeMap<>();

    /** The consumer group's message filters, which stay in effect while its consumers are offline, by topic id. */
    final Map<Integer, List<RetainedFilter>> filters = new TreeMap<>();
    /** The topics whose changed filters are not yet written to the store. */
    final Set<Integer> topicIdsWithDirtyFilters = new TreeSet<>();

    AppliedGroup(StoredGroup stored) {
        this.stored = stored;
    }

    Map<Integer, AppliedQueue> queuesOf(int topicId) {
        return queuesByTopicId.getOrDefault(topicId, Map.of());
    }

    void persistFilters(StateStore.Batch batch) {
        for (int topicId : topicIdsWithDirtyFilters) {
            List<RetainedFilter> kept = filters.getOrDefault(topicId, List.of());
            ConsumerProgressStore.putFilters(batch, stored.groupId(), topicId, kept);
            if (kept.isEmpty()) {
                filters.remove(topicId);
            }
        }
        topicIdsWithDirtyFilters.clear();
    }
}
