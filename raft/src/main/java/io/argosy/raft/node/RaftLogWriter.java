package io.argosy.raft.node;

import io.argosy.raft.LogEntry;
import io.argosy.raft.Membership;
import io.argosy.raft.RaftConfig;
import io.argosy.raft.SharedFiles;
import io.argosy.raft.core.HardState;
import io.argosy.raft.core.RaftMessage;
import io.argosy.raft.core.RaftOutput.OutboundMessage;
import io.argosy.raft.core.RaftOutput.PersistRequest;
import io.argosy.raft.storage.Disk;
import io.argosy.raft.storage.DiskFullException;
import io.argosy.raft.storage.RaftLog;
import io.argosy.raft.storage.ReplicaStore;
import io.argosy.raft.transport.PeerTransport;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import org.jctools.queues.MpscUnboundedArrayQueue;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/**
 * The worker that makes log entries, terms and votes durable in request order, and then sends the messages that waited
 * for those writes. All requests queued during one fsync share the next fsync (group commit). Only this worker writes
 * to the replica's store. Its queue is bounded indirectly, by the limits of {@code RaftCore} on uncommitted and
 * in-flight bytes.
 *
 * <p>Each unit of work is split into {@link #selectWork}, which selects it, and {@link #performWork}, which executes it, so
 * that the simulator can insert the disk latency between them.
 */
final class RaftLogWriter implements SteppedWorker {

    private static final Logger log = LoggerFactory.getLogger(RaftLogWriter.class);

    private static final long BATCH_BYTES_MAX = 4 << 20;
    private static final long FULL_BELOW_BYTES = 1 << 20;
    private static final long BACKGROUND_FSYNC_INTERVAL_NANOS = TimeUnit.MILLISECONDS.toNanos(100);
    /**
     * With asynchronous flush, an fsync normally runs every 100 ms. It runs earlier once this many bytes are unsynced,
     * because one large fsync would stall the following writes.
     */
    private static final long BACKGROUND_FSYNC_THRESHOLD_BYTES = 4 << 20;

    private static final long SPACE_CHECK_NANOS = TimeUnit.MILLISECONDS.toNanos(200);
    private static final long DISK_FULL_RETRY_NANOS = TimeUnit.MILLISECONDS.toNanos(100);
    private static final long SLOW_IO_WARNING_INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(10);
    private static final long DISK_HEADROOM_BYTES_MIN = 1 << 20;
    private static final long DISK_HEADROOM_BYTES_MAX = 64 << 20;

    private final RaftConfig config;
    private final Disk disk;
    private final ReplicaStore store;
    private final RaftLog raftLog;
    private final PeerTransport transport;
    private final LongSupplier nanoClock;
    private final WriterListener listener;
    private final WakeupSignal wake;
    private final Queue<WriterTask> queue = new MpscUnboundedArrayQueue<>(256);
    /** Tasks that were taken from the queue and are not done yet. */
    private final ArrayDeque<WriterTask> dequeuedTasks = new ArrayDeque<>();
    /** The task that {@link #selectWork} selected for the next {@link #performWork}. */
    private @Nullable WriterTask nextTask;
    /**
     * The disk operations that remain to be done for the current batch of write requests. An operation that fails
     * because the disk is full stays at the head and is retried.
     */
    private final ArrayDeque<DiskAction> remainingBatchDiskActions = new ArrayDeque<>();
    /** The write requests that are currently being made durable together, with one append and one fsync. */
    private List<PersistRequest> currentBatchRequests = List.of();

    private long batchBytes;

    private final AtomicLong queuedBytes = new AtomicLong();
    private volatile long logSizeLimitBytes;
    private volatile SharedFiles sharedFiles = SharedFiles.NONE;
    private final long diskHeadroomBytes;
    private final long slowThresholdNanos;

    private volatile long persistedSequence;
    /** The start time of the running write or fsync, or 0 if there is none. A clock value of 0 is stored as 1. */
    private volatile long currentIoStartNanos;

