package io.argosy.broker.leader.share;

import io.argosy.broker.api.QueueAssignments.Strategy;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;

/**
 * Which queues each member is to read. The same question has always the same answer, every queue has one reader, and no
 * two members differ by more than one queue.
 */
final class Assignment {

    private Assignment() {}

    /**
     * @param held what each member reads now; no queue twice
     * @return a set for each member
     */
    static Map<String, BitSet> of(Strategy strategy, int queueCount, SortedMap<String, BitSet> held) {
        if (held.isEmpty()) {
            return Map.of();
        }
        return switch (strategy) {
            case EVEN -> inTurn(queueCount, List.copyOf(held.keySet()));
            case RANGE -> neighbours(queueCount, List.copyOf(held.keySet()));
            case STICKY -> sticky(queueCount, held);
        };
    }

    private static Map<String, BitSet> inTurn(int queueCount, List<String> members) {
        Map<String, BitSet> result = new HashMap<>();
        members.forEach(member -> result.put(member, new BitSet(queueCount)));
        for (int queue = 0; queue < queueCount; queue++) {
            result.computeIfAbsent(members.get(queue % members.size()), member -> new BitSet())
                    .set(queue);
        }
        return result;
    }

    private static Map<String, BitSet> neighbours(int queueCount, List<String> members) {
        Map<String, BitSet> result = new HashMap<>();
        int next = 0;
        for (int i = 0; i < members.size(); i++) {
            BitSet queues = new BitSet(queueCount);
            int end = next + share(queueCount, members.size(), i);
            queues.set(next, end);
            result.put(members.get(i), queues);
            next = end;
        }
        return result;
    }

    /** The members with the most queues may keep one more than the others: so the fewest queues move. */
    private static Map<String, BitSet> sticky(int queueCount, SortedMap<String, BitSet> held) {
        List<String> members = new ArrayList<>(held.keySet());
        // A stable sort: equals stay in the order of their names.
        members.sort(Comparator.comparingInt(member -> -count(held, member)));
        Map<String, BitSet> result = new HashMap<>();
        BitSet free = new BitSet(queueCount);
        free.set(0, queueCount);
        for (int i = 0; i < members.size(); i++) {
            BitSet kept =
                    lowest(held.getOrDefault(members.get(i), new BitSet()), free, share(queueCount, members.size(), i));
            free.andNot(kept);
            result.put(members.get(i), kept);
        }
        int next = free.nextSetBit(0);
        for (int i = 0; i < members.size(); i++) {
            BitSet queues = result.computeIfAbsent(members.get(i), member -> new BitSet());
            for (int lacking = share(queueCount, members.size(), i) - queues.cardinality(); lacking > 0; lacking--) {
                queues.set(next);
                next = free.nextSetBit(next + 1);
            }
        }
        return result;
    }

    private static int count(SortedMap<String, BitSet> held, String member) {
        return held.getOrDefault(member, new BitSet()).cardinality();
    }

    /** Of the member at this place: the first ones get what does not divide. */
    private static int share(int queueCount, int members, int place) {
        return queueCount / members + (place < queueCount % members ? 1 : 0);
    }

    private static BitSet lowest(BitSet from, BitSet allowed, int countMax) {
        BitSet result = new BitSet();
        int left = countMax;
        for (int queue = from.nextSetBit(0); queue >= 0 && left > 0; queue = from.nextSetBit(queue + 1)) {
            if (allowed.get(queue)) {
                result.set(queue);
                left--;
            }
        }
        return result;
    }
}
