package io.argosy.broker.hosts;

/** The next thing that a replica does to become a voter of its broker group. */
sealed interface MembershipStep {

    /** Nothing: the replica is a voter, or needs only a leader. */
    record None() implements MembershipStep {}

    /** Nothing, for a reason that normally passes. */
    record Wait(String reason) implements MembershipStep {}

    /** Nothing, until an operator does what the reason says. */
    record Blocked(String reason) implements MembershipStep {}

    /** Creates the broker group from all hosts. */
    record Bootstrap() implements MembershipStep {}

    /** Stores the initial membership that the host in the given slot has, which names this store. */
    record FinishBootstrap(int sourceSlot) implements MembershipStep {}

    /** Stores another replica ID and restarts the broker under it. */
    record ChangeId(int id) implements MembershipStep {}

    /** Asks the leader to add this replica as a learner. */
    record Join(int leaderSlot) implements MembershipStep {}

    /** Asks the leader to remove an older member of this replica's slot. */
    record Remove(int leaderSlot, int id) implements MembershipStep {}

    /** Asks the leader to make this replica a voter. */
    record Promote(int leaderSlot) implements MembershipStep {}
}
