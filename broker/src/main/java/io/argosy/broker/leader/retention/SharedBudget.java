package io.argosy.broker.leader.retention;

import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Divides a budget for data that cannot be deleted. Such space cannot be taken back, so nobody may take all that is left:
 * a namespace may use three quarters of what the other namespaces leave, and a topic three quarters of what the other
 * topics leave to its namespace. Immutable.
 *
 * <p>A topic or namespace can exceed its share, for example after the budget was lowered. It then counts only with the
 * largest share that it could have had, so that it does not stop the others.
 */
final class SharedBudget {

    /** The amount that one topic uses. */
    record Use(int topicId, String namespace, long amount) {}

    private final long budget;
    private final boolean hasNamespaces;
    private final Map<Integer, Long> byTopic = new HashMap<>();
    private final Map<String, Long> byNamespace = new HashMap<>();
    private final long total;

    /** @param hasNamespaces whether the cluster has isolated namespaces; if not, nothing is held back for them */
    SharedBudget(long budget, boolean hasNamespaces, List<Use> uses) {
        this.budget = budget;
        this.hasNamespaces = hasNamespaces;
        for (Use use : uses) {
            long counted = Math.min(use.amount, partOf(namespacePartOf(budget)));
            byTopic.put(use.topicId, counted);
            byNamespace.merge(use.namespace, counted, Long::sum);
        }
        total = byNamespace.values().stream().mapToLong(this::counted).sum();
    }

    /** Returns the amount that the topic may use if no other topic changes. */
    long shareOf(int topicId, String namespace) {
        long inNamespace = byNamespace.getOrDefault(namespace, 0L);
        long namespaceShare = namespacePartOf(budget - total + counted(inNamespace));
        return partOf(namespaceShare - inNamespace + byTopic.getOrDefault(topicId, 0L));
    }

    private long counted(long inNamespace) {
        return Math.min(inNamespace, namespacePartOf(budget));
    }

    private long namespacePartOf(long left) {
        return hasNamespaces ? partOf(left) : left;
    }

    private static long partOf(long left) {
        return Math.max(0, left - left / 4);
    }
}