    private final AtomicLong writableBytes = new AtomicLong();
    /**
     * How many bytes a command that frees disk space may write beyond the normal limit, {@code writableBytes}. Only
     * the disk limits such a command, because a log can be far above a limit that was lowered.
     */
    private volatile long extraBytesForCleanupCommands;

    private volatile boolean diskFull;
    private volatile boolean draining;
    private volatile boolean stopped;
    private volatile boolean servesReads;

    /** Whether this Raft group is configured for asynchronous flush, which acknowledges entries before fsync (D3). */
    private volatile boolean asyncFlushConfigured;
    /**
     * Whether asynchronous flush is currently in effect. A change of the requested mode, {@code asyncFlush}, is copied
     * here at the start of the next batch of writes.
     */
    private boolean asyncFlushActive;

    /** The size of the entries that were acknowledged but not fsynced. Nonzero only with asynchronous flush. */
    private long unsyncedBytes;

    private long nextSyncNanos;
    private long nextSpaceCheckNanos;
    private long slowestIoNanos;
    private long nextSlowIoWarningNanos;
    private boolean lastRollFailed;

    /** Callbacks to the event loop, invoked on the writer thread. */
    interface WriterListener {
        /** Called when {@link #persistedSequence} has increased. */
        void onPersisted();

        void onJoined(Membership membership, CompletableFuture<Void> response);

        void onTrimmed();
    }

    private sealed interface WriterTask {
        record Write(PersistRequest request, long sizeBytes) implements WriterTask {}

        record JoinGroup(String groupName, Membership membership, long recoveryEpoch, CompletableFuture<Void> response)
                implements WriterTask {}

        record Trim(long upToIndex) implements WriterTask {}

        /** An infrequent change to the store, such as a repair or a snapshot installation. */
        record StoreChange(DiskAction action, Runnable onDone) implements WriterTask {}
    }

    @FunctionalInterface
    interface DiskAction {
        void run() throws IOException;
    }

    RaftLogWriter(
            RaftConfig config,
            Disk disk,
            ReplicaStore store,
            PeerTransport transport,
            LongSupplier nanoClock,
            WriterListener listener,
            WakeupSignal wake)
            throws IOException {
        this.wake = wake;
        this.config = config;
        this.disk = disk;
        this.store = store;
        this.raftLog = store.log();
        this.transport = transport;
        this.nanoClock = nanoClock;
        this.slowThresholdNanos = config.timing().electionMin().toNanos() / 2;
        this.nextSlowIoWarningNanos = nanoClock.getAsLong();
        this.listener = listener;
        long usable = disk.usableBytes(config.dataDir());
        setLogSizeLimit(config.storage().maxBytes());
        this.diskHeadroomBytes = Math.max(DISK_HEADROOM_BYTES_MIN, Math.min(DISK_HEADROOM_BYTES_MAX, usable / 16));
        checkSpace();
    }

    // ---------------------------------------------------------------------------------------------- for any thread

    void persist(PersistRequest request) {
        long bytes = 0;
        for (LogEntry entry : request.entries()) {
            bytes += entry.frameBytes();
        }
        queuedBytes.addAndGet(bytes);
        queue.add(new WriterTask.Write(request, bytes));
        wake.signal();
    }

    /**
     * Sets the maximum log size, or removes the limit if the argument is 0. The change takes effect when the writer
     * next recomputes the available disk space.
     */
    void setLogSizeLimit(long logBytesMax) {
        logSizeLimitBytes = logBytesMax > 0 ? logBytesMax : Long.MAX_VALUE;
    }

    void setSharedFiles(SharedFiles files) {
        sharedFiles = files;
    }

    /** Sets whether entries are acknowledged before they are fsynced, from the next batch of writes on. */
    void setAsyncFlush(boolean wanted) {
        asyncFlushConfigured = wanted;
    }

    /**
     * Tells the writer whether consumers read from this replica. If so, it writes later entries through the page cache.
     * Otherwise it may use direct I/O.
     */
    void setServesReads(boolean serves) {
        servesReads = serves;
    }

