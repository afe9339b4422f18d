package io.argosy.raft.core;

import io.argosy.raft.Membership;
import io.argosy.raft.RaftAdminRejection;
import io.argosy.raft.ReplicaId;
import java.util.Optional;

/** The immediate response of {@code RaftCore} to a request for a membership change or leadership transfer. */
public sealed interface RaftAdminDecision {

    /** The new membership is appended and in effect. The change is complete once the entry is committed. */
    record Appended(long index, long term) implements RaftAdminDecision {}

    /** The result of a dry run: the membership change passed validation, but was not started. */
    record Allowed(Membership next) implements RaftAdminDecision {}

    /** A leadership transfer has started. {@link RaftCore#transferTarget} becomes empty when it ends. */
    record TransferStarted(ReplicaId target) implements RaftAdminDecision {}

    record NotLeader(Optional<ReplicaId> leader) implements RaftAdminDecision {}

    record Rejected(RaftAdminRejection reason) implements RaftAdminDecision {}
}
