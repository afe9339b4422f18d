package io.argosy.broker.restore;

import static io.argosy.proto.v1.RestoreState.RESTORE_STATE_FAILED;
import static io.argosy.proto.v1.RestoreState.RESTORE_STATE_FOLLOWING;
import static io.argosy.proto.v1.RestoreState.RESTORE_STATE_READY;
import static io.argosy.proto.v1.RestoreState.RESTORE_STATE_REPLAYING;

import io.argosy.archive.ArchiveException;
import io.argosy.archive.ArchivedEntry;
import io.argosy.archive.DamagedObjectException;
import io.argosy.archive.EntryReader;
import io.argosy.archive.JournalHead;
import io.argosy.archive.LogPosition;
import io.argosy.archive.RestorePlan;
import io.argosy.archive.Seal;
import io.argosy.archive.Timeline;
import io.argosy.broker.leader.retention.TopicBacklogs;
import io.argosy.broker.log.HistoryFileName;
import io.argosy.broker.state.ReplicatedState;
import io.argosy.broker.state.command.ReplaceClusterSettings;
import io.argosy.broker.state.feature.Feature;
import io.argosy.broker.state.history.HistoryFile;
import io.argosy.broker.state.history.HistoryManifest;
import io.argosy.broker.state.history.HistoryUsage;
import io.argosy.proto.v1.Promotion;
import io.argosy.proto.v1.RestoreState;
import io.argosy.raft.Membership;
import java.io.Closeable;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.UUID;
import java.util.concurrent.CancellationException;
import java.util.concurrent.Executor;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Copies a backup into the store of one replica, one chunk per step. A replica whose data is a prefix of the wanted
 * history continues from there, also after a restart. Otherwise it starts again from a checkpoint: at first, after a gap,
 * and when {@code restore.to} or a new timeline ends before its last entry. Thread-safe.
 */
final class BackupReplayer implements Closeable {

    private static final Logger log = LoggerFactory.getLogger(BackupReplayer.class);

    /** An idle primary writes an entry every minute, so it has stopped if none arrives for this long. */
    private static final Duration PRIMARY_IDLE_MAX = Duration.ofMinutes(3);

    private static final Duration POLL_INTERVAL = Duration.ofSeconds(1);
    private static final Duration RETRY_DELAY = Duration.ofSeconds(2);
    private static final long REPORT_INTERVAL_NANOS = Duration.ofSeconds(10).toNanos();
    private static final long FLUSH_INTERVAL_NANOS = Duration.ofMinutes(1).toNanos();

    /**
     * How far the replay has come.
     *
     * @param position the last entry, if the log and the state are both at that entry
     * @param lastReplayedEntryMillis the time of the last entry that was copied; 0 before the first
     * @param problem why the replay does not continue; empty if it does
     */
    record Progress(
            RestoreState state,
            int percent,
            Optional<LogPosition> position,
            long lastReplayedEntryMillis,
            String problem) {}

    /**
     * The data of the replica at one moment.
     *
     * @param lastKnownBackupEndIndex the last entry of the backup, as of the last time that it was readable
     * @param userSettings the users and permissions in the replayed state
     * @param history empty if the replica has no state
     */
    record ReplayResult(
            Progress progress,
            String timeline,
            long lastKnownBackupEndIndex,
            Optional<ReplaceClusterSettings> userSettings,
            SalvageLoss salvageLoss,
            SplitTransactionRisk splitRisk,
            Optional<ReplayedHistory> history) {}

    /**
     * The history files of the replayed state.
     *
     * @param storageLimitBytes the size that the original's replicas could hold; 0 if the state does not record it
     * @param fileExpiry the time from which the original may delete the objects of these files
     */
    record ReplayedHistory(HistoryManifest manifest, long storageLimitBytes, Instant fileExpiry) {

        static ReplayedHistory of(ReplicatedState state) {
            return new ReplayedHistory(
                    state.history().manifest(),
                    state.history().storageLimitBytes(),
                    Instant.ofEpochMilli(state.backup().current().earliestFileExpiryMillis()));
        }
    }

    /**
     * The size of the log with the history files, and of trimmed files whose space can be reclaimed.
     *
     * @param partlyTrimmed whether the first segment includes entries that the primary has trimmed
     */
    record LogSize(long bytes, long reclaimableBytes, boolean partlyTrimmed) {}