    void joinGroup(String groupName, Membership membership, long recoveryEpoch, CompletableFuture<Void> response) {
        queue.add(new WriterTask.JoinGroup(groupName, membership, recoveryEpoch, response));
        wake.signal();
    }

    void trim(long upToIndex) {
        queue.add(new WriterTask.Trim(upToIndex));
        wake.signal();
    }

    void rollSegment() {
        submitStoreChange(
                () -> {
                    try {
                        raftLog.rollSegment();
                        lastRollFailed = false;
                    } catch (DiskFullException e) {
                        log.atLevel(lastRollFailed ? Level.DEBUG : Level.WARN)
                                .log("disk full, cannot start a new log segment reason={}", e.getMessage());
                        lastRollFailed = true;
                    }
                },
                () -> {});
    }

    /**
     * Runs a change to the store, such as a repair, on the writer thread between two batches of log writes. Then calls
     * {@code done} on the same thread.
     */
    void submitStoreChange(DiskAction action, Runnable done) {
        queue.add(new WriterTask.StoreChange(action, done));
        wake.signal();
    }

    long persistedSequence() {
        return persistedSequence;
    }

    /** Returns the age of the oldest unfinished write or fsync, or 0 if there is none. */
    long oldestPendingNanos(long nowNanos) {
        long since = currentIoStartNanos;
        return since == 0 ? 0 : Math.max(0, nowNanos - since);
    }

    /** Returns the reason for rejecting a proposal of this size, or empty if there is enough disk space for it. */
    Optional<String> proposalRejectionReason(long proposedBytes) {
        return proposalRejectionReason(proposedBytes, false);
    }

    /**
     * Returns the reason for rejecting a proposal of this size, or empty if there is enough disk space for it. A
     * command that frees space may exceed the log's size limit.
     *
     * @param makesRoom the result of {@link io.argosy.raft.StateMachine#isCommandRequiredForLogTrim} for the command
     */
    Optional<String> proposalRejectionReason(long proposedBytes, boolean makesRoom) {
        if (diskFull) {
            return Optional.of("disk full: the log cannot be written");
        }
        long writable = writableBytes.get() - queuedBytes.get() + (makesRoom ? extraBytesForCleanupCommands : 0);
        return proposedBytes <= writable
                ? Optional.empty()
                : Optional.of("disk full: " + Math.max(0, writable) + " bytes may still be written to the log");
    }

    /** Returns whether the log has too little space left for a large append request (R35). */
    boolean isFull() {
        return proposalRejectionReason(Math.min(config.limits().batchBytesMax(), FULL_BELOW_BYTES))
                .isPresent();
    }

    /** Stops the writer once all queued tasks are done. */
    void drainAndStop() {
        draining = true;
        wake.signal();
    }

    /** Stops the writer as soon as the current action returns, without reporting further completions. */
    void stop() {
        stopped = true;
        wake.signal();
    }

    // ----------------------------------------------------------------------------------------------- writer thread

    @Override
    public long step() {
        if (stopped) {
            return WORKER_STOPPED;
        }
        if (selectWork()) {
            return performWork();
        }
        if (draining) {
            sync();
            while (!remainingBatchDiskActions.isEmpty() && !stopped) {
                performWrites();
            }
            return WORKER_STOPPED;
        }
        long now = nanoClock.getAsLong();
        if (syncIsDue(now)) {
            sync();
            return performWrites() ? 0 : DISK_FULL_RETRY_NANOS;
        }
        if (now - nextSpaceCheckNanos >= 0) {
            disk(this::checkSpace);
        }
        return unsyncedBytes > 0 ? nextSyncNanos - now : SPACE_CHECK_NANOS;
    }

    @Override
    public boolean hasWork() {
        return draining || stopped || (!diskFull && !queue.isEmpty());
    }

