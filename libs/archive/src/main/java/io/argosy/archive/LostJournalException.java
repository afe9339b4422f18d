package io.argosy.archive;

/**
 * Thrown when the store no longer has the journal record that a writer wants to continue. The store was emptied or
 * rolled back, or its directory is no longer mounted.
 */
public final class LostJournalException extends ArchiveException {
    private static final long serialVersionUID = 1L;

    LostJournalException(String key) {
        super("The backup store has lost the newest journal record " + key + ".");
    }
}
