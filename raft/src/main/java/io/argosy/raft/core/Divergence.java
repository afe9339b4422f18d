package io.argosy.raft.core;

import io.argosy.raft.ReplicaId;

/**
 * Compares the hashes of the entries that this replica applied with the hashes that the leader reports
 * ({@link WindowHash}). A mismatch means that two replicas disagree about a committed entry. It is unknown which is
 * correct, so this replica stops.
 */
final class Divergence {

    private static final int REMEMBERED = 64;

    private final long[] ownEnds = new long[REMEMBERED];
    private final long[] ownHashes = new long[REMEMBERED];
    private final long[] toldEnds = new long[REMEMBERED];
    private final long[] toldHashes = new long[REMEMBERED];
    private long newestEnd;

    /** Returns the last index of the newest window applied locally, or 0 if there is none. */
    long newestEnd() {
        return newestEnd;
    }

    long newestHash() {
        return ownHashes[slot(newestEnd)];
    }

    void applied(long endIndex, long hash) {
        int slot = slot(endIndex);
        ownEnds[slot] = endIndex;
        ownHashes[slot] = hash;
        newestEnd = endIndex;
        compare(slot, "a leader");
    }

    /**
     * Records a hash that the leader reported, and compares it with the local hash.
     *
     * @param endIndex the last index of the window, or 0 if the leader reported no hash
     */
    void told(ReplicaId leader, long endIndex, long hash) {
        if (endIndex == 0) {
            return;
        }
        int slot = slot(endIndex);
        toldEnds[slot] = endIndex;
        toldHashes[slot] = hash;
        compare(slot, leader);
    }

    private void compare(int slot, Object leader) {
        if (ownEnds[slot] == toldEnds[slot] && ownHashes[slot] != toldHashes[slot]) {
            throw new InvariantViolation("replicas have diverged: entries " + (ownEnds[slot] - WindowHash.ENTRIES + 1)
                    + " to " + ownEnds[slot] + " hash to " + Long.toHexString(ownHashes[slot]) + " here and to "
                    + Long.toHexString(toldHashes[slot]) + " at " + leader);
        }
    }

    private static int slot(long endIndex) {
        return (int) (endIndex / WindowHash.ENTRIES) & (REMEMBERED - 1);
    }
}