    /** Selects the work for the next {@link #performWork}. Returns false if there is none. */
    boolean selectWork() {
        if (remainingBatchDiskActions.isEmpty() && nextTask == null) {
            drainQueue();
            nextTask = dequeuedTasks.poll();
            if (nextTask instanceof WriterTask.Write write) {
                gatherBatch(write);
            } else if (nextTask instanceof WriterTask.Trim) {
                // Fsync before trimming. The state machine may have copied data from the old segments into newer
                // entries, and those copies must be durable first.
                sync();
            }
            if (nextTask instanceof WriterTask.Write || nextTask instanceof WriterTask.JoinGroup) {
                onIoStart();
            }
        }
        return !remainingBatchDiskActions.isEmpty() || nextTask != null;
    }

    /**
     * Runs the disk operation that {@link #selectWork} took from the queue, such as writing a batch of entries or trimming
     * the log. Returns the nanoseconds to wait before the next call: 0 normally, a retry delay if the disk is full, or
     * {@code WORKER_STOPPED} if the writer has stopped.
     */
    long performWork() {
        if (!performWrites()) {
            return stopped ? WORKER_STOPPED : DISK_FULL_RETRY_NANOS;
        }
        WriterTask task = nextTask;
        nextTask = null;
        if (task instanceof WriterTask.Write) {
            onBatchDurable();
        } else if (task instanceof WriterTask.JoinGroup adopt) {
            joinGroup(adopt);
        } else if (task instanceof WriterTask.Trim trim) {
            disk(() -> raftLog.trim(trim.upToIndex));
            disk(this::checkSpace);
            listener.onTrimmed();
        } else if (task instanceof WriterTask.StoreChange change) {
            disk(change.action);
            disk(this::checkSpace);
            change.onDone.run();
        }
        return 0;
    }

    private void drainQueue() {
        for (WriterTask task = queue.poll(); task != null; task = queue.poll()) {
            dequeuedTasks.add(task);
        }
    }

    /** Combines the write with those queued directly after it, so that they share one append and one fsync. */
    private void gatherBatch(WriterTask.Write first) {
        currentBatchRequests = new ArrayList<>();
        batchBytes = first.sizeBytes;
        currentBatchRequests.add(first.request);
        while (batchBytes < BATCH_BYTES_MAX && dequeuedTasks.peek() instanceof WriterTask.Write next) {
            dequeuedTasks.remove();
            currentBatchRequests.add(next.request);
            batchBytes += next.sizeBytes;
        }
        // Write the newest term and vote of the batch before any entries, so that a term is durable before its entries
        // are (R5). Persisting a vote earlier than necessary is harmless.
        Optional<HardState> hardState = Optional.empty();
        for (PersistRequest request : currentBatchRequests) {
            hardState = request.hardState().isPresent() ? request.hardState() : hardState;
        }
        if (hardState.isPresent()) {
            HardState toSave = hardState.get();
            remainingBatchDiskActions.add(() -> store.saveHardState(toSave));
        }
        if (asyncFlushConfigured != asyncFlushActive) {
            boolean allowed = asyncFlushConfigured;
            asyncFlushActive = allowed;
            remainingBatchDiskActions.add(() -> store.allowUnsyncedAcks(allowed));
        }
        List<LogEntry> entries = mergeRequestEntries(currentBatchRequests);
        if (!entries.isEmpty()) {
            raftLog.allowDirectIo(!servesReads);
            remainingBatchDiskActions.add(() -> raftLog.append(entries));
            if (!asyncFlushActive) {
                remainingBatchDiskActions.add(raftLog::sync);
            } else {
                if (unsyncedBytes == 0) {
                    nextSyncNanos = nanoClock.getAsLong() + BACKGROUND_FSYNC_INTERVAL_NANOS;
                }
                unsyncedBytes += batchBytes;
            }
        }
    }

    private void onBatchDurable() {
        writableBytes.addAndGet(-batchBytes);
        queuedBytes.addAndGet(-batchBytes);
        // Publish the sequence number of the last durable write before sending the messages that waited for it. A
        // peer's response may reach the event loop immediately, and the loop must then know that the write is durable.
        persistedSequence =
                currentBatchRequests.get(currentBatchRequests.size() - 1).sequence();
        for (PersistRequest request : currentBatchRequests) {
            for (OutboundMessage outbound : request.sendAfterDurable()) {
                transport.send(outbound.to(), outbound.message());
            }
        }
        listener.onPersisted();
        currentBatchRequests = List.of();
        long now = nanoClock.getAsLong();
        if (syncIsDue(now)) {
            sync();
        }
        if (now - nextSpaceCheckNanos >= 0 || writableBytes.get() < DISK_HEADROOM_BYTES_MAX) {
            disk(this::checkSpace);
        }
    }

