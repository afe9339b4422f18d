package io.argosy.raft.storage;

import java.io.IOException;

/**
 * Thrown when the file system or the quota is full. The log is unchanged, and the call may be retried once there is
 * space (R35). Any other IOException from a write is fatal.
 */
public final class DiskFullException extends IOException {
    private static final long serialVersionUID = 1L;

    public DiskFullException(String message) {
        super(message);
    }

    public DiskFullException(String message, IOException cause) {
        super(message, cause);
    }
}
