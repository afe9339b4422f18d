package io.argosy.archive;

import java.io.IOException;

/**
 * A problem with the contents or the configuration of a backup. Unlike after an outage of the object store, retrying
 * does not help.
 */
public class ArchiveException extends IOException {
    private static final long serialVersionUID = 1L;

    public ArchiveException(String message) {
        super(message);
    }

    ArchiveException(String message, ArchiveException cause) {
        super(message, cause);
    }
}
