package io.argosy.broker.leader.retention;

import static io.argosy.broker.leader.retention.StorageThresholds.THRESHOLDS;

import io.argosy.broker.leader.core.CommandProposer;
import io.argosy.broker.leader.history.FileGrouping;
import io.argosy.broker.leader.history.JobSteps;
import io.argosy.broker.leader.history.OffloadStore;
import io.argosy.broker.leader.timer.ScheduledTaskThread;
import io.argosy.broker.log.MessageLog;
import io.argosy.broker.state.ReplicatedState;
import io.argosy.broker.state.command.Command;
import io.argosy.broker.state.feature.Feature;
import io.argosy.broker.state.history.HistoryFile;
import io.argosy.broker.state.history.HistoryManifest;
import io.argosy.broker.state.history.Offloading;
import io.argosy.broker.state.queue.QueueIndex;
import io.argosy.broker.state.store.BrokerStateMachine;
import io.argosy.broker.state.store.StoreClosedException;
import io.argosy.broker.state.topic.TopicTable.RetentionRange;
import io.argosy.raft.EntryType;
import io.argosy.raft.LogEntry;
import io.argosy.raft.RaftNode;
import io.argosy.raft.RaftNode.CorruptEntryException;
import io.argosy.raft.RaftNode.TrimmedException;
import io.argosy.raft.RaftStatus;
import java.io.IOException;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletionException;
import java.util.function.Function;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Checks the size and age of this replica's storage. The leader passes each check to the handler for the feature level, which
 * proposes the deletions, so that all replicas hide the same messages (D11). Each replica then deletes its own files. {@link #check}
 * runs every few seconds and whenever it is requested, on one thread that may block on disk I/O. Other methods are callable from
 * any thread unless noted.
 *
 * <p>The log deletes whole segments, so a trim by size ends where one of the leader's sealed segments ends. A replica with other
 * boundaries keeps up to one segment more. A replica that rejects sends seals its only segment, so that a trim can delete it.
 */
public final class LogRetention {

    private static final Logger log = LoggerFactory.getLogger(LogRetention.class);

    /** The fraction of its maximum size by which the log may grow before another retention check is triggered. */
    private static final double LOG_GROWTH_RATIO_PER_CHECK = 0.01;

    /** The interval at which the leader measures the topics while the log does not grow. */
    private static final long IDLE_RUN_INTERVAL_MILLIS = 5000;

    /** A smaller log is not worth a new segment. */
    private static final double ROLLED_LOG_RATIO_MIN = 0.02;

    /** On a full disk, the limit shrinks with the log. Without this minimum, the commands of each trim would cause another. */
    private static final long FULL_DISK_ROLLED_LOG_BYTES_MIN = 64 << 10;

    private static final int TIMESTAMP_READ_BYTES = 64 << 10;

    /**
     * @param preTrimHook dead-letters the delivered but unacknowledged messages that are about to be deleted
     * @param copier copies the pending messages to the state store before a trim
     * @param jobThread runs the steps that delete and move messages
     */
    public record Dependencies(
            RaftNode raft,
            MessageLog log,
            ReplicatedState state,
            CommandProposer proposer,
            SpaceMonitor space,
            PreTrimHook preTrimHook,
            OpenTransactionGuard transactionGuard,
            PreTrimCopier copier,
            ScheduledTaskThread jobThread,
            OffloadStore offloadStore,
            RetentionConfig config,
            InstantSource clock) {}

    private final RaftNode raft;
    private final MessageLog messageLog;
    private final ReplicatedState state;
    private final BrokerStateMachine stateMachine;
    private final QueueIndex queues;
    private final SpaceMonitor space;
    private final ReplicaCapacities capacities;
    private final PreTrimCopier copier;
    private final SendPacer pacer;
    private final LogSpaceGate gate;
    private final HistoryRetention historyRetention;
    private final RetentionCheck.Handler legacyRetention;
    private final RetentionConfig config;
    private final InstantSource clock;

    private volatile Runnable checkRequester = () -> {};
    private volatile LongConsumer maxBytesListener = bytes -> {};
    private volatile LongConsumer cacheLimitListener = bytes -> {};
    private volatile Optional<SettingsCopyWait> settingsWait = Optional.empty();
    private volatile boolean running;
    private volatile long bytesWaitingForOffload;
    private volatile boolean waitingForBackup;
    private volatile Optional<String> runFailure = Optional.empty();

    /** Whether the last run may have left work. The next check continues it, even if nothing else is due. */
    private volatile boolean runContinues;

    /** As of the last check; empty until the first. */
    private volatile Optional<StorageCapacity> lastCapacity = Optional.empty();

    private volatile long nextAgeCheckMillis;

    // Used only on the applier thread.
    private long bytesSinceLastCheck;
    private long seenTrimIndex;

    private boolean shortOfSpace;
    private boolean deletingSegments;
    private long segmentsDeletedUpToIndex;
    private long lastRunMillis;
    private long lastRunUsedBytes;
    private long waitingForBackupSinceMillis;

    /** The oldest manifest whose dropped files may still exist. They are deleted once the flushed state includes it. */
    private @Nullable HistoryManifest unflushedManifest;

    // The last term in which a check found this replica leading, and the end of its log at the first such check.
    private long leadingTerm = -1;
    private long lastIndexAtTermStart;

    /** @param legacy creates the handler for feature levels below 21 */
    public LogRetention(Dependencies dependencies, Function<LogSpaceGate, RetentionCheck.Handler> legacy) {
        this.raft = dependencies.raft;
        this.messageLog = dependencies.log;
        this.state = dependencies.state;
        this.stateMachine = state.machine();
        this.queues = state.queues();
        this.config = dependencies.config;
        this.clock = dependencies.clock;
        this.space = dependencies.space;
        this.capacities = dependencies.space.capacities();
        this.copier = dependencies.copier;
        this.pacer = new SendPacer(clock);
        this.gate = new LogSpaceGate(raft, pacer, this::obstacle);
        this.historyRetention = new HistoryRetention(dependencies, gate, pacer);
        this.legacyRetention = legacy.apply(gate);
    }

    /** Sets the action that makes {@link #check} run soon. It must not block. */
    public void setCheckRequester(Runnable requester) {
        checkRequester = requester;
    }

    /** Sets the listener to which each check passes the {@code raft.maxBytes} in effect. It must not block. */
    public void setMaxBytesListener(LongConsumer listener) {
        maxBytesListener = listener;
    }

    /** Sets the listener to which each check passes the space for copies of offloaded files. It must not block. */
    public void setCacheLimitListener(LongConsumer listener) {
        cacheLimitListener = listener;
    }

    /** Returns the size of the log and the local files that are due to be offloaded, as of the last check. */
    public long bytesWaitingForOffload() {
        return bytesWaitingForOffload;
    }

    /** Makes all work wait for the settings of other broker groups. Call it before the first {@link #check}. */
    public void setSettingsWait(SettingsCopyWait wait) {
        settingsWait = Optional.of(wait);
    }

    private boolean waitsForSettings() {
        return settingsWait.isPresent() && !settingsWait.get().allowsDeletions();
    }

    /** Returns the size of the history files that this process has written as the leader. */
    public long writtenHistoryBytes() {
        return historyRetention.movedBytes();
    }

    /** Does not block. */
    public RetentionStatus status() {
        return raft.status().isLeader()
                ? new RetentionStatus(
                        lastCapacity,
                        running ? historyRetention.step() : RetentionStep.IDLE,
                        obstacle(),
                        historyRetention.compactionIssues(),
                        space.deferredLimitBytes())
                : new RetentionStatus(lastCapacity, RetentionStep.IDLE, RetentionObstacle.NONE, Map.of(), 0);
    }

    private RetentionObstacle obstacle() {
        if (settingsWait.isPresent() && settingsWait.get().isObstacle()) {
            return RetentionObstacle.PEER_SETTINGS;
        }
        return copier.problem().isPresent() || runFailure.isPresent()
                ? RetentionObstacle.JOB_FAILED
                : historyRetention.obstacle();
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
        if (bytesSinceLastCheck < bytesPerCheck() && trimIndex == seenTrimIndex) {
            return false;
        }
        bytesSinceLastCheck = 0;
        seenTrimIndex = trimIndex;
        // The previous check may still be running, and sends must not fill the disk meanwhile.
        lastCapacity.ifPresent(capacity -> gate.onLogMeasured(usedBytes(raft.status(), capacity), capacity));
        return true;
    }

    private long bytesPerCheck() {
        long capacityBytes = lastCapacity.map(StorageCapacity::writableBytes).orElse(0L);
        long bytes = (long) (LOG_GROWTH_RATIO_PER_CHECK * capacityBytes);
        return offloading().enabled()
                ? Math.min(bytes, OffloadPlanner.segmentBytes(offloading(), capacityBytes) / 2)
                : bytes;
    }

    private Offloading offloading() {
        return state.history().manifest().offloading();
    }

    /** Omits the space that is reserved for one job: the files that are not live, and the moved segments. */
    private long usedBytes(RaftStatus status, StorageCapacity capacity) {
        long fileBytes = state.localHistory().sizeBytes();
        long liveBytes = state.history().manifest().localFilesIn(HistoryFile.State.LIVE).stream()
                .mapToLong(file -> file.name().sizeBytes())
                .sum();
        long jobBytes = Math.max(0, fileBytes - liveBytes)
                + new LogSegments(messageLog.segments()).bytesFreedBy(queues.movedIndex());
        return status.logBytes() + fileBytes - Math.min(jobBytes, HistoryPlanner.jobBytes(capacity.writableBytes()));
    }

    /**
     * Checks the log's size and age, deletes trimmed segments and, on the leader, proposes the next trim. Call it from
     * one thread.
     */
    public void check() {
        deleteDroppedFiles();
        capacities.poll();
        StorageCapacity capacity = capacities.measure().capacity();
        maxBytesListener.accept(capacity.configuredBytes());
        lastCapacity = Optional.of(capacity);
        // Read before the size, so that a deletion in between makes the next trim too small instead of too large.
        var segments = new LogSegments(messageLog.segments());
        RaftStatus status = raft.status();
        long usedBytes = usedBytes(status, capacity);
        long limitBytes = capacity.writableBytes();
        double usedRatio = (double) usedBytes / limitBytes;
        shortOfSpace = usedRatio >= THRESHOLDS.reclaim();
        gate.onLogMeasured(usedBytes, capacity);
        deletingSegments = deleteTrimmedSegments(status, usedRatio);
        cacheLimitListener.accept(OffloadPlanner.cacheBytes(
                capacity, status.logBytes() + state.localHistory().sizeBytes()));
        prepareOffloading(segments, capacity);
        // Only sends fill a segment, so the only one would stay for as long as they are rejected.
        if (gate.rejectionReason().isPresent()
                && segments.sealed().isEmpty()
                && segments.bytes() >= ROLLED_LOG_RATIO_MIN * limitBytes
                && (limitBytes == capacity.configuredBytes() || segments.bytes() >= FULL_DISK_ROLLED_LOG_BYTES_MIN)) {
            raft.rollSegment();
        }
        if (!status.isLeader() || !shortOfSpace || state.features().isOn(Feature.RESERVES)) {
            gate.setTrimBlockers(List.of());
        }
        if (!status.isLeader() || waitsForSettings()) {
            pacer.setPendingWork(0, 0, Map.of());
        }
        if (!status.isLeader()) {
            gate.floods().acceptAllTopics();
        }
        waitingForBackup &= status.isLeader() && (shortOfSpace || bytesWaitingForOffload > 0);
        // Delete nothing once a standby cluster has taken over from this broker group, which is then called "fenced".
        // This log may hold messages that never reached the standby.
        if (status.isLeader()
                && hasAppliedEarlierTerms(status)
                && !waitsForSettings()
                && !running
                && !deletingSegments
                && !state.backup().current().mode().isFenced()) {
            runIfDue(status, segments, usedBytes, capacity);
        }
    }

    /** Ends the open segment early, because only whole segments leave the disk, and measures what waits. */
    private void prepareOffloading(LogSegments segments, StorageCapacity capacity) {
        if (!FileGrouping.offloadsNewFiles(state)) {
            bytesWaitingForOffload = 0;
            return;
        }
        if (segments.openBytes() >= OffloadPlanner.segmentBytes(offloading(), capacity.usableBytes())) {
            raft.rollSegment();
        }
        long bytes = Math.max(
                0,
                segments.bytesFreedBy(indexToOffload(segments, capacity)) - segments.bytesFreedBy(queues.movedIndex()));
        for (HistoryFile file : state.history().manifest().localFilesIn(HistoryFile.State.LIVE)) {
            for (HistoryFile.TopicPart part : file.topics()) {
                if (state.topics()
                        .topicIncludingDeleted(part.topicId())
                        .filter(Offloading::appliesTo)
                        .isPresent()) {
                    bytes += part.fileBytes();
                }
            }
        }
        bytesWaitingForOffload = bytes;
    }

    /** Returns the end of the segments that are due to be offloaded; 0 if there are none. */
    private long indexToOffload(LogSegments segments, StorageCapacity capacity) {
        return FileGrouping.offloadsNewFiles(state)
                ? OffloadPlanner.indexBeyondLocalLog(segments, offloading(), capacity.usableBytes())
                : 0;
    }

    private void deleteDroppedFiles() {
        HistoryManifest manifest = unflushedManifest == null ? state.history().manifest() : unflushedManifest;
        unflushedManifest = null;
        if (state.localHistory().directory().names().stream().noneMatch(manifest::hasDropped)) {
            return;
        }
        if ((shortOfSpace || offloading().enabled())
                && stateMachine.durableAppliedIndex() < manifest.lastCommandIndex()) {
            stateMachine.flush();
        }
        if (stateMachine.durableAppliedIndex() < manifest.lastCommandIndex()) {
            unflushedManifest = manifest;
            return;
        }
        try {
            state.localHistory().deleteDroppedFiles(manifest);
        } catch (IOException e) {
            log.warn("cannot delete a history file; the next start tries again cause={}", e.toString());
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
        return nextAgeCheckMillis >= wantedMillis && !running;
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
        if ((usedRatio >= THRESHOLDS.earlyMove() || offloading().enabled())
                && trimIndex > segmentsDeletedUpToIndex
                && stateMachine.durableAppliedIndex() < trimIndex) {
            long startMillis = clock.millis();
            stateMachine.flush();
            log.info(
                    "flushed the state store for a trim upToIndex={} flushMs={}",
                    trimIndex,
                    clock.millis() - startMillis);
        }
        long upTo = Math.min(trimIndex, stateMachine.durableAppliedIndex());
        raft.trim(upTo);
        boolean more = upTo > segmentsDeletedUpToIndex;
        segmentsDeletedUpToIndex = upTo;
        return more;
    }

    private void runIfDue(RaftStatus status, LogSegments segments, long usedBytes, StorageCapacity capacity) {
        long limitBytes = capacity.usableBytes();
        long now = clock.millis();
        double usedRatio = (double) usedBytes / limitBytes;
        boolean hasHistoryFiles = state.features().isOn(Feature.HISTORY_FILES);
        boolean expiryIsDue = now >= nextAgeCheckMillis;
        // Measuring all queues is expensive, and deleted data can keep the storage above the trim threshold for long.
        boolean hasGrown = (usedRatio >= THRESHOLDS.earlyMove() || historyRetention.hasCompactedTopics())
                && Math.abs(usedBytes - lastRunUsedBytes) >= LOG_GROWTH_RATIO_PER_CHECK / 2 * limitBytes;
        long offloadIndex = indexToOffload(segments, capacity);
        boolean isIdle = !hasGrown
                && offloadIndex <= queues.trimIndex()
                && usedRatio < THRESHOLDS.nearlyFull()
                && Math.abs(now - lastRunMillis) < IDLE_RUN_INTERVAL_MILLIS;
        if (hasHistoryFiles && !expiryIsDue && !runContinues && !waitingForBackup && isIdle) {
            return;
        }
        lastRunMillis = now;
        lastRunUsedBytes = usedBytes;
        long archivedIndex = state.backup().current().archivedIndex();
        waitingForBackupSinceMillis = waitingForBackup ? waitingForBackupSinceMillis : now;
        long newestFileIndex = state.history().manifest().newestCommitIndex();
        long unarchivedFileIndex = newestFileIndex > Math.max(archivedIndex, queues.trimIndex()) ? newestFileIndex : 0;
        // A backup that already has a gap gains nothing from waiting.
        long waitedMillis =
                queues.trimIndex() > archivedIndex ? Long.MAX_VALUE : Math.abs(now - waitingForBackupSinceMillis);
        var target = TrimTarget.of(segments, usedBytes, limitBytes, archivedIndex, unarchivedFileIndex, waitedMillis);
        if (FileGrouping.offloadsNewFiles(state)) {
            target = target.withoutGap(archivedIndex, offloadIndex);
        }
        waitingForBackup = target.waitsForBackup();
        gate.setTrimWaitsForBackup(waitingForBackup);
        var check = new RetentionCheck(
                now,
                status.appliedIndex(),
                capacity,
                usedRatio,
                expiryIsDue,
                target.indexBySize(),
                expiryIsDue || runContinues ? Math.min(lastOldIndex(status, now), archivedIndex) : 0,
                Math.max(target.deletableIndex(), queues.trimIndex()),
                target.copyBytesMax(),
                () -> raft.status().term() == status.term()
                        && !waitsForSettings()
                        && state.features().isOn(Feature.HISTORY_FILES) == hasHistoryFiles);
        if (expiryIsDue) {
            nextAgeCheckMillis = now + config.ageCheckInterval().toMillis();
        }
        running = true;
        var _ = (hasHistoryFiles ? historyRetention : legacyRetention)
                .handle(check)
                .whenComplete((continues, failure) -> {
                    runContinues = failure == null && continues;
                    onRunEnded(check, failure instanceof CompletionException ? failure.getCause() : failure);
                    pacer.onRoundEnded(now);
                    if (failure == null && !runContinues && !waitingForBackup) {
                        gate.floods().acceptAllTopics();
                    }
                    running = false;
                    if (runContinues) {
                        checkRequester.run();
                    }
                });
    }

    private void onRunEnded(RetentionCheck check, @Nullable Throwable failure) {
        if (failure == null) {
            runFailure = Optional.empty();
            return;
        }
        nextAgeCheckMillis = check.expiryIsDue() ? 0 : nextAgeCheckMillis;
        if (failure instanceof JobSteps.InterruptedJobException
                || failure instanceof StoreClosedException
                || Thread.currentThread().isInterrupted()) {
            log.debug("retention continues at the next check reason={}", failure.getMessage());
        } else if (!runFailure.equals(Optional.of(failure.toString()))) {
            runFailure = Optional.of(failure.toString());
            log.error(
                    "cannot move old messages out of the log, retrying. If no replica can read them, delete them with"
                            + " 'argosy topic truncate', which also deletes current values of a compacted topic",
                    failure);
        }
    }

    /** Returns the last index up to which all entries are older than the longest retention or the age limit of the log. */
    private long lastOldIndex(RaftStatus status, long nowMillis) {
        Optional<RetentionRange> range = state.topics().retentionRangeAt(nowMillis);
        if (range.isEmpty() || queues.isExpirySuspended(nowMillis)) {
            return 0;
        }
        long ageMaxMillis =
                state.features().isOn(Feature.HISTORY_FILES) ? HistoryPlanner.LOG_AGE_MAX.toMillis() : Long.MAX_VALUE;
        long cutoffMillis =
                nowMillis - Math.min(ageMaxMillis, range.get().maxRetention().toMillis());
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
