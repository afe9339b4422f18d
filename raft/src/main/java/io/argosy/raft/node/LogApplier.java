package io.argosy.raft.node;

import io.argosy.raft.LogEntry;
import io.argosy.raft.ProposeResult;
import io.argosy.raft.RaftNode.CorruptEntryException;
import io.argosy.raft.StateMachine;
import io.argosy.raft.core.AppliedEntryHasher;
import io.argosy.raft.storage.RaftLog;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jctools.queues.SpscUnboundedArrayQueue;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The worker that applies committed, locally durable entries to the state machine in batches, and then completes the
 * proposals and reads that waited for them.
 */
final class LogApplier implements SteppedWorker {

    private static final Logger log = LoggerFactory.getLogger(LogApplier.class);

    private static final int BATCH_ENTRIES_MAX = 1024;
    private static final int BATCH_BYTES_MAX = 4 << 20;
    private static final long IDLE_NANOS = TimeUnit.SECONDS.toNanos(1);
    /**
     * How long committed entries accumulate before they are applied as one batch, if no caller is waiting for them.
     * Without this delay, a follower would spend more on applying small batches than on its disk writes.
     */
    private static final long LINGER_NANOS = TimeUnit.MILLISECONDS.toNanos(50);

    private static final long CORRUPTION_RETRY_NANOS = TimeUnit.SECONDS.toNanos(10);
    private static final long DISK_FULL_RETRY_NANOS = TimeUnit.SECONDS.toNanos(1);

    private final StateMachine stateMachine;
    private final LogTailCache tailCache;
    private final RaftLog raftLog;
    private final Runnable onCorruption;
    private final WakeupSignal wake;

    private AppliedEntryHasher hasher;
    private final Queue<HashedWindow> appliedEntryHashWindows = new SpscUnboundedArrayQueue<>(16);

    // The proposals that await their result. The event loop adds each proposal before it allows the applier to apply
    // the proposal's index.
    private final Queue<RaftProposal> proposals = new SpscUnboundedArrayQueue<>(1024);
    private final Queue<PendingRead> reads = new SpscUnboundedArrayQueue<>(64);
    private volatile long targetIndex;
    /** The highest log index that a proposer or a linearizable read is waiting to see applied. */
    private volatile long highestAwaitedApplyIndex;
    /**
     * Whether the applier is waiting for more entries to form a larger batch. Meanwhile, it is woken only for an entry
     * that a caller is waiting for.
     */
    private volatile boolean waitingToFillBatch;

    private volatile long abandonedTerm;

    private volatile boolean draining;
    private volatile boolean stopped;

    /** Exceeds {@code targetIndex} only while a snapshot is being installed. */
    private volatile long appliedIndex;

    /** The applied index at the time when the applier last became idle. */
    private long appliedIndexWhenLastIdle;

    private boolean corruptionLogged;
    /** Entries that were not applied because the state machine's disk was full. Retried before any others. */
    private List<LogEntry> retryBatch = List.of();
    /**
     * Whether the applier is blocked until a corrupt entry is repaired or disk space is freed. While it is blocked,
     * newly committed entries do not wake it.
     */
    private volatile boolean blockedByDiskProblem;

    private volatile @Nullable RestoreRequest restore;

    /** A request to replace the state with a snapshot. {@code onRestored} is called on completion. */
    private record RestoreRequest(Path directory, long index, Runnable onRestored) {}

    /** The hash of a block of 1,024 consecutive applied entries, which replicas compare to detect divergence. */
    record HashedWindow(long endIndex, long hash) {}

    private record PendingRead(long index, CompletableFuture<Long> response) {}

    LogApplier(
            StateMachine stateMachine,
            long appliedIndex,
            LogTailCache tailCache,
            RaftLog raftLog,
            Runnable onCorruption,
            WakeupSignal wake) {
        this.wake = wake;
        this.stateMachine = stateMachine;
        this.appliedIndex = appliedIndex;
        this.targetIndex = appliedIndex;
        this.hasher = new AppliedEntryHasher(appliedIndex);
        this.tailCache = tailCache;
        this.raftLog = raftLog;
        this.onCorruption = onCorruption;
    }

    // ------------------------------------------------------------------------------------------ for the loop thread

    /** Registers an appended proposal, which is completed once the applied entries show whether it was committed. */
    void registerWaiter(RaftProposal proposal) {
        proposals.add(proposal);
    }

