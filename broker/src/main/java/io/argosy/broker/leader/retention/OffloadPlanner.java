package io.argosy.broker.leader.retention;

import static io.argosy.broker.leader.retention.StorageThresholds.THRESHOLDS;

import io.argosy.broker.leader.retention.RetentionAction.Move;
import io.argosy.broker.state.history.HistoryFile;
import io.argosy.broker.state.history.HistoryFileWriter;
import io.argosy.broker.state.history.Offloading;
import io.argosy.broker.state.topic.TopicView;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;

/** Decides how far the log is offloaded, which files change between the replicas and the store, and the size of the cache. Pure functions. */
final class OffloadPlanner {

    /** Each job and its trim have a fixed cost, and the disk holds little else. */
    private static final int JOBS_PER_DISK = 8;

    /** The log is offloaded in whole segments. */
    private static final int SEGMENTS_PER_LOCAL_LOG = 8;

    private static final double CACHE_RATIO_MAX = 0.6;

    private OffloadPlanner() {}

    static long jobBytes(long usableBytes) {
        return Math.max(1, Math.min(HistoryPlanner.JOB_BYTES_MAX, usableBytes / JOBS_PER_DISK));
    }

    /** Returns the size at which a replica begins a new segment. */
    static long segmentBytes(Offloading offloading, long usableBytes) {
        return offloading.localLogBytesWithin(usableBytes) / SEGMENTS_PER_LOCAL_LOG;
    }

    /**
     * Returns the end of the segments that exceed the local log; 0 until they fill most of a job. A large job gives each queue files of its
     * own, and needs fewer trims.
     */
    static long indexBeyondLocalLog(LogSegments log, Offloading offloading, long usableBytes) {
        long localLogBytes = offloading.localLogBytesWithin(usableBytes);
        long index = log.indexToFreeAtMost(log.bytes() - localLogBytes);
        long wantedBytes = Math.min(jobBytes(usableBytes), localLogBytes / 2) * 3 / 4;
        return log.bytesFreedBy(index) < wantedBytes ? 0 : index;
    }

    /** The cache gives way to the log and the local files, and leaves space for one job. */
    static long cacheBytes(StorageCapacity capacity, long usedBytes) {
        long freeBytes =
                (long) (THRESHOLDS.full() * capacity.ownBytes()) - usedBytes - jobBytes(capacity.writableBytes());
        return Math.max(0, Math.min((long) (CACHE_RATIO_MAX * capacity.ownBytes()), freeBytes));
    }

    /** @param ordinary the move that the storage would need without offloading */
    static Move planMove(StorageSnapshot storage, Move ordinary) {
        RetentionCheck check = storage.check();
        LogSegments log = storage.log();
        Offloading offloading = storage.manifest().offloading();
        long movedIndex = storage.manifest().movedIndex();
        long bySize = Math.max(check.indexBySize(), indexBeyondLocalLog(log, offloading, check.usableBytes()));
        long wanted = Math.max(bySize, ordinary.upToIndex());
        long bytes = log.bytesUpTo(wanted) - log.bytesUpTo(movedIndex);
        // Offloaded files are never merged, so a quiet broker group must not write one at each check for old entries.
        boolean isTooSmall = bySize <= movedIndex
                && bytes < Math.min(HistoryPlanner.SMALL_FILE_BYTES, segmentBytes(offloading, check.usableBytes()));
        if (isTooSmall || storage.store() == StorageSnapshot.Store.UNAVAILABLE) {
            return new Move(movedIndex, 0);
        }
        return new Move(
                Math.min(wanted, Math.min(check.deletableIndex(), check.appliedIndex())),
                check.usedRatio() >= THRESHOLDS.earlyMove() ? Math.max(0, Math.min(bytes, storage.jobBytes())) : 0);
    }

    /** Returns the files for one job to convert. It reads at most one offloaded file, so that any cache is large enough. */
    static List<HistoryFile> planConversion(StorageSnapshot storage) {
        if (storage.store() == StorageSnapshot.Store.UNAVAILABLE
                || (storage.store() == StorageSnapshot.Store.UNUSED
                        && storage.manifest().fileSet().offloadedCount() == 0)) {
            return List.of();
        }
        Map<Integer, TopicView> topics = new HashMap<>();
        storage.topics()
                .policy()
                .backlogs()
                .forEach(backlog -> topics.put(backlog.topic().topicId(), backlog.topic()));
        List<HistoryFile> toStore = new ArrayList<>();
        long bytesLeft = Math.min(storage.jobBytes(), HistoryFileWriter.FILE_BYTES_MAX);
        Optional<HistoryFile> fromStore = Optional.empty();
        for (HistoryFile file : storage.files()) {
            if (file.state() != HistoryFile.State.LIVE
                    || storage.retainedBytesOf(file) == 0
                    || !storage.isBackedUpOrInGap(file)
                    || storage.unreadableFileIds().contains(file.id())) {
                continue;
            }
            List<TopicView> ofFile = file.topics().stream()
                    .flatMap(part -> Stream.ofNullable(topics.get(part.topicId())))
                    .toList();
            if (file.isOffloaded()) {
                if (fromStore.isEmpty()
                        && (belongsOnReplicas(storage, ofFile) || isWorthShrinking(storage, file, ofFile))) {
                    fromStore = Optional.of(file);
                }
            } else if (storage.store() == StorageSnapshot.Store.AVAILABLE
                    && bytesLeft > 0
                    && ofFile.stream().anyMatch(Offloading::appliesTo)) {
                toStore.add(file);
                bytesLeft -= storage.retainedBytesOf(file);
            }
        }
        return toStore.isEmpty() ? fromStore.stream().toList() : toStore;
    }

    private static boolean belongsOnReplicas(StorageSnapshot storage, List<TopicView> topics) {
        boolean isMisplaced =
                !storage.manifest().offloading().enabled() || !topics.stream().allMatch(Offloading::appliesTo);
        return isMisplaced && storage.check().usedRatio() < THRESHOLDS.reclaim();
    }

    /** The file of a single topic is deleted from its start, and a file that expires soon is not worth two transfers. */
    private static boolean isWorthShrinking(StorageSnapshot storage, HistoryFile file, List<TopicView> topics) {
        long nowMillis = storage.check().nowMillis();
        Duration age = Duration.ofMillis(
                nowMillis - Objects.requireNonNull(file.offloadedTimes()).lastMillis());
        return storage.store() == StorageSnapshot.Store.AVAILABLE
                && file.topics().size() > 1
                && 2 * storage.retainedBytesOf(file) <= file.name().sizeBytes()
                && !storage.unrewritableFileIds().contains(file.id())
                && topics.stream()
                        .anyMatch(topic ->
                                topic.retentionAt(nowMillis).compareTo(age.plus(HistoryPlanner.SHORT_RETENTION_MAX))
                                        > 0);
    }
}