    /** A running replay, and the indexes against which its progress is measured. */
    private record ReplayPass(EntryReader reader, long fromIndex, long endIndex) {}

    private final RestoreConfig config;
    private final ArchiveOpener archive;
    private final RestoreFile file;
    private final ReplayStorage storage;
    private final HistoryReplay history;
    private final String group;
    private final Duration idleTimeMax;
    private final InstantSource clock;
    private final Executor readAheadExecutor;
    private final LongSupplier nanoClock;

    /**
     * Guards the fields below. A promotion replays the last entries on its own thread, so that it can report a failure.
     * The lock is fair, because the replay thread takes it again right after each step.
     */
    private final ReentrantLock lock = new ReentrantLock(true);

    private Optional<ReplayTarget> store = Optional.empty();
    private Optional<ReplayPass> currentReplayPass = Optional.empty();
    private Optional<Timeline> followedTimeline = Optional.empty();

    /** When the replay last found entries that were uploaded while it followed the backup. */
    private OptionalLong lastNewEntryNanos = OptionalLong.empty();

    /** Why the last attempt to start again from a checkpoint has failed; empty once a pass has begun. */
    private Optional<String> checkpointInstallFailure = Optional.empty();

    private boolean replayingToPromotionIndex;
    private long lastReplayedEntryMillis;
    private long lastReportNanos;
    private long lastFlushNanos;

    private volatile Progress progress = new Progress(RESTORE_STATE_REPLAYING, 0, Optional.empty(), 0, "");
    private volatile LogSize logSize = new LogSize(0, 0, false);
    private volatile boolean stopping;

    /** Whether a promotion is choosing the last entry, which the replay must not pass. */
    private volatile boolean paused;

    BackupReplayer(RestoringReplica.Dependencies dependencies, RestoreFile file) {
        this.config = dependencies.config();
        this.archive =
                config.salvage() ? () -> dependencies.archive().open().withSalvageMode() : dependencies.archive();
        this.file = file;
        this.storage = dependencies.storage();
        this.history = new HistoryReplay(file, config.salvage());
        this.group = dependencies.raft().groupName();
        this.idleTimeMax = PRIMARY_IDLE_MAX.plus(dependencies.backupInterval());
        this.clock = dependencies.clock();
        this.readAheadExecutor = dependencies.readAheadExecutor();
        this.nanoClock = dependencies.nanoClock();
        this.lastReportNanos = nanoClock.getAsLong();
        this.lastFlushNanos = lastReportNanos;
    }

    /** Does not block. */
    Progress progress() {
        return progress;
    }

    /** Does not block. */
    LogSize logSize() {
        return logSize;
    }

    /** Returns the size of the retained messages if the state has history files. Waits for the current step, and visits all queues. */
    Optional<Long> retainedBytes() {
        lock.lock();
        try {
            return store.map(ReplayTarget::state)
                    .filter(state -> state.features().isOn(Feature.HISTORY_FILES))
                    .map(state -> new TopicBacklogs(state, _ -> false, clock, nanoClock).estimateRetainedBytes());
        } finally {
            lock.unlock();
        }
    }

    /** Describes the retained messages in the files, by queue. Waits for the current step. */
    List<String> describeMessagesIn(List<HistoryFile> files) throws IOException {
        lock.lock();
        try {
            return LostMessages.describeByQueue(List.of(), files, openStore().state());
        } finally {
            lock.unlock();
        }
    }

    /** Returns those of the live files whose messages are all deleted. Waits for the current step. */
    List<HistoryFile> filesWithoutRetainedMessages(List<HistoryFile> files) throws IOException {
        lock.lock();
        try {
            HistoryUsage usage = openStore().state().queues().historyUsage();
            return files.stream().filter(file -> usage.retainedBytes(file) == 0).toList();
        } finally {
            lock.unlock();
        }
    }

    /** Replays one chunk, and returns the time until the next step is due. A failure is reported and retried. */
    Duration replayStep() {
        lock.lock();
        try {
            if (paused || file.record().hasPromotion()) {
                return POLL_INTERVAL;
            }
            if (currentReplayPass.isEmpty()) {
                startReplayPass(true);
            }
            if (replayNextChunk()) {
                return Duration.ZERO;
            }
            flushPeriodically();
            return currentReplayPass.isPresent() ? POLL_INTERVAL : RETRY_DELAY;
        } catch (IOException | RuntimeException e) {
            onReplayFailed(e);
            return RETRY_DELAY;
        } finally {
            lock.unlock();
        }
    }

