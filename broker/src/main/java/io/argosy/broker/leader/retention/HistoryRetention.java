package io.argosy.broker.leader.retention;

import static io.argosy.broker.leader.retention.StorageThresholds.THRESHOLDS;

import io.argosy.broker.leader.history.Compactor;
import io.argosy.broker.leader.history.FileGrouping;
import io.argosy.broker.leader.history.HistoryJob;
import io.argosy.broker.leader.history.JobSteps;
import io.argosy.broker.leader.history.RangeSelector;
import io.argosy.broker.leader.history.SelectedRange;
import io.argosy.broker.state.ReplicatedState;
import io.argosy.broker.state.command.Command;
import io.argosy.broker.state.command.ReleaseSavedMessages;
import io.argosy.broker.state.command.TrimLog;
import io.argosy.broker.state.feature.Feature;
import io.argosy.broker.state.group.GroupQueueKey;
import io.argosy.broker.state.history.DeleteBefore;
import io.argosy.broker.state.history.DeleteBefore.StartOffset;
import io.argosy.broker.state.history.DropHistoryFile;
import io.argosy.broker.state.history.FileNotCachedException;
import io.argosy.broker.state.history.HistoryFile;
import io.argosy.broker.state.history.HistoryFile.State;
import io.argosy.broker.state.history.HistoryManifest;
import io.argosy.broker.state.history.SetStorageLimit;
import io.argosy.broker.state.queue.QueueIndex;
import io.argosy.broker.state.saved.SavedQueue;
import io.argosy.broker.state.topic.TopicView;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs the actions that the {@link RetentionPlanner} chooses, one round per check, on one thread that may block on the disk. The next
 * check or the next leader resumes from the replicated state.
 */
final class HistoryRetention implements RetentionCheck.Handler {

    private static final Logger log = LoggerFactory.getLogger(HistoryRetention.class);

    /** Each round examines this many of the live offloaded files, in turn. */
    private static final int OFFLOADED_FILES_PER_ROUND = 512;

    /** A download must not hold back the other steps for long. */
    private static final long DOWNLOAD_WAIT_MILLIS = 1000;

    private final LogRetention.Dependencies dependencies;
    private final ReplicatedState state;
    private final QueueIndex queues;
    private final LogSpaceGate gate;
    private final SendPacer pacer;
    private final JobSteps steps;
    private final RangeSelector selector;
    private final HistoryJob job;
    private final Compactor compactor;
    private final DeletionCommands deletions;
    private final FinishedMessageRemover remover;
    private final OffloadedExpiry offloadedExpiry = new OffloadedExpiry();

    /** The files that a rewrite would not shrink, by ID, with their retained bytes at that time. */
    private final Map<Long, Long> unshrinkableFiles = new HashMap<>();

    // The last measurement.
    private Set<TopicView> measuredTopics = Set.of();
    private volatile StorageSnapshot.Topics topics;

    private volatile RetentionStep step = RetentionStep.IDLE;
    private volatile RetentionObstacle obstacle = RetentionObstacle.NONE;
    private Map<Integer, Double> lastCut = Map.of();
    private long cutsNeededSinceIndex;

    private boolean changed;

    /** The ID from which this round examines offloaded files. It stays while rounds find work there. */
    private long firstExaminedFileId;

    private boolean hasChangedExaminedFiles;

    private boolean lastMoveFailed;
    private boolean lastMoveFreedSpace;

    HistoryRetention(LogRetention.Dependencies dependencies, LogSpaceGate gate, SendPacer pacer) {
        this.dependencies = dependencies;
        this.state = dependencies.state();
        this.queues = state.queues();
        this.gate = gate;
        this.pacer = pacer;
        var empty = new SpacePolicy(dependencies.space().lastLimits(), List.of());
        this.topics = new StorageSnapshot.Topics(empty, Map.of(), false, SpaceShortage.of(empty, Map.of(), false, 0));
        this.steps = new JobSteps(dependencies.jobThread(), dependencies.proposer());
        this.selector = new RangeSelector(queues);
        this.job = new HistoryJob(state, dependencies.log(), steps, dependencies.offloadStore(), dependencies.clock());
        this.deletions = new DeletionCommands(state, dependencies.space(), steps, dependencies.clock());
        this.remover = new FinishedMessageRemover(dependencies, job, deletions, steps);
        this.compactor = new Compactor(new Compactor.Dependencies(state, job, steps, dependencies.clock()));
    }