    /** Merges the entries of all requests, omitting those that a later request truncates. */
    private List<LogEntry> mergeRequestEntries(List<PersistRequest> requests) {
        if (requests.size() == 1 && requests.get(0).truncateFrom().isEmpty()) {
            return requests.get(0).entries();
        }
        List<LogEntry> merged = new ArrayList<>();
        long lastIndex = raftLog.lastIndex();
        for (PersistRequest request : requests) {
            if (request.truncateFrom().isPresent()) {
                long from = request.truncateFrom().getAsLong();
                long prevTerm = request.prevTerm();
                while (!merged.isEmpty() && merged.get(merged.size() - 1).index() >= from) {
                    merged.remove(merged.size() - 1);
                }
                if (from <= lastIndex) {
                    remainingBatchDiskActions.add(() -> raftLog.truncateFrom(from, prevTerm));
                    lastIndex = from - 1;
                }
            }
            merged.addAll(request.entries());
        }
        return merged;
    }

    /**
     * Runs the pending writes. A full disk is not fatal: the write is retried later, and voting continues (R35).
     *
     * @return false if the disk is still full or the writer was stopped
     */
    private boolean performWrites() {
        while (!stopped) {
            DiskAction write = remainingBatchDiskActions.peek();
            if (write == null) {
                currentIoStartNanos = 0;
                return true;
            }
            try {
                // When a write is retried on a full disk, keep the start time of the first attempt, so that the disk is
                // reported as stalled.
                long begun = diskFull ? currentIoStartNanos : onIoStart();
                write.run();
                onIoEnd(begun);
                remainingBatchDiskActions.remove();
                if (diskFull) {
                    log.warn("disk has free space again, log writes resume directory={}", config.dataDir());
                    diskFull = false;
                }
            } catch (DiskFullException e) {
                if (deleteSpareSegments()) {
                    continue;
                }
                if (!diskFull) {
                    log.error(
                            "disk full, this replica appends nothing until there is space directory={} reason={}",
                            config.dataDir(),
                            e.getMessage());
                    diskFull = true;
                }
                if (draining) {
                    // Stopping is safe, because the unwritten entries were not acknowledged.
                    stopped = true;
                } else {
                    sendVoteResponsesDespiteFullDisk();
                }
                return false;
            } catch (IOException e) {
                throw new DiskFailure("writing the store in " + config.dataDir() + " failed", e);
            }
        }
        return false;
    }

    private boolean deleteSpareSegments() {
        try {
            return raftLog.deleteSpareSegments();
        } catch (IOException e) {
            throw new DiskFailure("deleting files in " + config.dataDir() + " failed", e);
        }
    }

    /**
     * Sends the queued vote responses even though the disk is full. A vote requires only a write to the term and vote
     * file, whose space is preallocated.
     */
    private void sendVoteResponsesDespiteFullDisk() {
        List<WriterTask> waiting = new ArrayList<>(dequeuedTasks);
        for (WriterTask task = queue.poll(); task != null; task = queue.poll()) {
            waiting.add(task);
        }
        dequeuedTasks.clear();
        for (WriterTask task : waiting) {
            dequeuedTasks.add(task instanceof WriterTask.Write write ? saveHardStateAndSendVotes(write) : task);
        }
    }

