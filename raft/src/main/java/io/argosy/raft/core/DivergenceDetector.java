package io.argosy.raft.core;

import io.argosy.raft.ReplicaId;

/**
 * Compares the hashes of the entries that this replica applied with the hashes that the leader reports
 * ({@link AppliedEntryHasher}). A mismatch means that two replicas disagree about a committed entry. It is unknown which is
 * correct, so this replica stops.
 */
final class DivergenceDetector {

    private static final int HASH_WINDOWS_MAX = 64;

    private final long[] localHashEndIndexes = new long[HASH_WINDOWS_MAX];
    private final long[] localHashes = new long[HASH_WINDOWS_MAX];
    private final long[] leaderHashEndIndexes = new long[HASH_WINDOWS_MAX];
    private final long[] leaderHashes = new long[HASH_WINDOWS_MAX];
    private long newestHashEndIndex;

    /**
     * Returns the last index of the newest block of 1,024 entries that this replica has applied and hashed, or 0 if
     * there is none.
     */
    long newestHashEndIndex() {
        return newestHashEndIndex;
    }

    long newestHash() {
        return localHashes[slot(newestHashEndIndex)];
    }

    void onApplied(long endIndex, long hash) {
        int slot = slot(endIndex);
        localHashEndIndexes[slot] = endIndex;
        localHashes[slot] = hash;
        newestHashEndIndex = endIndex;
        compareHashes(slot, "a leader");
    }

    /**
     * Records the leader's hash of a block of 1,024 applied entries, and compares it with the local hash of that block.
     *
     * @param endIndex the last index of the block, or 0 if the leader reported no hash
     */
    void onLeaderHash(ReplicaId leader, long endIndex, long hash) {
        if (endIndex == 0) {
            return;
        }
        int slot = slot(endIndex);
        leaderHashEndIndexes[slot] = endIndex;
        leaderHashes[slot] = hash;
        compareHashes(slot, leader);
    }

    private void compareHashes(int slot, Object leader) {
        if (localHashEndIndexes[slot] == leaderHashEndIndexes[slot] && localHashes[slot] != leaderHashes[slot]) {
            throw new InvariantViolation("replicas have diverged: entries "
                    + (localHashEndIndexes[slot] - AppliedEntryHasher.WINDOW_ENTRIES + 1)
                    + " to " + localHashEndIndexes[slot] + " hash to " + Long.toHexString(localHashes[slot])
                    + " here and to "
                    + Long.toHexString(leaderHashes[slot]) + " at " + leader);
        }
    }

    private static int slot(long endIndex) {
        return (int) (endIndex / AppliedEntryHasher.WINDOW_ENTRIES) & (HASH_WINDOWS_MAX - 1);
    }
}
