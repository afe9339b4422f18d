package io.argosy.broker.leader.retention;

import static io.argosy.broker.leader.retention.StorageThresholds.THRESHOLDS;

import io.argosy.broker.leader.history.Compactor;
import io.argosy.broker.leader.retention.RetentionAction.Move;
import io.argosy.broker.state.history.HistoryFile;
import io.argosy.broker.state.history.HistoryFileWriter;
import io.argosy.broker.state.queue.MessagePosition;
import io.argosy.raft.SegmentSummary;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.function.Predicate;
import java.util.function.ToDoubleFunction;

/**
 * Decides how far the log is moved to history files and trimmed, and which files are rewritten. Moving costs a second write, so the
 * messages of topics with a short retention stay in the log, where they are deleted, unless they keep too much deleted data from
 * being trimmed. Pure functions.
 */
final class HistoryPlanner {

    /** Entries leave the log at this age, unless they hold messages with a short retention. */
    static final Duration LOG_AGE_MAX = Duration.ofDays(3);

    static final Duration SHORT_RETENTION_MAX = LOG_AGE_MAX.plusDays(7);

    /** An early move leaves this part of the limit in the log, for followers and consumers that lag. */
    private static final double LOG_TAIL_RATIO = 0.1;

    /** Deleted data may take one in this many bytes. */
    private static final int GARBAGE_DIVISOR = 8;

    private static final double NEARLY_FULL_GARBAGE_RATIO = 0.02;

    private static final int JOBS_PER_LIMIT = 32;
    static final long JOB_BYTES_MAX = 256 << 20;
    static final long SMALL_FILE_BYTES = 1 << 20;
    private static final int SMALL_FILES_MAX = 32;

    private HistoryPlanner() {}

    /** Returns the size of a job, which briefly needs twice as much space. */
    static long jobBytes(long usableBytes) {
        return Math.max(1, Math.min(JOB_BYTES_MAX, usableBytes / JOBS_PER_LIMIT));
    }

    static Move planMove(StorageSnapshot storage) {
        RetentionCheck check = storage.check();
        LogSegments log = storage.log();
        long movedIndex = storage.manifest().movedIndex();
        List<TopicBacklog> backlogs = storage.topics().policy().backlogs();
        long retainedBytes =
                backlogs.stream().mapToLong(TopicBacklog::retainedLogBytes).sum();
        // An undeletable backlog leaves the log only by a move, even if its retention is short.
        List<TopicBacklog> shortLived = backlogs.stream()
                .filter(backlog -> 2 * backlog.undeletableBytes() <= backlog.retainedBytes())
                .filter(backlog ->
                        backlog.topic().retentionAt(check.nowMillis()).compareTo(SHORT_RETENTION_MAX) <= 0)
                .sorted(Comparator.comparingLong(TopicBacklog::retainedLogBytes))
                .toList();
        long byAge = Math.min(check.indexByAge(), lastIndexBefore(shortLived));

        // The smallest topics are cheap to move, and must not hold back the others.
        List<TopicBacklog> staying = new ArrayList<>();
        long shortLivedBytes = 0;
        for (TopicBacklog backlog : shortLived) {
            shortLivedBytes += backlog.retainedLogBytes();
            if (shortLivedBytes > retainedBytes / GARBAGE_DIVISOR) {
                staying.add(backlog);
            }
        }
        keepOnlyTopicsCutFast(staying, storage);
        // Segments that are being deleted, and entries that are newer than the measurements, are no deleted data.
        long garbageBytes = log.bytesUpTo(check.appliedIndex()) - log.bytesFreedBy(movedIndex) - retainedBytes;
        SegmentSummary first = log.firstKeptBy(movedIndex);
        boolean hasTooMuchGarbage =
                garbageBytes + storage.bytesHeldForBackup() > toleratedGarbageBytes(check, log, first);
        if (hasTooMuchGarbage) {
            staying.removeIf(backlog -> oldestIndex(backlog) <= first.lastIndex());
        }

        boolean movesEarly = check.usedRatio() >= THRESHOLDS.earlyMove()
                && (hasTooMuchGarbage || retainedBytes - shortLivedBytes > check.usableBytes() / 100);
        long wanted = indexWantedForSpace(check, log, movesEarly);
        long stayingEnd = lastIndexBefore(staying);
        long upToIndex = Math.min(
                Math.max(byAge, Math.min(wanted, stayingEnd)), Math.min(check.deletableIndex(), check.appliedIndex()));
        if (upToIndex <= movedIndex || wanted == 0) {
            return new Move(upToIndex, 0);
        }
        long movingBytes = backlogs.stream()
                .filter(backlog -> oldestIndex(backlog) <= upToIndex)
                .mapToLong(TopicBacklog::retainedLogBytes)
                .sum();
        long beforeStayingBytes = log.bytesUpTo(stayingEnd) - log.bytesFreedBy(movedIndex) - garbageBytes;
        return new Move(upToIndex, Math.max(0, Math.min(movingBytes, beforeStayingBytes)));
    }

