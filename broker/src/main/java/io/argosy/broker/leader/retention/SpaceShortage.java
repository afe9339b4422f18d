package io.argosy.broker.leader.retention;

import static io.argosy.broker.leader.retention.StorageThresholds.THRESHOLDS;

import io.argosy.broker.leader.history.Compactor.Schedule;
import io.argosy.broker.leader.history.Compactor.TopicState;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.ToLongFunction;

/**
 * Puts compaction into the order of reclaiming: no message is cut for bytes that a pass may remove, and the pass runs before their space
 * is needed. A pure function of one measurement.
 *
 * @param keptBytes the topics that are cut now, by ID, with their remaining sizes
 * @param finishedTopic the topic whose {@link FinishedMessages} must be removed next, to reach its remaining size
 * @param cutsNeeded whether needed messages must be cut, now or after the urgent passes
 * @param urgentTopics the topics that need a pass regardless of their schedule
 * @param defersCut whether the urgent passes decide if more is cut
 * @param isNear whether a topic may soon be cut or reject sends
 */
record SpaceShortage(
        Map<Integer, Long> keptBytes,
        Optional<TopicBacklog> finishedTopic,
        boolean cutsNeeded,
        List<TopicBacklog> urgentTopics,
        boolean defersCut,
        boolean isNear) {

    /** A pass rewrites a whole topic, so other topics cause one only if it may free this part of the limit. */
    private static final double DIRTY_RATIO_MIN = 0.01;

    private static final double TOLERATED_FINISHED_RATIO = 0.02;

    /** A pass is urgent once the dirty bytes equal the remaining space, or after a restore, this multiple of it. */
    private static final int SUSPENDED_DIRTY_FACTOR = 3;

    /**
     * @param isSuspended whether a recent restore protects replaced values, so that read messages are cut first
     * @param sinceIndex the log index since which needed messages must be cut
     */
    static SpaceShortage of(
            SpacePolicy policy, Map<Integer, TopicState> compacted, boolean isSuspended, long sinceIndex) {
        Map<Integer, Long> dirtyBytes = new HashMap<>();
        compacted.forEach((id, state) -> dirtyBytes.put(id, state.dirtyBytes()));
        long totalDirtyBytes =
                dirtyBytes.values().stream().mapToLong(Long::longValue).sum();
        Map<Integer, Long> measured = policy.bytesToKeep(Map.of());
        Map<Integer, Long> afterPasses = totalDirtyBytes == 0 ? measured : policy.bytesToKeep(dirtyBytes);
        List<TopicBacklog> all = policy.backlogs();
        boolean cutsNeeded = all.stream().anyMatch(topic -> bytesOf(afterPasses, topic) < topic.neededBytes());

        int factor = isSuspended ? SUSPENDED_DIRTY_FACTOR : 1;
        ToLongFunction<TopicBacklog> untilCut = policy.bytesUntilCut(isSuspended);
        ToLongFunction<TopicBacklog> untilUnreadCut = policy.bytesUntilCut(true);
        List<SendLimits.Limit> limits = all.stream()
                .flatMap(topic -> policy.sendLimitOf(topic).stream())
                .toList();
        long untilAnyShare = limits.stream()
                .filter(limit -> limit.cause() == WriteBlockedTopic.Cause.SHARE
                        || limit.cause() == WriteBlockedTopic.Cause.FOREVER)
                .mapToLong(SendLimits.Limit::freeBytes)
                .min()
                .orElse(Long.MAX_VALUE);
        List<TopicBacklog> urgent = new ArrayList<>();
        Map<Integer, Long> removableBytes = new HashMap<>(dirtyBytes);
        for (TopicBacklog topic : all) {
            TopicState state = compacted.get(topic.topic().topicId());
            if (state == null || state.dirtyBytes() == 0 || state.schedule() == Schedule.FAILING) {
                continue;
            }
            // A few bytes of tombstones can free the whole topic.
            boolean isAwaited =
                    cutsNeeded && state.lastPassIndex() < sinceIndex && untilUnreadCut.applyAsLong(topic) < 0;
            boolean limitsItself = policy.sendLimitOf(topic)
                    .filter(limit -> state.dirtyBytes() / factor >= limit.freeBytes())
                    .isPresent();
            boolean limitsOthers = totalDirtyBytes / factor >= Math.min(untilAnyShare, untilCut.applyAsLong(topic))
                    && state.dirtyBytes()
                            >= Math.max(
                                            (double) totalDirtyBytes,
                                            DIRTY_RATIO_MIN * policy.limits().limitBytes())
                                    / compacted.size();
            if (isAwaited) {
                removableBytes.put(topic.topic().topicId(), topic.retainedBytes());
            }
            if (state.schedule() != Schedule.RETRY_DELAY && (isAwaited || limitsItself || limitsOthers)) {
                urgent.add(topic);
            }
        }

        Map<Integer, Long> atBest =
                removableBytes.equals(dirtyBytes) ? afterPasses : policy.bytesToKeep(removableBytes);
        Map<Integer, Long> kept = new HashMap<>();
        boolean defersCut = false;
        boolean cutsReadFirst =
                isSuspended || compacted.values().stream().anyMatch(state -> state.schedule() == Schedule.FAILING);
        for (TopicBacklog topic : all) {
            long bytes = Math.max(bytesOf(afterPasses, topic), Math.min(topic.neededBytes(), bytesOf(atBest, topic)));
            if (cutsReadFirst || topic.topic().isDeleted() || topic.holdsTraces()) {
                bytes = Math.min(bytes, Math.max(bytesOf(measured, topic), topic.neededBytes()));
            }
            if (bytes < topic.retainedBytes()) {
                kept.put(topic.topic().topicId(), bytes);
            }
            defersCut |= bytes > bytesOf(measured, topic);
        }
        boolean isNear = defersCut
                || !kept.isEmpty()
                || limits.stream().anyMatch(limit -> limit.usedBytes() >= THRESHOLDS.reclaim() * limit.limitBytes());
        return new SpaceShortage(kept, finishedTopic(policy, kept), cutsNeeded, urgent, defersCut, isNear);
    }

    private static long bytesOf(Map<Integer, Long> sizes, TopicBacklog topic) {
        return sizes.getOrDefault(topic.topic().topicId(), topic.retainedBytes());
    }

    /** Removing finished messages rewrites unread ones, so a few may stay, such as those that a busy consumer acknowledges out of order. */
    private static Optional<TopicBacklog> finishedTopic(SpacePolicy policy, Map<Integer, Long> keptBytes) {
        List<TopicBacklog> candidates = policy.backlogs().stream()
                .filter(topic -> policy.removableFinishedBytes(topic) > 0
                        && bytesOf(keptBytes, topic) < topic.retainedBytes() - topic.leadingReadBytes())
                .sorted(Comparator.comparingLong(policy::removableFinishedBytes).reversed())
                .toList();
        StorageLimits limits = policy.limits();
        long totalBytes =
                candidates.stream().mapToLong(policy::removableFinishedBytes).sum();
        for (TopicBacklog topic : candidates) {
            long namespaceBytes = limits.namespaces().storageLimitBytes(limits.namespaceOf(topic.topic()));
            if (totalBytes > TOLERATED_FINISHED_RATIO * limits.limitBytes()
                    || policy.removableFinishedBytes(topic) > TOLERATED_FINISHED_RATIO * namespaceBytes) {
                return Optional.of(topic);
            }
        }
        return Optional.empty();
    }
}
