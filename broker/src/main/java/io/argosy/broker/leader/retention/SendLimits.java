package io.argosy.broker.leader.retention;

import static io.argosy.broker.leader.retention.StorageThresholds.THRESHOLDS;

import io.argosy.broker.leader.retention.WriteBlockedTopic.Cause;
import io.argosy.broker.state.topic.TopicView;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Decides which topics may send. Only a topic with undeletable messages is ever limited: it rejects sends at its reserve, or at its
 * share of a {@link SharedBudget}. A pure function of its arguments; immutable.
 */
public final class SendLimits {

    private final StorageLimits limits;
    private final Map<Integer, Long> reserves;
    private final SharedBudget budget;
    private final long totalBytes;
    private final long totalBytesMax;
    private final Map<Integer, Long> bytesByTopic = new HashMap<>();
    private final Map<String, Long> bytesByNamespace = new HashMap<>();

    /**
     * @param reserved at least the topics that have a reserve
     * @param backlogs at least the topics that have undeletable messages
     */
    public SendLimits(StorageLimits limits, List<TopicView> reserved, Collection<TopicBacklog> backlogs) {
        this.limits = limits;
        this.reserves = limits.effectiveReserves(reserved);
        List<SharedBudget.Usage> uses = new ArrayList<>();
        for (TopicBacklog backlog : backlogs) {
            int topicId = backlog.topic().topicId();
            String namespace = limits.namespaceOf(backlog.topic());
            long bytes = backlog.undeletableBytes();
            uses.add(new SharedBudget.Usage(topicId, namespace, Math.max(0, bytes - reserveOf(topicId))));
            bytesByTopic.put(topicId, bytes);
            bytesByNamespace.merge(namespace, bytes, Long::sum);
        }
        this.totalBytes =
                backlogs.stream().mapToLong(TopicBacklog::undeletableBytes).sum();
        this.totalBytesMax = (long) (THRESHOLDS.undeletable() * limits.limitBytes());
        long reservedBytes =
                reserves.values().stream().mapToLong(Long::longValue).sum();
        this.budget = limits.divideBudgetAmongTopics(
                limits.hasHistoryFiles() ? totalBytesMax - reservedBytes : limits.poolBytes(), uses);
    }

    long reserveOf(int topicId) {
        return reserves.getOrDefault(topicId, 0L);
    }

    /** Returns the undeletable bytes that the topic may have, including its reserve, if no other topic changes. */
    public long shareBytes(TopicView topic) {
        int topicId = topic.topicId();
        // The budget counts a topic above its share only in part, but all its bytes take space.
        long freeBytes = limits.hasHistoryFiles()
                ? totalBytesMax - totalBytes + bytesByTopic.getOrDefault(topicId, 0L)
                : Long.MAX_VALUE;
        long share = Math.min(
                budget.shareOf(topicId, limits.namespaceOf(topic)), Math.max(0, freeBytes - reserveOf(topicId)));
        return Math.min(reserveOf(topicId) + share, namespaceShareBytes(topic));
    }

    private long namespaceShareBytes(TopicView topic) {
        String namespace = limits.namespaceOf(topic);
        long others = bytesByNamespace.getOrDefault(namespace, 0L) - bytesByTopic.getOrDefault(topic.topicId(), 0L);
        return Math.max(0, limits.namespaces().storageLimitBytes(namespace) - others);
    }

    /** The limit that a topic reaches first, and the bytes that count against it. */
    record Limit(Cause cause, long limitBytes, long usedBytes) {

        /** A topic without undeletable messages always accepts a send. */
        long freeBytes() {
            return Math.max(1, limitBytes) - usedBytes;
        }
    }

    /** Returns the topic's limit; empty if all its messages are deletable. */
    Optional<Limit> limitOf(TopicBacklog backlog) {
        TopicView topic = backlog.topic();
        if (!TopicBacklog.hasUndeletableMessages(topic)) {
            return Optional.empty();
        }
        long shareBytes = shareBytes(topic);
        Cause cause = shareBytes == namespaceShareBytes(topic)
                ? Cause.NAMESPACE
                : topic.keepsAllWhenFull() ? Cause.FOREVER : Cause.SHARE;
        Limit share = new Limit(cause, shareBytes, backlog.undeletableBytes());
        Limit reserve = new Limit(
                Cause.RESERVE, reserves.getOrDefault(topic.topicId(), topic.reserveBytes()), backlog.unreadBytes());
        boolean rejectsAtReserve = topic.rejectsWhenFull() && topic.reserveBytes() > 0;
        return Optional.of(rejectsAtReserve && reserve.freeBytes() <= share.freeBytes() ? reserve : share);
    }

    /** Returns why the topic rejects sends; empty if it accepts them. */
    Optional<WriteBlockedTopic> blockOf(TopicBacklog backlog) {
        return limitOf(backlog)
                .filter(limit -> limit.freeBytes() <= 0)
                .map(limit -> new WriteBlockedTopic(
                        backlog.topic(), backlog.slowestGroup(), Math.max(1, limit.limitBytes), limit.cause));
    }
}
