package io.argosy.raft.storage;

import java.io.IOException;

/**
 * Thrown when a replica's data directory is too damaged to be opened safely. For example, its identity or its term and
 * vote are unreadable (R3), or required files are missing. The replica must not start. An operator must restore the
 * directory or replace the replica.
 */
public final class CorruptStoreException extends IOException {
    private static final long serialVersionUID = 1L;

    public CorruptStoreException(String message) {
        super(message);
    }
}
