package io.argosy.raft;

import io.argosy.wire.name.ReplicaIdRange;

/** A replica's ID within its Raft group: 1 to 1023, chosen by the operator and never reused (R37). */
public record ReplicaId(int value) implements Comparable<ReplicaId> {

    public static final int MAX = ReplicaIdRange.MAX;

    public ReplicaId {
        if (value < 1 || value > MAX) {
            throw new IllegalArgumentException("replica id " + value + " is outside 1.." + MAX);
        }
    }

    @Override
    public int compareTo(ReplicaId other) {
        return Integer.compare(value, other.value);
    }

    @Override
    public String toString() {
        return Integer.toString(value);
    }
}
