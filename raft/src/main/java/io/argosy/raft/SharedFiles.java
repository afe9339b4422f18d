package io.argosy.raft;

import java.nio.ByteBuffer;
import java.util.List;
import java.util.Optional;

/**
 * Immutable files that the state refers to by name, and that snapshots do not contain. The application downloads them with
 * {@link RaftNode#readPeerFile}. Methods may be called from any thread.
 */
public interface SharedFiles {

    SharedFiles NONE = new SharedFiles() {};

    /** Returns whether this replica has an intact copy of every file that it needs. If not, it is backfilling (D2). */
    default boolean isComplete() {
        return true;
    }

    /** Returns the size of the local files, which counts against {@link RaftConfig.StorageConfig#maxBytes}. */
    default long sizeBytes() {
        return 0;
    }

    /** Returns the names of the files that were found corrupt and are not repaired yet. */
    default List<String> corruptFiles() {
        return List.of();
    }

    /** Reads a part of a file for a peer; empty unless the file is durable and not known to be corrupt. May block. */
    default Optional<ByteBuffer> readForPeer(String name, long position, int length) {
        return Optional.empty();
    }

    /** Verifies the file whose name sorts next, and reports corruption through {@link #corruptFiles}. May block. */
    default Optional<StateMachine.CheckedFile> verifyNextFile(String previousName) {
        return Optional.empty();
    }
}