    /**
     * Replays everything that the backup contains now, up to {@code restore.to}.
     *
     * @return the data afterwards, whose state is REPLAYING if {@link #replayStep} must first install a checkpoint, or
     *     FAILED if the end cannot be reached
     */
    ReplayResult catchUp() {
        lock.lock();
        try {
            try {
                if (progress.state != RESTORE_STATE_READY) {
                    Optional<ReplayPass> begun = startReplayPass(false);
                    while (begun.isPresent() && replayNextChunk() && openStore().lastIndex() < begun.get().endIndex) {
                        requireRunning();
                    }
                }
            } catch (IOException | RuntimeException e) {
                onReplayFailed(e);
            }
            reclaimTrimmedLogSpace();
            return new ReplayResult(
                    progress,
                    file.record().getTimeline(),
                    followedTimeline
                            .map(timeline -> timeline.head().lastPosition().index())
                            .orElse(0L),
                    store.flatMap(open -> open.state().settings().current()),
                    store.map(open -> SalvageLoss.of(
                                    file.record().getLostList(), history.lostFiles(open.state()), open.state()))
                            .orElse(SalvageLoss.NONE),
                    store.map(open -> SplitTransactionRisk.of(open.state())).orElse(SplitTransactionRisk.NONE),
                    store.map(open -> ReplayedHistory.of(open.state())));
        } finally {
            lock.unlock();
        }
    }

    /** Flushes the store, so that the size of the log no longer includes trimmed entries. */
    private void reclaimTrimmedLogSpace() {
        try {
            if (store.isPresent()) {
                modifyStore(ReplayTarget::flush);
            }
        } catch (IOException | RuntimeException e) {
            onReplayFailed(e);
        }
    }

    /** Stops the replay until {@link #resume}. Only {@link #catchUp} advances it meanwhile. */
    void pause() {
        paused = true;
    }

    /** Returns whether a promotion at this replica is choosing the last entry. Does not block. */
    boolean isPausedForPromotion() {
        return paused;
    }

    /** Lets the replay continue after {@link #pause}, unless a promotion was accepted. */
    void resume() {
        paused = false;
    }

    /**
     * Takes one step toward the end that a decided promotion names. If the backup cannot supply the missing entries, the
     * replica gets them from the leader instead.
     *
     * @return whether the data directory is ready for an ordinary start
     */
    boolean stepTowardPromotionIndex(Promotion promotion) throws IOException {
        lock.lock();
        try {
            try {
                if (advanceToPromotionIndex(promotion)) {
                    return false;
                }
            } catch (IOException | RuntimeException e) {
                log.warn(
                        "the leader will send the entries that this replica could not replay reason={}",
                        describeFailure(e));
            }
            finishReplayForPromotion(promotion);
            return true;
        } catch (IOException | RuntimeException e) {
            onReplayFailed(e);
            closeStore();
            throw e;
        } finally {
            lock.unlock();
        }
    }

    private boolean advanceToPromotionIndex(Promotion promotion) throws IOException {
        long endIndex = promotion.getEndIndex();
        if (!replayingToPromotionIndex) {
            replayingToPromotionIndex = true;
            currentReplayPass = Optional.empty();
            if (!hasDataUpTo(endIndex)
                    || (isOnTimeline(promotion.getTimeline()) && openStore().lastIndex() == endIndex)) {
                return false;
            }
            Timeline timeline = timeline(UUID.fromString(promotion.getTimeline()));
            if (storeMatchesTimeline(timeline)) {
                openReplayPass(timeline, endIndex, endIndex);
            }
        }
        return currentReplayPass.isPresent() && replayNextChunk();
    }

    private void finishReplayForPromotion(Promotion promotion) throws IOException {
        boolean usable = isOnTimeline(promotion.getTimeline())
                && file.record().getLostList().equals(promotion.getLostList())
                && hasDataUpTo(promotion.getEndIndex())
                && openStore().isConsistent();
        if (!usable) {
            log.warn("this replica's data is not part of the promoted history: the leader will replace it");
            replaceStore(new LogPosition(0, 0, 0, 0), false);
        }
        openStore().promote(promotion);
        closeStore();
        storage.deleteDownload();
        file.update(record -> record.setFinished(true).setPromotion(RestoreFile.withoutCommands(promotion)));
    }