    /** Returns the bytes that this process has moved out of the log. Callable from any thread. */
    long movedBytes() {
        return job.movedBytes();
    }

    RetentionStep step() {
        return step;
    }

    RetentionObstacle obstacle() {
        return obstacle;
    }

    boolean hasCompactedTopics() {
        return !topics.compacted().isEmpty();
    }

    Map<String, RetentionStatus.CompactionIssue> compactionIssues() {
        return topics.compactionIssues();
    }

    @Override
    public CompletableFuture<Boolean> handle(RetentionCheck check) {
        return steps.start(check.isCurrent(), () -> {
            changed = false;
            long readBefore = job.readBytes();
            advanceExaminedFiles();
            return drop(state.history().manifest().filesIn(State.STAGED).iterator())
                    .thenCompose(done -> {
                        measure(check);
                        return runStepsAfter(RetentionStep.IDLE, check);
                    })
                    .thenApply(done -> {
                        if (job.readBytes() > readBefore) {
                            pacer.onJobsEnded(job.readBytes() - readBefore, check.nowMillis());
                        }
                        return changed;
                    });
        });
    }

    private void advanceExaminedFiles() {
        if (!hasChangedExaminedFiles) {
            List<HistoryFile> examined = examinedOffloadedFiles(state.history().manifest());
            firstExaminedFileId = examined.size() < OFFLOADED_FILES_PER_ROUND
                    ? 0
                    : examined.get(examined.size() - 1).id() + 1;
        }
        hasChangedExaminedFiles = false;
    }

    private List<HistoryFile> examinedOffloadedFiles(HistoryManifest manifest) {
        List<HistoryFile> files = new ArrayList<>();
        if (manifest.fileSet().offloadedCount() > 0) {
            Iterator<HistoryFile> later =
                    manifest.files().tailMap(firstExaminedFileId, true).values().iterator();
            while (later.hasNext() && files.size() < OFFLOADED_FILES_PER_ROUND) {
                HistoryFile file = later.next();
                if (file.isOffloaded()) {
                    files.add(file);
                }
            }
        }
        return files;
    }

    private void measure(RetentionCheck check) {
        measuredTopics = Set.copyOf(state.topics().allIncludingDeleted());
        SpacePolicy policy = dependencies.space().refreshWithAllOrigins(check.isCurrent());
        Map<TopicView, Long> compactable = new LinkedHashMap<>();
        for (TopicBacklog backlog : policy.backlogs()) {
            TopicView topic = backlog.topic();
            if (topic.compactsAt(check.nowMillis())
                    && !topic.isDeleted()
                    && backlog.oldestMessage().isPresent()
                    && state.savedMessages().bytesOf(topic.topicId()) == 0
                    && !queues.hasOffloaded(topic.topicId())) {
                compactable.put(topic, backlog.retainedBytes());
            }
        }
        var compacted = compactor.inspect(compactable, check.isCurrent());
        boolean isSuspended = queues.isExpirySuspended(check.nowMillis());
        cutsNeededSinceIndex = topics.shortage().cutsNeeded() ? cutsNeededSinceIndex : check.appliedIndex();
        lastCut = check.usedRatio() < THRESHOLDS.earlyMove() ? Map.of() : lastCut;
        topics = new StorageSnapshot.Topics(
                policy, compacted, isSuspended, SpaceShortage.of(policy, compacted, isSuspended, cutsNeededSinceIndex));
    }

    private CompletableFuture<Void> runStepsAfter(RetentionStep previous, RetentionCheck check) {
        var planner = new RetentionPlanner(snapshot(check));
        RetentionPlanner.Plan plan = planner.next(previous);
        step = plan.step();
        // Deletions measure the sizes again, and a move makes them stale, so the pace is set between the two.
        if (previous.compareTo(RetentionStep.MOVE) < 0
                && (step == RetentionStep.IDLE || step.compareTo(RetentionStep.MOVE) >= 0)) {
            paceSends(planner);
        }
        if (plan.action() instanceof RetentionAction.Wait wait) {
            obstacle = changed ? RetentionObstacle.NONE : wait.obstacle();
            return CompletableFuture.completedFuture(null);
        }
        return run(plan.action(), planner, check).thenCompose(done -> runStepsAfter(plan.step(), check));
    }

