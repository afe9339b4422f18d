package io.argosy.broker.leader.retention;

import io.argosy.broker.state.topic.TopicView;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/**
 * A topic whose unread messages nearly fill its share of the reserve pool, or exceed it, at a time when that matters.
 * Operators are warned about such topics before messages are deleted or sends are rejected.
 *
 * @param poolShareBytes the unread bytes up to which the topic is protected
 * @param isBacklogProtectedFromTrim whether the unread messages still fit the share
 * @param largestBacklog the topic that takes the most space in the log, which may be the same topic
 */
public record TopicAtRisk(
        TopicBacklog backlog,
        long poolShareBytes,
        boolean isBacklogProtectedFromTrim,
        Consequence consequence,
        TopicBacklog largestBacklog) {

    /** A topic is at risk once its unread messages take this fraction of its share. */
    private static final double POOL_SHARE_WARN_RATIO = 0.8;

    /**
     * Shares matter only when the log is trimmed by size, so warnings begin when it is this full. The value is below
     * the size that a trim leaves, so that a warning does not end with each trim.
     */
    private static final double LOG_WARN_RATIO = 0.5;

    /** The effect of unread messages that exceed the topic's share. */
    public enum Consequence {
        /** The next trims by size delete unread messages. */
        DELETES_UNREAD,
        /** The topic rejects sends at once. */
        REJECTS_SENDS,
        /** Unread messages block the next trim by size. The topic, and later all topics, reject sends. */
        BLOCKS_TRIM
    }

    public TopicView topic() {
        return backlog.topic();
    }

    /**
     * Returns the topics that are at risk, the smallest backlog first, because a quiet topic's loss is the least
     * expected.
     *
     * @param logUsed the size of the log, as a fraction of its limit
     */
    public static List<TopicAtRisk> find(ReserveAllocation allocation, double logUsed) {
        List<TopicBacklog> backlogs = allocation.backlogs();
        Optional<TopicBacklog> largest = backlogs.stream().max(Comparator.comparingLong(TopicAtRisk::logBytes));
        if (!allocation.hasPool() || largest.isEmpty()) {
            return List.of();
        }
        List<TopicAtRisk> found = new ArrayList<>();
        for (TopicBacklog backlog : backlogs) {
            TopicView topic = backlog.topic();
            long shareBytes = allocation.poolShareBytes(topic.topicId());
            boolean isProtected = allocation.isBacklogProtectedFromTrim(topic.topicId());
            boolean nearlyFull = !isProtected || backlog.unreadBytes() >= POOL_SHARE_WARN_RATIO * shareBytes;
            boolean matters = topic.rejectsWhenFull() || logUsed >= LOG_WARN_RATIO;
            if (!topic.isDeleted() && backlog.hasUnread() && nearlyFull && matters) {
                found.add(new TopicAtRisk(
                        backlog, shareBytes, isProtected, consequence(allocation, topic), largest.get()));
            }
        }
        found.sort(Comparator.comparingLong(risk -> risk.backlog.unreadBytes()));
        return found;
    }

    private static long logBytes(TopicBacklog backlog) {
        return backlog.storedBytes() - (backlog.unreadBytes() - backlog.unreadLogBytes());
    }

    private static Consequence consequence(ReserveAllocation allocation, TopicView topic) {
        if (topic.rejectsWhenFull() && allocation.isBacklogProtectedFromTrim(topic.topicId())) {
            return Consequence.REJECTS_SENDS;
        }
        return allocation.blocksTrim(topic.topicId()) ? Consequence.BLOCKS_TRIM : Consequence.DELETES_UNREAD;
    }
}
