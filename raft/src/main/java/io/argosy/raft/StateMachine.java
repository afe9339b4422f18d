package io.argosy.raft;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/**
 * The state machine that a Raft group replicates. It must be deterministic and read only the entry and its own state,
 * so that all replicas reach the same state, also after a restart (R59). Unless stated otherwise, methods run on the
 * applier thread, in log order.
 */
public interface StateMachine {

    /** Returns the index up to which the state is durable. At startup, the node replays all later entries. */
    long durableAppliedIndex();

    /**
     * Applies a batch of consecutive committed entries that starts right after the last applied entry. When this method
     * returns, the result of each command must be decided, and the new state must be visible to readers.
     *
     * @throws NoSpaceException if the state cannot be written now; the same batch is retried before any other
     * @throws RuntimeException on any other failure, which stops the replica (R42)
     */
    void apply(List<LogEntry> entries);

    /**
     * Returns false while the disk that stores the state machine's data is full. The replica then accepts no new
     * entries, and transfers leadership if it can (R35). May be called from any thread.
     */
    default boolean hasFreeDiskSpace() {
        return true;
    }

    /**
     * Returns whether a trim of the log can depend on this command. Such a command is accepted even when
     * the log has reached {@link RaftConfig.StorageConfig#maxBytes}, because the log could otherwise never shrink. The
     * disk must still have space for it. May be called from any thread.
     */
    default boolean isCommandRequiredForLogTrim(ByteBuffer payload) {
        return false;
    }

    /**
     * Writes a snapshot of the state into a new directory. Runs on a separate thread while entries continue to be
     * applied. The files must be directly in the directory and must not change afterwards.
     *
     * @return the applied index of the snapshot
     */
    long snapshot(Path directory) throws IOException;

    /**
     * Durably replaces the state with a snapshot that {@link #snapshot} wrote on any replica. Must not modify the
     * snapshot's files, because the call is repeated after a crash. Runs before the node starts, or on the applier
     * thread between two batches of entries.
     *
     * @throws IOException if the snapshot cannot be restored, which stops the replica
     */
    void restore(Path directory) throws IOException;

    /**
     * Returns the lowest log index whose entry the state machine still needs to read. A replica whose log starts after
     * that index fetches the missing entries from its peers (D2). By default, no entry before a snapshot is needed. May
     * be called from any thread.
     */
    default long firstNeededIndex() {
        return Long.MAX_VALUE;
    }

    /** Returns the files that the state refers to. The result must not change. May be called from any thread. */
    default SharedFiles sharedFiles() {
        return SharedFiles.NONE;
    }

    /** Returns the approximate size of the durable state's files. May be called from any thread. */
    default long sizeOnDiskBytes() {
        return 0;
    }

    /**
     * Verifies the checksums of the next file of the durable state, in file name order. Runs on a separate thread.
     *
     * @param name the name of the previously verified file, or empty to start with the first file
     * @return the result, or empty if there are no more files
     */
    default Optional<CheckedFile> verifyNextStateFile(String name) {
        return Optional.empty();
    }

    /**
     * The result of verifying one file.
     *
     * @param problem a description of the corruption and how to fix it, or empty if the file is intact
     */
    record CheckedFile(String name, long sizeBytes, Optional<String> problem) {}

    /**
     * Called when this replica gains or loses leadership. Runs on whichever thread is executing the Raft event loop,
     * and must not block.
     */
    default void onRoleChanged(RoleChange change) {}

    /**
     * Thrown when entries cannot be applied because the state machine's disk is full. No data is lost, and the same
     * call succeeds once there is free space.
     */
    final class NoSpaceException extends RuntimeException {
        private static final long serialVersionUID = 1L;

        public NoSpaceException(String message) {
            super(message);
        }
    }
}
