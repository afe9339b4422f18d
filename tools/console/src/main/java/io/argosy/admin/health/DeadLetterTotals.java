package io.argosy.admin.health;

import java.util.List;
import java.util.OptionalLong;

/**
 * The dead-letter counts of a consumer group, summed over all broker groups. Dead-letter messages remain after their
 * consumer group is deleted.
 *
 * @param total the number of stored messages, including redriven ones
 * @param pendingRedriveCount the number of messages not yet redriven; empty if unknown
 * @param failedAfterRedriveCount how many of the waiting messages had been redriven before
 * @param failedAfterRedriveIsLowerBound whether {@code failedAfterRedriveCount} is only a lower bound
 */
public record DeadLetterTotals(
        String group,
        List<String> brokerGroups,
        long total,
        OptionalLong pendingRedriveCount,
        long failedAfterRedriveCount,
        boolean failedAfterRedriveIsLowerBound) {

    /** Returns the number of messages not yet redriven, or 0 if it is unknown. */
    public long pendingOrZero() {
        return pendingRedriveCount.orElse(0);
    }
}