    /**
     * Chooses the timeline and the end, installs a checkpoint if necessary, and starts reading.
     *
     * @return empty if a checkpoint is necessary but may not be installed
     */
    private Optional<ReplayPass> startReplayPass(boolean mayInstall) throws IOException {
        currentReplayPass = Optional.empty();
        if (config.targetTime().isEmpty()) {
            // Open the store before the backup, so that a standby can be promoted while the backup is unreachable.
            var _ = hasDataUpTo(Long.MAX_VALUE);
        }
        Timeline timeline = chooseTimeline();
        RestorePlan plan = planRestore(timeline);
        long limit = lastIndexToReplay(plan);
        if (!hasDataUpTo(limit)
                || (!config.salvage() && file.record().getLostCount() > 0)
                || !storeMatchesTimeline(timeline)
                || history.isUnblockedBy(
                        timeline, plan.checkpoint(), openStore().appliedIndex())
                || !containsRange(
                        timeline.head(), openStore().lastIndex(), plan.end().index())) {
            // The promotion checks do not run during a replay, but a rejection must still report the seal.
            file.recordSeal(
                    timeline.head().isSealedBy(file.membership().orElseThrow().groupUuid()));
            if (!mayInstall) {
                if (checkpointInstallFailure.isPresent()) {
                    throw new IOException(
                            "the replay cannot start again from a checkpoint: " + checkpointInstallFailure.get());
                }
                reportProgress(RESTORE_STATE_REPLAYING, 0, "");
                return Optional.empty();
            }
            try {
                installCheckpoint(timeline, plan, 0);
            } catch (IOException | RuntimeException e) {
                checkpointInstallFailure = Optional.of(describeFailure(e));
                throw e;
            }
        } else if (lastReplayedEntryMillis == 0) {
            log.info(
                    "resuming the replay timeline={} afterIndex={}",
                    timeline.id(),
                    openStore().lastIndex());
        }
        checkpointInstallFailure = Optional.empty();
        return Optional.of(openReplayPass(timeline, limit, plan.end().index()));
    }

    private RestorePlan planRestore(Timeline timeline) throws IOException {
        return config.targetTime().isPresent()
                ? timeline.planRestoreAt(config.targetTime().get().toEpochMilli())
                : timeline.planLatestRestore();
    }

    /** Starts again from a checkpoint that contains the effects of a lost entry. */
    private void restartFromCheckpointAfter(long lostIndex) throws IOException {
        Timeline timeline = followedTimeline.orElseThrow();
        RestorePlan plan = planRestore(timeline);
        if (plan.checkpoint().index() < lostIndex || replayingToPromotionIndex) {
            throw new ArchiveException(
                    "entry " + lostIndex + " is lost and no usable checkpoint follows it, so nothing after "
                            + Instant.ofEpochMilli(openStore().state().machine().entryTimeMillis()) + " can be salvaged"
                            + (config.targetTime().isPresent()
                                    ? ": set restore.to to an earlier time, or to one after the next checkpoint"
                                    : ""));
        }
        installCheckpoint(timeline, plan, lostIndex);
        openReplayPass(timeline, lastIndexToReplay(plan), plan.end().index());
    }

    private long lastIndexToReplay(RestorePlan plan) {
        return config.targetTime().isPresent() ? plan.end().index() : Long.MAX_VALUE;
    }

    private ReplayPass openReplayPass(Timeline timeline, long limit, long endIndex) throws IOException {
        ReplayTarget open = openStore();
        file.update(record -> record.setTimeline(timeline.id().toString()));
        ReplayPass begun = new ReplayPass(
                timeline.read(open.lastIndex() + 1, limit, readAheadExecutor), open.firstIndex() - 1, endIndex);
        currentReplayPass = Optional.of(begun);
        followedTimeline = Optional.of(timeline);
        return begun;
    }

