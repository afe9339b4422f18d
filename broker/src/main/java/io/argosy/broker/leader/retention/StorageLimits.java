package io.argosy.broker.leader.retention;

import io.argosy.broker.leader.access.NamespaceReserves;
import io.argosy.broker.state.topic.TopicLimits;
import io.argosy.broker.state.topic.TopicView;
import io.argosy.wire.protocol.TopicRetention;
import io.argosy.wire.text.StorageLimitSetting;
import java.math.BigInteger;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * The limits that the space rules of a broker group start from.
 *
 * @param limitBytes the limit for the log and the history files together, including offloaded ones
 * @param poolBytes the most that reserves and small unread backlogs keep together
 * @param hasHistoryFiles whether the feature level allows history files. If not, undeletable messages are saved in the state
 *     store, and have a smaller budget
 * @param localLimitBytes the size that the replicas can hold. It equals {@code limitBytes} unless offloading is on
 */
public record StorageLimits(
        long limitBytes, long poolBytes, NamespaceReserves namespaces, boolean hasHistoryFiles, long localLimitBytes) {

    /** Creates the limits of a broker group that does not offload. */
    public StorageLimits(long limitBytes, long poolBytes, NamespaceReserves namespaces, boolean hasHistoryFiles) {
        this(limitBytes, poolBytes, namespaces, hasHistoryFiles, limitBytes);
    }

    /** Returns whether more is retained than the replicas can hold, so that the messages that stay on them need a limit of their own. */
    boolean exceedsDisks() {
        return limitBytes > localLimitBytes;
    }

    /** Returns the setting from which {@link #limitBytes} follows. */
    public StorageLimitSetting setting() {
        return StorageLimitSetting.of(limitBytes != localLimitBytes);
    }

    /** Returns whether a limit or a share follows from offloading without a limit. Such a size means nothing, and is never shown. */
    static boolean isUnlimited(long bytes) {
        return bytes > TopicRetention.LIMIT_BYTES_MAX;
    }

    static long poolBytesFor(long limitBytes) {
        return Math.min(TopicLimits.RESERVE_BYTES_MAX, limitBytes / 10);
    }

    String namespaceOf(TopicView topic) {
        return namespaces.namespaces().isolatedNamespaceOf(topic.name());
    }

    SharedBudget divideBudgetAmongTopics(long budget, List<SharedBudget.Usage> uses) {
        return new SharedBudget(budget, !namespaces.namespaces().isEmpty(), uses);
    }

    /**
     * Returns the reserves by topic ID. If they exceed a namespace's limit or the pool, for example because the storage limit was
     * lowered, they are reduced in proportion.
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
        reserves.replaceAll((topicId, reserve) -> scaleToLimit(reserve, total, poolBytes));
        return reserves;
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
