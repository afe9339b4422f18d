package io.argosy.archive;

/** The outcome of an attempt to append a journal record. */
public enum CommitResult {
    /** The change is in the journal, or was not needed. */
    COMMITTED,
    /**
     * The journal has records that the caller has not seen, possibly from its own earlier attempt. The caller must
     * check that the journal's last log entry matches its own log, and then continue after that entry.
     */
    CONFLICT,
    /** The timeline is sealed and accepts no more records. */
    SEALED,
    /** The change is outdated or incomplete, and repeating it will not help. */
    REJECTED
}
