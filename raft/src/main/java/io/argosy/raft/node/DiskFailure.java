package io.argosy.raft.node;

import java.io.IOException;

/** An unrecoverable disk error, which stops the replica (R30). */
final class DiskFailure extends RuntimeException {
    private static final long serialVersionUID = 1L;

    DiskFailure(String message, IOException cause) {
        super(message, cause);
    }
}
