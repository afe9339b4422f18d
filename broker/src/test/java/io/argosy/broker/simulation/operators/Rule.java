package io.argosy.broker.simulation.operators;

import java.util.function.Supplier;

/** The guarantees that the simulation checks. */
enum Rule {
    /**
     * A missing acknowledged message lies within a loss that the command printed beforehand, was deleted by retention, or
     * was never uploaded before an unplanned promotion. Only retention causes gaps, so it covers their messages too.
     */
    NO_SILENT_LOSS,
    /** A correct procedure succeeds without any option that accepts a further loss. */
    CORRECT_PROCEDURE_SUCCEEDS,
    /** A primary acknowledges nothing after it has read the seal, and the sites of a planned hand-over never overlap. */
    ONE_PRIMARY,
    /** A promotion that fails has written no seal, or says that the primary is fenced. */
    NO_SILENT_FENCE,
    /** The store has every offloaded file that is live, or that a restorable entry needs, under a key of the key file. */
    NO_LOST_OBJECT;

    /** A failed check of a rule. */
    static final class Violation extends AssertionError {
        private static final long serialVersionUID = 1L;

        private Violation(Rule rule, String detail) {
            super(rule + ": " + detail);
        }
    }

    void require(boolean holds, Supplier<String> detail) {
        if (!holds) {
            throw new Violation(this, detail.get());
        }
    }
}
