package io.argosy.broker.simulation.checker;

import java.util.ArrayList;
import java.util.List;
import java.util.function.BooleanSupplier;

/**
 * Messages that were delivered before an earlier one of their message group. That is allowed only if the earlier one
 * was being deleted, which consumers may observe shortly before the checker does.
 */
final class OrderViolations {

    /** Deletions are polled every 100 ms, at a leader that may apply them later than another replica. */
    private static final long DELETION_DETECTION_TIMEOUT_MILLIS = 1_000;

    private record Reordering(
            long deadlineMillis, BooleanSupplier isOvertakenMessageDeleted, RuleViolation violation) {}

    private final List<Reordering> unresolvedReorderings = new ArrayList<>();

    /** @param deleted whether the earlier message is deleted by now, or was dead-lettered ahead of its deletion */
    void addSuspectedReordering(long now, BooleanSupplier deleted, RuleViolation broken) {
        unresolvedReorderings.add(new Reordering(now + DELETION_DETECTION_TIMEOUT_MILLIS, deleted, broken));
    }

    /** Throws as soon as it is clear that an earlier message stays. */
    void throwIfReorderingConfirmed(long now) {
        unresolvedReorderings.removeIf(reordering -> reordering.isOvertakenMessageDeleted.getAsBoolean());
        for (Reordering reordering : unresolvedReorderings) {
            if (now > reordering.deadlineMillis) {
                throw reordering.violation;
            }
        }
    }
}
