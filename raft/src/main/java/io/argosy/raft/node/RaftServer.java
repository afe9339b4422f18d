package io.argosy.raft.node;

import io.argosy.raft.ProposeResult;
import io.argosy.raft.RaftAdminResult;
import io.argosy.raft.RaftConfig;
import io.argosy.raft.RaftNode;
import io.argosy.raft.RaftStatus;
import io.argosy.raft.ReplicaId;
import io.argosy.raft.ScrubStatus;
import io.argosy.raft.StateMachine;
import io.argosy.raft.storage.Disk;
import io.argosy.raft.storage.ReplicaStore;
import io.argosy.raft.transport.BulkTransferMessages;
import io.argosy.raft.transport.PeerTransport;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The production {@link RaftNode}. It runs a {@link ReplicaEventLoop} with one thread each for the event loop, writing
 * the log, applying entries, and transferring snapshots and repairs, plus a pool of threads that read the log.
 */
public final class RaftServer implements RaftNode {

    private static final Logger log = LoggerFactory.getLogger(RaftServer.class);

    private static final String WRITER_THREAD = "log-writer";
    private static final String APPLIER_THREAD = "applier";
    private static final String BULK_TRANSFER_THREAD = "bulk";
    private static final long THREAD_JOIN_TIMEOUT_MILLIS = 10_000;
    private static final long HALT_DELAY_MILLIS = 5_000;

    private final RaftConfig config;
    private final ReplicaStore store;
    private final PeerTransport transport;
    private final RaftEnvironment environment;
    private final ExecutorService readExecutor;
    private final WorkerThreadSignal loopSignal = new WorkerThreadSignal();
    private final CallerRunsWorker loop;
    private final WorkerThreadSignal writerSignal = new WorkerThreadSignal();
    private final WorkerThreadSignal applierSignal = new WorkerThreadSignal();
    private final WorkerThreadSignal bulkTransferSignal = new WorkerThreadSignal();
    private final ReplicaEventLoop replica;
    private final List<Thread> threads = new ArrayList<>();
    private final AtomicBoolean closed = new AtomicBoolean();
    private volatile boolean killed;

    /**
     * Whether {@link #close} gave up waiting for a worker thread to stop. That thread may later fail because the state
     * machine has been closed, and such a failure is not treated as fatal.
     */
    private volatile boolean closeTimedOut;

    /**
     * Starts a replica on an open store. Closing the node closes the store and the transport.
     *
     * @param disk the disk that contains the store
     * @param transport a transport that is not started yet
     */
    public static RaftServer start(
            RaftConfig config,
            Disk disk,
            ReplicaStore store,
            StateMachine stateMachine,
            PeerTransport transport,
            RaftEnvironment environment)
            throws IOException {
        try {
            RaftServer node = new RaftServer(config, disk, store, stateMachine, transport, environment);
            node.startWorkers();
            return node;
        } catch (IOException | RuntimeException e) {
            transport.close();
            try {
                store.close();
            } catch (IOException suppressed) {
                e.addSuppressed(suppressed);
            }
            throw e;
        }
    }

    private RaftServer(
            RaftConfig config,
            Disk disk,
            ReplicaStore store,
            StateMachine stateMachine,
            PeerTransport transport,
            RaftEnvironment environment)
            throws IOException {
        this.config = config;
        this.store = store;
        this.transport = transport;
        this.environment = environment;
        this.readExecutor =
                Executors.newFixedThreadPool(config.limits().readerThreads(), task -> newNamedThread("reader", task));
        this.loop = new CallerRunsWorker(
                loopSignal, environment.nanoClock(), config.timing().tick().toNanos());
        var lanes =
                new ReplicaEventLoop.WorkerSignals(loop, writerSignal, applierSignal, bulkTransferSignal, readExecutor);
        this.replica = new ReplicaEventLoop(config, disk, store, stateMachine, transport, environment, lanes);
    }