    /** The next cut frees the log up to the topics that it shortens fastest or by age, but not the others. */
    private static void keepOnlyTopicsCutFast(List<TopicBacklog> staying, StorageSnapshot storage) {
        ToDoubleFunction<TopicBacklog> cutFraction =
                backlog -> storage.lastCut().getOrDefault(backlog.topic().topicId(), 0.0);
        double fastest = staying.stream().mapToDouble(cutFraction).max().orElse(0);
        Predicate<TopicBacklog> isCutFast =
                backlog -> oldestIndex(backlog) > storage.manifest().movedIndex()
                        && !storage.lastCut().isEmpty()
                        && (cutFraction.applyAsDouble(backlog) > fastest * 2 / 3
                                || (2 * backlog.unreadBytes() < backlog.retainedBytes()
                                        && backlog.retainedBytes()
                                                > storage.topics().policy().sizeCutByAge(backlog)));
        if (storage.check().indexBySize() > 0 && staying.stream().anyMatch(isCutFast)) {
            staying.removeIf(isCutFast.negate());
        }
    }

    private static long toleratedGarbageBytes(RetentionCheck check, LogSegments log, SegmentSummary first) {
        long toleratedBytes = (long) (NEARLY_FULL_GARBAGE_RATIO * check.usableBytes());
        if (!check.isNearlyFull()) {
            // A long move frees space only at its end, so it begins while there is twice as much free space as deleted
            // data.
            long freeBytes = (long) ((THRESHOLDS.full() - check.usedRatio()) * check.usableBytes());
            toleratedBytes =
                    Math.max(freeBytes / 2, first.bytes() + Math.max(toleratedBytes, log.bytes() / GARBAGE_DIVISOR));
        }
        return toleratedBytes;
    }

    /** Returns the index up to which the log should be freed; 0 if no space is needed. */
    private static long indexWantedForSpace(RetentionCheck check, LogSegments log, boolean movesEarly) {
        // Both limits advance by whole segments. Otherwise each new entry, even a job's own, would start another job.
        long beforeTail = log.indexToFreeAtMost(log.bytes() - (long) (LOG_TAIL_RATIO * check.usableBytes()));
        long wanted = movesEarly ? beforeTail : 0;
        if (check.indexBySize() > 0) {
            // One trim frees all that a cut has deleted.
            long cut = log.indexToFreeAtLeast(log.bytesFreedBy(check.indexBySize())
                    + (long) (StorageThresholds.READ_MARGIN_RATIO * check.usableBytes()));
            wanted = Math.max(check.indexBySize(), Math.max(wanted, Math.min(cut, beforeTail)));
        }
        return wanted;
    }

    private static long oldestIndex(TopicBacklog backlog) {
        return backlog.oldestMessage().map(MessagePosition::logIndex).orElse(Long.MAX_VALUE);
    }

    /** A topic's messages in the log can begin directly after the moved ones, so it counts only if it has some there. */
    private static long lastIndexBefore(List<TopicBacklog> backlogs) {
        return backlogs.stream()
                .filter(backlog -> backlog.retainedLogBytes() > 0 || backlog.sizesAreLowerBounds())
                .mapToLong(backlog -> oldestIndex(backlog) - 1)
                .min()
                .orElse(Long.MAX_VALUE);
    }

    /** Returns the files for one job to rewrite: those with the most deleted data, or else many small ones. */
    static List<HistoryFile> planRewrite(StorageSnapshot storage) {
        RetentionCheck check = storage.check();
        List<HistoryFile> candidates = storage.manifest().localFilesIn(HistoryFile.State.LIVE).stream()
                .filter(file -> storage.retainedBytesOf(file) > 0
                        && storage.isBackedUpOrInGap(file)
                        && !storage.unrewritableFileIds().contains(file.id()))
                // A running pass would compact the new file again.
                .filter(file -> file.topics().stream()
                        .map(part -> storage.topics().compacted().get(part.topicId()))
                        .noneMatch(topic -> topic != null && topic.schedule() == Compactor.Schedule.RUNNING))
                // The next cuts delete the rest of such a file.
                .filter(file -> check.isNearlyFull()
                        || file.topics().size() > 1
                        || !storage.lastCut().containsKey(file.topics().get(0).topicId()))
                .toList();
        ToDoubleFunction<HistoryFile> retainedShare =
                file -> (double) storage.retainedBytesOf(file) / file.name().sizeBytes();
        long jobBytes = jobBytes(check.usableBytes());
        long garbageBytes = candidates.stream()
                .mapToLong(file -> file.name().sizeBytes() - storage.retainedBytesOf(file))
                .sum();
        boolean isShort = check.usedRatio() >= THRESHOLDS.reclaim()
                && garbageBytes > (THRESHOLDS.reclaim() - THRESHOLDS.retained()) * check.usableBytes();
        double shareMax =
                1 - (check.isNearlyFull() ? NEARLY_FULL_GARBAGE_RATIO : isShort ? 1.0 / GARBAGE_DIVISOR : 0.5);
        List<HistoryFile> files = candidates.stream()
                .filter(file -> retainedShare.applyAsDouble(file) <= shareMax)
                .sorted(Comparator.comparingDouble(retainedShare).thenComparingLong(HistoryFile::id))
                .toList();
        if (files.isEmpty()) {
            long smallBytes = Math.min(SMALL_FILE_BYTES, jobBytes / SMALL_FILES_MAX);
            files = candidates.stream()
                    .filter(file -> file.name().sizeBytes() < smallBytes)
                    .sorted(Comparator.comparingLong(HistoryFile::id))
                    .toList();
            files = files.size() < SMALL_FILES_MAX ? List.of() : files;
        }
        // A rewrite holds the index of all its files in memory.
        long bytesLeft = Math.min(jobBytes, HistoryFileWriter.FILE_BYTES_MAX);
        int count = 0;
        for (; count < files.size() && bytesLeft > 0; count++) {
            bytesLeft -= storage.retainedBytesOf(files.get(count));
        }
        return files.subList(0, count);
    }
}