    private void paceSends(RetentionPlanner planner) {
        Map<Integer, Long> topicRates = new HashMap<>();
        for (TopicBacklog backlog : topics.shortage().urgentTopics()) {
            // A pass reads new messages twice.
            double seconds = pacer.secondsFor(2 * backlog.retainedBytes());
            topics.policy()
                    .sendLimitOf(backlog)
                    .filter(limit -> seconds > 0 && limit.freeBytes() > 0)
                    .ifPresent(
                            limit -> topicRates.put(backlog.topic().topicId(), (long) (limit.freeBytes() / seconds)));
        }
        long bytes = planner.pendingJobBytes(lastMoveFreedSpace);
        pacer.setPendingWork(pacer.secondsFor(bytes), (double) bytes / planner.jobBytes(), topicRates);
    }

    private CompletableFuture<Void> run(RetentionAction action, RetentionPlanner planner, RetentionCheck check) {
        return switch (action) {
            case RetentionAction.SetLimit limit ->
                steps.propose(new SetStorageLimit(check.nowMillis(), limit.bytes()), Object.class)
                        .thenRun(() -> log.info("set the storage limit bytes={}", limit.bytes()));
            case RetentionAction.Expire expire -> expire(expire.byAge(), check);
            case RetentionAction.Cut cut -> cut(cut.keptBytes(), check);
            case RetentionAction.DropFiles drop -> drop(drop.files().iterator());
            case RetentionAction.RemoveFinished remove ->
                remover.runJob(remove, check).thenAccept(removed -> {
                    if (removed) {
                        changed = true;
                        measure(check);
                    }
                });
            case RetentionAction.Move move -> move(move.upToIndex(), planner.jobBytes());
            case RetentionAction.ReleaseSaved _ -> releaseSavedMessages();
            case RetentionAction.Trim trim -> trim(trim.upToIndex(), check);
            case RetentionAction.Rewrite rewrite -> rewrite(rewrite.files(), check);
            case RetentionAction.Convert convert -> convert(convert.files(), check);
            case RetentionAction.Compact compact ->
                compactor
                        .runStep(compact.topicIds(), check.appliedIndex(), HistoryPlanner.jobBytes(check.usableBytes()))
                        .thenRun(() -> changed = true);
            case RetentionAction.Wait _ -> throw new IllegalArgumentException("waiting has no step to run");
        };
    }

    private StorageSnapshot snapshot(RetentionCheck check) {
        HistoryManifest manifest = state.history().manifest();
        unshrinkableFiles.keySet().retainAll(manifest.files().keySet());
        List<HistoryFile> examined =
                new ArrayList<>(manifest.fileSet().localOrTransient().values());
        examined.addAll(examinedOffloadedFiles(manifest));
        Set<Long> unreadable = new HashSet<>();
        Map<Long, Long> retainedBytes = new HashMap<>();
        Set<Long> unrewritable = new HashSet<>();
        int droppableCount = 0;
        for (HistoryFile file : examined) {
            // Measuring a file can cost a read. The next round examines the same files, once these are dropped.
            if (droppableCount == RetentionPlanner.DROPS_PER_ROUND_MAX) {
                break;
            }
            long bytes = file.hasLiveExtents() ? queues.historyUsage().retainedBytes(file) : 0;
            if (bytes == 0 && file.isOffloaded() && file.state() == State.LIVE) {
                droppableCount++;
            }
            retainedBytes.put(file.id(), bytes);
            if (!state.localHistory().isReadable(file)) {
                unreadable.add(file.id());
            }
            if (bytes == unshrinkableFiles.getOrDefault(file.id(), 0L) || unreadable.contains(file.id())) {
                unrewritable.add(file.id());
            }
        }
        return new StorageSnapshot(
                check,
                topics,
                new LogSegments(dependencies.log().segments()),
                manifest,
                queues.trimIndex(),
                state.backup().current().archivedIndex(),
                retainedBytes,
                unrewritable,
                unreadable,
                state.savedMessages().totalBytes(),
                state.features().isOn(Feature.STORAGE_LIMIT)
                        ? OptionalLong.of(state.history().storageLimitBytes())
                        : OptionalLong.empty(),
                lastCut,
                storeState());
    }

