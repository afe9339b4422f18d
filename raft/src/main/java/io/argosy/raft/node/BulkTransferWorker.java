package io.argosy.raft.node;

import io.argosy.raft.LogEntry;
import io.argosy.raft.RaftConfig;
import io.argosy.raft.RaftStatus.CatchUpProgress;
import io.argosy.raft.ReplicaId;
import io.argosy.raft.ScrubStatus;
import io.argosy.raft.SharedFiles;
import io.argosy.raft.StateMachine;
import io.argosy.raft.storage.DiskFullException;
import io.argosy.raft.storage.ReplicaStore;
import io.argosy.raft.storage.SnapshotManifest;
import io.argosy.raft.transport.BulkTransferMessages;
import io.argosy.raft.transport.PeerTransport;
import java.io.IOException;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The background worker for large transfers and disk scans. It serves snapshots and log entries to peers, fetches the
 * data that this replica lacks, and periodically verifies the checksums of all stored data. It has its own thread
 * because it blocks on the disk, and Raft decisions never wait for it.
 */
final class BulkTransferWorker implements SteppedWorker {

    private static final Logger log = LoggerFactory.getLogger(BulkTransferWorker.class);

    /** The number of queued tasks above which peers' requests for snapshot or log data are rejected. */
    private static final int TASKS_MAX = 1024;

    private static final long IDLE_NANOS = TimeUnit.SECONDS.toNanos(10);
    private static final long RETRY_NANOS = TimeUnit.SECONDS.toNanos(1);

    private final PeerTransport transport;
    private final LongSupplier nanoClock;
    private final WakeupSignal wake;
    private final PeerLogServer logServer;
    private final SharedFiles sharedFiles;
    private final PeerSnapshotServer snapshotServer;
    private final SnapshotFetcher fetch;
    private final MissingLogFetcher logFetch;
    private final DiskScrubber scrub;
    private final Queue<Task> tasks = new LinkedBlockingQueue<>();
    private volatile boolean stopped;

    @FunctionalInterface
    interface Task {
        void run() throws IOException;
    }

    BulkTransferWorker(
            ReplicaStore store,
            StateMachine stateMachine,
            PeerTransport transport,
            LongSupplier nanoClock,
            PeerLogServer logServer,
            long bytesPerSecond,
            RaftConfig.ScrubConfig scrubbing,
            Consumer<SnapshotManifest> snapshotComplete,
            MissingLogFetcher.ReplicaCallbacks surroundings,
            Runnable damageFound,
            WakeupSignal wake) {
        this.transport = transport;
        this.nanoClock = nanoClock;
        this.wake = wake;
        this.logServer = logServer;
        this.sharedFiles = stateMachine.sharedFiles();
        this.snapshotServer = new PeerSnapshotServer(stateMachine, store);
        TransportFetchClient calls = new TransportFetchClient();
        ByteRateLimiter rateLimiter = new ByteRateLimiter(bytesPerSecond);
        this.fetch = new SnapshotFetcher(store, calls, rateLimiter, snapshotComplete);
        this.logFetch = new MissingLogFetcher(store, calls, rateLimiter, surroundings);
        this.scrub = new DiskScrubber(
                store, stateMachine, scrubbing, damageFound, surroundings::runOnWriter, nanoClock.getAsLong());
    }

    // ---------------------------------------------------------------------------------------------- for any thread

    /** Queues a peer's request for snapshot or log data. */
    CompletableFuture<BulkTransferMessages.Response> serve(ReplicaId from, BulkTransferMessages.Request request) {
        if (stopped || tasks.size() > TASKS_MAX) {
            return CompletableFuture.completedFuture(new BulkTransferMessages.Rejected(
                    BulkTransferMessages.Reason.LATER, "too many requests are queued"));
        }
        CompletableFuture<BulkTransferMessages.Response> response = new CompletableFuture<>();
        enqueue(() -> response.complete(respond(from, request)));
        return response;
    }

    void fetchSnapshot(ReplicaId leader) {
        enqueue(() -> fetch.startDownload(leader, nanoClock.getAsLong()));
    }

    /**
     * Durably marks the downloaded snapshot as complete, so that its installation resumes after a crash. Called after
     * {@code RaftCore} has decided to install the snapshot.
     */
    void markSnapshotReadyToInstall(boolean keepsLog, Runnable published) {
        enqueue(() -> {
            fetch.markSnapshotReadyToInstall(keepsLog);
            published.run();
        });
    }

