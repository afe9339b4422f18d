package io.argosy.raft.storage;

import io.argosy.raft.Membership;
import io.argosy.raft.core.HardState;
import io.argosy.raft.core.IndexRange;
import io.argosy.raft.core.RestoredRaftState;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.UUID;

/**
 * A replica's data directory: its lock, identity, hard state and log. Opening it runs recovery, which distinguishes
 * torn writes from corruption (docs/internals/raft-rules.md, section 9).
 */
public interface ReplicaStore extends Closeable {

    /** Returns the UUID that was generated when the store was created (R36). */
    UUID storeUuid();

    /** Returns the group UUID, or empty until the store has joined a group. */
    Optional<UUID> groupUuid();

    /** Returns how often the group was forcibly recovered (docs/internals/raft-rules.md, section 12). */
    default long recoveryEpoch() {
        return 0;
    }

    HardState hardState();

    /** Saves the term and vote, which are durable on return (R1 to R4). */
    void saveHardState(HardState state) throws IOException;

    /**
     * Enables or disables unsynced log writes. Enabling stores the machine's boot ID, so that the next startup can tell
     * whether entries may be lost. Disabling fsyncs the log. Writer thread only; durable on return.
     */
    void allowUnsynced(boolean allowed) throws IOException;

    RaftLog log();

    /**
     * Returns the initial state for the Raft core.
     *
     * @param appliedIndex the index that is durable in the state machine, which proves that it was committed
     */
    RestoredRaftState restored(long appliedIndex) throws IOException;

    /** Returns the group's initial membership, as given to {@link #adopt}, even after entry 1 is trimmed. */
    Optional<Membership> initialMembership();

    /**
     * Joins this empty store to a group by durably writing the group UUID and entry 1 (the membership, in term 0).
     * Repeating the call with the same membership has no effect.
     *
     * @throws IllegalStateException if the store belongs to another group or contains entries
     */
    void adopt(String groupName, Membership membership) throws IOException;

    /** Like {@link #adopt(String, Membership)}, for a group that was forcibly recovered. */
    default void adopt(String groupName, Membership membership, long recoveryEpoch) throws IOException {
        if (recoveryEpoch != 0) {
            throw new IllegalStateException("this store knows no recovery epochs");
        }
        adopt(groupName, membership);
    }

    /**
     * Returns the downloaded snapshot whose installation was interrupted by the last shutdown, if any. The log is
     * already adjusted to it. The caller must first restore the state machine from {@link #snapshotDirectory()}, and
     * then call {@link #discardSnapshot()}.
     */
    Optional<SnapshotManifest> publishedSnapshot();

    /** Returns the directory that contains a downloaded snapshot until it is installed. */
    Path snapshotDirectory();

    /** Starts receiving a snapshot, deleting any earlier one. Only one can be in progress, on a single thread. */
    IncomingSnapshot receiveSnapshot(SnapshotManifest manifest) throws IOException;

    /**
     * Deletes the log and starts an empty log after the snapshot being installed. Writer thread only; durable on
     * return. Each startup repeats this until {@link #discardSnapshot()} is called.
     */
    void resetLog(SnapshotManifest snapshot) throws IOException;

    /**
     * Keeps the log during a snapshot installation, and records the snapshot's membership as the one in effect at the
     * snapshot's index. That membership applies even if the log has missing entries. Writer thread only; durable on
     * return. Each startup repeats this until {@link #discardSnapshot()} is called.
     */
    void keepLog(SnapshotManifest snapshot) throws IOException;

    /** Durably deletes the snapshot, after it was installed or found to be obsolete. */
    void discardSnapshot() throws IOException;

    /**
     * Starts a replacement segment for one of the {@link RaftLog#patchRanges()}, or for a range that ends just before
     * {@link RaftLog#firstIndex()}. Only one can be in progress, on a single thread.
     *
     * @param prevTerm the term of the entry before the range
     */
    ReplacementSegment beginPatch(IndexRange range, long prevTerm) throws IOException;

    /**
     * Moves a finished replacement segment into the log. Writer thread only; durable on return.
     *
     * @return false if the segment is unusable, because the log has changed or the segment does not match the adjacent
     *     entries
     */
    boolean insert(ReplacementSegment patch) throws IOException;

    /**
     * Rolls to a new segment if the active one is corrupt, because only a sealed segment can be replaced by a repaired
     * copy. Writer thread only.
     */
    void sealCorrupt() throws IOException;

    /** Starts verifying all stored segments. Only one check can be in progress, on a single thread. */
    LogVerifier beginCheck();

    /**
     * Verifies the metadata files (identity, term and vote, durable end of the log, and memberships), and rewrites
     * corrupt ones from memory. Writer thread only.
     *
     * @param indexes the {@link LogVerifier#badIndexes()}, which are also rewritten
     * @return the names of the rewritten files
     */
    List<String> repairMetadata(List<String> indexes) throws IOException;

    /** Returns the path at which the state machine writes a snapshot for peers, after deleting its contents. */
    Path checkpointDirectory() throws IOException;

    /** Builds the manifest for the snapshot in {@link #checkpointDirectory()}, which reads all its files. */
    OutgoingSnapshot offerSnapshot(long index) throws IOException;
}
