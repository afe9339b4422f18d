package io.argosy.broker.leader.group.pull;

import io.argosy.broker.api.QueueAssignmentApi.Strategy;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;

/**
 * Assigns the queues of a topic to the members of a consumer group. The result is deterministic, every queue has one
 * owner, and the members' queue counts differ by at most one.
 */
final class QueueAssignor {

    private QueueAssignor() {}

    /**
     * @param ownedQueues the queues that each member currently owns; the sets must be disjoint
     * @return the queues assigned to each member
     */
    static Map<String, BitSet> assign(Strategy strategy, int queueCount, SortedMap<String, BitSet> ownedQueues) {
        if (ownedQueues.isEmpty()) {
            return Map.of();
        }
        return switch (strategy) {
            case EVEN -> assignRoundRobin(queueCount, List.copyOf(ownedQueues.keySet()));
            case RANGE -> assignRanges(queueCount, List.copyOf(ownedQueues.keySet()));
            case STICKY -> assignSticky(queueCount, ownedQueues);
        };
    }

    private static Map<String, BitSet> assignRoundRobin(int queueCount, List<String> members) {
        Map<String, BitSet> result = new HashMap<>();
        members.forEach(member -> result.put(member, new BitSet(queueCount)));
        for (int queue = 0; queue < queueCount; queue++) {
            result.computeIfAbsent(members.get(queue % members.size()), member -> new BitSet())
                    .set(queue);
        }
        return result;
    }

    private static Map<String, BitSet> assignRanges(int queueCount, List<String> members) {
        Map<String, BitSet> result = new HashMap<>();
        int next = 0;
        for (int i = 0; i < members.size(); i++) {
            BitSet queues = new BitSet(queueCount);
            int end = next + queueCountFor(queueCount, members.size(), i);
            queues.set(next, end);
            result.put(members.get(i), queues);
            next = end;
        }
        return result;
    }

    /** Moves as few queues as possible. If they do not divide evenly, the largest owners get one extra. */
    private static Map<String, BitSet> assignSticky(int queueCount, SortedMap<String, BitSet> ownedQueues) {
        List<String> members = new ArrayList<>(ownedQueues.keySet());
        // The sort is stable, so ties stay in name order.
        members.sort(Comparator.comparingInt(member -> -ownedQueueCount(ownedQueues, member)));
        Map<String, BitSet> result = new HashMap<>();
        BitSet free = new BitSet(queueCount);
        free.set(0, queueCount);
        for (int i = 0; i < members.size(); i++) {
            BitSet kept = lowestQueues(
                    ownedQueues.getOrDefault(members.get(i), new BitSet()),
                    free,
                    queueCountFor(queueCount, members.size(), i));
            free.andNot(kept);
            result.put(members.get(i), kept);
        }
        int next = free.nextSetBit(0);
        for (int i = 0; i < members.size(); i++) {
            BitSet queues = result.computeIfAbsent(members.get(i), member -> new BitSet());
            for (int lacking = queueCountFor(queueCount, members.size(), i) - queues.cardinality();
                    lacking > 0;
                    lacking--) {
                queues.set(next);
                next = free.nextSetBit(next + 1);
            }
        }
        return result;
    }

    private static int ownedQueueCount(SortedMap<String, BitSet> ownedQueues, String member) {
        return ownedQueues.getOrDefault(member, new BitSet()).cardinality();
    }

    /** If the queues do not divide evenly, the first members get one extra. */
    private static int queueCountFor(int queueCount, int members, int place) {
        return queueCount / members + (place < queueCount % members ? 1 : 0);
    }

    private static BitSet lowestQueues(BitSet from, BitSet allowed, int countMax) {
        BitSet result = new BitSet();
        from.stream().filter(allowed::get).limit(countMax).forEach(result::set);
        return result;
    }
}
