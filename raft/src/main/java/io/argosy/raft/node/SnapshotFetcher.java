package io.argosy.raft.node;

import io.argosy.raft.RaftStatus.CatchUpProgress;
import io.argosy.raft.ReplicaId;
import io.argosy.raft.storage.DiskFullException;
import io.argosy.raft.storage.IncomingSnapshot;
import io.argosy.raft.storage.IncomingSnapshot.FileChunk;
import io.argosy.raft.storage.ReplicaStore;
import io.argosy.raft.storage.SnapshotManifest;
import io.argosy.raft.transport.BulkTransferMessages;
import java.io.IOException;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Downloads a snapshot from the leader in chunks, retrying any chunk that is lost or fails its checksum. The complete
 * snapshot is read back and verified against its manifest (the list of its files and checksums). {@code RaftCore} then
 * decides whether to install it. Runs on the thread of the {@code BulkTransferWorker}.
 */
final class SnapshotFetcher {

    private static final Logger log = LoggerFactory.getLogger(SnapshotFetcher.class);

    private static final long RETRY_NANOS = TimeUnit.MILLISECONDS.toNanos(200);

    /** The time without progress after which the download is aborted. The leader then offers the snapshot again. */
    private static final long TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(15);

    private final ReplicaStore store;
    private final BulkFetchClient fetchClient;
    private final ByteRateLimiter rateLimiter;
    private final Consumer<SnapshotManifest> onComplete;

    private Phase phase = Phase.IDLE;
    private Optional<ReplicaId> source = Optional.empty();
    private Optional<IncomingSnapshot> incoming = Optional.empty();
    private long snapshotId;
    private boolean awaitingResponse;
    private long latestRequestId;
    private long nextStepNanos;
    private long lastProgressNanos;
    private volatile Optional<CatchUpProgress> progress = Optional.empty();

    private enum Phase {
        IDLE,
        OPENING,
        RECEIVING,
        /** The download is complete and verified, and other threads are installing the snapshot. */
        HANDED_OVER
    }

    /**
     * Creates an idle fetcher.
     *
     * @param onComplete receives each verified snapshot, and must later trigger {@link #markSnapshotReadyToInstall} or {@link #discard}
     */
    SnapshotFetcher(
            ReplicaStore store,
            BulkFetchClient fetchClient,
            ByteRateLimiter rateLimiter,
            Consumer<SnapshotManifest> onComplete) {
        this.store = store;
        this.fetchClient = fetchClient;
        this.rateLimiter = rateLimiter;
        this.onComplete = onComplete;
    }

    /** Returns the progress of the current download. May be called from any thread. */
    Optional<CatchUpProgress> progress() {
        return progress;
    }

    /** Starts a download from this leader, unless one is already in progress. */
    void startDownload(ReplicaId leader, long nowNanos) {
        if (phase == Phase.HANDED_OVER
                || (phase != Phase.IDLE && source.filter(leader::equals).isPresent())) {
            return;
        }
        reset();
        log.info("fetching a snapshot from={}", leader);
        phase = Phase.OPENING;
        source = Optional.of(leader);
        nextStepNanos = nowNanos;
        lastProgressNanos = nowNanos;
    }

    /** Performs the pending work, and returns the nanoseconds until the next step. */
    long step(long nowNanos) throws IOException {
        if (phase != Phase.OPENING && phase != Phase.RECEIVING) {
            return Long.MAX_VALUE;
        }
        if (nowNanos - lastProgressNanos > TIMEOUT_NANOS) {
            log.warn("no snapshot data received, giving up until the snapshot is offered again from={}", source);
            discard();
            return Long.MAX_VALUE;
        }
        long waitNanos = Math.max(nextStepNanos - nowNanos, rateLimiter.waitNanos(nowNanos));
        if (awaitingResponse || waitNanos > 0) {
            return awaitingResponse ? TIMEOUT_NANOS : waitNanos;
        }
        if (phase == Phase.OPENING) {
            send(
                    new BulkTransferMessages.OpenSnapshot(),
                    response -> onSnapshotOpened(response, fetchClient.nowNanos()));
        } else {
            Optional<FileChunk> part = incoming.orElseThrow().nextChunk(BulkTransferMessages.CHUNK_BYTES_MAX);
            if (part.isPresent()) {
                FileChunk wanted = part.get();
                send(
                        new BulkTransferMessages.ReadSnapshot(
                                snapshotId, wanted.fileIndex(), wanted.offset(), wanted.bytes()),
                        response -> onChunk(wanted, response, fetchClient.nowNanos()));
            } else {
                verifySnapshot();
            }
        }
        return TIMEOUT_NANOS;
    }

