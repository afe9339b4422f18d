package io.argosy.broker.leader.retention;

import io.argosy.broker.leader.access.NamespaceReserves;
import io.argosy.broker.leader.retention.ReserveAllocation.TopicSpaceDemand;
import io.argosy.broker.state.topic.TopicLimits;
import io.argosy.broker.state.topic.TopicView;
import java.math.BigInteger;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.IntToLongFunction;

/**
 * The reserve pool of a broker group: the space in the state store for unread messages that a trim would otherwise
 * delete. ADR 57 explains the rules. This class has no side effects.
 *
 * @param bytes the size of the pool
 */
public record ReservePool(long bytes, NamespaceReserves namespaces) {

    static final int LOG_TO_POOL_RATIO = 10;

    static long poolBytesFor(long logBytesMax) {
        return Math.min(TopicLimits.RESERVE_BYTES_MAX, logBytesMax / LOG_TO_POOL_RATIO);
    }

    /**
     * Returns the size of the pool for a log limit that follows the free disk space. Such a limit changes with every
     * trim and compaction. The pool therefore grows at once, but shrinks only when it would exceed its regular size by a
     * quarter.
     */
    static long poolBytesWithHysteresis(long logBytesMax, long previousBytes) {
        long regular = poolBytesFor(logBytesMax);
        return Math.max(regular, Math.min(previousBytes, regular + regular / 4));
    }

    /**
     * Divides the pool between the topics.
     *
     * @param savedBytes returns the size of a topic's saved messages, given its ID
     * @param overflowBytes the space outside the pool for {@code refuse} topics; at least the size of the pool is used
     */
    public ReserveAllocation allocate(List<TopicBacklog> backlogs, IntToLongFunction savedBytes, long overflowBytes) {
        Map<Integer, Long> reserves = effectiveReservesOf(backlogs);
        return new ReserveAllocation(
                true,
                bytes,
                Math.max(bytes, overflowBytes),
                sendRejectionThresholdsByTopic(backlogs),
                backlogs.stream()
                        .map(backlog -> {
                            TopicView topic = backlog.topic();
                            long saved = savedBytes.applyAsLong(topic.topicId());
                            // Messages from before feature level 16 have no known size until they are saved.
                            long needed = backlog.sizesAreLowerBounds()
                                    ? Math.max(backlog.unreadBytes(), saved)
                                    : backlog.unreadBytes();
                            return new TopicSpaceDemand(
                                    backlog,
                                    namespaceOf(topic),
                                    reserves.getOrDefault(topic.topicId(), 0L),
                                    needed,
                                    saved > 0);
                        })
                        .toList());
    }

    /**
     * Returns the reserves by topic ID. If they exceed a namespace's limit or the pool, for example because the log limit
     * was lowered, they are reduced in proportion.
     */
    Map<Integer, Long> effectiveReserves(List<TopicView> all) {
        List<TopicView> topics = all.stream()
                .filter(topic -> topic.reserveBytes() > 0 && !topic.isDeleted())
                .toList();
        Map<String, Long> byNamespace = new HashMap<>();
        topics.forEach(topic -> byNamespace.merge(namespaceOf(topic), topic.reserveBytes(), Long::sum));
        Map<Integer, Long> reserves = new HashMap<>();
        for (TopicView topic : topics) {
            long inNamespace = byNamespace.getOrDefault(namespaceOf(topic), 0L);
            reserves.put(
                    topic.topicId(),
                    scaleToLimit(topic.reserveBytes(), inNamespace, namespaces.limitBytes(topic.name())));
        }
        long total = reserves.values().stream().mapToLong(Long::longValue).sum();
        reserves.replaceAll((topicId, reserve) -> scaleToLimit(reserve, total, bytes));
        return reserves;
    }

    private Map<Integer, Long> effectiveReservesOf(List<TopicBacklog> backlogs) {
        return effectiveReserves(backlogs.stream().map(TopicBacklog::topic).toList());
    }

    SharedBudget divideBudgetAmongTopics(long budget, List<SharedBudget.Usage> uses) {
        return new SharedBudget(budget, !namespaces.namespaces().isEmpty(), uses);
    }

    /**
     * Returns the unread bytes at which each {@code refuse} topic without a reserve rejects sends, by topic ID. These
     * topics divide a budget of the pool's size.
     */
    Map<Integer, Long> sendRejectionThresholdsByTopic(List<TopicBacklog> backlogs) {
        List<SharedBudget.Usage> uses = usageOfRejectWhenFullTopics(backlogs);
        SharedBudget budget = divideBudgetAmongTopics(bytes, uses);
        Map<Integer, Long> shares = new HashMap<>();
        uses.forEach(use -> shares.put(use.topicId(), budget.shareOf(use.topicId(), use.namespace())));
        return shares;
    }

    private List<SharedBudget.Usage> usageOfRejectWhenFullTopics(List<TopicBacklog> backlogs) {
        return backlogs.stream()
                .filter(backlog ->
                        backlog.topic().rejectsWhenFull() && backlog.topic().reserveBytes() == 0)
                .map(backlog -> new SharedBudget.Usage(
                        backlog.topic().topicId(), namespaceOf(backlog.topic()), backlog.unreadBytes()))
                .toList();
    }

    /**
     * Returns the unread bytes that the topic could have as a {@code refuse} topic with the given reserve: its reserve
     * plus the free overflow space, and at least its share. The budget of {@link #sendRejectionThresholdsByTopic} does not count as free,
     * because sends can fill it at any time.
     */
    long backlogBytesSavableFromTrim(
            TopicView topic, long reserveBytes, List<TopicBacklog> backlogs, long overflowBytes) {
        Map<Integer, Long> reserves = effectiveReservesOf(backlogs);
        long othersBytes = backlogs.stream()
                .filter(other ->
                        other.topic().rejectsWhenFull() && other.topic().topicId() != topic.topicId())
                .mapToLong(other -> Math.max(
                        0,
                        other.unreadBytes()
                                - reserves.getOrDefault(other.topic().topicId(), 0L)))
                .sum();
        long freeBytes = Math.max(0, overflowBytes - bytes - othersBytes);
        if (reserveBytes == 0) {
            return Math.max(
                    freeBytes,
                    divideBudgetAmongTopics(bytes, usageOfRejectWhenFullTopics(backlogs))
                            .shareOf(topic.topicId(), namespaceOf(topic)));
        }
        // A raised reserve is known to fit, whereas an existing one may be reduced.
        long fitted = Math.min(reserveBytes, reserves.getOrDefault(topic.topicId(), reserveBytes));
        return freeBytes + (reserveBytes > topic.reserveBytes() ? reserveBytes : fitted);
    }

    String namespaceOf(TopicView topic) {
        return namespaces.namespaces().isolatedNamespaceOf(topic.name());
    }

    private static long scaleToLimit(long part, long total, long limit) {
        return total <= limit
                ? part
                : BigInteger.valueOf(part)
                        .multiply(BigInteger.valueOf(limit))
                        .divide(BigInteger.valueOf(total))
                        .longValueExact();
    }
}
