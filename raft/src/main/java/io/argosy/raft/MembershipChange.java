package io.argosy.raft;

/**
 * A single change of a Raft group's membership. Only one can be in progress at a time (Raft dissertation, 4.1; R50).
 */
public sealed interface MembershipChange {

    /** Adds a learner, which receives the log but does not count toward a quorum (R51). */
    record AddLearner(RaftMember member) implements MembershipChange {}

    /** Promotes a learner that has caught up to a voter. */
    record Promote(ReplicaId id) implements MembershipChange {}

    /** Removes a voter or learner. Its ID is never reused (R37). */
    record Remove(ReplicaId id) implements MembershipChange {}

    /** Changes a replica's leader priority; see {@link RaftMember#priority()}. */
    record SetPriority(ReplicaId id, int priority) implements MembershipChange {}

    /** Changes the flush mode, which defines when an entry counts as durable (D3). */
    record ChangeFlush(RaftConfig.FlushMode flush) implements MembershipChange {}
}
