package io.argosy.broker.leader.retention;

import io.argosy.broker.state.transaction.ProducerTransactionTable;
import java.time.Duration;
import java.time.InstantSource;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/**
 * The topics that must be cut for space, but wait for the coordinator of an open branch. Such a topic first rejects sends. If the wait
 * continues, its messages count as undeletable, so that the space comes from other topics. Both end with the branch.
 *
 * <p>Only the leader knows these topics. A new leader finds them again with its first cut. Thread-safe, and does not block.
 */
final class BlockedCuts {

    /** A reachable coordinator ends the branch within this time. */
    static final Duration REJECTION_DELAY = Duration.ofSeconds(2);

    /** Covers an election in the coordinator, which must not cost other topics their messages. */
    static final Duration PROTECTION_DELAY = Duration.ofSeconds(10);

    private final ProducerTransactionTable transactions;
    private final InstantSource clock;

    /** By topic ID and the begin index of a branch, the time of the first cut that the branch has blocked. */
    private final Map<Integer, Map<Long, Long>> blockedSinceMillis = new ConcurrentHashMap<>();

    BlockedCuts(ProducerTransactionTable transactions, InstantSource clock) {
        this.transactions = transactions;
        this.clock = clock;
    }

    /** Only the thread of the retention jobs may call this method. */
    void add(int topicId, long beginIndex) {
        blockedSinceMillis
                .computeIfAbsent(topicId, id -> new ConcurrentHashMap<>())
                .putIfAbsent(beginIndex, clock.millis());
    }

    /** Frees the memory of ended branches. Only the thread of the retention jobs may call this method. */
    void removeEnded() {
        blockedSinceMillis.values().forEach(branches -> branches.keySet().removeIf(index -> !isOpen(index)));
        blockedSinceMillis.values().removeIf(Map::isEmpty);
    }

    /** @param usedRatio the usage of the storage. From the bound on undeletable messages, the remaining space is for the other topics */
    boolean rejectsSends(int topicId, double usedRatio) {
        return isBlockedFor(
                topicId, usedRatio >= StorageThresholds.THRESHOLDS.undeletable() ? Duration.ZERO : REJECTION_DELAY);
    }

    boolean isUndeletable(int topicId) {
        return isBlockedFor(topicId, PROTECTION_DELAY);
    }

    private boolean isBlockedFor(int topicId, Duration time) {
        Map<Long, Long> branches = blockedSinceMillis.get(topicId);
        if (branches == null) {
            return false;
        }
        for (Map.Entry<Long, Long> branch : branches.entrySet()) {
            // A clock that was set back must not delay the protection of the other topics.
            if (isOpen(branch.getKey()) && Math.abs(clock.millis() - branch.getValue()) >= time.toMillis()) {
                return true;
            }
        }
        return false;
    }

    private boolean isOpen(long beginIndex) {
        return transactions.open().containsKey(beginIndex);
    }
}
