package io.argosy.raft;

import java.util.Optional;

/**
 * Notification that a replica's role, term or known leader has changed.
 *
 * @param term the term in which the change happened
 * @param leader the leader, if this replica knows it
 */
public record RoleChange(RaftRole role, long term, Optional<ReplicaId> leader) {}
