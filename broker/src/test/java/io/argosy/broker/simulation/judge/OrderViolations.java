package io.argosy.broker.simulation.judge;

import java.util.ArrayList;
import java.util.List;
import java.util.function.BooleanSupplier;

/**
 * Messages that were handed out before an earlier one of their message group. That is right only if the earlier one was
 * just being deleted: consumers may see it a moment before the judge hears of it.
 */
final class OrderViolations {

    /**
     * The judge looks every 100 ms where queues begin, at a leader that may apply the deletion later than another
     * replica.
     */
    private static final long DELETED_BY_MILLIS = 1_000;

    private record Reordering(long untilMillis, BooleanSupplier deleted, RuleViolation violation) {}

    private final List<Reordering> unresolvedReorderings = new ArrayList<>();

    /** @param deleted whether the earlier message is gone by now, or became a dead letter because it was about to go */
    void add(long now, BooleanSupplier deleted, RuleViolation broken) {
        unresolvedReorderings.add(new Reordering(now + DELETED_BY_MILLIS, deleted, broken));
    }

    /** Throws as soon as it is clear that an earlier message stays. */
    void check(long now) {
        unresolvedReorderings.removeIf(reordering -> reordering.deleted.getAsBoolean());
        for (Reordering reordering : unresolvedReorderings) {
            if (now > reordering.untilMillis) {
                throw reordering.violation;
            }
        }
    }
}
