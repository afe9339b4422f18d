package io.argosy.broker.leader.backup;

import io.argosy.archive.Archive;
import io.argosy.archive.Checkpoint;
import io.argosy.archive.CheckpointUpload;
import io.argosy.archive.ChunkRef;
import io.argosy.archive.CommitResult;
import io.argosy.archive.ExpiredTimelineException;
import io.argosy.archive.HandOverMark;
import io.argosy.archive.JournalHead;
import io.argosy.archive.JournalWriter;
import io.argosy.archive.LogPosition;
import io.argosy.archive.LostJournalException;
import io.argosy.archive.Seal;
import io.argosy.archive.TimelineOwner;
import io.argosy.broker.log.HistoryFileName;
import io.argosy.broker.state.backup.BackupState;
import io.argosy.broker.state.command.BackupProgress;
import io.argosy.broker.state.command.BackupTimeline;
import io.argosy.broker.state.command.RecordBackupProgress;
import io.argosy.broker.state.command.ReplaceClusterSettings;
import io.argosy.broker.state.feature.Feature;
import io.argosy.raft.LogEntry;
import io.argosy.raft.RaftNode.TrimmedException;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs the backup on the leader, for one Raft term and one timeline. A timeline is one history of the Raft log in the
 * object store, and its journal lists the uploaded objects. The package documentation describes the session's phases.
 * Methods run on the backup's event loop unless noted.
 */
final class ArchiveSession {

    private static final Logger log = LoggerFactory.getLogger(ArchiveSession.class);

    private enum Phase {
        DISABLED,
        CHOOSING,
        OPENING,
        CHECKING,
        ARCHIVING,
        SEALED,
        DIVERGED,
        LOST
    }

    /** The components that need an open journal. */
    private record OpenJournal(JournalWriter writer, CheckpointUploader checkpoints, BackupMaintenance maintenance) {}

    private final SessionContext context;

    /** The backup's state in the Raft log when this session started, without anything read from the store since. */
    private final BackupState initialState;

    private final TimelineStarter starter;
    private Optional<ProgressReporter> reporter;

    /** Runs the requests that read or append to the backup's journal, one at a time. */
    private final TaskSlot journalTask;

    private final TaskSlot leaderCheckTask;
    private final OverwriteCheck overwrites;
    private final OffloadUploader offloads;

    private Phase phase;
    private Optional<OpenJournal> openJournal = Optional.empty();
    private Optional<ChunkPipeline> chunkPipeline = Optional.empty();

    /** The newest state of the journal that is known to be consistent with the local Raft log. */
    private Optional<JournalHead> journalHead = Optional.empty();

    private BackupProgress progress;
    private long lastJournalAccessNanos;
    private Optional<ReplaceClusterSettings> lastArchivedUserSettings = Optional.empty();
    private Optional<String> divergenceReason = Optional.empty();

    /**
     * During a planned switch to a standby cluster, the log index up to which entries must be backed up before the
     * standby can take over. No later entry was acknowledged to a client. Empty until that index is known.
     */
    private OptionalLong handOverIndex = OptionalLong.empty();

    private volatile BackupStatus status;
    private volatile boolean isArchiving;
    private volatile boolean hasRival;
    private volatile Optional<String> uploadObstacle = Optional.empty();

    ArchiveSession(SessionContext context, BackupState initialState) {
        this.context = context;
        this.initialState = initialState;
        this.progress = initialState.progress();
        this.starter = new TimelineStarter(context, initialState, this::onJournalSealed);
        this.reporter = initialState.timeline().map(timeline -> new ProgressReporter(context, timeline.id()));
        this.journalTask = new TaskSlot(context);
        this.leaderCheckTask = new TaskSlot(context);
        this.overwrites = new OverwriteCheck(context);
        this.offloads = new OffloadUploader(context);
        Phase first =
                initialState.timeline().filter(starter::isOwnTimeline).isPresent() ? Phase.OPENING : Phase.CHOOSING;
        this.phase = initialState.mode().isArchiving() ? first : Phase.DISABLED;
        this.status = currentStatus();
    }

    /** Callable from any thread. */
    BackupStatus status() {
        return status;
    }

