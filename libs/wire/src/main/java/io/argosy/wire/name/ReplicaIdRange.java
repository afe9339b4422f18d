package io.argosy.wire.name;

/** The range of replica IDs, which starts at 1. Raft enforces it, and routes use the IDs above it for other purposes. */
public final class ReplicaIdRange {

    /** Raft's stored membership has one bit for each ID, so this value is part of that format. */
    public static final int MAX = 1023;

    private ReplicaIdRange() {}
}