    /**
     * Returns the configured timeline, or else the one that was current at the restored time. A timeline that began
     * later has no entries between its fork and its beginning, but an earlier one may have.
     */
    private Timeline chooseTimeline() throws IOException {
        if (config.timeline().isPresent()) {
            return timeline(config.timeline().get());
        }
        Timeline current = BackupView.currentTimeline(
                        archive.open(), file.membership().orElseThrow().groupUuid())
                .orElseThrow(() -> new ArchiveException(config.backupUrl() + " contains no backup of broker group "
                        + group + ": check restore.from and group"));
        long toMillis = config.targetTime().map(Instant::toEpochMilli).orElse(Long.MAX_VALUE);
        if (current.head().createdMillis() <= toMillis) {
            requireCheckpoint(current);
            return current;
        }
        List<Timeline> begun = archive.open().timelines().stream()
                .filter(timeline -> timeline.head().createdMillis() <= toMillis)
                .toList();
        Optional<Timeline> containing = begun.stream()
                .filter(timeline -> timeline.head().restorablePeriods().stream()
                        .anyMatch(period -> period.from().timeMillis() <= toMillis
                                && toMillis <= period.to().timeMillis()))
                .max(Comparator.comparingLong(timeline -> timeline.head().createdMillis()));
        if (containing.isPresent() || begun.isEmpty()) {
            return containing.orElse(current);
        }
        // The current timeline stands in for the one of that time only if it has inherited all of its entries.
        // Otherwise the plan of the earlier one fails, and names the nearest restorable time.
        Timeline earlier = begun.get(begun.size() - 1);
        return canStandIn(current, earlier.head(), toMillis) ? current : earlier;
    }

    /** Returns whether the current timeline has all backed-up entries of a time that follows the end of an earlier one. */
    private static boolean canStandIn(Timeline current, JournalHead earlier, long toMillis) throws IOException {
        RestorePlan plan = current.planRestoreAt(toMillis);
        long earlierEndMillis = earlier.lastPosition().timeMillis();
        boolean wasReset = earlier.seal().isPresent() && earlier.seal().get().reason() == Seal.Reason.RESET;
        boolean hasOtherOwner = !current.head().owner().equals(earlier.owner());
        if (wasReset && hasOtherOwner && earlier.checkpoints().contains(plan.checkpoint())) {
            // This fork lacks the entries that the earlier owner uploaded only after its reset.
            return plan.end().timeMillis() > earlierEndMillis;
        }
        return plan.end().timeMillis() >= earlierEndMillis;
    }

    /** Names the newest restorable timeline if the current one has no checkpoint yet, as after a reset of the backup. */
    private void requireCheckpoint(Timeline current) throws IOException {
        if (!current.head().restorablePeriods().isEmpty()) {
            return;
        }
        Optional<Timeline> earlier = archive.open().timelines().stream()
                .filter(timeline -> !timeline.head().restorablePeriods().isEmpty())
                .max(Comparator.comparingLong(timeline -> timeline.head().createdMillis()));
        if (earlier.isPresent()) {
            throw new ArchiveException(
                    "the current timeline of the backup has no checkpoint yet. An earlier one ends at "
                            + earlier.get().head().lastPosition().time() + ": to restore it, set restore.timeline to "
                            + earlier.get().id());
        }
    }

    private Timeline timeline(UUID id) throws IOException {
        return archive.open()
                .timeline(id)
                .orElseThrow(() -> new ArchiveException(config.backupUrl() + " contains no timeline " + id
                        + " of broker group " + group + ": 'argosy backup verify' lists them"));
    }

    /** Returns whether there is a store whose state is not past the index. If so, cuts its log there and applies it. */
    private boolean hasDataUpTo(long index) throws IOException {
        if (file.record().getTimeline().isEmpty() || openStore().appliedIndex() > index) {
            return false;
        }
        modifyStore(open -> open.applyLogUpTo(Math.min(index, open.lastIndex())));
        return true;
    }

    private boolean isOnTimeline(String timeline) {
        return file.record().getTimeline().equals(timeline);
    }

    private boolean storeMatchesTimeline(Timeline timeline) throws IOException {
        ReplayTarget open = openStore();
        if (isOnTimeline(timeline.id().toString())) {
            return true;
        }
        long lastIndex = open.lastIndex();
        return open.isConsistent()
                && containsRange(timeline.head(), lastIndex, lastIndex)
                && open.endsAt(timeline.positionAt(lastIndex));
    }

    /** Returns whether the timeline has all entries after one index and up to another, which may be the same. */
    static boolean containsRange(JournalHead head, long afterIndex, long toIndex) {
        return head.start().index() <= afterIndex
                && toIndex <= head.lastPosition().index()
                && head.gaps().stream()
                        .noneMatch(gap -> afterIndex < gap.resumeAfter().index()
                                && gap.lastBeforeGap().index() < toIndex);
    }

