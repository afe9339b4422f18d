package io.argosy.archive;

/** The outcome of an attempt to append a journal record. */
public enum CommitResult {
    /** The change is in the journal, or was not needed. */
    COMMITTED,
    /**
     * The journal has records that the caller has not seen, possibly from its own earlier attempt. The caller must
     * check that the last entry of the new head matches its log, and continue from there.
     */
    CONFLICT,
    /** The timeline is sealed and accepts no more records. */
    SEALED,
    /** The change is outdated or incomplete, and repeating it will not help. */
    REJECTED
}
