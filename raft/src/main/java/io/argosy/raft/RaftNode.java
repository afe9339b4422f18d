package io.argosy.raft;

import io.argosy.wire.error.ErrorReason;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/** A running replica of a Raft group. Methods may be called from any thread and do not block on the disk or peers. */
public interface RaftNode extends AutoCloseable {

    /**
     * Proposes one entry for the log. The listener is called exactly once. For a committed entry, it is called on the
     * applier thread after {@link StateMachine#apply} has applied the entry. For a rejected entry, it is called on any
     * thread, possibly before this method returns.
     *
     * <p>Callers must not hold a lock that any listener takes, because the calling thread may run the replica's event
     * loop and thereby call listeners.
     *
     * @param payload at most {@link LogEntry#PAYLOAD_BYTES_MAX} bytes, which must not change afterwards
     * @param payloadCrc the {@link LogEntry#crcOf(ByteBuffer)} of the payload
     */
    void propose(ByteBuffer payload, int payloadCrc, Consumer<ProposeResult> listener);

    /**
     * Confirms leadership with a heartbeat round that starts after this call, then waits until the read index is
     * applied locally (ReadIndex, Raft dissertation, 6.4; R44).
     *
     * @return a future of the applied index, which fails with {@link NotLeaderException}
     */
    CompletableFuture<Long> readIndex();

    RaftStatus status();

    /**
     * Returns the followers that can serve reads of their applied state: complete voters that are neither drained nor several
     * seconds behind. A follower reports at most itself.
     */
    default List<ReplicaId> readableFollowers() {
        return List.of();
    }

    /** Returns whether the applied state can lack entries that were committed several seconds ago. */
    default boolean isStale() {
        return false;
    }

    /**
     * Reports that a client reads from a follower. For some minutes, a leader then announces each commit within a tick, and a
     * follower applies it at once and writes through the page cache.
     */
    default void recordFollowerRead() {}

    /**
     * Creates a new Raft group from the configured peers, whose data directories must all be empty, or resumes an
     * interrupted attempt to do so. The first log entry records the group UUID, and each replica's ID and data
     * directory UUID.
     *
     * @return a future of the group UUID that completes once every peer has durably joined. It fails with a
     *     {@link BootstrapException} that names the failing peer and its response
     */
    CompletableFuture<UUID> bootstrap();

    /**
     * Starts verifying the checksums of all of this replica's files now, without waiting for the next periodic
     * verification. Corrupt data is repaired from peers.
     *
     * @param bytesPerSecond the read rate, or 0 for the configured rate
     */
    void scrub(long bytesPerSecond);

    ScrubStatus scrubStatus();

    /** Returns the administrative operations: membership changes and leadership transfer. */
    AdminOperations operations();

    /** Returns the reader of committed entries, for delivery, replay and tools. */
    LogReader log();

    /**
     * Reads a part of one of a peer's {@link SharedFiles}. A length of 0 only tests whether the peer has the file.
     *
     * @param length at most 1 MiB
     * @return a future that is empty if the peer has no intact copy, and fails if the peer cannot be reached
     */
    CompletableFuture<Optional<ByteBuffer>> readPeerFile(ReplicaId peer, String name, long position, int length);

    /** Allows the log to delete entries up to and including the index. Only whole segments are deleted. */
    void trim(long upToIndex);

    /** Starts a new segment soon, so that a trim can delete the current one. Does nothing if that is empty or the disk is full. */
    void rollSegment();

    /**
     * Tells Raft whether the application is rejecting new commands for lack of space. Raft treats that like a full
     * disk, and transfers leadership to a replica with free space if there is one (R35).
     */
    void setRejectsWrites(boolean rejects);

    /**
     * Stops the replica and all its threads. A leader first transfers leadership to an eligible replica, or otherwise
     * steps down. All acknowledged entries are durable.
     */
    @Override
    void close();

    /** Administrative operations, which only the leader performs. {@link RaftAdminRejection} describes a rejection. */
    interface AdminOperations {

        /**
         * Adds a new replica as a learner. The server at the address must have an empty data directory, which is first
         * assigned to this group. Safe to retry.
         *
         * @param peerAddress the host:port; an address for this ID in the local configuration takes precedence (D5)
         * @param services see {@link RaftMember#applicationMetadata()}
         */
        CompletableFuture<RaftAdminResult> addLearner(ReplicaId id, String peerAddress, String services);

        CompletableFuture<RaftAdminResult> promote(ReplicaId id);

        /** Removes a member. A leader may remove itself, and transfers leadership once the removal is committed. */
        CompletableFuture<RaftAdminResult> remove(ReplicaId id);

        /** Validates a {@link #remove} without changing anything (dry run). */
        CompletableFuture<RaftAdminResult> checkRemoval(ReplicaId id);

        CompletableFuture<RaftAdminResult> setPriority(ReplicaId id, int priority);