    private StorageSnapshot.Store storeState() {
        if (!FileGrouping.offloadsNewFiles(state)) {
            return StorageSnapshot.Store.UNUSED;
        }
        return dependencies.offloadStore().acceptsUploads()
                ? StorageSnapshot.Store.AVAILABLE
                : StorageSnapshot.Store.UNAVAILABLE;
    }

    private CompletableFuture<Void> propose(Command command) {
        return steps.propose(command, Object.class).thenAccept(result -> changed |= !Boolean.FALSE.equals(result));
    }

    private CompletableFuture<Void> expire(boolean isAgeDue, RetentionCheck check) {
        long nowMillis = check.nowMillis();
        boolean refines =
                state.history().manifest().fileSet().offloadedCount() > 0 && offloadedExpiry.beginPassIfDue(nowMillis);
        Optional<OffloadedExpiry> offloaded = refines ? Optional.of(offloadedExpiry) : Optional.empty();
        var planner = new StartOffsetPlanner(queues);
        List<StartOffset> offsets = new ArrayList<>();
        for (TopicBacklog backlog : topics.policy().backlogs()) {
            boolean byAge = isAgeDue
                    || (refines
                            && !topics.isExpirySuspended()
                            && queues.hasOffloaded(backlog.topic().topicId()));
            offsets.addAll(planner.planExpiry(backlog, byAge, nowMillis, offloaded));
        }
        return delete(offsets, DeleteBefore.Cause.RETENTION, check);
    }

    private CompletableFuture<Void> cut(Map<Integer, Long> keptBytes, RetentionCheck check) {
        SpacePolicy before = topics.policy();
        List<StartOffset> offsets = new StartOffsetPlanner(queues).planCut(before, keptBytes, check.appliedIndex());
        for (TopicBacklog backlog : before.backlogs()) {
            if (keptBytes.getOrDefault(backlog.topic().topicId(), Long.MAX_VALUE) < backlog.neededBytes()) {
                cutsNeededSinceIndex = check.appliedIndex(); // The next such cut waits for new passes.
            }
        }
        lastCut = offsets.isEmpty() ? lastCut : deletedFractions(before, offsets);
        return delete(
                offsets,
                state.features().isOn(Feature.SPACE_CUTS) ? DeleteBefore.Cause.SPACE : DeleteBefore.Cause.RETENTION,
                check);
    }

    /** Returns by topic ID which part of its messages lies below the offsets. */
    private Map<Integer, Double> deletedFractions(SpacePolicy policy, List<StartOffset> offsets) {
        Map<Integer, Double> deleted = new HashMap<>();
        offsets.forEach(start -> deleted.merge(
                start.topicId(),
                (double) (start.offset() - queues.minOffset(start.topicId(), start.queueId())),
                Double::sum));
        policy.backlogs()
                .forEach(backlog -> deleted.computeIfPresent(
                        backlog.topic().topicId(),
                        (id, count) -> count
                                / Math.max(
                                        1,
                                        IntStream.range(0, backlog.topic().queueCount())
                                                .mapToLong(queue ->
                                                        queues.maxOffset(id, queue) - queues.minOffset(id, queue))
                                                .sum())));
        return deleted;
    }

    private CompletableFuture<Void> delete(List<StartOffset> planned, DeleteBefore.Cause cause, RetentionCheck check) {
        OpenTransactionGuard guard = dependencies.transactionGuard();
        return steps.after(guard.abortBelow(planned, cause))
                .thenCompose(done -> raiseStartOffsets(guard.keepOpenRecords(planned), cause, check));
    }