    void startDueTasks() {
        if (phase != Phase.SEALED && context.dependencies.fence().mode() == BackupState.Mode.TAKEN_OVER) {
            onJournalSealed();
        }
        switch (phase) {
            case DISABLED -> starter.watchForTakeOver();
            case CHOOSING -> starter.runNextStepIfReady();
            case OPENING -> openJournal();
            case CHECKING -> checkJournal();
            case ARCHIVING -> advanceArchiving(openJournal.orElseThrow(), chunkPipeline.orElseThrow());
            case SEALED -> reporter.orElseThrow().reportIfDue(progress, true);
            case DIVERGED ->
                openJournal.ifPresentOrElse(parts -> pollForStandbyTakeOver(parts.writer), this::pollForJournal);
            case LOST -> {}
        }
        isArchiving = phase == Phase.ARCHIVING;
        if (!isArchiving) {
            offloads.cancelWaiting();
        }
        uploadObstacle = currentUploadObstacle();
        status = currentStatus();
    }

    /** Returns why no log entries reach the store. Callable from any thread. */
    Optional<String> uploadObstacle() {
        return uploadObstacle;
    }

    /** Returns whether the session owns an open timeline. Callable from any thread. */
    boolean isArchiving() {
        return isArchiving;
    }

    /** Returns whether a copy of the data directories has continued the backup. Callable from any thread. */
    boolean hasRival() {
        return hasRival;
    }

    /** Uploads an offloaded file. The result is canceled unless the session is archiving. */
    void offload(HistoryFileName name, CompletableFuture<Void> result) {
        offloads.add(name, result);
    }

    void close() {
        context.close();
        offloads.cancelWaiting();
        openJournal.ifPresent(parts -> parts.checkpoints.abandon());
    }

    /** Returns whether the store has lost the journal that this session wrote. A new session must then replace it. */
    boolean hasLostJournal() {
        return phase == Phase.LOST;
    }

    private void openJournal() {
        if (journalTask.isReady()) {
            journalTask.run("open the journal in the store", this::openOrCreateJournal, next -> next.run());
        }
    }

    /** Polls for a journal that the store did not have, for example because its directory was not mounted yet. */
    private void pollForJournal() {
        if (journalTask.isReady() && isJournalPollDue()) {
            lastJournalAccessNanos = context.nowNanos();
            openJournal();
        }
    }

    private boolean isJournalPollDue() {
        return context.hasElapsed(
                lastJournalAccessNanos, context.environment.config().interval());
    }

    /** Runs on the I/O executor, and returns the step that the event loop must run next. */
    private Runnable openOrCreateJournal() throws IOException {
        Archive archive = context.dependencies.openArchive();
        BackupTimeline timeline = initialState.timeline().orElseThrow();
        TimelineOwner owner = new TimelineOwner(timeline.groupUuid(), timeline.recoveryEpoch());
        Optional<JournalWriter> resumed;
        try {
            resumed = archive.resumeWriter(timeline.id(), owner);
        } catch (ExpiredTimelineException e) {
            return this::onJournalSealed;
        }
        if (resumed.isEmpty() && initialState.progress().lastJournalRecordNumber() > 0) {
            return () -> stop("the store has no journal of timeline " + timeline.id()
                    + ". If its directory is not mounted, mount it. If backup.url is wrong, correct it and restart the"
                    + " broker. If the backup is lost, run 'argosy backup reset'");
        }
        long inheritedIndex = initialState.progress().archivedIndex();
        if (resumed.isEmpty()) {
            starter.readStoreOwners().requireOwnership();
        }
        JournalWriter writer;
        if (resumed.isPresent()) {
            writer = resumed.get();
        } else if (inheritedIndex > 0) {
            writer = archive.forkTimeline(
                    timeline.id(),
                    owner,
                    initialState.parent().orElseThrow().timeline(),
                    inheritedIndex,
                    context.nowMillis());
        } else {
            writer = archive.openWriter(timeline.id(), owner, context.trimPosition(), context.nowMillis());
        }
        return () -> {
            openJournal = Optional.of(new OpenJournal(
                    writer, new CheckpointUploader(context, writer), new BackupMaintenance(context, archive, writer)));
            divergenceReason = Optional.empty();
            phase = Phase.CHECKING;
        };
    }

