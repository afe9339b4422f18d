package io.argosy.broker.leader.retention;

import io.argosy.broker.leader.history.Compactor;
import io.argosy.broker.leader.retention.RetentionStatus.CompactionIssue;
import io.argosy.broker.state.history.HistoryFile;
import io.argosy.broker.state.history.HistoryManifest;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeMap;

/**
 * All that the {@link RetentionPlanner} knows. Immutable.
 *
 * @param archivedIndex the last entry in the backup; {@link Long#MAX_VALUE} without a backup
 * @param retainedFileBytes by file ID, the bytes that the retained messages take in the files that readers use. Of the live offloaded
 *     files, it has only those that this round examines
 * @param unrewritableFileIds the unreadable files, and those that a rewrite would not shrink
 * @param unreadableFileIds the local files that this replica lacks, and the offloaded ones that the store lacks
 * @param savedBytes the messages that feature levels below 21 have saved in the state store
 * @param storedLimitBytes the replicated limit; empty if the feature level has none
 * @param lastCut by topic ID, the fraction of its messages that the last cut deleted
 * @param store whether jobs offload their files
 */
record StorageSnapshot(
        RetentionCheck check,
        Topics topics,
        LogSegments log,
        HistoryManifest manifest,
        long trimIndex,
        long archivedIndex,
        Map<Long, Long> retainedFileBytes,
        Set<Long> unrewritableFileIds,
        Set<Long> unreadableFileIds,
        long savedBytes,
        OptionalLong storedLimitBytes,
        Map<Integer, Double> lastCut,
        Store store) {

    enum Store {
        /** Jobs write local files. */
        UNUSED,
        AVAILABLE,
        UNAVAILABLE
    }

    /** Returns the files that this round examines, by ascending ID. */
    List<HistoryFile> files() {
        var files = new TreeMap<>(manifest.fileSet().localOrTransient());
        retainedFileBytes.keySet().forEach(id -> files.computeIfAbsent(id, manifest.files()::get));
        return List.copyOf(files.values());
    }

    /** Returns the size of a job that moves or converts messages. */
    long jobBytes() {
        return store == Store.UNUSED
                ? HistoryPlanner.jobBytes(check.usableBytes())
                : OffloadPlanner.jobBytes(check.usableBytes());
    }

    /**
     * One measurement of all topics.
     *
     * @param compacted the compacted topics that have messages, by ID
     */
    record Topics(
            SpacePolicy policy,
            Map<Integer, Compactor.TopicState> compacted,
            boolean isExpirySuspended,
            SpaceShortage shortage) {

        Map<String, CompactionIssue> compactionIssues() {
            Map<String, CompactionIssue> issues = new TreeMap<>();
            for (TopicBacklog backlog : policy.backlogs()) {
                Compactor.TopicState state = compacted.get(backlog.topic().topicId());
                boolean isPaused = state != null && isExpirySuspended && state.schedule() == Compactor.Schedule.DUE;
                if (state != null && (state.hasFailed() || isPaused || state.isOverdue())) {
                    issues.put(
                            backlog.topic().name(),
                            state.hasFailed()
                                    ? CompactionIssue.FAILED
                                    : isPaused ? CompactionIssue.PAUSED : CompactionIssue.OVERDUE);
                }
            }
            return issues;
        }
    }

    /** Returns the size of the deleted data in files that only a trim or the backup can release. */
    long bytesHeldForBackup() {
        return manifest.fileSet().localOrTransient().values().stream()
                .filter(file -> !isBackedUpOrInGap(file))
                .mapToLong(file -> file.name().sizeBytes() - retainedBytesOf(file))
                .sum();
    }

    long retainedBytesOf(HistoryFile file) {
        return retainedFileBytes.getOrDefault(file.id(), 0L);
    }

    boolean isBackedUpOrInGap(HistoryFile file) {
        return file.isBackedUpOrInGap(archivedIndex, trimIndex);
    }
}
