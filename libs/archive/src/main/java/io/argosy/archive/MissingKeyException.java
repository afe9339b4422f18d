package io.argosy.archive;

/** Reports an object that none of the configured encryption keys can read. */
public final class MissingKeyException extends ArchiveException {
    private static final long serialVersionUID = 1L;

    MissingKeyException(String message) {
        super(message);
    }
}
