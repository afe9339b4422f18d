package io.argosy.broker.leader.retention;

import io.argosy.broker.leader.core.CommandProposer.Outcome;
import io.argosy.broker.leader.history.Compactor;
import io.argosy.broker.leader.history.HistoryJob;
import io.argosy.broker.leader.history.JobSteps;
import io.argosy.broker.leader.history.RangeSelector;
import io.argosy.broker.state.ReplicatedState;
import io.argosy.broker.state.backup.BackupState;
import io.argosy.broker.state.command.Command;
import io.argosy.broker.state.command.ReleaseSavedMessages;
import io.argosy.broker.state.command.TrimLog;
import io.argosy.broker.state.history.DeleteBefore;
import io.argosy.broker.state.history.DeleteBefore.StartOffset;
import io.argosy.broker.state.history.DropHistoryFile;
import io.argosy.broker.state.history.HistoryFile;
import io.argosy.broker.state.history.HistoryFile.State;
import io.argosy.broker.state.history.HistoryManifest;
import io.argosy.broker.state.queue.QueueIndex;
import io.argosy.broker.state.saved.SavedQueue;
import io.argosy.broker.state.topic.TopicView;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Enforces retention from feature level 21 on. Each check runs these steps in order, on one thread that may block on the disk:
 * raise start offsets, drop unneeded files, move the oldest entries, trim the log, rewrite files, and compact. It keeps no progress of its
 * own, so the next check or the next leader resumes from the replicated state.
 */
final class HistoryRetention implements RetentionCheck.Handler {

    private static final Logger log = LoggerFactory.getLogger(HistoryRetention.class);

    /** Bounds the time for which dropping the files of a large topic delays the other steps. */
    private static final int DROPS_PER_CHECK_MAX = 64;

    private final LogRetention.Dependencies dependencies;
    private final ReplicatedState state;
    private final QueueIndex queues;
    private final LogSpaceGate gate;
    private final JobSteps steps;
    private final RangeSelector selector;
    private final HistoryJob job;
    private final Compactor compactor;

    /** The files that a rewrite would not shrink, by ID, with their retained bytes at that time. */
    private final Map<Long, Long> unshrinkableFiles = new HashMap<>();

    private boolean changed;
    private boolean lastMoveFailed;

    HistoryRetention(LogRetention.Dependencies dependencies, LogSpaceGate gate) {
        this.dependencies = dependencies;
        this.state = dependencies.state();
        this.queues = state.queues();
        this.gate = gate;
        this.steps = new JobSteps(dependencies.jobThread(), dependencies.proposer());
        this.selector = new RangeSelector(queues);
        this.job = new HistoryJob(state, dependencies.log(), steps, dependencies.clock());
        this.compactor = new Compactor(new Compactor.Dependencies(state, job, steps, dependencies.clock()));
    }

    /** Returns the bytes that this process has moved out of the log. Callable from any thread. */
    long movedBytes() {
        return job.movedBytes();
    }

    @Override
    public CompletableFuture<Boolean> handle(RetentionCheck check) {
        return steps.start(check.isCurrent(), () -> {
            changed = false;
            return drop(state.history().manifest().filesIn(State.STAGED).iterator())
                    .thenCompose(done -> deleteMessages(check))
                    .thenCompose(policy -> dropUnneededFiles()
                            .thenCompose(done -> move(check, policy))
                            .thenCompose(done -> releaseSavedMessages())
                            .thenCompose(done -> trim(check))
                            .thenCompose(done -> rewrite(check))
                            .thenCompose(done -> compact(check, policy)))
                    .thenApply(done -> changed);
        });
    }

    private CompletableFuture<Void> propose(Command command) {
        return steps.propose(command, Object.class).thenAccept(result -> changed |= !Boolean.FALSE.equals(result));
    }