    /**
     * Replaces the store by a checkpoint. An earlier checkpoint stands in for a damaged one.
     *
     * @param lostIndex a lost entry that the checkpoint must contain, or 0
     */
    private void installCheckpoint(Timeline timeline, RestorePlan wanted, long lostIndex) throws IOException {
        RestorePlan plan = wanted;
        while (true) {
            try {
                downloadCheckpoint(timeline, plan);
                break;
            } catch (DamagedObjectException e) {
                Optional<RestorePlan> earlier = timeline.planFromEarlierCheckpoint(plan)
                        .filter(found -> found.checkpoint().index() >= lostIndex);
                if (earlier.isEmpty()
                        && config.salvage()
                        && lostIndex == 0
                        && containsRange(timeline.head(), 0, plan.end().index())) {
                    log.error("no checkpoint is intact, so the whole log is replayed reason={}", e.getMessage());
                    replaceStore(timeline.head().start(), false);
                    return;
                }
                plan = earlier.orElseThrow(() -> e);
                log.error("a checkpoint of the backup is damaged, so an earlier one is used reason={}", e.getMessage());
            }
        }
        replaceStore(
                lostIndex > 0 && plan.positionBeforeFirstEntry().index() < Salvage.BASE_INDEX
                        ? timeline.positionAt(Salvage.BASE_INDEX)
                        : plan.positionBeforeFirstEntry(),
                true);
        log.info(
                "replaying the backup timeline={} checkpointIndex={} fromIndex={} toIndex={}",
                timeline.id(),
                plan.checkpoint().index(),
                plan.positionBeforeFirstEntry().index() + 1,
                plan.end().index());
    }

    private void downloadCheckpoint(Timeline timeline, RestorePlan plan) throws IOException {
        long sizeBytes = plan.checkpoint().sizeBytes();
        Progress downloading = new Progress(RESTORE_STATE_REPLAYING, 0, Optional.empty(), lastReplayedEntryMillis, "");
        // A retry keeps showing the earlier failure, unless it has been running for a while.
        progress = progress.state == RESTORE_STATE_FAILED ? progress : downloading;
        lastReportNanos = nanoClock.getAsLong();
        storage.download(timeline, plan.checkpoint(), doneBytes -> {
            requireRunning();
            if (isProgressReportDue()) {
                progress = downloading;
                log.info("downloading a checkpoint doneBytes={} totalBytes={}", doneBytes, sizeBytes);
            }
        });
    }

    private void replaceStore(LogPosition base, boolean fromDownload) throws IOException {
        requireRunning();
        closeStore();
        file.update(record -> record.clearTimeline().clearLost().clearLostFiles());
        history.onStoreReplaced();
        Membership membership = file.membership().orElseThrow();
        store = Optional.of(storage.create(membership, base, fromDownload));
    }

    /** Downloads a missing history file or else replays the next chunk, and returns whether there was either. */
    private boolean replayNextChunk() throws IOException {
        ReplayPass current = currentReplayPass.orElseThrow();
        List<HistoryFileName> missing = history.pendingFiles(openStore().state());
        if (!missing.isEmpty()) {
            downloadHistoryFile(missing.get(0));
            reportProgress(RESTORE_STATE_REPLAYING, 0, "");
            if (isProgressReportDue()) {
                log.info("downloading history files remainingFiles={}", missing.size() - 1);
            }
            return true;
        }
        EntryReader.Result result = current.reader.next();
        if (result instanceof EntryReader.Entries chunk) {
            append(chunk.entries());
            if (openStore().lastIndex()
                    < chunk.previousPosition().index() + chunk.entries().size()) {
                restartFromCheckpointAfter(openStore().lastIndex() + 1);
                return true;
            }
            lastReplayedEntryMillis =
                    chunk.entries().get(chunk.entries().size() - 1).timeMillis();
            if (openStore().lastIndex() > current.endIndex || lastNewEntryNanos.isPresent()) {
                lastNewEntryNanos = OptionalLong.of(nanoClock.getAsLong());
            }
            reportReplayProgress(current);
            return true;
        }
        modifyStore(ReplayTarget::sync);
        switch (result) {
            case EntryReader.Entries _ -> throw new AssertionError(result);
            case EntryReader.Finished _ -> reportProgress(RESTORE_STATE_READY, 100, "");
            case EntryReader.UpToDate _ -> {
                requireStoreOfOffloadedFiles();
                reportProgress(RESTORE_STATE_FOLLOWING, 100, idleReason());
            }
            case EntryReader.Sealed _ -> {
                currentReplayPass = Optional.empty();
                reportProgress(RESTORE_STATE_FOLLOWING, 100, idleReason());
            }
            case EntryReader.Unavailable gap -> {
                currentReplayPass = Optional.empty();
                reportProgress(
                        openStore().isConsistent() && config.targetTime().isEmpty()
                                ? RESTORE_STATE_FOLLOWING
                                : RESTORE_STATE_REPLAYING,
                        progress.percent,
                        "the backup has a gap at entry " + gap.index() + ": waiting for a checkpoint after it");
            }
        }
        return false;
    }