    /** A busy topic at a limit always has more to delete, so a deletion alone requests no further round. */
    private CompletableFuture<Void> raiseStartOffsets(
            List<StartOffset> planned, DeleteBefore.Cause cause, RetentionCheck check) {
        if (planned.isEmpty()) {
            return CompletableFuture.completedFuture(null);
        }
        var finder = new UnackedTrimLossFinder(state);
        var plannedLosses = finder.findLossesBelow(planned, queues::storedStartOffset);
        var store = new UnackedDownloadCheck(state);
        // Dead-lettering has a time limit, which a queue that waits for the store would use up.
        Set<GroupQueueKey> waiting = store.queuesThatCannotBegin(plannedLosses);
        List<StartOffset> offsets = without(planned, waiting);
        if (offsets.isEmpty()) {
            return CompletableFuture.completedFuture(null);
        }
        var losses = waiting.isEmpty() ? plannedLosses : finder.findLossesBelow(offsets, queues::storedStartOffset);
        return steps.<Void>await(done -> dependencies
                        .preTrimHook()
                        .beforeTrim(losses, gate::isTooFullForDeadLettering, () -> done.complete(null)))
                .thenCompose(done -> {
                    // Dead-lettering takes seconds, in which an operator may have changed a topic to keep its messages.
                    if (hasChangedTopic(offsets) || (cause == DeleteBefore.Cause.SPACE && hasNewlyProtectedTopic())) {
                        throw new JobSteps.InterruptedJobException("a topic has changed");
                    }
                    // In a full storage, the other queues must free their space, even without dead letters.
                    Set<GroupQueueKey> spared = gate.isTooFullForDeadLettering()
                            ? store.queuesThatCannotBegin(losses)
                            : store.queuesToSpare(losses);
                    return deletions.propose(without(offsets, spared), cause);
                })
                .thenRun(() -> measure(check));
    }

    /** Omits the queues. A later round tries them again. */
    private static List<StartOffset> without(List<StartOffset> offsets, Set<GroupQueueKey> omitted) {
        List<StartOffset> remaining = new ArrayList<>(offsets);
        for (GroupQueueKey queue : omitted) {
            remaining.removeIf(start -> start.topicId() == queue.topicId() && start.queueId() == queue.queueId());
        }
        return remaining;
    }

    private boolean hasChangedTopic(List<StartOffset> offsets) {
        return offsets.stream()
                .mapToInt(StartOffset::topicId)
                .distinct()
                .anyMatch(id -> state.topics()
                        .topicIncludingDeleted(id)
                        .filter(measuredTopics::contains)
                        .isEmpty());
    }

    /** Such a topic also protects its dead letters and retries. */
    private boolean hasNewlyProtectedTopic() {
        return measuredTopics.stream()
                .filter(measured -> !TopicBacklog.hasUndeletableMessages(measured))
                .flatMap(measured -> state.topics().topic(measured.topicId()).stream())
                .anyMatch(TopicBacklog::hasUndeletableMessages);
    }

    private CompletableFuture<Void> drop(Iterator<HistoryFile> files) {
        if (!files.hasNext()) {
            return CompletableFuture.completedFuture(null);
        }
        HistoryFile file = files.next();
        hasChangedExaminedFiles |= file.isOffloaded();
        return propose(new DropHistoryFile(dependencies.clock().millis(), file.id(), false))
                .thenCompose(done -> drop(files));
    }

    private CompletableFuture<Void> move(long upToIndex, long jobBytes) {
        long movedIndex = queues.movedIndex();
        RangeSelector.Selection selection = selector.fromLog(state.topics().allIncludingDeleted(), upToIndex, jobBytes);
        var segments = new LogSegments(dependencies.log().segments());
        long selectedBytes = selection.ranges().stream()
                .mapToLong(SelectedRange::estimatedBytes)
                .sum();
        lastMoveFreedSpace =
                selectedBytes < (segments.bytesUpTo(selection.upToIndex()) - segments.bytesUpTo(movedIndex)) * 2 / 3;
        // The entries before the first retained message can be trimmed even if the disk is too full for a file.
        long unneededIndex = selection.ranges().stream()
                .mapToLong(selected -> selected.range().logIndex() - 1)
                .min()
                .orElse(movedIndex);
        CompletableFuture<?> moved = lastMoveFailed && unneededIndex > movedIndex
                ? job.run(List.of(), unneededIndex, List.of())
                : job.run(selection.ranges(), selection.upToIndex(), List.of());
        lastMoveFailed = true;
        return moved.thenRun(() -> {
            lastMoveFailed = false;
            changed = true;
        });
    }

