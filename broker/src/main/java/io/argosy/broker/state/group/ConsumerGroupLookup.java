package io.argosy.broker.state.group;

import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Finds consumer groups and their queues in the collections of {@link ConsumerGroupTable}. The caller must hold the lock of that table.
 *
 * @param groups by name
 * @param softDeletedGroups by ID
 */
record ConsumerGroupLookup(Map<String, AppliedGroup> groups, Map<Integer, AppliedGroup> softDeletedGroups) {

    /** Returns all consumer groups, including the deleted ones that can be restored. */
    Stream<AppliedGroup> stored() {
        return Stream.concat(groups.values().stream(), softDeletedGroups.values().stream());
    }

    /** Returns the queues by ID; empty if the consumer group does not exist. */
    Map<Integer, AppliedQueue> queuesOf(String name, int topicId) {
        AppliedGroup group = groups.get(name);
        return group == null ? Map.of() : group.queuesOf(topicId);
    }

    Optional<AppliedQueue> findQueue(GroupQueueKey key) {
        return Optional.ofNullable(queuesOf(key.group(), key.topicId()).get(key.queueId()));
    }
}