    private void startWorkers() {
        replica.start();
        start(WRITER_THREAD, writerSignal, replica.writer());
        start(APPLIER_THREAD, applierSignal, replica.applier());
        start(BULK_TRANSFER_THREAD, bulkTransferSignal, replica.bulkTransferWorker());
        loop.setWorker(replica);
        start(ReplicaEventLoop.LOOP_THREAD, loopSignal, loop);
    }

    private void start(String name, WorkerThreadSignal signal, SteppedWorker lane) {
        Thread thread = newNamedThread(name, () -> {
            try {
                signal.runWorker(lane);
            } catch (Throwable e) {
                if (closeTimedOut) {
                    log.debug("a thread ended after the replica was closed thread={}", name, e);
                    return;
                }
                startHaltWatchdog(e);
                if (replica.fail(name, e)) {
                    closeTransport();
                }
            }
        });
        threads.add(thread);
        thread.start();
    }

    /**
     * Starts a watchdog for the handling of a fatal error. The watchdog halts the process if the failed thread hangs
     * while it writes diagnostic files, for example on a stalled disk.
     */
    private void startHaltWatchdog(Throwable cause) {
        Thread thread = Thread.currentThread();
        Thread bound = newNamedThread("last-words", () -> {
            try {
                thread.join(HALT_DELAY_MILLIS);
                if (thread.isAlive()) {
                    environment.fatalErrors().onFatalError(FatalErrorHandler.EXIT_INTERNAL_ERROR, cause);
                }
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
            }
        });
        bound.setDaemon(true);
        bound.start();
    }

    private void closeTransport() {
        Thread silence = newNamedThread("silence", transport::close);
        silence.setDaemon(true);
        silence.start();
    }

    private Thread newNamedThread(String name, Runnable body) {
        Thread thread = environment.threads().newThread(body);
        thread.setName("raft-" + name + "-" + config.groupName() + "-" + config.self());
        return thread;
    }

    @Override
    public void propose(ByteBuffer payload, int payloadCrc, Consumer<ProposeResult> listener) {
        replica.propose(payload, payloadCrc, listener);
    }

    @Override
    public CompletableFuture<Long> readIndex() {
        return replica.readIndex();
    }

    @Override
    public RaftStatus status() {
        return replica.status();
    }

    @Override
    public CompletableFuture<UUID> bootstrap() {
        return replica.bootstrap();
    }

    /**
     * Finishes an interrupted {@link #bootstrap} on this replica, even if other replicas are down.
     *
     * @param source a configured peer that has already joined the group
     * @return a future that fails with a {@link BootstrapException} unless the group was created with this replica's
     *     data directory
     */
    public CompletableFuture<Void> finishBootstrap(ReplicaId source) {
        return replica.finishBootstrap(source);
    }

    @Override
    public void scrub(long bytesPerSecond) {
        replica.bulkTransferWorker().scrub(bytesPerSecond);
    }

    @Override
    public CompletableFuture<Optional<ByteBuffer>> readPeerFile(
            ReplicaId peer, String name, long position, int length) {
        return transport
                .sendBulkRequest(peer, new BulkTransferMessages.ReadFile(name, position, length))
                .thenApply(response -> response instanceof BulkTransferMessages.SnapshotChunk chunk
                        ? Optional.of(chunk.bytes())
                        : Optional.empty());
    }

    @Override
    public ScrubStatus scrubStatus() {
        return replica.bulkTransferWorker().scrubStatus();
    }

    @Override
    public AdminOperations operations() {
        return replica.operations();
    }

    @Override
    public LogReader log() {
        return replica.log();
    }

    @Override
    public List<ReplicaId> readableFollowers() {
        return replica.readableFollowers();
    }

    @Override
    public boolean isStale() {
        return replica.isStale();
    }

    @Override
    public void recordFollowerRead() {
        replica.recordFollowerRead();
    }

    @Override
    public void setRejectsWrites(boolean rejects) {
        replica.setRejectsWrites(rejects);
    }

    @Override
    public void trim(long upToIndex) {
        replica.trim(upToIndex);
    }

    @Override
    public void rollSegment() {
        replica.rollSegment();
    }

