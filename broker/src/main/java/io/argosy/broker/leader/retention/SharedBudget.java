package io.argosy.broker.leader.retention;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.LongUnaryOperator;
import java.util.stream.Collectors;

/**
 * Divides a budget for data that cannot be deleted. Such space cannot be taken back, so nobody may take all that is left:
 * a namespace may use three quarters of what the other namespaces leave, and a topic three quarters of what the other
 * topics leave to its namespace. Immutable.
 *
 * <p>A topic or namespace can exceed its share, for example after the budget was lowered. It then counts only with the
 * share that the larger ones leave it, so that even several of them do not stop the others.
 */
final class SharedBudget {

    /** The amount that one topic uses. */
    record Usage(int topicId, String namespace, long amount) {}

    private final long budget;
    private final boolean hasNamespaces;
    private final Map<Integer, Long> usageByTopic = new HashMap<>();
    private final Map<String, Long> usageByNamespace = new HashMap<>();
    private final Map<String, Long> cappedUsageByNamespace = new HashMap<>();
    private final long total;

    /** @param hasNamespaces whether the cluster has isolated namespaces; if not, nothing is held back for them */
    SharedBudget(long budget, boolean hasNamespaces, List<Usage> uses) {
        this.budget = budget;
        this.hasNamespaces = hasNamespaces;
        uses.stream()
                .collect(Collectors.groupingBy(Usage::namespace, Collectors.toMap(Usage::topicId, Usage::amount)))
                .forEach((namespace, amounts) -> usageByNamespace.put(
                        namespace,
                        capAndSumUsage(
                                amounts, namespaceLimitOf(budget), SharedBudget::subtractHeadroom, usageByTopic)));
        total = capAndSumUsage(usageByNamespace, budget, this::namespaceLimitOf, cappedUsageByNamespace);
    }

    /** Puts each amount into {@code counted}, limited to its part of what the larger ones leave. Returns their sum. */
    private static <K> long capAndSumUsage(
            Map<K, Long> amounts, long limit, LongUnaryOperator part, Map<K, Long> counted) {
        List<Map.Entry<K, Long>> largestFirst = new ArrayList<>(amounts.entrySet());
        largestFirst.sort(Map.Entry.<K, Long>comparingByValue().reversed());
        long sum = 0;
        for (Map.Entry<K, Long> entry : largestFirst) {
            long amount = Math.min(entry.getValue(), part.applyAsLong(limit - sum));
            counted.put(entry.getKey(), amount);
            sum += amount;
        }
        return sum;
    }

    /** Returns the amount that the topic may use if no other topic changes. */
    long shareOf(int topicId, String namespace) {
        long inNamespace = usageByNamespace.getOrDefault(namespace, 0L);
        long namespaceShare = namespaceLimitOf(budget - total + cappedUsageByNamespace.getOrDefault(namespace, 0L));
        return subtractHeadroom(namespaceShare - inNamespace + usageByTopic.getOrDefault(topicId, 0L));
    }

    private long namespaceLimitOf(long remaining) {
        return hasNamespaces ? subtractHeadroom(remaining) : remaining;
    }

    private static long subtractHeadroom(long remaining) {
        return Math.max(0, remaining - remaining / 4);
    }
}
