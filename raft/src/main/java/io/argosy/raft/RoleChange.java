package io.argosy.raft;

import java.util.List;
import java.util.Optional;

/**
 * Notification that a replica's role, term or known leader has changed.
 *
 * @param term the term in which the change happened
 * @param leader the leader, if this replica knows it
 * @param reasons one for each step-down and each start of an election that led to this change; usually none or one
 */
public record RoleChange(RaftRole role, long term, Optional<ReplicaId> leader, List<RoleChangeReason> reasons) {

    public RoleChange {
        reasons = List.copyOf(reasons);
    }

    public RoleChange(RaftRole role, long term, Optional<ReplicaId> leader) {
        this(role, term, leader, List.of());
    }
}
