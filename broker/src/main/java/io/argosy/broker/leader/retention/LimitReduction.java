package io.argosy.broker.leader.retention;

import static io.argosy.broker.leader.retention.StorageThresholds.THRESHOLDS;

import io.argosy.broker.state.history.Offloading;
import java.util.Map;
import java.util.Optional;

/**
 * What a lower storage limit would do to the retained messages (docs/adr/0114). A pure function of the policy.
 *
 * @param policy the policy with the lower limit
 */
record LimitReduction(SpacePolicy policy) {

    /** Describes the harm for an operator, without the names of topics; empty if the limit may apply at once. */
    Optional<String> harm() {
        if (SpaceShortage.of(policy, Map.of(), false, 0).cutsNeeded()) {
            return Optional.of("messages that are unread or still needed would be deleted");
        }
        long undeletableBytes = policy.backlogs().stream()
                .mapToLong(TopicBacklog::undeletableBytes)
                .sum();
        if (undeletableBytes > THRESHOLDS.undeletable() * policy.limits().limitBytes()) {
            return Optional.of(ByteSizes.format(undeletableBytes)
                    + " of messages must not be deleted, so sends to all topics could be rejected");
        }
        long compactedBytes = policy.backlogs().stream()
                .filter(backlog -> !Offloading.appliesTo(backlog.topic()))
                .mapToLong(TopicBacklog::undeletableBytes)
                .sum();
        if (compactedBytes > THRESHOLDS.undeletable() * policy.limits().localLimitBytes()) {
            return Optional.of(ByteSizes.format(compactedBytes)
                    + " of compacted topics must stay on the replicas, so sends to all topics could be rejected");
        }
        long pendingBytes =
                policy.backlogs().stream().mapToLong(TopicBacklog::pendingBytes).sum();
        long neededBytes =
                policy.backlogs().stream().mapToLong(TopicBacklog::neededBytes).sum();
        if (pendingBytes > 0
                && neededBytes + pendingBytes
                        > THRESHOLDS.reclaim() * policy.limits().limitBytes()) {
            return Optional.of(ByteSizes.format(pendingBytes)
                    + " of delayed and transactional messages would not fit once they are due");
        }
        return Optional.empty();
    }
}