    void registerWaiter(long readIndex, CompletableFuture<Long> response) {
        reads.add(new PendingRead(readIndex, response));
        highestAwaitedApplyIndex = Math.max(highestAwaitedApplyIndex, readIndex);
        wake.signal();
    }

    /**
     * Completes the pending proposals up to a term as indeterminate. A stalled disk lets no entry be applied, so their
     * callers would otherwise wait instead of turning to the next leader.
     */
    void abandonProposalsUpTo(long term) {
        if (term > abandonedTerm) {
            abandonedTerm = term;
            wake.signal();
        }
    }

    /**
     * Schedules the replacement of the state machine's state with a snapshot, which happens between two batches of
     * entries. Applying then resumes with the entry after the snapshot's index.
     */
    void restore(Path directory, long index, Runnable onRestored) {
        restore = new RestoreRequest(directory, index, onRestored);
        wake.signal();
    }

    /**
     * Removes and returns the oldest uncollected hash of a block of 1,024 applied entries. The event loop collects
     * these hashes to detect divergence between replicas.
     */
    Optional<HashedWindow> pollAppliedEntriesHash() {
        return Optional.ofNullable(appliedEntryHashWindows.poll());
    }

    /**
     * Raises the index up to which entries are applied.
     *
     * @param awaited whether a caller is waiting for the index, as proposers do on the leader
     */
    void applyUpTo(long index, boolean awaited) {
        if (index > targetIndex) {
            if (awaited) {
                highestAwaitedApplyIndex = Math.max(highestAwaitedApplyIndex, index);
            }
            targetIndex = index;
            if (!waitingToFillBatch || appliedIndex < highestAwaitedApplyIndex) {
                wake.signal();
            }
        }
    }

    // ---------------------------------------------------------------------------------------------- for any thread

    long appliedIndex() {
        return appliedIndex;
    }

    /** Returns the highest index that is committed and locally durable, and may therefore be read. */
    long targetIndex() {
        return targetIndex;
    }

    /** Stops the applier once it has applied all committed entries. */
    void drainAndStop() {
        draining = true;
        wake.signal();
    }

    /** Stops the applier after the current batch. */
    void stop() {
        stopped = true;
        wake.signal();
    }

    // --------------------------------------------------------------------------------------------- applier thread

    @Override
    public long step() {
        blockedByDiskProblem = false;
        if (stopped) {
            return WORKER_STOPPED;
        }
        RestoreRequest due = restore;
        if (due != null) {
            restore = null;
            restore(due);
            return 0;
        }
        while (hasAbandonedProposal()) {
            RaftProposal abandoned = proposals.remove();
            abandoned.listener.accept(new ProposeResult.Indeterminate(abandoned.term));
        }
        long target = targetIndex;
        if (appliedIndex < target) {
            return applyNextBatch(target);
        }
        if (!completeReads() && draining) {
            return WORKER_STOPPED;
        }
        waitingToFillBatch = appliedIndex > appliedIndexWhenLastIdle && appliedIndex > highestAwaitedApplyIndex;
        appliedIndexWhenLastIdle = appliedIndex;
        return waitingToFillBatch ? LINGER_NANOS : IDLE_NANOS;
    }

    @Override
    public boolean hasWork() {
        return draining
                || stopped
                || restore != null
                || hasAbandonedProposal()
                || (!blockedByDiskProblem && (mayApply() || hasCompletableRead()));
    }

    private boolean hasAbandonedProposal() {
        RaftProposal head = proposals.peek();
        return head != null && head.term <= abandonedTerm;
    }

    private boolean mayApply() {
        return appliedIndex < targetIndex && (!waitingToFillBatch || appliedIndex < highestAwaitedApplyIndex);
    }

    private void restore(RestoreRequest due) {
        try {
            stateMachine.restore(due.directory);
        } catch (IOException e) {
            throw new DiskFailure("restoring the state from " + due.directory + " failed", e);
        }
        // Complete the pending proposals up to the snapshot's index as indeterminate, because a snapshot does not show
        // whether they were committed.
        for (RaftProposal head = proposals.peek(); head != null && head.index <= due.index; head = proposals.peek()) {
            proposals.remove();
            head.listener.accept(new ProposeResult.Indeterminate(head.term));
        }
        // The state now comes from a snapshot, but targetIndex must not be raised to the snapshot's index yet. Log
        // readers treat all entries up to targetIndex as committed, and the local log may still have conflicting,
        // uncommitted entries in that range.
        hasher = new AppliedEntryHasher(due.index);
        retryBatch = List.of();
        appliedIndex = due.index;
        corruptionLogged = false;
        log.info("state restored from a snapshot appliedIndex={}", due.index);
        due.onRestored.run();
    }