    /** Appends the entries, each after the history files that it makes live. Stops before a lost entry that must be applied. */
    private void append(List<ArchivedEntry> entries) throws IOException {
        for (int from = 0;
                from < entries.size()
                        && entries.get(from).index() == openStore().lastIndex() + 1; ) {
            if (entries.get(from).index() > openStore().appliedIndex()) {
                for (HistoryFileName name :
                        history.filesNeededBy(entries.get(from), openStore().state())) {
                    downloadHistoryFile(name);
                }
            }
            int end = from + 1;
            while (end < entries.size() && !HistoryReplay.isCommit(entries.get(end))) {
                end++;
            }
            List<ArchivedEntry> part = entries.subList(from, end);
            modifyStore(open -> Salvage.appendWithPlaceholders(part, open, file));
            from = end;
        }
    }

    private void downloadHistoryFile(HistoryFileName name) throws IOException {
        history.download(followedTimeline.orElseThrow(), name, openStore().state());
    }

    /** An emptied store looks like one whose primary has stopped, but has also lost the offloaded messages. */
    private void requireStoreOfOffloadedFiles() throws IOException {
        if (offloadedFileCount() > 0
                && !idleReason().isEmpty()
                && !archive.open().history().hasTimelines()) {
            throw new ArchiveException(config.backupUrl() + " no longer contains a backup of broker group " + group);
        }
    }

    private int offloadedFileCount() {
        return store.map(open -> open.state().history().manifest().fileSet().offloadedCount())
                .orElse(0);
    }

    /** Returns why a standby at the end of the backup gets no more entries; empty if it does. */
    private String idleReason() {
        JournalHead head = followedTimeline.orElseThrow().head();
        if (head.seal().isPresent()) {
            return "timeline " + head.timeline() + " is sealed, and "
                    + (config.timeline().isPresent() ? "restore.timeline selects it" : "no other one continues it yet");
        }
        // The wall clock may differ from the primary's, so it is used only until the first upload is observed.
        Duration silence = lastNewEntryNanos.isPresent()
                ? Duration.ofNanos(nanoClock.getAsLong() - lastNewEntryNanos.getAsLong())
                : Duration.ofMillis(clock.millis() - head.writtenMillis());
        return silence.compareTo(idleTimeMax) > 0
                ? "the backup has no entry after " + head.lastPosition().time()
                        + ": the primary is down, its backup is off or failing, or it writes to another store"
                : "";
    }

    private void reportReplayProgress(ReplayPass current) throws IOException {
        long lastIndex = openStore().lastIndex();
        if (lastIndex >= current.endIndex) {
            boolean hasTarget = config.targetTime().isPresent();
            reportProgress(
                    hasTarget ? RESTORE_STATE_READY : RESTORE_STATE_FOLLOWING, 100, hasTarget ? "" : idleReason());
            return;
        }
        int percent = (int) (100 * (lastIndex - current.fromIndex) / (current.endIndex - current.fromIndex));
        reportProgress(RESTORE_STATE_REPLAYING, percent, "");
        if (isProgressReportDue()) {
            log.info(
                    "replaying percent={} index={} endIndex={} time={}",
                    percent,
                    lastIndex,
                    current.endIndex,
                    Instant.ofEpochMilli(lastReplayedEntryMillis));
        }
    }

