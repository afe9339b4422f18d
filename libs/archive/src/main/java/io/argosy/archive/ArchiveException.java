package io.argosy.archive;

import java.io.IOException;

/** A problem with a backup's contents or configuration. Unlike after an outage, retrying does not help. */
public class ArchiveException extends IOException {
    private static final long serialVersionUID = 1L;

    public ArchiveException(String message) {
        super(message);
    }

    ArchiveException(String message, ArchiveException cause) {
        super(message, cause);
    }
}