    /** Applies one batch, and returns the nanoseconds until the next step. */
    private long applyNextBatch(long target) {
        List<LogEntry> run = retryBatch.isEmpty() ? nextBatch(target) : retryBatch;
        if (run.isEmpty()) {
            return retryDelayUnlessStopping(CORRUPTION_RETRY_NANOS);
        }
        try {
            stateMachine.apply(run);
            retryBatch = List.of();
        } catch (StateMachine.NoSpaceException e) {
            retryBatch = run;
            blockedByDiskProblem = true;
            return retryDelayUnlessStopping(DISK_FULL_RETRY_NANOS);
        }
        for (int i = 0; i < run.size(); i++) {
            if (hasher.add(run.get(i))) {
                appliedEntryHashWindows.add(new HashedWindow(run.get(i).index(), hasher.hash()));
            }
        }
        LogEntry last = run.get(run.size() - 1);
        appliedIndex = last.index();
        if (proposals.peek() != null) {
            run.forEach(this::completeProposals);
        }
        completeReads();
        return 0;
    }

    /**
     * Returns the given delay before a failed attempt to apply entries is retried. During shutdown, returns
     * {@code WORKER_STOPPED} instead, which stops the applier.
     */
    private long retryDelayUnlessStopping(long nanos) {
        return draining ? WORKER_STOPPED : nanos;
    }

    private List<LogEntry> nextBatch(long target) {
        List<LogEntry> run = tailCache.slice(appliedIndex + 1, target, BATCH_BYTES_MAX, BATCH_ENTRIES_MAX);
        return run.isEmpty() ? readBatch(target) : run;
    }

    private List<LogEntry> readBatch(long target) {
        long from = appliedIndex + 1;
        try {
            List<LogEntry> read = raftLog.read(from, BATCH_BYTES_MAX);
            int usable = (int) Math.min(read.size(), target - from + 1);
            return read.subList(0, usable);
        } catch (CorruptEntryException e) {
            // A corrupt entry is never skipped (R32, R42). The replica continues to acknowledge and vote, but applies
            // nothing until the entry is repaired.
            if (!corruptionLogged) {
                log.error("cannot apply an entry that is corrupt on this disk index={}", from, e);
                corruptionLogged = true;
            }
            onCorruption.run();
            blockedByDiskProblem = true;
            return List.of();
        } catch (IOException e) {
            throw new DiskFailure("reading entry " + from + " to apply it failed", e);
        }
    }

    /**
     * Completes the pending proposals whose outcome follows from the entry that was just applied. A proposal with the
     * same index and term has succeeded. A pending proposal from an older term has failed, because terms never decrease
     * along the committed log.
     *
     * <p>A local truncation alone does not fail a proposal, because another replica may still commit its entry.
     */
    private void completeProposals(LogEntry applied) {
        for (RaftProposal head = proposals.peek(); head != null; head = proposals.peek()) {
            if (head.index == applied.index() && head.term == applied.term()) {
                proposals.remove();
                head.listener.accept(new ProposeResult.Committed(head.index, head.term));
            } else if (head.term < applied.term()) {
                proposals.remove();
                head.listener.accept(new ProposeResult.NotLeader(Optional.empty()));
            } else {
                return;
            }
        }
    }

    private boolean hasCompletableRead() {
        PendingRead head = reads.peek();
        return head != null && head.index <= appliedIndex;
    }

    /**
     * Completes the linearizable reads whose required log index has been applied, and returns whether there were any.
     * The reads are queued in index order.
     */
    private boolean completeReads() {
        boolean any = false;
        while (hasCompletableRead()) {
            PendingRead due = reads.remove();
            due.response.complete(appliedIndex);
            any = true;
        }
        return any;
    }

    /** Fails all pending proposals and reads. Called after the event loop and the applier have stopped. */
    void failPending(RuntimeException readFailure) {
        for (RaftProposal head = proposals.poll(); head != null; head = proposals.poll()) {
            head.listener.accept(new ProposeResult.Indeterminate(head.term));
        }
        for (PendingRead head = reads.poll(); head != null; head = reads.poll()) {
            head.response.completeExceptionally(readFailure);
        }
    }
}
