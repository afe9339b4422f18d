package io.argosy.broker.leader.retention;

import static io.argosy.broker.leader.retention.StorageThresholds.THRESHOLDS;

import io.argosy.broker.leader.retention.TopicBacklog.Charge;
import io.argosy.broker.leader.retention.WriteBlockedTopic.Cause;
import io.argosy.broker.state.topic.TopicView;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;

/**
 * Decides which topics may send. Only a topic with undeletable messages, which include its protected dead letters and retries, is ever
 * limited: it rejects sends at its reserve, or at its share of a {@link SharedBudget}. A pure function of its arguments; immutable.
 */
public final class SendLimits {

    /** No origin can be rejected for such messages, so they get only a small part of the limit. */
    private static final double UNPAID_RATIO_MAX = 0.05;

    private final StorageLimits limits;
    private final Map<Integer, Long> reserves;
    private final SharedBudget budget;
    private final long totalBytes;
    private final long totalBytesMax;
    private final long unpaidBytes;
    private final Set<Integer> protectedHolderIds = new HashSet<>();
    private final Map<Integer, Long> bytesByTopic = new HashMap<>();
    private final Map<String, Long> bytesByNamespace = new HashMap<>();

    /** By the ID of the paying topic, the bytes that it has in each dead-letter or retry topic. */
    private final Map<Integer, Map<String, Long>> chargesByTopic = new HashMap<>();

    /**
     * @param reserved at least the topics that have a reserve
     * @param backlogs at least the topics that have undeletable messages
     */
    public SendLimits(StorageLimits limits, List<TopicView> reserved, Collection<TopicBacklog> backlogs) {
        this.limits = limits;
        this.reserves = limits.effectiveReserves(reserved);
        Map<Integer, String> namespaces = new HashMap<>();
        long unpaid = 0;
        for (TopicBacklog backlog : backlogs) {
            List<Charge> charges = backlog.charges().isEmpty()
                    ? List.of(new Charge(backlog.topic(), backlog.undeletableBytes()))
                    : backlog.charges();
            for (Charge charge : charges) {
                String namespace = limits.namespaceOf(charge.payer());
                namespaces.put(charge.payer().topicId(), namespace);
                bytesByTopic.merge(charge.payer().topicId(), charge.bytes(), Long::sum);
                bytesByNamespace.merge(namespace, charge.bytes(), Long::sum);
            }
            for (Charge charge : backlog.charges()) {
                protectedHolderIds.add(backlog.topic().topicId());
                unpaid += OriginProtection.appliesTo(charge.payer()) ? charge.bytes() : 0;
                chargesByTopic
                        .computeIfAbsent(charge.payer().topicId(), id -> new TreeMap<>())
                        .merge(backlog.topic().name(), charge.bytes(), Long::sum);
            }
        }
        this.unpaidBytes = unpaid;
        List<SharedBudget.Usage> uses = new ArrayList<>();
        namespaces.forEach((topicId, namespace) -> uses.add(new SharedBudget.Usage(
                topicId, namespace, Math.max(0, bytesByTopic.getOrDefault(topicId, 0L) - reserveOf(topicId)))));
        this.totalBytes =
                bytesByTopic.values().stream().mapToLong(Long::longValue).sum();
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

    /** Returns whether the topic has a limit, because it or its dead letters or retries are protected. */
    boolean isLimited(TopicView topic) {
        return TopicBacklog.hasUndeletableMessages(topic)
                || (chargesByTopic.containsKey(topic.topicId()) && !OriginProtection.appliesTo(topic));
    }

    /** Returns whether the topic holds dead letters or retries that keep the protection of an origin. */
    boolean holdsProtectedCopies(TopicView topic) {
        return protectedHolderIds.contains(topic.topicId());
    }

    /** Returns whether the protected messages that no origin pays for have reached their common limit. */
    boolean hasTooManyUnpaidMessages() {
        return unpaidBytes > UNPAID_RATIO_MAX * limits.limitBytes();
    }

    /** Returns whether more undeletable messages would leave no space for the other topics. */
    boolean isBudgetExhausted() {
        return totalBytes >= totalBytesMax;
    }

    /** Returns the bytes of dead letters and retries that count against the topic's share. */
    public long chargedBytes(TopicView topic) {
        return chargesOf(topic).values().stream().mapToLong(Long::longValue).sum();
    }

    private Map<String, Long> chargesOf(TopicView topic) {
        return chargesByTopic.getOrDefault(topic.topicId(), Map.of());
    }

    private static long ownBytes(TopicBacklog backlog) {
        return backlog.charges().isEmpty() ? backlog.undeletableBytes() : 0;
    }

    /** Returns the topic's limit; empty if all its messages are deletable. */
    Optional<Limit> limitOf(TopicBacklog backlog) {
        TopicView topic = backlog.topic();
        if (!isLimited(topic)) {
            return Optional.empty();
        }
        long shareBytes = shareBytes(topic);
        Cause cause = shareBytes == namespaceShareBytes(topic)
                ? Cause.NAMESPACE
                : topic.keepsAllWhenFull() ? Cause.FOREVER : Cause.SHARE;
        Limit share = new Limit(cause, shareBytes, ownBytes(backlog) + chargedBytes(topic));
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
                        backlog.topic(),
                        backlog.slowestGroup(),
                        Math.max(1, limit.limitBytes),
                        limit.cause,
                        largestCharge(backlog, limit)));
    }

    /** Returns the dead-letter or retry topic that takes more of the share than the topic's own messages do. */
    private Optional<String> largestCharge(TopicBacklog backlog, Limit limit) {
        if (limit.cause == Cause.RESERVE || chargedBytes(backlog.topic()) <= ownBytes(backlog)) {
            return Optional.empty();
        }
        return chargesOf(backlog.topic()).entrySet().stream()
                .max(Map.Entry.comparingByValue())
                .map(Map.Entry::getKey);
    }
}
