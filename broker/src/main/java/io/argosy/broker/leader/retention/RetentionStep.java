package io.argosy.broker.leader.retention;

/** The steps of one round of retention, in their order. Each runs at most once per round, so that none can starve a later one. */
public enum RetentionStep {
    IDLE,
    SET_LIMIT,
    EXPIRE,
    CUT,
    DROP_FILES,
    REMOVE_FINISHED,
    MOVE,
    RELEASE_SAVED_MESSAGES,
    TRIM,
    REWRITE,
    CONVERT,
    COMPACT
}
