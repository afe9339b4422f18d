package io.argosy.archive;

import java.io.IOException;

/** A problem with the contents or the configuration of an archive. Unlike a store failure, it outlasts a retry. */
public class ArchiveException extends IOException {
    private static final long serialVersionUID = 1L;

    public ArchiveException(String message) {
        super(message);
    }

    ArchiveException(String message, ArchiveException cause) {
        super(message, cause);
    }
}
