package io.argosy.raft.node;

import io.argosy.raft.ProposeResult;
import io.argosy.raft.RaftConfig;
import io.argosy.raft.RaftNode;
import io.argosy.raft.RaftNode.LogReader;
import io.argosy.raft.RaftStatus;
import io.argosy.raft.ScrubStatus;
import io.argosy.raft.StateMachine;
import io.argosy.raft.core.RaftCore;
import io.argosy.raft.storage.Disk;
import io.argosy.raft.storage.ReplicaStore;
import io.argosy.raft.transport.PeerTransport;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Consumer;

/** Exposes the production {@link ReplicaEventLoop} and its workers to the simulator, which steps them. */
public final class SteppedReplica {

    /** Answer of a step after the last one. */
    public static final long WORKER_STOPPED = SteppedWorker.WORKER_STOPPED;

    private final ReplicaEventLoop replica;
    private final ReplicaStore store;

    /** Called when a worker has work. */
    public record WakeCallbacks(
            Runnable loop, Runnable writer, Runnable applier, Runnable bulkTransfer, Executor readers) {}

    public SteppedReplica(
            RaftConfig config,
            Disk disk,
            ReplicaStore store,
            StateMachine stateMachine,
            PeerTransport transport,
            RaftEnvironment environment,
            WakeCallbacks wakes)
            throws IOException {
        ReplicaEventLoop.WorkerSignals lanes = new ReplicaEventLoop.WorkerSignals(
                wakes.loop()::run,
                wakes.writer()::run,
                wakes.applier()::run,
                wakes.bulkTransfer()::run,
                wakes.readers());
        this.store = store;
        this.replica = new ReplicaEventLoop(config, disk, store, stateMachine, transport, environment, lanes);
    }

    public void start() {
        replica.start();
    }

    /**
     * Nanos until the next step, as {@link SteppedWorker#step}.
     *
     * @param rests as {@link CallerRunsWorker} lets it rest
     */
    public long stepEventLoop(boolean rests) {
        long waitNanos = replica.step();
        return waitNanos > 0 && rests ? Math.max(waitNanos, replica.idleNanos()) : waitNanos;
    }

    /** Whether the writer has something to do; then time passes, then {@link #performWrites}. */
    public boolean gatherWrites() {
        return replica.writer().selectWork();
    }

    public long performWrites() {
        return replica.writer().performWork();
    }

    /** For a writer with nothing to do. */
    public long stepIdleWriter() {
        return replica.writer().step();
    }

    public boolean writerHasWork() {
        return replica.writer().hasWork();
    }

    public long stepApplier() {
        return replica.applier().step();
    }

    public boolean applierHasWork() {
        return replica.applier().hasWork();
    }

    public long stepBulkTransfer() {
        return replica.bulkTransferWorker().step();
    }

    /** Reports that a worker threw an exception. */
    public void onWorkerFailed(String lane, Throwable cause) {
        replica.fail(lane, cause);
    }

    public RaftCore core() {
        return replica.core();
    }

    /** Committed and durable here: may be applied and read. */
    public long applyTargetIndex() {
        return replica.applier().targetIndex();
    }

    public void propose(ByteBuffer payload, int payloadCrc, Consumer<ProposeResult> listener) {
        replica.propose(payload, payloadCrc, listener);
    }

    public CompletableFuture<Long> readIndex() {
        return replica.readIndex();
    }

    public RaftStatus status() {
        return replica.status();
    }

    public ScrubStatus scrubStatus() {
        return replica.bulkTransferWorker().scrubStatus();
    }

    public CompletableFuture<UUID> bootstrap() {
        return replica.bootstrap();
    }

    public RaftNode.AdminOperations adminOperations() {
        return replica.operations();
    }

    public LogReader log() {
        return replica.log();
    }

    public void trim(long upToIndex) {
        replica.trim(upToIndex);
    }

    /** As before a flush of the state, at once. */
    public void syncLog() {
        try {
            store.log().sync();
        } catch (IOException e) {
            throw new DiskFailure("syncing the log failed", e);
        }
    }

    /** Reads the whole log at once. */
    public void verifyLog() {
        try {
            store.log().verify();
        } catch (IOException e) {
            throw new DiskFailure("reading the log failed", e);
        }
        if (!store.log().corruptRanges().isEmpty()) {
            replica.onCorruption();
        }
    }
}
