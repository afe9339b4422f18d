package io.argosy.raft.core;

import io.argosy.raft.ReplicaId;

/**
 * Compares the hashes of the entries that this replica applied with the hashes that the leader reports
 * ({@link AppliedEntryHasher}). A mismatch means that two replicas disagree about a committed entry. It is unknown which is
 * correct, so this replica stops.
 */
final class DivergenceDetector {

    private static final int WINDOWS_MAX = 64;

    private final long[] localEndIndexes = new long[WINDOWS_MAX];
    private final long[] ownHashes = new long[WINDOWS_MAX];
    private final long[] leaderEnds = new long[WINDOWS_MAX];
    private final long[] leaderHashes = new long[WINDOWS_MAX];
    private long newestEnd;

    /**
     * Returns the last index of the newest block of 1,024 entries that this replica has applied and hashed, or 0 if
     * there is none.
     */
    long newestEnd() {
        return newestEnd;
    }

    long newestHash() {
        return ownHashes[slot(newestEnd)];
    }

    void onApplied(long endIndex, long hash) {
        int slot = slot(endIndex);
        localEndIndexes[slot] = endIndex;
        ownHashes[slot] = hash;
        newestEnd = endIndex;
        compare(slot, "a leader");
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
        leaderEnds[slot] = endIndex;
        leaderHashes[slot] = hash;
        compare(slot, leader);
    }

    private void compare(int slot, Object leader) {
        if (localEndIndexes[slot] == leaderEnds[slot] && ownHashes[slot] != leaderHashes[slot]) {
            throw new InvariantViolation("replicas have diverged: entries "
                    + (localEndIndexes[slot] - AppliedEntryHasher.ENTRIES + 1)
                    + " to " + localEndIndexes[slot] + " hash to " + Long.toHexString(ownHashes[slot]) + " here and to "
                    + Long.toHexString(leaderHashes[slot]) + " at " + leader);
        }
    }

    private static int slot(long endIndex) {
        return (int) (endIndex / AppliedEntryHasher.ENTRIES) & (WINDOWS_MAX - 1);
    }
}
