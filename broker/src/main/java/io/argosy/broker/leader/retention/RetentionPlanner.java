package io.argosy.broker.leader.retention;

import static io.argosy.broker.leader.retention.StorageThresholds.THRESHOLDS;

import io.argosy.broker.leader.history.Compactor;
import io.argosy.broker.state.history.HistoryFile;
import io.argosy.broker.state.history.HistoryFile.State;
import java.util.Arrays;
import java.util.List;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/** Decides the next action of retention from feature level 21 on (docs/concepts/retention.md). A pure function of the snapshot. */
final class RetentionPlanner {

    /** Bounds the time for which dropping the files of a large topic delays the other steps. */
    static final int DROPS_PER_ROUND_MAX = 64;

    private static final double HELD_FOR_BACKUP_RATIO_MAX = 0.1;

    record Plan(RetentionStep step, RetentionAction action) {}

    private final StorageSnapshot storage;
    private RetentionAction.@Nullable Move move;

    RetentionPlanner(StorageSnapshot storage) {
        this.storage = storage;
    }

    /** Returns the first of the later steps that has work. A round begins and ends with {@link RetentionStep#IDLE}. */
    Plan next(RetentionStep previous) {
        return Arrays.stream(RetentionStep.values())
                .filter(step -> step.compareTo(previous) > 0)
                .flatMap(step -> actionOf(step).map(action -> new Plan(step, action)).stream())
                .findFirst()
                .orElseGet(() -> new Plan(RetentionStep.IDLE, new RetentionAction.Wait(obstacle())));
    }

    private Optional<? extends RetentionAction> actionOf(RetentionStep step) {
        long movedIndex = storage.manifest().movedIndex();
        long limitBytes = storage.topics().policy().limits().localLimitBytes();
        boolean isLimitKnown = storage.check().capacity().isLimitKnown();
        return switch (step) {
            case IDLE -> Optional.empty();
            case SET_LIMIT ->
                Optional.of(new RetentionAction.SetLimit(limitBytes))
                        .filter(any ->
                                isLimitKnown && storage.storedLimitBytes().orElse(limitBytes) != limitBytes);
            case EXPIRE -> expire();
            case CUT ->
                Optional.of(storage.topics().shortage().keptBytes())
                        .filter(kept -> !kept.isEmpty()
                                && isLimitKnown
                                && storage.storedLimitBytes().orElse(limitBytes) == limitBytes)
                        .map(RetentionAction.Cut::new);
            case DROP_FILES ->
                Optional.of(unneededFiles()).filter(files -> !files.isEmpty()).map(RetentionAction.DropFiles::new);
            case REMOVE_FINISHED -> removeFinished();
            case MOVE -> Optional.of(move()).filter(planned -> planned.upToIndex() > movedIndex);
            case RELEASE_SAVED_MESSAGES ->
                Optional.of(new RetentionAction.ReleaseSaved())
                        .filter(any -> movedIndex > 0 && storage.savedBytes() > 0);
            case TRIM ->
                Optional.of(Math.min(movedIndex, storage.check().deletableIndex()))
                        .filter(index -> index > storage.trimIndex())
                        .map(RetentionAction.Trim::new);
            case REWRITE ->
                Optional.of(HistoryPlanner.planRewrite(storage))
                        .filter(files -> !files.isEmpty()
                                && storage.store() != StorageSnapshot.Store.UNAVAILABLE
                                && hasSpaceForJob(0)
                                && !(storage.check().isNearlyFull()
                                        && actionOf(RetentionStep.MOVE).isPresent()))
                        .map(RetentionAction.Rewrite::new);
            case CONVERT -> convert();
            case COMPACT ->
                Optional.of(topicsToCompact())
                        .filter(ids -> !ids.isEmpty() && movedIndex > 0 && hasSpaceForJob(logBytesOf(ids)))
                        .map(RetentionAction.Compact::new);
        };
    }

    /** Expired messages wait for the periodic check only while their space is not needed, and no move can copy them. */
    private Optional<RetentionAction> expire() {
        RetentionCheck check = storage.check();
        boolean byAge = !storage.topics().isExpirySuspended()
                && (check.expiryIsDue()
                        || check.usedRatio() >= THRESHOLDS.earlyMove()
                        || move().upToIndex() > storage.manifest().movedIndex()
                        || storage.topics().shortage().isNear());
        return Optional.of(new RetentionAction.Expire(byAge));
    }

    private Optional<RetentionAction> convert() {
        List<HistoryFile> files = OffloadPlanner.planConversion(storage);
        if (files.isEmpty() || !hasSpaceForJob(0)) {
            return Optional.empty();
        }
        return Optional.of(new RetentionAction.Convert(files));
    }

    private Optional<RetentionAction> removeFinished() {
        TopicBacklog topic = storage.topics().shortage().finishedTopic().orElse(null);
        if (topic == null
                || storage.store() == StorageSnapshot.Store.UNAVAILABLE
                || storage.manifest().movedIndex() == 0
                || !hasSpaceForJob(Math.min(topic.unreadBytes(), topic.retainedLogBytes()))) {
            return Optional.empty();
        }
        SpacePolicy policy = storage.topics().policy();
        long bytesMax = HistoryPlanner.jobBytes(storage.check().usableBytes());
        if (policy.reserveOf(topic) > 0) {
            bytesMax = Math.min(bytesMax, policy.removableFinishedBytes(topic));
        }
        return Optional.of(new RetentionAction.RemoveFinished(topic, bytesMax));
    }

