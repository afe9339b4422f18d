package io.argosy.broker.leader.retention;

import io.argosy.broker.leader.retention.TopicBacklog.Charge;
import io.argosy.broker.state.topic.TopicView;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;

/**
 * Adds up the dead letters and retries that keep the {@linkplain OriginProtection protection of an origin}. A <i>holder</i> is the
 * dead-letter or retry topic that stores them. Immutable.
 */
final class ProtectedCopies {

    private final Map<Integer, TopicBacklog> holders = new HashMap<>();
    private final Set<Integer> unpaidHolderIds = new HashSet<>();

    /** By the ID of the origin that pays, its bytes by the ID of their holder. */
    private final Map<Integer, Map<Integer, Long>> paidBytes = new HashMap<>();

    private final long unpaidBytes;
    private final Map<String, Long> bytesByNamespace = new HashMap<>();
    private final Map<String, Long> pendingBytesByNamespace = new HashMap<>();

    ProtectedCopies(StorageLimits limits, Collection<TopicBacklog> backlogs) {
        long unpaid = 0;
        for (TopicBacklog backlog : backlogs) {
            int holderId = backlog.topic().topicId();
            if (backlog.protectsPendingRetries()) {
                holders.put(holderId, backlog);
                String namespace = limits.namespaceOf(backlog.topic());
                pendingBytesByNamespace.merge(namespace, backlog.pendingBytes(), Long::sum);
                bytesByNamespace.merge(namespace, backlog.pendingBytes(), Long::sum);
            }
            for (Charge charge : backlog.charges()) {
                holders.put(holderId, backlog);
                bytesByNamespace.merge(limits.namespaceOf(charge.payer()), charge.bytes(), Long::sum);
                if (charge.isPaid()) {
                    paidBytes
                            .computeIfAbsent(charge.payer().topicId(), id -> new TreeMap<>())
                            .merge(holderId, charge.bytes(), Long::sum);
                } else {
                    unpaidHolderIds.add(holderId);
                    unpaid += charge.bytes();
                }
            }
        }
        this.unpaidBytes = unpaid;
    }

    boolean isHolder(TopicView topic) {
        return holders.containsKey(topic.topicId());
    }

    boolean holdsUnpaid(TopicView topic) {
        return unpaidHolderIds.contains(topic.topicId());
    }

    /** Returns the size of the copies for which no origin can be rejected. */
    long unpaidBytes() {
        return unpaidBytes;
    }

    /** Returns the size of the retries that may be protected once their delay ends. No origin pays for them until then. */
    long pendingBytes() {
        return sum(pendingBytesByNamespace);
    }

    long pendingBytesIn(String namespace) {
        return pendingBytesByNamespace.getOrDefault(namespace, 0L);
    }

    /** Returns the size of all copies, including the pending ones. */
    long bytes() {
        return sum(bytesByNamespace);
    }

    long bytesIn(String namespace) {
        return bytesByNamespace.getOrDefault(namespace, 0L);
    }

    private static long sum(Map<?, Long> bytes) {
        return bytes.values().stream().mapToLong(Long::longValue).sum();
    }

    boolean isPayer(TopicView origin) {
        return paidBytes.containsKey(origin.topicId());
    }

    long bytesPaidBy(TopicView origin) {
        return sum(paidBytes.getOrDefault(origin.topicId(), Map.of()));
    }

    /** Returns the holder with the most bytes that the origin pays for. */
    Optional<TopicBacklog> largestHolderOf(TopicView origin) {
        return paidBytes.getOrDefault(origin.topicId(), Map.of()).entrySet().stream()
                .max(Map.Entry.comparingByValue())
                .map(largest -> holders.get(largest.getKey()));
    }
}
