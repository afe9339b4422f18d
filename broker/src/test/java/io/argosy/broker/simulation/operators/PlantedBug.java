package io.argosy.broker.simulation.operators;

/** A defect that the simulation injects around the production code, to show that the rules detect it. */
enum PlantedBug {
    NONE,
    /** Nothing ties a promotion to the hand-over: the expected mark does not reach the replica. */
    MARK_IS_IGNORED,
    /** A cancel or a reset lifts the fence even if its write to the store fails. */
    FENCE_LIFTS_WITHOUT_A_WRITE,
    /** The replica that receives a promotion dates it by its own clock: the other replicas seem to agree with it. */
    LOCAL_CLOCK_DATES_PROMOTION,
    /** A job commits its offloaded files without waiting for their upload. */
    COMMIT_BEFORE_UPLOAD,
    RESTORE_ENDS_A_SECOND_EARLY,
    RESTORE_ENDS_A_MILLISECOND_EARLY,
    RESTORE_ENDS_A_SECOND_LATE;

    long restoreTimeErrorMillis() {
        return switch (this) {
            case RESTORE_ENDS_A_SECOND_EARLY -> -1000;
            case RESTORE_ENDS_A_MILLISECOND_EARLY -> -1;
            case RESTORE_ENDS_A_SECOND_LATE -> 1000;
            default -> 0;
        };
    }
}
