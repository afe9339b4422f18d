package io.argosy.broker.leader.group.pull;

import static org.assertj.core.api.Assertions.assertThat;

import io.argosy.broker.api.QueueAssignmentApi.Strategy;
import java.util.BitSet;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

final class QueueAssignorTest {

    private static final List<Strategy> STRATEGIES = List.of(Strategy.STICKY, Strategy.EVEN, Strategy.RANGE);

    @Test
    void everyQueueHasOneOwnerAndQueueCountsDifferByAtMostOne() {
        for (int seed = 0; seed < 2_000; seed++) {
            Random random = new Random(seed);
            int queues = random.nextInt(40);
            SortedMap<String, BitSet> held = randomAssignment(random, queues);
            for (Strategy strategy : STRATEGIES) {
                Map<String, BitSet> result = QueueAssignor.assign(strategy, queues, held);

                assertThat(result.keySet()).as("seed %d", seed).isEqualTo(held.keySet());
                assertThat(result.values().stream()
                                .flatMapToInt(BitSet::stream)
                                .sorted()
                                .toArray())
                        .as("seed %d", seed)
                        .isEqualTo(IntStream.range(0, queues).toArray());
                assertThat(maxQueueCount(result.values()) - minQueueCount(result.values()))
                        .as("seed %d", seed)
                        .isLessThanOrEqualTo(1);
                assertThat(QueueAssignor.assign(strategy, queues, new TreeMap<>(held)))
                        .as("seed %d", seed)
                        .isEqualTo(result);
                assertThat(QueueAssignor.assign(strategy, queues, new TreeMap<>(result)))
                        .as("seed %d: what was decided stays", seed)
                        .isEqualTo(result);
            }
        }
    }

    /** Against all ways to say who gets one queue more than the others. */
    @Test
    void stickyStrategyMovesTheFewestQueuesNeededForBalance() {
        for (int seed = 0; seed < 2_000; seed++) {
            Random random = new Random(seed);
            int queues = random.nextInt(30);
            SortedMap<String, BitSet> held = randomAssignment(random, queues);

            Map<String, BitSet> result = QueueAssignor.assign(Strategy.STICKY, queues, held);

            int kept = held.entrySet().stream()
                    .mapToInt(entry -> {
                        BitSet both = (BitSet) entry.getValue().clone();
                        both.and(result.getOrDefault(entry.getKey(), new BitSet()));
                        return both.cardinality();
                    })
                    .sum();
            assertThat(kept).as("seed %d", seed).isEqualTo(maxRetainedQueues(queues, List.copyOf(held.values())));
        }
    }

    @Test
    void rangeAssignsAdjacentQueuesAndEvenAssignsRoundRobin() {
        SortedMap<String, BitSet> members = new TreeMap<>(Map.of("a", new BitSet(), "b", new BitSet()));

        assertThat(QueueAssignor.assign(Strategy.RANGE, 5, members))
                .isEqualTo(Map.of("a", queues(0, 1, 2), "b", queues(3, 4)));
        assertThat(QueueAssignor.assign(Strategy.EVEN, 5, members))
                .isEqualTo(Map.of("a", queues(0, 2, 4), "b", queues(1, 3)));
    }

    private static int maxRetainedQueues(int queues, List<BitSet> held) {
        int best = 0;
        for (int larger = 0; larger < 1 << held.size(); larger++) {
            if (Integer.bitCount(larger) == queues % held.size()) {
                int kept = 0;
                for (int i = 0; i < held.size(); i++) {
                    kept += Math.min(held.get(i).cardinality(), queues / held.size() + (larger >> i & 1));
                }
                best = Math.max(best, kept);
            }
        }
        return best;
    }

    /** Any state, balanced or not, also with queues that no member reads. */
    private static SortedMap<String, BitSet> randomAssignment(Random random, int queues) {
        SortedMap<String, BitSet> held = new TreeMap<>();
        int members = 1 + random.nextInt(8);
        List<BitSet> sets =
                IntStream.range(0, members).mapToObj(i -> new BitSet()).toList();
        for (int i = 0; i < members; i++) {
            held.put("member-" + i, sets.get(i));
        }
        int favoured = 1 + random.nextInt(members);
        for (int queue = 0; queue < queues; queue++) {
            if (random.nextInt(5) > 0) {
                sets.get(random.nextInt(favoured)).set(queue);
            }
        }
        return held;
    }

    private static int maxQueueCount(Collection<BitSet> sets) {
        return sets.stream().mapToInt(BitSet::cardinality).max().orElse(0);
    }

    private static int minQueueCount(Collection<BitSet> sets) {
        return sets.stream().mapToInt(BitSet::cardinality).min().orElse(0);
    }

    private static BitSet queues(int... ids) {
        BitSet queues = new BitSet();
        IntStream.of(ids).forEach(queues::set);
        return queues;
    }
}