    /** Returns the measurements after the deletion. */
    private CompletableFuture<SpacePolicy> deleteMessages(RetentionCheck check) {
        Set<TopicView> plannedTopics = Set.copyOf(state.topics().allIncludingDeleted());
        SpacePolicy policy = dependencies.space().refresh();
        Map<Integer, Long> kept = policy.bytesToKeep(
                check.usedRatio() >= dependencies.config().trimAtUsedRatio(), check.cutMarginBytes());
        var planner = new StartOffsetPlanner(queues);
        List<StartOffset> offsets = new ArrayList<>();
        for (TopicBacklog backlog : policy.backlogs()) {
            long keptBytes = kept.getOrDefault(backlog.topic().topicId(), Long.MAX_VALUE);
            offsets.addAll(planner.plan(backlog, keptBytes, policy.reserveOf(backlog), check));
        }
        if (offsets.isEmpty()) {
            return CompletableFuture.completedFuture(policy);
        }
        var losses =
                new UnackedTrimLossFinder(state.consumerGroups()).findLossesBelow(offsets, queues::storedStartOffset);
        return steps.<Void>await(done -> dependencies
                        .preTrimHook()
                        .beforeTrim(losses, gate::isTooFullForDeadLettering, () -> done.complete(null)))
                .thenCompose(done -> {
                    // Dead-lettering takes seconds, in which an operator may have changed a topic to keep its messages.
                    if (offsets.stream()
                            .mapToInt(StartOffset::topicId)
                            .distinct()
                            .anyMatch(id -> state.topics()
                                    .topicIncludingDeleted(id)
                                    .filter(plannedTopics::contains)
                                    .isEmpty())) {
                        throw new JobSteps.InterruptedJobException("a topic has changed");
                    }
                    return steps.awaitOutcome((Consumer<Outcome<Object>> listener) -> new TopicTruncator(
                                    dependencies.proposer(), dependencies.clock())
                            .deleteBefore(offsets, DeleteBefore.Cause.RETENTION, listener));
                })
                .thenApply(done -> {
                    // A busy topic at its size limit always has more to delete, so only an unfinished cut continues.
                    changed |= policy.backlogs().stream()
                            .anyMatch(
                                    backlog -> kept.getOrDefault(backlog.topic().topicId(), Long.MAX_VALUE)
                                            < backlog.retainedBytes() / 2);
                    return dependencies.space().refresh();
                });
    }

    private CompletableFuture<Void> dropUnneededFiles() {
        return drop(state.history().manifest().files().values().stream()
                .filter(this::isBackedUpOrInGap)
                .filter(file -> !file.hasLiveExtents() || queues.historyUsage().retainedBytes(file) == 0)
                .limit(DROPS_PER_CHECK_MAX)
                .iterator());
    }

    /** The backup uploads a file with the entry that made it live, so the file stays as long as that entry does. */
    private boolean isBackedUpOrInGap(HistoryFile file) {
        BackupState backup = state.backup().current();
        return !backup.mode().isArchiving()
                || file.commitIndex() <= Math.max(backup.progress().archivedIndex(), queues.trimIndex());
    }

    private CompletableFuture<Void> drop(Iterator<HistoryFile> files) {
        return files.hasNext()
                ? propose(new DropHistoryFile(
                                dependencies.clock().millis(), files.next().id(), false))
                        .thenCompose(done -> drop(files))
                : CompletableFuture.completedFuture(null);
    }