    List<HistoryFile> unneededFiles() {
        return storage.files().stream()
                .filter(file -> storage.isBackedUpOrInGap(file) && storage.retainedBytesOf(file) == 0)
                .limit(DROPS_PER_ROUND_MAX)
                .toList();
    }

    long jobBytes() {
        return storage.jobBytes();
    }

    RetentionAction.Move move() {
        if (move == null) {
            move = planMove();
        }
        return move;
    }

    private RetentionAction.Move planMove() {
        long movedIndex = storage.manifest().movedIndex();
        RetentionAction.Move planned = HistoryPlanner.planMove(storage);
        if (storage.store() != StorageSnapshot.Store.UNUSED) {
            planned = OffloadPlanner.planMove(storage, planned);
        }
        // The first jobs after an upgrade move the saved messages. A trim that is behind must catch up first.
        long upToIndex = movedIndex > storage.trimIndex() ? 0 : Math.max(planned.upToIndex(), storage.trimIndex());
        // Gaps wait for the first job, which ends the rules of lower feature levels.
        boolean needsGaps = !storage.topics().compacted().isEmpty()
                || storage.topics().shortage().finishedTopic().isPresent();
        return new RetentionAction.Move(
                Math.max(upToIndex, needsGaps ? 1 : 0),
                planned.remainingBytes() + (storage.check().indexBySize() > 0 ? storage.savedBytes() : 0));
    }

    private NavigableSet<Integer> topicsToCompact() {
        NavigableSet<Integer> ids = new TreeSet<>();
        storage.topics()
                .shortage()
                .urgentTopics()
                .forEach(backlog -> ids.add(backlog.topic().topicId()));
        storage.topics().compacted().forEach((id, state) -> {
            if (state.schedule() == Compactor.Schedule.RUNNING
                    || (state.schedule() == Compactor.Schedule.DUE
                            && !storage.topics().isExpirySuspended()
                            && !holdsTooMuchForBackup())) {
                ids.add(id);
            }
        });
        return ids;
    }

    /** While the backup is behind, each pass leaves another copy of its topic on the disk. */
    private boolean holdsTooMuchForBackup() {
        return storage.bytesHeldForBackup()
                > HELD_FOR_BACKUP_RATIO_MAX * storage.check().usableBytes();
    }

    private long logBytesOf(Set<Integer> topicIds) {
        return storage.topics().policy().backlogs().stream()
                .filter(backlog -> topicIds.contains(backlog.topic().topicId()))
                .mapToLong(TopicBacklog::retainedLogBytes)
                .sum();
    }

    /**
     * A job needs space until its inputs are deleted, and there is space for one. It therefore waits for the files that the previous one
     * has replaced. Inputs in the log or outside the backup stay until a trim, for which larger work waits in a nearly full storage.
     */
    private boolean hasSpaceForJob(long logInputBytes) {
        boolean needsTrim = storage.check().isNearlyFull()
                && logInputBytes + storage.bytesHeldForBackup()
                        > HistoryPlanner.jobBytes(storage.check().usableBytes());
        return storage.manifest().filesIn(State.RETIRED).stream().noneMatch(storage::isBackedUpOrInGap)
                && !(needsTrim
                        && (waitsForBackup() || actionOf(RetentionStep.MOVE).isPresent()));
    }

    private boolean waitsForBackup() {
        return storage.check().indexBySize() > storage.check().deletableIndex();
    }

    /**
     * Returns an estimate of the bytes that jobs must process before they free space.
     *
     * @param movesFreeSpace whether deleted data lies between the moved messages, so that each move frees some
     */
    long pendingJobBytes(boolean movesFreeSpace) {
        SpaceShortage shortage = storage.topics().shortage();
        return (movesFreeSpace ? 0 : move().remainingBytes())
                + (shortage.defersCut()
                        ? shortage.urgentTopics().stream()
                                .mapToLong(TopicBacklog::retainedBytes)
                                .sum()
                        : 0);
    }

    private RetentionObstacle obstacle() {
        RetentionCheck check = storage.check();
        long retainedBytes = storage.topics().policy().retainedBytes()
                - storage.manifest().fileSet().offloadedBytes();
        if (!check.isNearlyFull()) {
            return RetentionObstacle.NONE;
        } else if (storage.store() == StorageSnapshot.Store.UNAVAILABLE
                || (storage.store() == StorageSnapshot.Store.AVAILABLE && waitsForBackup())) {
            return RetentionObstacle.STORE;
        } else if (storage.store() == StorageSnapshot.Store.UNUSED
                && storage.manifest().offloading().enabled()) {
            return RetentionObstacle.NO_BACKUP;
        } else if (waitsForBackup()) {
            return RetentionObstacle.BACKUP;
        } else if (retainedBytes <= THRESHOLDS.undeletable() * check.usableBytes()) {
            return check.indexBySize() <= storage.trimIndex() ? RetentionObstacle.OPEN_SEGMENT : RetentionObstacle.NONE;
        } else if (retainedBytes <= THRESHOLDS.undeletable() * check.capacity().limitBytes()) {
            return RetentionObstacle.DISK_SPACE;
        }
        return storage.topics().compacted().values().stream().anyMatch(Compactor.TopicState::hasFailed)
                ? RetentionObstacle.COMPACTION_FAILED
                : RetentionObstacle.UNDELETABLE_MESSAGES;
    }
}
