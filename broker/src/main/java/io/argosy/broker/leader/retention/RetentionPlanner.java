package io.argosy.broker.leader.retention;

import static io.argosy.broker.leader.retention.StorageThresholds.THRESHOLDS;

import io.argosy.broker.state.history.HistoryFile;
import io.argosy.broker.state.history.HistoryFile.State;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;

/** Decides the next action of retention from feature level 21 on (docs/concepts/retention.md). A pure function of the snapshot. */
record RetentionPlanner(StorageSnapshot storage) {

    /** Bounds the time for which dropping the files of a large topic delays the other steps. */
    private static final int DROPS_PER_ROUND_MAX = 64;

    record Plan(RetentionStep step, RetentionAction action) {}

    /** Returns the first of the later steps that has work. A round begins and ends with {@link RetentionStep#IDLE}. */
    Plan next(RetentionStep previous) {
        return Arrays.stream(RetentionStep.values())
                .filter(step -> step.compareTo(previous) > 0)
                .flatMap(step -> actionOf(step).map(action -> new Plan(step, action)).stream())
                .findFirst()
                .orElseGet(() -> new Plan(RetentionStep.IDLE, new RetentionAction.Wait()));
    }

    private Optional<? extends RetentionAction> actionOf(RetentionStep step) {
        long movedIndex = storage.manifest().movedIndex();
        return switch (step) {
            case IDLE -> Optional.empty();
            case EXPIRE -> expire();
            case DROP_FILES ->
                Optional.of(unneededFiles()).filter(files -> !files.isEmpty()).map(RetentionAction.DropFiles::new);
            case MOVE -> Optional.of(move()).filter(move -> move.upToIndex() > movedIndex);
            case RELEASE_SAVED_MESSAGES ->
                Optional.of(new RetentionAction.ReleaseSaved())
                        .filter(any -> movedIndex > 0 && storage.savedBytes() > 0);
            case TRIM ->
                Optional.of(Math.min(movedIndex, storage.check().deletableIndex()))
                        .filter(index -> index > storage.trimIndex())
                        .map(RetentionAction.Trim::new);
            case REWRITE ->
                Optional.of(filesToRewrite())
                        .filter(files -> !files.isEmpty() && hasSpaceForJob())
                        .map(RetentionAction.Rewrite::new);
            case COMPACT ->
                Optional.of(new RetentionAction.Compact(storage.compactableTopics()))
                        .filter(any -> movedIndex > 0 && hasSpaceForJob() && !storage.isExpirySuspended());
        };
    }

    private Optional<RetentionAction> expire() {
        return Optional.of(new RetentionAction.Expire(storage.policy()
                .bytesToKeep(
                        storage.check().usedRatio() >= THRESHOLDS.reclaim(),
                        storage.check().cutMarginBytes())));
    }

    List<HistoryFile> unneededFiles() {
        return storage.manifest().files().values().stream()
                .filter(file -> storage.isBackedUpOrInGap(file) && storage.retainedBytesOf(file) == 0)
                .limit(DROPS_PER_ROUND_MAX)
                .toList();
    }

    RetentionAction.Move move() {
        long movedIndex = storage.manifest().movedIndex();
        RetentionAction.Move move = HistoryPlanner.planMove(
                storage.check(), storage.log(), movedIndex, storage.policy().backlogs());
        // The first jobs after an upgrade move the saved messages. A trim that is behind must catch up first.
        long upToIndex = movedIndex > storage.trimIndex() ? 0 : Math.max(move.upToIndex(), storage.trimIndex());
        // Compaction waits for the first job, which ends the rules of lower feature levels.
        return new RetentionAction.Move(
                Math.max(upToIndex, storage.compactableTopics().isEmpty() ? 0 : 1),
                move.remainingBytes() + (storage.check().indexBySize() > 0 ? storage.savedBytes() : 0));
    }

    private List<HistoryFile> filesToRewrite() {
        Map<HistoryFile, Long> candidates = storage.manifest().filesIn(State.LIVE).stream()
                .filter(file -> storage.retainedBytesOf(file) > 0
                        && storage.isBackedUpOrInGap(file)
                        && !storage.unrewritableFileIds().contains(file.id()))
                .collect(Collectors.toMap(file -> file, storage::retainedBytesOf));
        return HistoryPlanner.planRewrite(
                storage.check(), candidates, storage.check().usedRatio() >= THRESHOLDS.undeletable());
    }

    /** A job needs space until its inputs are deleted, so it waits for those of the previous one. */
    private boolean hasSpaceForJob() {
        return storage.manifest().filesIn(State.RETIRED).isEmpty();
    }
}