    private CompletableFuture<Void> move(RetentionCheck check, SpacePolicy policy) {
        long movedIndex = queues.movedIndex();
        var segments = new LogSegments(dependencies.log().segments());
        HistoryPlanner.Move move = HistoryPlanner.planMove(check, segments, movedIndex, policy.backlogs());
        long savedBytes = state.savedMessages().totalBytes();
        gate.setMoveSeconds(HistoryPlanner.secondsToMove(
                move.remainingBytes() + (check.indexBySize() > 0 ? savedBytes : 0), check));
        // The first jobs after an upgrade move the saved messages. A trim that is behind must catch up before more is
        // moved.
        long upToIndex = movedIndex > queues.trimIndex() ? 0 : Math.max(move.upToIndex(), queues.trimIndex());
        // Compaction waits for the first job, which ends the rules of lower feature levels.
        if (upToIndex == 0
                && movedIndex == 0
                && !compactableTopics(check, policy).isEmpty()) {
            upToIndex = 1;
        }
        if (upToIndex <= movedIndex) {
            return CompletableFuture.completedFuture(null);
        }
        RangeSelector.Selection selection =
                selector.fromLog(state.topics().allIncludingDeleted(), upToIndex, HistoryPlanner.jobBytes(check));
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
        long movedIndex = queues.movedIndex();
        List<ReleaseSavedMessages.Release> releases = state.savedMessages().queues().stream()
                .filter(any -> movedIndex > 0)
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

    private CompletableFuture<Void> trim(RetentionCheck check) {
        long wanted = Math.min(queues.movedIndex(), check.deletableIndex());
        if (wanted <= queues.trimIndex()) {
            return CompletableFuture.completedFuture(null);
        }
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

    /** Returns the sizes by topic ID. */
    private NavigableMap<Integer, Compactor.TopicSize> compactableTopics(RetentionCheck check, SpacePolicy policy) {
        NavigableMap<Integer, Compactor.TopicSize> topics = new TreeMap<>();
        for (TopicBacklog backlog : policy.backlogs()) {
            TopicView topic = backlog.topic();
            if (topic.compactsAt(check.nowMillis())
                    && !topic.isDeleted()
                    && backlog.oldestMessage().isPresent()
                    && state.savedMessages().bytesOf(topic.topicId()) == 0) {
                boolean isNearLimit = policy.sendLimitOf(backlog)
                        .filter(limit -> limit.usedBytes() >= limit.freeBytes())
                        .isPresent();
                topics.put(topic.topicId(), new Compactor.TopicSize(backlog.retainedBytes(), isNearLimit));
            }
        }
        return topics;
    }

    private CompletableFuture<Void> compact(RetentionCheck check, SpacePolicy policy) {
        HistoryManifest manifest = state.history().manifest();
        // A job needs space until its inputs are deleted, so it waits for those of the previous one.
        if (manifest.movedIndex() == 0
                || !manifest.filesIn(State.RETIRED).isEmpty()
                || queues.isExpirySuspended(check.nowMillis())) {
            return CompletableFuture.completedFuture(null);
        }
        return compactor
                .runStep(
                        compactableTopics(check, policy),
                        check.appliedIndex(),
                        check.usedRatio(),
                        HistoryPlanner.jobBytes(check),
                        check.isCurrent())
                .thenAccept(ran -> changed |= ran);
    }

    private CompletableFuture<Void> rewrite(RetentionCheck check) {
        HistoryManifest manifest = state.history().manifest();
        unshrinkableFiles.keySet().retainAll(manifest.files().keySet());
        Map<HistoryFile, Long> candidates = new HashMap<>();
        for (HistoryFile file : manifest.filesIn(State.LIVE)) {
            long bytes = queues.historyUsage().retainedBytes(file);
            if (bytes > 0
                    && bytes != unshrinkableFiles.getOrDefault(file.id(), 0L)
                    && state.localHistory().directory().hasIntact(file.name())
                    && isBackedUpOrInGap(file)) {
                candidates.put(file, bytes);
            }
        }
        List<HistoryFile> files = HistoryPlanner.planRewrite(
                check, candidates, check.usedRatio() >= dependencies.config().throttleAtUsedRatio());
        // A rewrite needs space until its inputs are deleted, so it waits for those of the previous one.
        if (files.isEmpty() || !manifest.filesIn(State.RETIRED).isEmpty()) {
            return CompletableFuture.completedFuture(null);
        }
        RangeSelector.Selection selection = selector.fromFiles(state.topics(), files);
        // A batch is kept whole, even if most of its messages are deleted.
        if (!selection.omitsMessages()
                && (files.size() == 1 || files.get(0).name().sizeBytes() >= HistoryPlanner.SMALL_FILE_BYTES)) {
            files.forEach(file -> unshrinkableFiles.put(file.id(), candidates.getOrDefault(file, 0L)));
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
            return dropUnneededFiles();
        });
    }
}
