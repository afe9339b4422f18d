package io.argosy.raft.node;

import io.argosy.raft.LogEntry;
import io.argosy.raft.StateMachine;
import io.argosy.raft.storage.OutgoingSnapshot;
import io.argosy.raft.storage.ReplicaStore;
import io.argosy.raft.transport.BulkTransferMessages;
import io.argosy.raft.transport.BulkTransferMessages.Reason;
import io.argosy.raft.transport.BulkTransferMessages.Rejected;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Serves snapshots of the state machine to peers. A snapshot is taken on request, and is kept for a while after its
 * last read. While it exists, the log entries that follow it are not trimmed, so that the peer can still get them. Runs
 * on the thread of the {@code BulkTransferWorker}.
 */
final class PeerSnapshotServer {

    private static final Logger log = LoggerFactory.getLogger(PeerSnapshotServer.class);

    /**
     * How long a snapshot is kept after a peer last read from it. The peer must resume log replication within this
     * time, because the entries after the snapshot may then be trimmed.
     */
    private static final long IDLE_TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(30);

    /** The maximum age of a snapshot that is reused for a new request. */
    private static final long REUSE_WINDOW_NANOS = TimeUnit.SECONDS.toNanos(60);

    private static final long NO_PINNED_INDEX = Long.MAX_VALUE;

    private final StateMachine stateMachine;
    private final ReplicaStore store;
    private Optional<OutgoingSnapshot> currentSnapshot = Optional.empty();
    private long id;
    private long createdNanos;
    private long lastReadNanos;
    private volatile long logTrimLimitIndex = NO_PINNED_INDEX;

    PeerSnapshotServer(StateMachine stateMachine, ReplicaStore store) {
        this.stateMachine = stateMachine;
        this.store = store;
    }

    /**
     * Returns the highest log index that may be trimmed without disrupting a peer that is downloading a snapshot. Such
     * a peer needs the entries that follow the snapshot. May be called from any thread.
     */
    long logTrimLimitIndex() {
        return logTrimLimitIndex;
    }

    /**
     * Offers a recent snapshot, or takes a new one.
     *
     * @param nanoClock read again after a snapshot was taken. Verifying a large state can take longer than a snapshot
     *     is kept, so its age counts from then
     */
    BulkTransferMessages.Response offerRecentOrNewSnapshot(LongSupplier nanoClock) {
        // The log is trimmed past a snapshot that all peers have passed. Such a snapshot is of no use to another peer.
        if (currentSnapshot.isEmpty()
                || nanoClock.getAsLong() - createdNanos > REUSE_WINDOW_NANOS
                || store.log().firstIndex() - 1 > logTrimLimitIndex) {
            releaseSnapshot();
            if (!store.log().corruptRanges().isEmpty()) {
                // A snapshot must contain the correct membership, and a corrupt entry may hide a membership change
                // (R25).
                return new Rejected(
                        Reason.LATER,
                        "the log of this replica is corrupt: a replica with an intact log must be the leader");
            }
            try {
                if (!takeSnapshot()) {
                    releaseSnapshot();
                    return new Rejected(Reason.LATER, "this replica has not applied any entry yet");
                }
            } catch (IOException e) {
                log.warn("cannot take a snapshot for a peer", e);
                releaseSnapshot();
                return new Rejected(Reason.LATER, "taking a snapshot failed: " + e.getMessage());
            }
            createdNanos = nanoClock.getAsLong();
        }
        lastReadNanos = nanoClock.getAsLong();
        return new BulkTransferMessages.OpenedSnapshot(
                id, currentSnapshot.orElseThrow().manifest().encode());
    }

    /**
     * Takes a snapshot of the state machine. Returns false if no entry has been applied yet, for example because this
     * replica's data directory was just replaced.
     */
    private boolean takeSnapshot() throws IOException {
        // Block log trimming before taking the snapshot, because the term of the snapshot's last entry must still be in
        // the log afterwards.
        logTrimLimitIndex = store.log().firstIndex();
        long index = stateMachine.snapshot(store.checkpointDirectory());
        if (index == 0) {
            store.checkpointDirectory(); // This call empties the directory, which deletes the snapshot files.
            return false;
        }
        OutgoingSnapshot taken = store.prepareOutgoingSnapshot(index);
        currentSnapshot = Optional.of(taken);
        id++;
        logTrimLimitIndex = index;
        int files = taken.manifest().files().size();
        long bytes = taken.manifest().sizeBytes();
        log.info("took a snapshot for a peer index={} files={} bytes={}", index, files, bytes);
        return true;
    }

    BulkTransferMessages.Response read(BulkTransferMessages.ReadSnapshot request, long nowNanos) {
        if (currentSnapshot.isEmpty() || request.snapshotId() != id) {
            return new Rejected(Reason.GONE, "snapshot " + request.snapshotId() + " no longer exists on this replica");
        }
        lastReadNanos = nowNanos;
        try {
            ByteBuffer bytes = currentSnapshot.get().read(request.fileIndex(), request.offset(), request.bytes());
            return new BulkTransferMessages.SnapshotChunk(bytes, LogEntry.crcOf(bytes));
        } catch (IllegalArgumentException e) {
            return new Rejected(Reason.GONE, String.valueOf(e.getMessage()));
        } catch (IOException e) {
            log.warn("cannot read a part of a snapshot request={}", request, e);
            return new Rejected(Reason.LATER, String.valueOf(e.getMessage()));
        }
    }

    /**
     * Deletes the snapshot if no peer has read from it for a while. Returns the nanoseconds until this method should be
     * called again.
     */
    long step(long nowNanos) {
        if (currentSnapshot.isPresent() && nowNanos - lastReadNanos > IDLE_TIMEOUT_NANOS) {
            releaseSnapshot();
        }
        return currentSnapshot.isPresent()
                ? Math.max(1, lastReadNanos + IDLE_TIMEOUT_NANOS - nowNanos + 1)
                : Long.MAX_VALUE;
    }

    void releaseSnapshot() {
        logTrimLimitIndex = NO_PINNED_INDEX;
        if (currentSnapshot.isPresent()) {
            try {
                currentSnapshot.get().close();
            } catch (IOException e) {
                // Only log the failure, because the next startup deletes leftover snapshot files.
                log.warn("cannot delete a snapshot", e);
            }
            currentSnapshot = Optional.empty();
        }
    }
}
