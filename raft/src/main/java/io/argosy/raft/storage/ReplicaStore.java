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
 * A replica's data directory: its lock, identity, current term and vote, and log. Opening it runs recovery, which
 * distinguishes torn writes from corruption (docs/internals/raft-rules.md, section 9).
 */
public interface ReplicaStore extends Closeable {

    /**
     * Returns the UUID that identifies this data directory. It is generated when the directory is initialized, so a
     * wiped disk gets a new one (R36).
     */
    UUID storeUuid();

    /** Returns the UUID of the Raft group, or empty until this replica has joined one. */
    Optional<UUID> groupUuid();

    /**
     * Returns how many times the Raft group was forcibly recovered after losing its majority
     * (docs/internals/raft-rules.md, section 12).
     */
    default long recoveryEpoch() {
        return 0;
    }

    HardState hardState();

    /** Saves the term and vote, which are durable on return (R1 to R4). */
    void saveHardState(HardState state) throws IOException;

    /**
     * Sets whether log entries may be acknowledged before they are fsynced. Enabling this stores the machine's boot ID,
     * so that the next startup can detect a reboot, which may have lost such entries. Disabling it fsyncs the log. Must
     * be called on the log writer thread; the change is durable on return.
     */
    void allowUnsyncedAcks(boolean allowed) throws IOException;

    RaftLog log();

    /**
     * Returns the stored term, vote, memberships and log range, from which the Raft algorithm starts.
     *
     * @param appliedIndex the last index that the state machine has durably applied, which is therefore known to be
     *     committed
     */
    RestoredRaftState restoredState(long appliedIndex) throws IOException;

    /** Returns the Raft group's initial membership, as given to {@link #joinGroup}, even after log entry 1 is trimmed. */
    Optional<Membership> initialMembership();

    /**
     * Makes this empty store a part of a Raft group. Durably writes the Raft group's UUID, and its initial membership
     * as log entry 1 in term 0. Repeating the call with the same membership has no effect.
     *
     * @throws IllegalStateException if the store belongs to another Raft group or contains entries
     */
    void joinGroup(String groupName, Membership membership) throws IOException;

    /**
     * Makes this empty store a part of a Raft group, like {@link #joinGroup(String, Membership)}. Also stores the recovery
     * epoch, which counts how often that Raft group was forcibly recovered after losing its majority.
     */
    default void joinGroup(String groupName, Membership membership, long recoveryEpoch) throws IOException {
        if (recoveryEpoch != 0) {
            throw new IllegalStateException("this store knows no recovery epochs");
        }
        joinGroup(groupName, membership);
    }

    /**
     * Returns the downloaded snapshot whose installation was interrupted by the last shutdown, if any. Opening the
     * store has already adjusted the log to that snapshot. To finish the installation, the caller must restore the
     * state machine from {@link #snapshotDirectory()}, and then call {@link #discardSnapshot()}.
     */
    Optional<SnapshotManifest> publishedSnapshot();

    /** Returns the directory that contains a downloaded snapshot until it is installed. */
    Path snapshotDirectory();

    /** Starts receiving a snapshot, deleting any earlier one. Only one can be in progress, on a single thread. */
    IncomingSnapshot receiveSnapshot(SnapshotManifest manifest) throws IOException;

    /**
     * Deletes the log, and starts an empty log that continues after the snapshot being installed. Must be called on the
     * log writer thread; the change is durable on return. If the process stops before {@link #discardSnapshot()} is
     * called, the next startup repeats this step.
     */
    void resetLog(SnapshotManifest snapshot) throws IOException;

    /**
     * Prepares the log for a snapshot installation that keeps the log. It records the snapshot's membership, because
     * the log entry with that membership may be missing. Must be called on the log writer thread; the change is durable
     * on return. If the process stops before {@link #discardSnapshot()} is called, the next startup repeats this step.
     */
    void recordSnapshotKeepingLog(SnapshotManifest snapshot) throws IOException;

    /** Durably deletes the snapshot, after it was installed or found to be obsolete. */
    void discardSnapshot() throws IOException;

    /**
     * Starts building a segment file from fetched entries. The range is either a segment to repair, from
     * {@link RaftLog#rangesToRepair()}, or older entries that end just before {@link RaftLog#firstIndex()}. Only one such
     * segment can be built at a time, on a single thread.
     *
     * @param prevTerm the term of the entry before the range
     */
    ReplacementSegment beginReplacementSegment(IndexRange range, long prevTerm) throws IOException;

    /**
     * Moves a finished replacement segment into the log. Writer thread only; durable on return.
     *
     * @return false if the segment is unusable, because the log has changed or the segment does not match the adjacent
     *     entries
     */
    boolean insertSegment(ReplacementSegment patch) throws IOException;

    /**
     * Rolls to a new segment if the active one is corrupt, because only a sealed segment can be replaced by a repaired
     * copy. Writer thread only.
     */
    void rollIfCorrupt() throws IOException;

    /**
     * Starts verifying the checksums of all log segments. Only one verification can be in progress, on a single thread.
     */
    LogVerifier newLogVerifier();

    /**
     * Verifies the metadata files (identity, term and vote, durable end of the log, and memberships), and rewrites
     * corrupt ones from memory. Writer thread only.
     *
     * @param indexes the {@link LogVerifier#corruptIndexFiles()}, which are also rewritten
     * @return the names of the rewritten files
     */
    List<String> repairMetadata(List<String> indexes) throws IOException;

    /**
     * Deletes any previous snapshot for peers, and returns the path of the directory into which the state machine
     * should write a new one.
     */
    Path checkpointDirectory() throws IOException;

    /**
     * Prepares the snapshot in {@link #checkpointDirectory()} for download by peers. Reads all its files to compute
     * their checksums.
     */
    OutgoingSnapshot prepareOutgoingSnapshot(long index) throws IOException;
}
