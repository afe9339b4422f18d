package io.argosy.raft;

/** The Raft role of a replica. The documentation of package {@code io.argosy.raft.core} lists the transitions. */
public enum RaftRole {
    FOLLOWER,
    PRE_CANDIDATE,
    CANDIDATE,
    LEADER
}
