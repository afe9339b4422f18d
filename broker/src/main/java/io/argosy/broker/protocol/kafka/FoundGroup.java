package io.argosy.broker.protocol.kafka;

import io.argosy.broker.api.ShareGroupApi.ShareGroup;
import io.argosy.broker.state.group.GroupGeneration;
import java.util.Optional;

/**
 * An existing consumer group, as Kafka's admin requests see it.
 *
 * @param generation the members that commit offsets
 * @param shareGroup present if share consumers use it, or were the last to use it
 */
record FoundGroup(GroupGeneration generation, Optional<ShareGroup> shareGroup) {

    boolean hasShareMembers() {
        return shareGroup.isPresent() && !shareGroup.get().members().isEmpty();
    }

    boolean hasMembers() {
        return !generation.members().isEmpty() || hasShareMembers();
    }
}