        /** Changes the flush mode of all replicas (D3). */
        CompletableFuture<RaftAdminResult> changeFlushMode(RaftConfig.FlushMode flush);

        /**
         * Transfers leadership to another voter.
         *
         * @param to the target, or empty to select the best voter
         */
        CompletableFuture<RaftAdminResult> transferLeadership(Optional<ReplicaId> to);

        /**
         * Makes the leader step down and campaign in a term above this one. Does nothing on another replica, or if the
         * term has been reached. {@link RaftNode#status} shows the result.
         */
        void skipToTerm(long term);
    }

    /** Reads log entries from the in-memory cache of the newest entries, or from the disk if they are not cached. */
    interface LogReader {

        long firstIndex();

        /**
         * Returns this replica's segments, oldest first. The last one takes new entries, and no trim deletes it. Other
         * replicas can have other boundaries. May be called from any thread and does no disk I/O.
         */
        List<SegmentSummary> segments();

        /**
         * Returns the term of a committed entry, or 0 for index 0. A replica's reader also knows the term of the entry
         * just before {@link #firstIndex}. May block on disk I/O.
         *
         * @throws TrimmedException if the term is no longer known
         */
        default long termAt(long index) {
            return index == 0 ? 0 : readBlocking(index, 1).get(0).term();
        }

        /**
         * Returns the entry if it is in the in-memory cache of the newest entries. May be called from any thread and
         * does no disk I/O.
         */
        Optional<LogEntry> cachedEntry(long index);

        /**
         * Reads consecutive entries on a background thread pool: at least one entry, and otherwise up to
         * {@code bytesMax} bytes. Entries read from the disk share a buffer that may be much larger than they are, so
         * use {@link LogEntry#withUnsharedPayload} to keep one.
         *
         * @return a future that fails with {@link CorruptEntryException} if the first entry is corrupt on this disk,
         *     and with {@link TrimmedException} if it was trimmed
         */
        CompletableFuture<List<LogEntry>> read(long fromIndex, int bytesMax);

        /** Like {@link #read}, but blocks the calling thread on disk I/O. Only for startup, the applier and tools. */
        List<LogEntry> readBlocking(long fromIndex, int bytesMax);

        /**
         * Reads non-contiguous entries directly from the disk with a few large reads, blocking the calling thread.
         * Intended for callers that stream old entries on their own threads.
         *
         * @param indexes ascending log indexes, of which the elements in [from, to) are read
         * @param room the buffer to read into. The returned payloads are views of it and are valid until it is reused.
         *     Afterwards, its position is after the bytes that were used
         * @return as many of the first requested entries as fit into the buffer, and at least one; an entry larger than
         *     the buffer gets its own
         * @throws CorruptEntryException if the first entry is corrupt on this disk
         * @throws TrimmedException if the first entry was trimmed
         */
        default List<LogEntry> readBlocking(long[] indexes, int from, int to, ByteBuffer room) {
            return readBlocking(indexes[from], 1).subList(0, 1);
        }

        /**
         * Verifies an entry's payload in its file, so that it can be sent without a copy. Blocks the calling thread. Once
         * the result is opened, the segment's file is never reused.
         *
         * @param scratch a buffer of at least 4 KiB, which is overwritten
         * @return empty if the caller must read the entry instead: it is not in the page cache, it is not in a real file,
         *     or it is unreadable, in which case the read reports why
         */
        default Optional<VerifiedBytes> verifyPayload(long index, ByteBuffer scratch) {
            return Optional.empty();
        }
    }

    /** This replica is not the leader, or could not confirm its leadership. */
    final class NotLeaderException extends RuntimeException {
        private static final long serialVersionUID = 1L;

        public NotLeaderException(String message) {
            super(message, null, false, false);
        }
    }

    /**
     * Thrown when a new Raft group cannot be created, because a configured peer is unreachable or its data directory is
     * not empty.
     */
    final class BootstrapException extends RuntimeException {
        private static final long serialVersionUID = 1L;

        public final ErrorReason reason;

        public BootstrapException(String message) {
            this(ErrorReason.OTHER, message);
        }

        public BootstrapException(ErrorReason reason, String message) {
            super(message, null, false, false);
            this.reason = reason;
        }
    }

    /** This replica cannot read the entry, for example because it fails its checksum. Another copy may be intact. */
    class CorruptEntryException extends RuntimeException {
        private static final long serialVersionUID = 1L;

        public CorruptEntryException(String message) {
            super(message);
        }
    }

    /** The entry cannot be read yet: it is not committed locally, or a snapshot is replacing the log. */
    final class NotCommittedException extends IllegalArgumentException {
        private static final long serialVersionUID = 1L;

        public NotCommittedException(String message) {
            super(message);
        }
    }

    /** The entry was trimmed: its index is below the first index of the log. */
    final class TrimmedException extends RuntimeException {
        private static final long serialVersionUID = 1L;

        public TrimmedException(String message) {
            super(message);
        }
    }
}