    private void checkJournal() {
        if (!journalTask.isReady()) {
            return;
        }
        JournalHead head = openJournal.orElseThrow().writer.head();
        if (isFenced(head)) {
            onJournalSealed();
        } else if (head.seal().isPresent()) {
            // An operator's backup reset has closed this journal to writes. If the reset was run on this broker group,
            // this session ends as soon as the reset command is applied. If the session is still running after that,
            // the reset came from a copy of this broker group.
            runAfterLeadershipConfirmed(
                    committedIndex -> onRivalFound("a copy of this broker group has reset the backup"));
        } else if (head.recordNumber() < progress.lastJournalRecordNumber()) {
            onDiverged("the journal ends at record " + head.recordNumber() + ", but record "
                    + progress.lastJournalRecordNumber() + " was written: the store has lost objects");
        } else {
            // Check that this broker group wrote the backup's journal. The journal was
            // read before the commit index is confirmed here, so its last log entry must not be above that index.
            runAfterLeadershipConfirmed(committedIndex -> journalTask.run(
                    "compare the journal with the log",
                    () -> isCommittedInLocalLog(head.lastPosition(), committedIndex),
                    matches -> {
                        if (matches) {
                            resumeAfter(head);
                        } else {
                            onRivalFound("entry " + head.lastPosition().index()
                                    + " in the journal is not in this broker group's"
                                    + " log: a copy of its data directories writes to the same store, or the data"
                                    + " directories were replaced with older ones");
                        }
                    }));
        }
    }

    private static boolean isFenced(JournalHead head) {
        return head.seal().filter(seal -> seal.reason() != Seal.Reason.RESET).isPresent();
    }

    /**
     * Polls the backup's journal to detect that a standby cluster has taken over, after which this broker group must
     * reject clients. Used when uploads have stopped because the backup no longer matches the local log.
     */
    private void pollForStandbyTakeOver(JournalWriter writer) {
        if (journalTask.isReady() && writer.head().seal().isEmpty() && isJournalPollDue()) {
            lastJournalAccessNanos = context.nowNanos();
            journalTask.run(
                    "read the journal",
                    () -> {
                        try {
                            return isFenced(writer.refresh());
                        } catch (ExpiredTimelineException e) {
                            return true;
                        }
                    },
                    fenced -> {
                        if (fenced) {
                            onJournalSealed();
                        }
                    });
        }
    }

    private void runAfterLeadershipConfirmed(Consumer<Long> action) {
        journalTask.await("confirm the leadership", context.confirmLeadership(), action);
    }

    /** Returns whether the backup's last entry is committed in the local Raft log. Runs on the I/O executor. */
    private boolean isCommittedInLocalLog(LogPosition last, long committedIndex) {
        if (last.index() > committedIndex) {
            return false;
        }
        if (last.index() <= context.trimIndex()) {
            try {
                return last.term() == context.dependencies.log().termAt(last.index());
            } catch (TrimmedException deleted) {
                // Retention has deleted the local log entry, so assume that it matches the entry in the backup. If
                // another cluster writes to this backup, its next write will reveal the conflict.
                return true;
            }
        }
        LogEntry local =
                context.dependencies.log().readBlocking(last.index(), 1).get(0);
        return last.matches(local.term(), local.payloadCrc());
    }

    private void resumeAfter(JournalHead head) {
        if (journalHead.isEmpty()) {
            log.info(
                    "the backup continues timeline={} afterIndex={}",
                    head.timeline(),
                    head.lastPosition().index());
        }
        updateJournalHead(head);
        restartChunkPipeline();
        reporter.orElseThrow().markChanged();
        phase = Phase.ARCHIVING;
    }

    private void restartChunkPipeline() {
        chunkPipeline = Optional.of(new ChunkPipeline(
                context,
                openJournal.orElseThrow().writer,
                journalHead.orElseThrow().lastPosition()));
    }

    private void updateJournalHead(JournalHead head) {
        journalHead = Optional.of(head);
        Optional<LogPosition> newest =
                head.checkpoints().stream().map(Checkpoint::position).reduce((older, newer) -> newer);
        progress = new BackupProgress(
                head.recordNumber(),
                head.lastPosition().index(),
                head.lastPosition().timeMillis(),
                newest.map(LogPosition::index).orElse(0L),
                newest.map(LogPosition::timeMillis).orElse(0L),
                head.restorablePeriods().stream()
                        .findFirst()
                        .map(period -> period.from().timeMillis())
                        .orElse(0L),
                head.sizeBytes()
                        + context.dependencies.state().localHistory().sizeBytes()
                        + context.dependencies
                                .state()
                                .history()
                                .manifest()
                                .fileSet()
                                .offloadedBytes(),
                progress.verifiedMillis(),
                progress.detectedCorruption());
    }

