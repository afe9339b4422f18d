package io.argosy.broker.leader.retention;

import io.argosy.broker.leader.history.Compactor;
import io.argosy.broker.state.history.HistoryFile;
import io.argosy.broker.state.history.HistoryManifest;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Set;

/**
 * All that the {@link RetentionPlanner} knows. Immutable.
 *
 * @param archivedIndex the last entry in the backup; {@link Long#MAX_VALUE} without a backup
 * @param retainedFileBytes by file ID, the bytes that the retained messages take in the files that readers use
 * @param unrewritableFileIds the files that this replica lacks, or that a rewrite would not shrink
 * @param savedBytes the messages that feature levels below 21 have saved in the state store
 * @param compactableTopics the compacted topics that have messages, by ID
 */
record StorageSnapshot(
        RetentionCheck check,
        SpacePolicy policy,
        LogSegments log,
        HistoryManifest manifest,
        long trimIndex,
        long archivedIndex,
        Map<Long, Long> retainedFileBytes,
        Set<Long> unrewritableFileIds,
        long savedBytes,
        boolean isExpirySuspended,
        NavigableMap<Integer, Compactor.TopicSize> compactableTopics) {

    long retainedBytesOf(HistoryFile file) {
        return retainedFileBytes.getOrDefault(file.id(), 0L);
    }

    /** The backup uploads a file with the entry that made it live, so the file stays as long as that entry does. */
    boolean isBackedUpOrInGap(HistoryFile file) {
        return file.commitIndex() <= Math.max(archivedIndex, trimIndex);
    }
}