    private WriterTask.Write saveHardStateAndSendVotes(WriterTask.Write write) {
        PersistRequest request = write.request;
        try {
            if (request.hardState().isPresent()) {
                store.saveHardState(request.hardState().get());
            }
        } catch (DiskFullException e) {
            return write;
        } catch (IOException e) {
            throw new DiskFailure("writing the hard state in " + config.dataDir() + " failed", e);
        }
        List<OutboundMessage> rest = new ArrayList<>();
        for (OutboundMessage outbound : request.sendAfterDurable()) {
            if (outbound.message() instanceof RaftMessage.VoteResponse) {
                transport.send(outbound.to(), outbound.message());
            } else {
                rest.add(outbound);
            }
        }
        return new WriterTask.Write(
                new PersistRequest(
                        request.sequence(),
                        request.term(),
                        Optional.empty(),
                        request.truncateFrom(),
                        request.prevTerm(),
                        request.entries(),
                        rest),
                write.sizeBytes);
    }

    private void joinGroup(WriterTask.JoinGroup adopt) {
        long begun = onIoStart();
        try {
            store.joinGroup(adopt.groupName, adopt.membership, adopt.recoveryEpoch);
            onIoEnd(begun);
            listener.onJoined(adopt.membership, adopt.response);
        } catch (IllegalStateException | DiskFullException e) {
            currentIoStartNanos = 0;
            adopt.response.completeExceptionally(e);
        } catch (IOException e) {
            adopt.response.completeExceptionally(e);
            throw new DiskFailure("adopting the group failed", e);
        }
    }

    private boolean syncIsDue(long nowNanos) {
        return unsyncedBytes >= BACKGROUND_FSYNC_THRESHOLD_BYTES
                || (unsyncedBytes > 0 && nowNanos - nextSyncNanos >= 0);
    }

    private void sync() {
        if (unsyncedBytes > 0) {
            unsyncedBytes = 0;
            remainingBatchDiskActions.add(raftLog::sync);
        }
    }

    private long onIoStart() {
        long now = nanoClock.getAsLong();
        currentIoStartNanos = now == 0 ? 1 : now;
        return now;
    }

    private void onIoEnd(long startNanos) {
        currentIoStartNanos = 0;
        long now = nanoClock.getAsLong();
        slowestIoNanos = Math.max(slowestIoNanos, now - startNanos);
        if (slowestIoNanos > slowThresholdNanos && now - nextSlowIoWarningNanos >= 0) {
            log.warn(
                    "slow disk: a write or fsync took longer than half an election timeout slowestMillis={} directory={}",
                    TimeUnit.NANOSECONDS.toMillis(slowestIoNanos),
                    config.dataDir());
            slowestIoNanos = 0;
            nextSlowIoWarningNanos = now + SLOW_IO_WARNING_INTERVAL_NANOS;
        } else if (slowestIoNanos <= slowThresholdNanos) {
            slowestIoNanos = 0;
        }
    }

    private void checkSpace() throws IOException {
        nextSpaceCheckNanos = nanoClock.getAsLong() + SPACE_CHECK_NANOS;
        long logBytes = raftLog.sizeBytes();
        long free = disk.usableBytes(config.dataDir());
        if (free - diskHeadroomBytes < DISK_HEADROOM_BYTES_MAX && raftLog.deleteSpareSegments()) {
            free = disk.usableBytes(config.dataDir());
        }
        raftLog.limitSpareSegments(logSizeLimitBytes - logBytes - sharedFiles.sizeBytes());
        long writable = Math.min(logSizeLimitBytes - logBytes, free - diskHeadroomBytes);
        writableBytes.set(writable);
        extraBytesForCleanupCommands = free - diskHeadroomBytes - writable;
    }

    private void disk(DiskAction action) {
        try {
            action.run();
        } catch (IOException e) {
            throw new DiskFailure("the store in " + config.dataDir() + " failed", e);
        }
    }

    /**
     * Fails the queued requests to initialize this replica's empty log with a Raft group's first membership. Called
     * after the writer thread has stopped, so that their callers do not wait forever.
     */
    void failPending(Consumer<CompletableFuture<Void>> fail) {
        drainQueue();
        if (nextTask != null) {
            dequeuedTasks.add(nextTask);
        }
        for (WriterTask task : dequeuedTasks) {
            if (task instanceof WriterTask.JoinGroup adopt) {
                fail.accept(adopt.response);
            }
        }
        dequeuedTasks.clear();
    }
}