    private void onJournalSealed() {
        log.error("another cluster has taken over the backup, so this broker group stops serving clients");
        reporter = reporter.or(() -> Optional.of(new ProgressReporter(context, RecordBackupProgress.NO_TIMELINE)));
        reporter.orElseThrow().markChanged();
        phase = Phase.SEALED;
    }

    private void onRivalFound(String reason) {
        hasRival = true;
        onDiverged(reason);
    }

    private void onDiverged(String reason) {
        stop(reason + ". Nothing is backed up until 'argosy backup reset' starts a new timeline");
    }

    private void stop(String problem) {
        if (phase != Phase.DIVERGED) {
            log.error("the backup has stopped: {}", problem);
        }
        divergenceReason = Optional.of(problem);
        phase = Phase.DIVERGED;
    }

    private void advanceArchiving(OpenJournal parts, ChunkPipeline pipeline) {
        boolean handingOver = initialState.mode() == BackupState.Mode.HANDING_OVER;
        boolean urgent = handingOver || context.dependencies.blocksRetention().getAsBoolean();
        offloads.startDueTasks(parts.writer);
        pipeline.startDueTasks(urgent);
        overwrites.runIfDue(parts.writer.head().timeline());
        // Never upload a checkpoint (a state snapshot) while expired backup objects are being deleted. The new
        // checkpoint may reuse objects of an older checkpoint, and those could be among the deleted ones.
        parts.checkpoints.startDueTasks(progress, !parts.maintenance.isExpiring());
        if (parts.checkpoints.isIdle()) {
            parts.maintenance.startDueTasks(progress, this::onBackupVerified);
        }
        parts.maintenance.checkOldestJournalRecordExists(progress, this::onBackupVerified);
        if (journalTask.isReady()) {
            writeJournal(parts, pipeline, urgent);
        }
        reporter.orElseThrow().reportIfDue(progress, false);
        if (handingOver
                && handOverIndex.isEmpty()
                && leaderCheckTask.isReady()
                && context.dependencies.fence().isDrained()) {
            leaderCheckTask.await(
                    "confirm the leadership",
                    context.confirmLeadership(),
                    index -> handOverIndex = OptionalLong.of(index));
        }
    }

    /** Starts the most urgent write. Recording uploads ranks low, because under load it would starve the others. */
    private void writeJournal(OpenJournal parts, ChunkPipeline pipeline, boolean urgent) {
        JournalWriter writer = parts.writer;
        ProgressReporter report = reporter.orElseThrow();
        Optional<ReplaceClusterSettings> users =
                context.dependencies.state().settings().current();
        Optional<CheckpointUpload> checkpoint = parts.checkpoints.committableUpload(progress.archivedIndex());
        OptionalLong cutoffMillis = parts.maintenance.takeExpiryCutoff();
        List<ChunkRef> uploaded = pipeline.committableChunks(urgent);
        if (cutoffMillis.isPresent()) {
            commitToJournal(
                    "expire old objects",
                    () -> writer.commitExpiry(cutoffMillis.getAsLong(), context.nowMillis()),
                    () -> {
                        parts.maintenance.onExpiryCommitted(cutoffMillis.getAsLong());
                        report.markChanged();
                    });
        } else if (users.isPresent() && !users.equals(lastArchivedUserSettings)) {
            long index = context.appliedEnd().index();
            commitToJournal(
                    "store the users",
                    () -> writer.commitUserTable(index, users.get().encode(), context.nowMillis()),
                    () -> lastArchivedUserSettings = users);
        } else if (needsHandOverMark() && isHandOverUploaded()) {
            commitToJournal(
                    "mark the hand-over", () -> writer.commitHandOverMark(context.nowMillis()), report::markChanged);
        } else if (initialState.mode() == BackupState.Mode.ON && handOverMark().isPresent()) {
            // An operator has lifted the fence while the store was unreachable.
            commitToJournal(
                    "withdraw the hand-over mark",
                    () -> writer.commitHandOverCancellation(context.nowMillis()),
                    report::markChanged);
        } else if (checkpoint.isPresent()) {
            boolean isRegular = parts.checkpoints.isRegular();
            // Try only once, so that a checkpoint that keeps failing cannot block the backup of log entries.
            parts.checkpoints.onFinished();
            commitToJournal(
                    "commit a checkpoint", () -> writer.commitCheckpoint(checkpoint.get(), context.nowMillis()), () -> {
                        if (isRegular) {
                            parts.maintenance.requestExpiry();
                        }
                        report.markChanged();
                    });
        } else if (!uploaded.isEmpty()) {
            commitToJournal("commit log entries", () -> writer.commitChunks(uploaded, context.nowMillis()), () -> {
                if (pipeline.removeCommitted(uploaded.size())) {
                    report.markChanged();
                }
            });
        } else if (pipeline.mustRecordLogGap()) {
            commitToJournal("record a gap", () -> writer.commitGap(context.trimPosition(), context.nowMillis()), () -> {
                restartChunkPipeline();
                report.markChanged();
            });
        } else if (isJournalPollDue()) {
            // Poll the journal even with nothing to write, to notice if another cluster has taken over the backup.
            long number = progress.lastJournalRecordNumber();
            commitToJournal(
                    "read the journal",
                    () -> writer.refresh().recordNumber() == number ? CommitResult.COMMITTED : CommitResult.CONFLICT,
                    () -> {});
        }
    }

