package io.argosy.raft;

import java.util.Optional;

/** The result of a membership change or leadership transfer. */
public sealed interface RaftAdminResult {

    /**
     * Success: the membership change is committed, the transfer target is the leader, or a dry run found that the
     * change would be accepted.
     */
    record Done() implements RaftAdminResult {}

    /** The request had no effect and must be sent to the leader. */
    record NotLeader(Optional<ReplicaId> leader) implements RaftAdminResult {}

    /** The request was rejected and had no effect. */
    record Rejected(RaftAdminRejection reason) implements RaftAdminResult {}

    /** Leadership was lost, and the change may still commit. Check the membership before retrying. */
    record Unknown() implements RaftAdminResult {}
}