    private void send(BulkTransferMessages.Request request, BulkFetchClient.ResponseHandler receiver) {
        long asked = ++latestRequestId;
        awaitingResponse = true;
        fetchClient.send(source.orElseThrow(), request, response -> {
            if (asked != latestRequestId) {
                return; // Stale response: the download was restarted.
            }
            awaitingResponse = false;
            if (response.isEmpty()) {
                nextStepNanos = fetchClient.nowNanos() + RETRY_NANOS;
            } else {
                receiver.receive(response.get());
            }
        });
    }

    private void onSnapshotOpened(BulkTransferMessages.Response response, long nowNanos) throws IOException {
        if (response instanceof BulkTransferMessages.OpenedSnapshot opened) {
            Optional<SnapshotManifest> manifest = SnapshotManifest.decode(opened.manifest());
            if (manifest.isPresent()) {
                snapshotId = opened.id();
                incoming = Optional.of(store.receiveSnapshot(manifest.get()));
                phase = Phase.RECEIVING;
                lastProgressNanos = nowNanos;
                updateProgress();
                return;
            }
            log.warn("a snapshot's manifest cannot be read from={}", source);
        }
        nextStepNanos = nowNanos + RETRY_NANOS;
    }

    private void onChunk(FileChunk wanted, BulkTransferMessages.Response response, long nowNanos) throws IOException {
        if (response instanceof BulkTransferMessages.SnapshotChunk part) {
            rateLimiter.consume(part.bytes().remaining(), nowNanos);
            if (incoming.orElseThrow().write(wanted, part.bytes(), part.crc())) {
                lastProgressNanos = nowNanos;
                updateProgress();
                return;
            }
            log.warn("a part of a snapshot failed its checksum, requesting it again from={} part={}", source, wanted);
        } else if (response instanceof BulkTransferMessages.Rejected rejected
                && rejected.reason() == BulkTransferMessages.Reason.GONE) {
            log.info("the peer deleted the snapshot, starting over with a new snapshot from={}", source);
            incoming.orElseThrow().close();
            phase = Phase.OPENING;
        }
        nextStepNanos = nowNanos + RETRY_NANOS;
    }

    private void verifySnapshot() throws IOException {
        IncomingSnapshot whole = incoming.orElseThrow();
        if (whole.verify()) {
            phase = Phase.HANDED_OVER;
            onComplete.accept(whole.manifest());
        } else {
            log.error("a snapshot does not match its manifest, fetching it again from={}", source);
            discard();
        }
    }

    private void updateProgress() {
        IncomingSnapshot receiving = incoming.orElseThrow();
        long totalBytes = receiving.manifest().sizeBytes();
        progress = Optional.of(
                new CatchUpProgress("snapshot", source.orElseThrow(), receiving.receivedBytes(), totalBytes));
    }

    /**
     * Durably marks the downloaded snapshot as complete and ready to install. After a crash, the next startup completes
     * the installation.
     */
    void markSnapshotReadyToInstall(boolean keepsLog) throws IOException {
        IncomingSnapshot whole = incoming.orElseThrow();
        whole.close();
        try {
            whole.publish(keepsLog);
        } catch (DiskFullException e) {
            // A full disk is fatal at this point, because the replica accepts no entries until the snapshot is
            // installed. After a restart, the replica continues with its previous state.
            throw new IOException("no space to publish a snapshot", e);
        }
    }

    /** Resets the fetcher after the snapshot was installed and its files were deleted. */
    void onInstalled() {
        reset();
    }

    /** Deletes the downloaded files and resets the fetcher. */
    void discard() throws IOException {
        if (incoming.isPresent()) {
            incoming.get().close();
        }
        store.discardSnapshot();
        reset();
    }

    /** Aborts the download because the disk is full. The leader offers a snapshot again later. */
    void abort() throws IOException {
        if (phase == Phase.OPENING || phase == Phase.RECEIVING) {
            discard();
        }
    }

    private void reset() {
        latestRequestId++;
        awaitingResponse = false;
        phase = Phase.IDLE;
        source = Optional.empty();
        incoming = Optional.empty();
        progress = Optional.empty();
    }
}