    void discardSnapshot() {
        enqueue(fetch::discard);
    }

    void onSnapshotInstalled() {
        enqueue(() -> {
            fetch.onInstalled();
            logFetch.restart();
            scrub.abortPassAfterSnapshotInstall(nanoClock.getAsLong());
        });
    }

    /** Schedules a check for missing or corrupt log entries. */
    void scheduleLogRepairCheck() {
        enqueue(() -> logFetch.scheduleMissingEntryCheck(nanoClock.getAsLong()));
    }

    /** Starts verifying all stored checksums now, at the given rate, or at the configured rate if that is 0. */
    void scrub(long bytesPerSecond) {
        enqueue(() -> scrub.startPass(bytesPerSecond, nanoClock.getAsLong()));
    }

    ScrubStatus scrubStatus() {
        return scrub.status();
    }

    /**
     * Returns the highest log index that may be trimmed without disrupting a peer that is downloading a snapshot. Such
     * a peer needs the entries that follow the snapshot.
     */
    long indexPinnedBySnapshot() {
        return snapshotServer.logTrimLimitIndex();
    }

    Optional<CatchUpProgress> progress() {
        return fetch.progress().or(logFetch::progress);
    }

    void enqueue(Task task) {
        tasks.add(task);
        wake.signal();
    }

    /** Stops the worker after the current task. */
    void stop() {
        stopped = true;
        wake.signal();
    }

    // ------------------------------------------------------------------------------------------------ bulk thread

    @Override
    public boolean hasWork() {
        return stopped || !tasks.isEmpty();
    }

    @Override
    public long step() {
        try {
            if (stopped) {
                snapshotServer.releaseSnapshot();
                scrub.stop();
                return WORKER_STOPPED;
            }
            for (Task task = tasks.poll(); task != null && !stopped; task = tasks.poll()) {
                task.run();
            }
            long now = nanoClock.getAsLong();
            long nextNanos = Math.min(Math.min(fetch.step(now), logFetch.step(now)), snapshotServer.step(now));
            return Math.min(Math.min(IDLE_NANOS, nextNanos), scrub.step(now));
        } catch (DiskFullException e) {
            // Discard any partly downloaded snapshot or log segment to free its space. It is fetched again later (R35).
            log.warn("disk full, fetching from peers is paused reason={}", e.getMessage());
            abortFetches();
            return RETRY_NANOS;
        } catch (IOException e) {
            throw new DiskFailure("writing a snapshot failed", e);
        }
    }

    private void abortFetches() {
        try {
            fetch.abort();
            logFetch.abort();
        } catch (IOException e) {
            throw new DiskFailure("aborting a snapshot or a repair failed", e);
        }
    }

    private BulkTransferMessages.Response respond(ReplicaId from, BulkTransferMessages.Request request) {
        long now = nanoClock.getAsLong();
        if (request instanceof BulkTransferMessages.OpenSnapshot) {
            return snapshotServer.offerRecentOrNewSnapshot(nanoClock);
        }
        if (request instanceof BulkTransferMessages.ReadSnapshot read) {
            return snapshotServer.read(read, now);
        }
        if (request instanceof BulkTransferMessages.ReadLog read) {
            return logServer.read(read);
        }
        if (request instanceof BulkTransferMessages.ReadFile read) {
            return sharedFiles
                    .readForPeer(read.name(), read.offset(), read.bytes())
                    .<BulkTransferMessages.Response>map(
                            bytes -> new BulkTransferMessages.SnapshotChunk(bytes, LogEntry.crcOf(bytes)))
                    .orElseGet(() ->
                            new BulkTransferMessages.Rejected(BulkTransferMessages.Reason.GONE, "no intact copy"));
        }
        throw new AssertionError(from + " asked " + request);
    }

    private final class TransportFetchClient implements BulkFetchClient {
        @Override
        public void send(ReplicaId peer, BulkTransferMessages.Request request, CompletionHandler receiver) {
            var _ = transport.sendBulkRequest(peer, request).whenComplete((response, failure) -> {
                if (failure != null) {
                    log.debug("bulk call failed peer={} request={} reason={}", peer, request, failure.toString());
                }
                enqueue(() -> receiver.receive(Optional.ofNullable(response)));
            });
        }

        @Override
        public long nowNanos() {
            return nanoClock.getAsLong();
        }
    }
}