    /**
     * Blocks until the log is fsynced. This matters only with asynchronous flush, where callers use it so that the
     * state machine's data does not become durable before the log does (D3). Must not be called from the replica's own
     * threads.
     */
    public void syncLog() {
        if (!closed.get()) {
            replica.syncLog();
        }
    }

    /**
     * Makes this replica avoid leadership for the given time, regardless of its priority; zero cancels that. It still
     * votes, and becomes the leader if no other replica can.
     */
    public void avoidLeadershipFor(Duration time) {
        replica.avoidLeadershipFor(time.toNanos());
    }

    /** Returns how much longer this replica avoids leadership because of {@link #avoidLeadershipFor}, or zero if it does not. */
    public Duration remainingDrainTime() {
        return Duration.ofNanos(
                replica.remainingDrainNanos(environment.nanoClock().getAsLong()));
    }

    /** Changes {@link RaftConfig.StorageConfig#maxBytes()}. The change takes effect within a second. */
    public void setLogSizeLimit(long maxBytes) {
        replica.writer().setLogSizeLimit(maxBytes);
    }

    /** Stops the replica abruptly, so that its peers see a crash. {@link #close} then frees its resources. */
    public void kill() {
        killed = true;
        replica.kill();
        transport.close();
    }

    @Override
    public void close() {
        close(THREAD_JOIN_TIMEOUT_MILLIS);
    }

    /** Closes the replica, waiting at most the given time for the committed entries to be applied. */
    void close(long applierMillis) {
        if (!closed.compareAndSet(false, true)) {
            return;
        }
        if (!killed) {
            transferLeadershipBeforeStop();
        }
        replica.stepDownAndStop();
        boolean ended = joinThreads(ReplicaEventLoop.LOOP_THREAD, THREAD_JOIN_TIMEOUT_MILLIS);
        replica.bulkTransferWorker().stop();
        ended &= joinThreads(BULK_TRANSFER_THREAD, THREAD_JOIN_TIMEOUT_MILLIS);
        replica.writer().drainAndStop();
        ended &= joinThreads(WRITER_THREAD, THREAD_JOIN_TIMEOUT_MILLIS);
        replica.applier().drainAndStop();
        ended &= joinThreads(APPLIER_THREAD, applierMillis);
        readExecutor.shutdown();
        transport.close();
        replica.failPending();
        if (!ended) {
            closeTimedOut = true;
            log.warn(
                    "threads of the replica did not stop, the store stays open until they do replica={}",
                    config.self());
            Thread.ofPlatform().daemon().name("raft-closer-" + config.self()).start(this::closeStoreAfterThreads);
            return;
        }
        closeStore();
    }

    /** Releases the data directory once a stalled disk responds, so that the process can start the replica again. */
    private void closeStoreAfterThreads() {
        try {
            for (Thread thread : threads) {
                thread.join();
            }
            closeStore();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    private void closeStore() {
        try {
            store.close();
        } catch (IOException e) {
            log.warn("closing the store failed replica={}", config.self(), e);
        }
        log.info(
                "closed replica={} group={} appliedIndex={}",
                config.self(),
                config.groupName(),
                replica.applier().appliedIndex());
    }

    /**
     * Transfers leadership to the best eligible voter before a planned stop, if this replica is the leader. Returns
     * when the transfer has succeeded or failed.
     */
    public void transferLeadershipBeforeStop() {
        if (!replica.status().isLeader() || replica.status().peers().isEmpty()) {
            return;
        }
        try {
            RaftAdminResult result = replica.operations()
                    .transferLeadership(Optional.empty())
                    .get(2 * config.timing().electionMax().toMillis(), TimeUnit.MILLISECONDS);
            log.info("leadership transfer before shutdown replica={} result={}", config.self(), result);
        } catch (ExecutionException | TimeoutException e) {
            log.warn("leadership was not transferred before shutdown replica={}", config.self(), e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    private boolean joinThreads(String name, long millis) {
        try {
            for (Thread thread : threads) {
                if (thread.getName().startsWith("raft-" + name + "-")) {
                    thread.join(millis);
                    return !thread.isAlive();
                }
            }
            return true;
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return false;
        }
    }
}
