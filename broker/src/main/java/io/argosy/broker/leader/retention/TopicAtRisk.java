package io.argosy.broker.leader.retention;

import io.argosy.broker.state.ReplicatedState;
import io.argosy.broker.state.queue.QueueIndex;
import io.argosy.broker.state.topic.TopicView;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.IntStream;

/**
 * A topic that nearly fills the space it may take, or exceeds it. Operators are warned about such topics before messages are
 * deleted or sends are rejected.
 *
 * @param shareBytes the size at which the consequence begins
 * @param isBacklogProtected whether the unread messages still fit
 * @param largestBacklog the topic that takes the most space, which may be the same topic
 * @param expectedBlock what will reject the sends, if that is the consequence
 */
public record TopicAtRisk(
        TopicBacklog backlog,
        long shareBytes,
        boolean isBacklogProtected,
        Consequence consequence,
        TopicBacklog largestBacklog,
        Optional<WriteBlockedTopic> expectedBlock) {

    TopicAtRisk(
            TopicBacklog backlog, long shareBytes, boolean isProtected, Consequence consequence, TopicBacklog largest) {
        this(backlog, shareBytes, isProtected, consequence, largest, Optional.empty());
    }

    /** A topic is at risk once it takes this fraction of its share. */
    private static final double SHARE_WARN_RATIO = 0.8;

    /** Below feature level 21, shares matter only when the log is trimmed by size, so warnings begin when it is this full. */
    private static final double LOG_WARN_RATIO = 0.5;

    /** A cut leaves a topic below its share, although the next cut often follows. */
    private static final Duration RISK_AFTER_CUT = Duration.ofHours(1);

    /** The effect of messages that exceed the topic's share. */
    public enum Consequence {
        /** Unread messages are deleted before their retention period ends. */
        DELETES_UNREAD,
        /** The topic rejects sends. */
        REJECTS_SENDS,
        /** Read messages are deleted before their retention period ends. */
        SHORTENS_RETENTION
    }

    public TopicView topic() {
        return backlog.topic();
    }

    /**
     * Returns the topics that are at risk, the smallest backlog first, because a quiet topic's loss is the least expected.
     *
     * @param usedRatio the size of the storage, as a fraction of its limit
     */
    public static List<TopicAtRisk> find(SpacePolicy policy, double usedRatio) {
        return find(policy, usedRatio, topic -> false);
    }

    /** Also returns the topics that have recently lost unread messages for lack of space. */
    public static List<TopicAtRisk> find(SpacePolicy policy, double usedRatio, ReplicatedState state, long nowMillis) {
        return find(
                policy,
                usedRatio,
                topic -> wasLastDeletionACut(state.queues(), topic)
                        && nowMillis - state.consumerGroups().lastLossMillis(topic.topicId())
                                < RISK_AFTER_CUT.toMillis());
    }

    private static List<TopicAtRisk> find(SpacePolicy policy, double usedRatio, Predicate<TopicView> wasCut) {
        List<TopicBacklog> backlogs = policy.backlogs();
        Optional<TopicBacklog> largest = backlogs.stream().max(Comparator.comparingLong(TopicBacklog::storedBytes));
        return backlogs.stream()
                .filter(backlog -> !backlog.topic().isDeleted() && !backlog.holdsTraces())
                .flatMap(backlog -> of(policy, backlog, usedRatio, largest.orElseThrow(), wasCut).stream())
                .sorted(Comparator.comparing((TopicAtRisk risk) -> risk.consequence == Consequence.SHORTENS_RETENTION)
                        .thenComparingLong(risk -> risk.backlog.unreadBytes()))
                .toList();
    }

    private static Optional<TopicAtRisk> of(
            SpacePolicy policy,
            TopicBacklog backlog,
            double usedRatio,
            TopicBacklog largest,
            Predicate<TopicView> wasCut) {
        boolean isProtected = policy.isBacklogProtected(backlog);
        boolean hasHistoryFiles = policy.limits().hasHistoryFiles();
        long shareBytes = policy.shareBytes(backlog);
        Optional<SendLimits.Limit> limit = policy.sendLimitOf(backlog);
        if (limit.filter(found -> nearlyFills(found.usedBytes(), shareBytes)).isPresent()) {
            return Optional.of(new TopicAtRisk(
                    backlog,
                    shareBytes,
                    isProtected,
                    Consequence.REJECTS_SENDS,
                    largest,
                    limit.map(found -> policy.blockAt(backlog, found))));
        }
        boolean canLoseUnread = !TopicBacklog.hasUndeletableMessages(backlog.topic())
                && backlog.charges().isEmpty();
        if (canLoseUnread && !StorageLimits.isUnlimited(shareBytes) && wasCut.test(backlog.topic())) {
            return Optional.of(new TopicAtRisk(backlog, shareBytes, false, Consequence.DELETES_UNREAD, largest));
        }
        if (canLoseUnread
                && backlog.hasUnread()
                && (!isProtected || nearlyFills(backlog.unreadBytes(), shareBytes))
                && (hasHistoryFiles || usedRatio >= LOG_WARN_RATIO)) {
            return Optional.of(new TopicAtRisk(backlog, shareBytes, isProtected, Consequence.DELETES_UNREAD, largest));
        }
        long retainableBytes = policy.retainableBytes(backlog);
        return hasHistoryFiles
                        && !backlog.topic().keepsAllWhenFull()
                        && backlog.retainedBytes() > backlog.unreadBytes()
                        && nearlyFills(backlog.retainedBytes(), retainableBytes)
                ? Optional.of(
                        new TopicAtRisk(backlog, retainableBytes, isProtected, Consequence.SHORTENS_RETENTION, largest))
                : Optional.empty();
    }

    private static boolean wasLastDeletionACut(QueueIndex queues, TopicView topic) {
        return IntStream.range(0, topic.queueCount())
                .anyMatch(id ->
                        queues.wasCutFrom(topic.topicId(), id, queues.storedStartOffset(topic.topicId(), id) - 1));
    }

    private static boolean nearlyFills(long bytes, long shareBytes) {
        return bytes > 0 && bytes >= SHARE_WARN_RATIO * shareBytes;
    }
}