    private void reportProgress(RestoreState state, int percent, String problem) {
        Optional<LogPosition> position = store.filter(open -> open.isConsistent()
                        && history.pendingFiles(open.state()).isEmpty())
                .map(open -> new LogPosition(
                        open.lastIndex(),
                        open.lastTerm(),
                        open.state().machine().entryTimeMillis(),
                        0));
        position.ifPresent(last -> lastReplayedEntryMillis = last.timeMillis());
        Progress before = progress;
        progress = new Progress(state, percent, position, lastReplayedEntryMillis, problem);
        if (!problem.isEmpty() && !problem.equals(before.problem)) {
            if (state == RESTORE_STATE_FAILED) {
                log.error("the replay has stopped and will be retried: {}", problem);
            } else {
                log.warn("the replay has no further entries: {}", problem);
            }
        } else if (state != before.state && percent == 100 && problem.isEmpty()) {
            log.info(
                    "replayed the backup: 'argosy backup promote' starts the broker group time={} index={} follows={}",
                    Instant.ofEpochMilli(lastReplayedEntryMillis),
                    position.map(LogPosition::index).orElse(0L),
                    config.targetTime().isEmpty());
        }
    }

    private void onReplayFailed(Exception failure) {
        currentReplayPass = Optional.empty();
        if (stopping) {
            return;
        }
        boolean damaged =
                failure instanceof DamagedObjectException || failure.getCause() instanceof DamagedObjectException;
        String reason = offloadedFilesWarning()
                + describeFailure(failure)
                + (damaged && !config.salvage() ? Salvage.OPERATOR_ADVICE : "");
        if (failure instanceof RuntimeException && !reason.equals(progress.problem)) {
            log.warn("the replay failed", failure);
        }
        reportProgress(RESTORE_STATE_FAILED, progress.percent, reason);
    }

    /** Without offloading, a standby survives the loss of the store, so its operator must be told the difference. */
    private String offloadedFilesWarning() {
        int count = offloadedFileCount();
        return count == 0
                ? ""
                : "only the store has the messages of " + count + " offloaded files, and a promotion cannot serve them"
                        + " without it. The replay failed: ";
    }

    static String describeFailure(Exception failure) {
        // A store explains its failure in the message. Other exceptions, such as NoSuchFileException, need their name.
        if (failure instanceof ArchiveException || failure.getClass() == IOException.class) {
            return String.valueOf(failure.getMessage());
        }
        Throwable cause = failure.getCause();
        return failure + (cause == null ? "" : ": " + cause.getMessage());
    }

    private boolean isProgressReportDue() {
        long now = nanoClock.getAsLong();
        boolean due = now - lastReportNanos >= REPORT_INTERVAL_NANOS;
        lastReportNanos = due ? now : lastReportNanos;
        return due;
    }

    private void flushPeriodically() throws IOException {
        if (nanoClock.getAsLong() - lastFlushNanos >= FLUSH_INTERVAL_NANOS) {
            lastFlushNanos = nanoClock.getAsLong();
            modifyStore(ReplayTarget::flush);
        }
    }

    private interface StoreChange {
        void applyTo(ReplayTarget store) throws IOException;
    }

    /** Changes the store. After a failure, the next use opens the store again, which runs its recovery. */
    private void modifyStore(StoreChange change) throws IOException {
        try {
            ReplayTarget open = openStore();
            change.applyTo(open);
            logSize = new LogSize(
                    open.logBytes() + open.state().localHistory().sizeBytes(),
                    open.reclaimableBytes(),
                    open.state().queues().trimIndex() >= open.firstIndex());
        } catch (IOException | RuntimeException e) {
            closeStore();
            throw e;
        }
    }

    private ReplayTarget openStore() throws IOException {
        requireRunning();
        if (store.isEmpty()) {
            store = Optional.of(storage.open());
        }
        return store.get();
    }

    private void closeStore() throws IOException {
        Optional<ReplayTarget> open = store;
        store = Optional.empty();
        if (open.isPresent()) {
            open.get().close();
        }
    }

    private void requireRunning() {
        if (stopping) {
            throw new CancellationException("the replica is stopping");
        }
    }

    /** Waits for the current step, and flushes and closes the store. */
    @Override
    public void close() throws IOException {
        stopping = true;
        lock.lock();
        try {
            if (store.isPresent()) {
                store.get().flush();
            }
        } finally {
            try {
                closeStore();
            } finally {
                lock.unlock();
            }
        }
    }
}