    /**
     * Runs one request to the backup's journal on the I/O executor.
     *
     * @param done runs afterwards on the event loop. It is skipped if the journal has an unexpected new record, which
     *     this session must check first.
     */
    private void commitToJournal(String what, Callable<CommitResult> request, Runnable done) {
        JournalWriter writer = openJournal.orElseThrow().writer;
        long number = progress.lastJournalRecordNumber();
        lastJournalAccessNanos = context.nowNanos();
        journalTask.<Runnable>run(
                what,
                () -> {
                    try {
                        // If an earlier, failed request has loaded journal records that this session has not checked
                        // yet, report a conflict instead of running the request.
                        CommitResult result =
                                writer.head().recordNumber() == number ? request.call() : CommitResult.CONFLICT;
                        return () -> onCommitted(writer, result, done);
                    } catch (ExpiredTimelineException e) {
                        return this::onJournalSealed;
                    } catch (LostJournalException e) {
                        log.warn("backup: {} Opening the journal again", e.getMessage());
                        return () -> phase = Phase.LOST;
                    }
                },
                Runnable::run);
    }

    private void onCommitted(JournalWriter writer, CommitResult result, Runnable done) {
        if (result == CommitResult.CONFLICT || result == CommitResult.SEALED) {
            phase = Phase.CHECKING;
        } else {
            updateJournalHead(writer.head());
            done.run();
        }
    }

    private void onBackupVerified(String damage) {
        progress = progress.withVerificationResult(context.nowMillis(), damage);
        reporter.orElseThrow().markChanged();
    }

    private boolean isHandOverUploaded() {
        return handOverIndex.isPresent()
                && progress.archivedIndex() >= handOverIndex.getAsLong()
                && journalHead
                        .filter(head -> head.isRestorable(head.lastPosition().index()))
                        .isPresent();
    }

    private boolean needsHandOverMark() {
        return handOverMark().isEmpty()
                && context.dependencies.state().features().isOn(Feature.HAND_OVER_MARK);
    }

    private Optional<HandOverMark> handOverMark() {
        return journalHead
                .filter(head -> head.handOverIndex().isPresent())
                .map(head -> new HandOverMark(
                        context.dependencies.fence().group(),
                        head.timeline(),
                        head.handOverIndex().getAsLong()));
    }

    private Optional<String> currentUploadObstacle() {
        return divergenceReason
                .or(starter::problem)
                .or(journalTask::problem)
                .or(() -> chunkPipeline.flatMap(ChunkPipeline::problem));
    }

    private BackupStatus currentStatus() {
        Optional<String> stall = currentUploadObstacle().or(overwrites::problem);
        boolean handedOver = isHandOverUploaded() && !needsHandOverMark();
        Optional<ChunkPipeline> working = chunkPipeline.filter(any -> phase != Phase.DIVERGED);
        long sinceMillis = progress.archivedMillis() == 0 ? initialState.sinceMillis() : progress.archivedMillis();
        return new BackupStatus(
                progress,
                working.map(ChunkPipeline::pendingSinceMillis).orElse(sinceMillis),
                working.map(ChunkPipeline::pendingBytes)
                        .orElseGet(() -> ChunkPipeline.estimateBytesAfter(
                                context.dependencies.raft().status(), progress.archivedIndex())),
                stall.or(() ->
                        openJournal.flatMap(parts -> parts.checkpoints.problem().or(parts.maintenance::problem))),
                stall.isPresent(),
                phase == Phase.DIVERGED,
                handedOver,
                handOverMark().filter(any -> handedOver));
    }
}
