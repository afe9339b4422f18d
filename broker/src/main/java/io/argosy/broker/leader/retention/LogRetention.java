package io.argosy.broker.leader.retention;

import io.argosy.broker.leader.core.CommandProposer;
import io.argosy.broker.log.MessageLog;
import io.argosy.broker.state.ReplicatedState;
import io.argosy.broker.state.backup.BackupState;
import io.argosy.broker.state.backup.BackupTable;
import io.argosy.broker.state.command.Command;
import io.argosy.broker.state.command.TrimLog;
import io.argosy.broker.state.queue.QueueIndex;
import io.argosy.broker.state.saved.SavedQueue;
import io.argosy.broker.state.store.BrokerStateMachine;
import io.argosy.broker.state.topic.TopicTable;
import io.argosy.broker.state.topic.TopicTable.RetentionRange;
import io.argosy.raft.EntryType;
import io.argosy.raft.LogEntry;
import io.argosy.raft.RaftNode;
import io.argosy.raft.RaftNode.CorruptEntryException;
import io.argosy.raft.RaftNode.TrimmedException;
import io.argosy.raft.RaftStatus;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Enforces retention by age and by log size. The leader proposes trims (deletions of the log's oldest entries), so that
 * all replicas hide the same messages (D11). Each replica then deletes its own segment files. {@link #check} runs every
 * few seconds and whenever {@link #isCheckDueAfterApplying} returns true, on one thread that may block on disk I/O. Other
 * methods are callable from any thread unless noted.
 *
 * <p>The log deletes whole segments, and segment boundaries differ between replicas. A trim by size therefore covers
 * one extra segment.
 *
 * <p>While backup is on, a trim stops at the last entry that is known to be in the backup. Only a trim by size at the
 * hard threshold goes further, so that sends never wait for the backup. Applying that trim records a gap. The backup
 * postpones only the deletion: messages are copied and topics are rejected as if the trim took place (docs/adr/0054).
 */
public final class LogRetention {

    private static final Logger log = LoggerFactory.getLogger(LogRetention.class);

    /** How far below its size threshold a trim shrinks the log, as a fraction of the log's capacity. */
    private static final double TRIM_HYSTERESIS_RATIO = 0.05;

    private static final double HARD_TRIM_MARGIN = 0.25;

    /** The largest fraction of the log per trim. Limits the loss if another program fills the disk temporarily. */
    private static final double RATIO_PER_TRIM_MAX = 0.5;

    /**
     * Before old log entries are deleted, the messages that must survive are copied to the state
     * store. This limits the bytes copied per deletion, as a fraction of the maximum log size. The copies are
     * replicated through the log, so the log grows before it shrinks.
     */
    private static final double COPY_BUDGET_RATIO_MAX = 0.04;

    /** The same limit while a trim waits for the backup and the log is near the hard threshold or above it. */
    private static final double COPY_BUDGET_RATIO_MIN = 0.01;

    private static final long PRE_TRIM_COPY_BYTES_MAX = 256L << 20;

    /** The fraction of its maximum size by which the log may grow before another retention check is triggered. */
    private static final double LOG_GROWTH_RATIO_PER_CHECK = 0.01;

    /** The interval at which saved messages that were read or have expired are released, while no trim is due. */
    private static final long SAVED_MESSAGE_RELEASE_MILLIS = 5000;

    private static final int TIMESTAMP_READ_BYTES = 64 << 10;

    private final RaftNode raft;
    private final MessageLog messageLog;
    private final CommandProposer proposer;
    private final BrokerStateMachine stateMachine;
    private final QueueIndex queues;
    private final TopicTable topics;
    private final BackupTable backup;
    private final ReserveAllocator reserves;
    private final LogSpaceGate gate;
    private final UnackedTrimLossFinder lossFinder;
    private final PreTrimHook preTrimHook;
    private final PreTrimCopier copier;
    private final SavedMessageReleaser releaser;
    private final RetentionConfig config;
    private final InstantSource clock;

    private volatile boolean proposing;
    private volatile boolean waitingForBackup;
    /** Whether the last trim stopped at uncopied messages. The next check continues it, even if no trim is due. */
    private volatile boolean lastTrimIncomplete;

    /** The maximum size of the log at the last retention check; 0 until the first. */
    private volatile long capacityBytes;

    // The bytes applied since a retention check was last triggered. Used only on the applier thread.
    private long bytesSinceLastCheck;
    private long seenTrimIndex;

    private boolean shortOfSpace;
    private boolean deletingSegments;
    private long segmentsDeletedUpToIndex;
    private long nextAgeCheckMillis;
    private long lastSavedMessageReleaseMillis;

    // The last term in which a check found this replica leading, and the end of its log at the first such check.
    private long leadingTerm = -1;
    private long lastIndexAtTermStart;

    /**
     * Creates the retention logic of one replica.
     *
     * @param reserves decides which unread messages survive a trim by size
     * @param preTrimHook runs before a log trim, to dead-letter the delivered but unacknowledged messages that it would
     *     delete
     * @param copier runs before a log trim, to copy the messages that must survive it to the state store
     */
    public LogRetention(
            RaftNode raft,
            MessageLog messageLog,
            ReplicatedState state,
            CommandProposer proposer,
            ReserveAllocator reserves,
            PreTrimHook preTrimHook,
            PreTrimCopier copier,
            RetentionConfig config,
            InstantSource clock) {
        this.raft = raft;
        this.messageLog = messageLog;
        this.proposer = proposer;
        this.stateMachine = state.machine();
        this.queues = state.queues();
        this.topics = state.topics();
        this.backup = state.backup();
        this.reserves = reserves;
        this.gate = new LogSpaceGate(raft, config, copier::problem);
        this.lossFinder = new UnackedTrimLossFinder(state.consumerGroups(), queues);
        this.preTrimHook = preTrimHook;
        this.copier = copier;
        this.releaser = new SavedMessageReleaser(
                proposer, state, preTrimHook, this::isLogTooFullForDeadLettering, copier.workers(), clock);
        this.config = config;
        this.clock = clock;
    }

    /** Returns the gate that rejects sends for lack of space. */
    public LogSpaceGate gate() {
        return gate;
    }

    /**
     * Adds up the size of applied entries and returns whether a retention check is due. A check is due after the log
     * has grown by 1% of its maximum size. It is also due after a command to delete old entries was applied, because
     * segment files can then be removed. Runs on the applier thread.
     */
    public boolean isCheckDueAfterApplying(List<LogEntry> applied) {
        for (LogEntry entry : applied) {
            bytesSinceLastCheck += entry.frameBytes();
        }
        long trimIndex = queues.trimIndex();
        if (bytesSinceLastCheck < (long) (LOG_GROWTH_RATIO_PER_CHECK * capacityBytes) && trimIndex == seenTrimIndex) {
            return false;
        }
        bytesSinceLastCheck = 0;
        seenTrimIndex = trimIndex;
        if (capacityBytes > 0) {
            // The previous check may still be running, and sends must not fill the disk meanwhile.
            gate.onLogMeasured(raft.status().logBytes(), capacityBytes);
        }
        return true;
    }

    /**
     * Checks the log's size and age, deletes trimmed segments and, on the leader, proposes the next trim. Call it from
     * one thread.
     */
    public void check() {
        RaftStatus status = raft.status();
        long logBytesMax = Math.max(1, config.capacity().logBytesMax(status.logBytes(), status.spareSegmentBytes()));
        double usedRatio = (double) status.logBytes() / logBytesMax;
        capacityBytes = logBytesMax;
        shortOfSpace = usedRatio >= config.trimAtUsedRatio();
        gate.onLogMeasured(status.logBytes(), logBytesMax);
        deletingSegments = deleteTrimmedSegments(status, usedRatio);
        if (!status.isLeader() || !shortOfSpace) {
            gate.clearTrimBlockers();
        }
        waitingForBackup = false;
        // Delete nothing once a standby cluster has taken over from this broker group, which is then called "fenced".
        // This log may hold messages that never reached the standby.
        if (status.isLeader()
                && hasAppliedEarlierTerms(status)
                && !proposing
                && !deletingSegments
                && !backup.current().mode().isFenced()) {
            proposeTrim(status, usedRatio, logBytesMax);
        }
    }

    /**
     * Returns whether this leader has applied all entries of earlier leaders. Until then, its state is out of date. For
     * example, saved messages could seem to be in the log too, although one of those entries trims them.
     */
    private boolean hasAppliedEarlierTerms(RaftStatus status) {
        if (status.term() != leadingTerm) {
            leadingTerm = status.term();
            lastIndexAtTermStart = status.lastIndex();
        }
        return status.appliedIndex() >= lastIndexAtTermStart;
    }

    /**
     * Deletes expired messages now, unless the leader has already checked for them since the given time. Call it on the
     * thread that runs {@link #check}.
     *
     * @return whether all messages that had expired at the given time are deleted
     */
    public boolean deleteExpired(Instant time) {
        long wantedMillis = time.plus(config.ageCheckInterval()).toEpochMilli();
        if (nextAgeCheckMillis < wantedMillis) {
            nextAgeCheckMillis = 0;
            check();
        }
        return nextAgeCheckMillis >= wantedMillis && !proposing;
    }

    /**
     * Returns whether the log was large enough to need trimming at the last {@link #check}. If so, the next check
     * should run soon. Call it on the thread that runs the checks.
     */
    public boolean isShortOfSpace() {
        return shortOfSpace;
    }

    /**
     * Returns whether the last {@link #check} started to delete log segments. Only the next check sees the freed space.
     * Call it on the thread that runs the checks.
     */
    public boolean isDeletingSegments() {
        return deletingSegments;
    }

    /** Returns whether the last {@link #check} wanted to trim entries that are not backed up yet. */
    public boolean isWaitingForBackup() {
        return waitingForBackup;
    }

    /**
     * Deletes the log segment files that are no longer needed. Retention must have expired all their entries, and the
     * state store must have flushed their effects. If space is short, flushes the state store first.
     *
     * @return whether this call released more entries for deletion; only the next retention check sees the freed space
     */
    private boolean deleteTrimmedSegments(RaftStatus status, double usedRatio) {
        long trimIndex = queues.trimIndex();
        if (status.firstIndex() > trimIndex) {
            return false;
        }
        if (usedRatio >= config.trimAtUsedRatio() && stateMachine.durableAppliedIndex() < trimIndex) {
            PhaseTimer phases = new PhaseTimer(clock);
            stateMachine.flush();
            phases.endPhase("flush");
            log.info("flushed the state store for a trim upToIndex={} {}", trimIndex, phases);
        }
        long upTo = Math.min(trimIndex, stateMachine.durableAppliedIndex());
        raft.trim(upTo);
        boolean more = upTo > segmentsDeletedUpToIndex;
        segmentsDeletedUpToIndex = upTo;
        return more;
    }

    private void proposeTrim(RaftStatus status, double usedRatio, long logBytesMax) {
        PhaseTimer phases = new PhaseTimer(clock);
        long now = clock.millis();
        boolean ageIsDue = now >= nextAgeCheckMillis;
        BackupState backedUp = backup.current();
        long archivedIndex = backedUp.mode().isArchiving() ? backedUp.progress().archivedIndex() : Long.MAX_VALUE;
        // List the saved queues before the backlogs are measured, so that no measurement is older than what it
        // releases.
        List<SavedQueue> saved = queues.savedMessages().queues();
        long bySize = 0;
        Optional<SizeTrim> sizeTrim = Optional.empty();
        if (usedRatio >= config.trimAtUsedRatio()) {
            long wanted = indexToShrinkTo(config.trimAtUsedRatio() - TRIM_HYSTERESIS_RATIO, status, logBytesMax);
            waitingForBackup = wanted > archivedIndex;
            gate.setTrimWaitsForBackup(waitingForBackup);
            if (usedRatio >= config.hardTrimRatio() && !waitingForBackup) {
                // The larger margin is not worth a gap in the backup.
                wanted = Math.min(
                        indexToShrinkTo(config.hardTrimRatio() - HARD_TRIM_MARGIN, status, logBytesMax), archivedIndex);
            }
            sizeTrim = Optional.of(plan(wanted, status, usedRatio, logBytesMax));
            bySize = sizeTrim.get().upToIndex;
        }
        long byAge = ageIsDue || lastTrimIncomplete ? Math.min(lastExpiredIndex(status, now), archivedIndex) : 0;
        lastTrimIncomplete = false;
        // Do not wait for slow followers before deleting log entries. A follower that still needs those entries gets a
        // snapshot instead.
        long bounded = Math.min(Math.max(bySize, byAge), status.appliedIndex());
        if (ageIsDue) {
            nextAgeCheckMillis = now + config.ageCheckInterval().toMillis();
        }
        // If topics have different retention periods, propose the deletion (trim) command even when no log entry can be
        // deleted. The command's timestamp still expires messages in the topics with shorter retention.
        boolean floorsMove = ageIsDue
                && topics.retentionRangeAt(now)
                        .filter(range -> !range.minRetention().equals(range.maxRetention()))
                        .isPresent();
        boolean trims = bounded > queues.trimIndex();
        boolean releases = !saved.isEmpty()
                && (trims || ageIsDue || Math.abs(now - lastSavedMessageReleaseMillis) >= SAVED_MESSAGE_RELEASE_MILLIS);
        if (!trims && !floorsMove && !releases) {
            return;
        }
        // Only a trim by size deletes messages that have not expired, so only that one saves or drops unread messages.
        Optional<TrimPlan> plan =
                bySize > Math.max(byAge, queues.trimIndex()) ? sizeTrim.map(SizeTrim::plan) : Optional.empty();
        long copyBytesMax = Math.min(PRE_TRIM_COPY_BYTES_MAX, (long) (preTrimCopyBudgetRatio(usedRatio) * logBytesMax));
        long deletableIndex =
                usedRatio >= config.hardTrimRatio() ? Long.MAX_VALUE : Math.max(archivedIndex, queues.trimIndex());
        // The steps below run later. If another leader has changed the state by then, the plan is out of date.
        BooleanSupplier planIsCurrent = () -> raft.status().term() == status.term();
        LongConsumer trim = copiedIndex -> {
            phases.endPhase("copy");
            lastTrimIncomplete = copiedIndex < bounded;
            long upToIndex = Math.min(copiedIndex, deletableIndex);
            if (upToIndex > queues.trimIndex() || floorsMove) {
                propose(now, upToIndex, usedRatio, planIsCurrent, phases);
            } else {
                proposing = false;
            }
        };
        Consumer<Boolean> copy = released -> {
            phases.endPhase("release");
            if (released && trims) {
                copier.copy(
                        bounded, plan.map(TrimPlan::backlogsToSaveBeforeTrim).orElse(List.of()), copyBytesMax, trim);
            } else {
                trim.accept(queues.trimIndex());
            }
        };
        phases.endPhase("plan");
        proposing = true;
        if (releases) {
            lastSavedMessageReleaseMillis = now;
            ReserveAllocation allocation = sizeTrim.map(SizeTrim::allocation).orElseGet(reserves::refresh);
            releaser.release(
                    saved,
                    allocation.backlogs(),
                    topicId -> plan.isEmpty() || plan.get().keepsSavedMessages(topicId),
                    planIsCurrent,
                    copy);
        } else {
            copy.accept(true);
        }
    }

    /**
     * Returns how much may be copied before the next trim, as a fraction of the maximum log size. A trim that waits for
     * the backup begins at the hard threshold, so its copies must leave the space above that threshold to sends.
     */
    private double preTrimCopyBudgetRatio(double usedRatio) {
        return waitingForBackup
                ? Math.min(COPY_BUDGET_RATIO_MAX, Math.max(COPY_BUDGET_RATIO_MIN, config.hardTrimRatio() - usedRatio))
                : COPY_BUDGET_RATIO_MAX;
    }

    /** Returns the index of the trim that shrinks the log to the given fraction of its maximum size, or 0 for none. */
    private long indexToShrinkTo(double targetRatio, RaftStatus status, long logBytesMax) {
        long segmentBytes = config.segmentBytes();
        if (status.logBytes() <= segmentBytes) {
            return 0; // The log has only one segment, which cannot be deleted.
        }
        long excessBytes = Math.max(0, status.logBytes() - (long) (targetRatio * logBytesMax));
        long oneTrimMax = Math.max((long) (RATIO_PER_TRIM_MAX * status.logBytes()), segmentBytes);
        long index = messageLog.trimIndexToFree(Math.min(excessBytes + segmentBytes, oneTrimMax));
        // Do not trim if the log has shrunk since its size was sampled. In that case the previous trim has just freed
        // space, and the number of bytes to free is out of date.
        return raft.status().logBytes() < status.logBytes() ? 0 : index;
    }

    /** A trim by size: how far it may go, and the measurement and plan on which that is based. */
    private record SizeTrim(long upToIndex, ReserveAllocation allocation, TrimPlan plan) {}

    /**
     * Plans a trim by size. It ends before the unread messages that may be neither deleted nor saved, and the topics of
     * those messages start to reject sends.
     */
    private SizeTrim plan(long wantedIndex, RaftStatus status, double usedRatio, long logBytesMax) {
        ReserveAllocation allocation = reserves.refresh();
        TrimPlan plan = allocation.planTrim(Math.max(wantedIndex, queues.trimIndex()));
        List<TopicBacklog> blockers = plan.topicsBlockingTrim();
        long blockedIndex =
                blockers.isEmpty() ? Long.MAX_VALUE : blockers.get(0).oldestUnreadLogIndex();
        // After waiting for the backup, even a blocked trim can free enough space for all other topics.
        long sufficientIndex = indexToShrinkTo(
                config.hardTrimRatio() - LogSpaceGate.RESUME_SENDS_HYSTERESIS_RATIO, status, logBytesMax);
        boolean staysFull = blockedIndex <= Math.max(sufficientIndex, queues.trimIndex());
        gate.onTrimPlanned(blockers, staysFull && allocation.reservedBytes() > 0, usedRatio);
        return new SizeTrim(Math.min(wantedIndex, blockedIndex - 1), allocation, plan);
    }

    private void propose(
            long nowMillis, long upToIndex, double usedRatio, BooleanSupplier planIsCurrent, PhaseTimer phases) {
        proposing = true;
        preTrimHook.beforeTrim(
                lossFinder.findTrimLosses(upToIndex, nowMillis), this::isLogTooFullForDeadLettering, () -> {
                    if (planIsCurrent.getAsBoolean()) {
                        phases.endPhase("deadLetter");
                        trim(nowMillis, upToIndex, usedRatio, phases);
                    } else {
                        proposing = false;
                    }
                });
    }

    /**
     * Returns whether dead-lettering before a trim must stop. A flood can fill the log until sends are rejected while the
     * trim is prepared, so dead letters may use half of the space above that size. The rest is for acknowledgements and
     * the trim itself.
     */
    private boolean isLogTooFullForDeadLettering() {
        return gate.logUsedRatio() >= (1 + config.rejectSendsAtUsedRatio()) / 2;
    }

    private void trim(long nowMillis, long upToIndex, double usedRatio, PhaseTimer phases) {
        proposer.propose(new TrimLog(nowMillis, upToIndex), outcome -> {
            proposing = false;
            if (outcome.isDone()) {
                phases.endPhase("commit");
                log.info(
                        "trimmed the log upToIndex={} usedPercent={} {}",
                        upToIndex,
                        Math.round(100 * usedRatio),
                        phases);
            } else {
                log.warn("log was not trimmed, retrying at the next check upToIndex={} result={}", upToIndex, outcome);
            }
        });
    }

    // Retention by age.

    /** Returns the last index up to which all entries are older than the longest topic retention; 0 if none. */
    private long lastExpiredIndex(RaftStatus status, long nowMillis) {
        Optional<RetentionRange> range = topics.retentionRangeAt(nowMillis);
        if (range.isEmpty() || queues.isExpirySuspended(nowMillis)) {
            return 0;
        }
        long cutoffMillis = nowMillis - range.get().maxRetention().toMillis();
        long low = Math.max(status.firstIndex(), queues.trimIndex() + 1);
        long high = status.appliedIndex() + 1;
        try {
            // Binary search, as timestamps are nearly monotonic: entries below low are expired, and the entry at high
            // is not.
            long first = low;
            while (low < high) {
                long middle = low == first ? low : low + (high - low) / 2;
                OptionalLong time = entryTimestampAt(middle, high);
                if (time.isPresent() && time.getAsLong() < cutoffMillis) {
                    low = middle + 1;
                } else {
                    high = middle;
                }
            }
            return low == first ? 0 : low - 1;
        } catch (CorruptEntryException | TrimmedException e) {
            log.warn("cannot trim the log by age because an entry cannot be read cause={}", e.getMessage());
            return 0;
        }
    }

    /** Returns the time of the first command in [index, endIndex); empty if one small read finds none. */
    private OptionalLong entryTimestampAt(long index, long endIndex) {
        List<LogEntry> entries = messageLog.readBlocking(index, TIMESTAMP_READ_BYTES);
        for (LogEntry entry : entries) {
            if (entry.index() < endIndex && entry.type() == EntryType.COMMAND) {
                return OptionalLong.of(Command.timestampMillisOf(entry.payload()));
            }
        }
        return OptionalLong.empty();
    }
}