    private CompletableFuture<Void> releaseSavedMessages() {
        List<ReleaseSavedMessages.Release> releases = state.savedMessages().queues().stream()
                .sorted(Comparator.comparingInt(SavedQueue::topicId).thenComparingInt(SavedQueue::queueId))
                .flatMap(saved -> state
                        .savedMessages()
                        .planReleaseBelow(
                                saved,
                                Math.max(
                                        queues.minOffset(saved.topicId(), saved.queueId()),
                                        state.history().endOffset(saved.topicId(), saved.queueId())))
                        .stream())
                .limit(ReleaseSavedMessages.RELEASES_MAX)
                .toList();
        return releases.isEmpty()
                ? CompletableFuture.completedFuture(null)
                : propose(new ReleaseSavedMessages(dependencies.clock().millis(), releases));
    }

    private CompletableFuture<Void> trim(long wanted, RetentionCheck check) {
        return steps.<Long>await(
                        done -> dependencies.copier().copy(wanted, List.of(), check.copyBytesMax(), done::complete))
                .thenCompose(upToIndex -> upToIndex <= queues.trimIndex()
                        ? CompletableFuture.completedFuture(null)
                        : propose(new TrimLog(check.nowMillis(), upToIndex))
                                .thenRun(() -> log.info(
                                        "trimmed the log upToIndex={} usedPercent={}",
                                        upToIndex,
                                        Math.round(100 * check.usedRatio()))));
    }

    private CompletableFuture<Void> convert(List<HistoryFile> files, RetentionCheck check) {
        hasChangedExaminedFiles |= files.get(0).isOffloaded();
        return steps.runAfter(0, () -> {
                    RangeSelector.Selection selection = selector.fromFiles(state.topics(), files);
                    return job.run(selection.ranges(), queues.movedIndex(), files);
                })
                .thenCompose(done -> {
                    markUnshrinkable(state.history().manifest().newestCommitIndex());
                    return drop(new RetentionPlanner(snapshot(check))
                            .unneededFiles()
                            .iterator());
                })
                .exceptionallyCompose(failure -> FileNotCachedException.in(failure)
                        .map(this::awaitDownload)
                        .orElseGet(() -> CompletableFuture.failedFuture(failure)));
    }

    /** A batch is kept whole, so even a new file can be mostly deleted. Another rewrite would not shrink it. */
    private void markUnshrinkable(long commitIndex) {
        for (HistoryFile file :
                state.history().manifest().files().descendingMap().values()) {
            if (file.commitIndex() != commitIndex) {
                return;
            }
            long bytes = queues.historyUsage().retainedBytes(file);
            if (2 * bytes <= file.name().sizeBytes()) {
                unshrinkableFiles.put(file.id(), bytes);
            }
        }
    }

    /** The next round follows at once if the file has arrived. */
    private CompletableFuture<Void> awaitDownload(FileNotCachedException miss) {
        CompletableFuture<Boolean> download = miss.download();
        var _ = dependencies.jobThread().scheduleAfter(DOWNLOAD_WAIT_MILLIS, () -> download.complete(false));
        return steps.after(download.thenRun(() -> {})).thenRun(() -> changed |= download.join());
    }

    private CompletableFuture<Void> rewrite(List<HistoryFile> files, RetentionCheck check) {
        HistoryManifest manifest = state.history().manifest();
        RangeSelector.Selection selection = selector.fromFiles(state.topics(), files);
        // A batch is kept whole, even if most of its messages are deleted.
        if (!selection.omitsMessages()
                && (files.size() == 1 || files.get(0).name().sizeBytes() >= HistoryPlanner.SMALL_FILE_BYTES)) {
            files.forEach(file ->
                    unshrinkableFiles.put(file.id(), queues.historyUsage().retainedBytes(file)));
            return CompletableFuture.completedFuture(null);
        }
        return job.run(selection.ranges(), manifest.movedIndex(), files).thenCompose(done -> {
            var written = state.history()
                    .manifest()
                    .files()
                    .tailMap(manifest.lastCommandIndex(), false)
                    .values();
            if (!selection.omitsMessages() && written.size() >= files.size()) {
                written.forEach(file ->
                        unshrinkableFiles.put(file.id(), queues.historyUsage().retainedBytes(file)));
            }
            return drop(new RetentionPlanner(snapshot(check)).unneededFiles().iterator());
        });
    }
}
