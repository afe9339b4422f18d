package io.argosy.archive;

/** The outcome of an attempt to append a journal record. */
public enum CommitResult {
    /** The change is in the journal, or was not needed. */
    COMMITTED,
    /**
     * The backup's journal has new records that the caller has not seen, possibly from its own earlier attempt. The
     * caller must check that the last backed-up log entry matches its local log, and then continue after that entry.
     */
    CONFLICT,
    /** The backup timeline (log history) was closed to writes, so its journal accepts no more records. */
    SEALED,
    /** The change is outdated or incomplete, and repeating it will not help. */
    REJECTED
}
