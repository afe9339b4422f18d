package io.argosy.broker.leader.retention;

import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.LongPredicate;
import java.util.stream.Collectors;

/**
 * Divides a number of bytes evenly between namespaces, and within each namespace grants the smallest claims first. A
 * claim is granted completely or not at all. Immutable.
 *
 * <p>The <i>rank</i> of a claim is its size plus the sizes of all smaller claims in its namespace. A claim is granted if
 * it fits together with all claims of the same or a lower rank, in any namespace. Therefore:
 *
 * <ul>
 *   <li>With N namespaces, a claim whose rank is at most 1/N of the bytes is always granted.
 *   <li>A claim has no effect on claims of a lower rank, and a claim that exceeds the bytes has no effect at all.
 * </ul>
 */
final class FairShares {

    /** The bytes that one topic needs. */
    record Claim(int topicId, String namespace, long bytes) {}

    private static final Comparator<Claim> SMALLEST_FIRST =
            Comparator.comparingLong(Claim::bytes).thenComparingInt(Claim::topicId);

    private record RankedClaim(Claim claim, long rank) {}

    /** Claims in ascending order of rank, with the running total of their sizes. */
    private static final class Ranking {
        private final List<RankedClaim> ranked;
        /** Element i is the total size of the first i claims. */
        private final long[] prefixSums;

        Ranking(List<RankedClaim> ranked) {
            this.ranked = ranked;
            prefixSums = new long[ranked.size() + 1];
            for (int i = 0; i < ranked.size(); i++) {
                prefixSums[i + 1] = prefixSums[i] + ranked.get(i).claim.bytes;
            }
        }

        long claimedBytesUpToRank(long rank) {
            return prefixSums[
                    (int) binarySearchHighestMatch(ranked.size(), count -> ranked.get((int) count - 1).rank <= rank)];
        }
    }

    /**
     * The claims of one namespace, the smallest first.
     *
     * @param highestGrantedRank the highest rank that is granted in this namespace
     */
    private record NamespaceAllocation(List<Claim> claims, Ranking ranking, long highestGrantedRank) {}

    private final Map<Integer, RankedClaim> claimsByTopic = new HashMap<>();
    private final Map<String, NamespaceAllocation> allocationsByNamespace = new HashMap<>();

    FairShares(long bytes, List<Claim> claims) {
        Map<String, List<Claim>> byNamespace =
                claims.stream().sorted(SMALLEST_FIRST).collect(Collectors.groupingBy(Claim::namespace));
        Map<String, Ranking> rankings = new HashMap<>();
        byNamespace.forEach((namespace, sorted) -> rankings.put(namespace, rank(sorted)));
        Ranking all = new Ranking(claimsByTopic.values().stream()
                .sorted(Comparator.comparingLong(RankedClaim::rank))
                .toList());
        byNamespace.forEach((namespace, sorted) -> {
            Ranking own = Objects.requireNonNull(rankings.get(namespace));
            long rankMax = binarySearchHighestMatch(
                    bytes, rank -> rank + all.claimedBytesUpToRank(rank) - own.claimedBytesUpToRank(rank) <= bytes);
            allocationsByNamespace.put(namespace, new NamespaceAllocation(sorted, own, rankMax));
        });
    }

    private Ranking rank(List<Claim> sorted) {
        List<RankedClaim> ranked = new ArrayList<>();
        long rank = 0;
        for (Claim claim : sorted) {
            rank += claim.bytes;
            RankedClaim next = new RankedClaim(claim, rank);
            ranked.add(next);
            claimsByTopic.put(claim.topicId, next);
        }
        return new Ranking(ranked);
    }

    /** Returns whether the topic has a claim, and that claim is granted. */
    boolean isClaimGranted(int topicId) {
        RankedClaim ranked = claimsByTopic.get(topicId);
        return ranked != null && ranked.rank <= namespaceAllocationOf(ranked.claim).highestGrantedRank;
    }

    /** Returns the largest claim that the topic would be granted if no other claim changed; 0 if it has no claim. */
    long shareBytes(int topicId) {
        RankedClaim ranked = claimsByTopic.get(topicId);
        if (ranked == null) {
            return 0;
        }
        Claim own = ranked.claim;
        NamespaceAllocation part = namespaceAllocationOf(own);
        return binarySearchHighestMatch(part.highestGrantedRank, bytes -> {
            int found = Collections.binarySearch(part.claims, new Claim(topicId, own.namespace, bytes), SMALLEST_FIRST);
            long smallerBytes = part.ranking.prefixSums[found >= 0 ? found : -found - 1];
            return bytes + smallerBytes - (own.bytes < bytes ? own.bytes : 0) <= part.highestGrantedRank;
        });
    }

    private NamespaceAllocation namespaceAllocationOf(Claim claim) {
        return Objects.requireNonNull(allocationsByNamespace.get(claim.namespace));
    }

    /** Returns the highest passing value in [1, max], or 0 if none. All values below a passing one must pass. */
    private static long binarySearchHighestMatch(long max, LongPredicate test) {
        long low = 0;
        long high = max;
        while (low < high) {
            long middle = high - (high - low) / 2;
            if (test.test(middle)) {
                low = middle;
            } else {
                high = middle - 1;
            }
        }
        return low;
    }
}
