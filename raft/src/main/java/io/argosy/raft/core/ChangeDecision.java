package io.argosy.raft.core;

import io.argosy.raft.ChangeRejection;
import io.argosy.raft.Membership;
import io.argosy.raft.ReplicaId;
import java.util.Optional;

/** The core's immediate response to a membership change or leadership transfer request. */
public sealed interface ChangeDecision {

    /** The new membership is appended and in effect. The change is complete once the entry is committed. */
    record Appended(long index, long term) implements ChangeDecision {}

    /** The change passed validation, but was not started. */
    record Allowed(Membership next) implements ChangeDecision {}

    /** A leadership transfer has started. {@link RaftCore#transferTarget} becomes empty when it ends. */
    record TransferStarted(ReplicaId target) implements ChangeDecision {}

    record NotLeader(Optional<ReplicaId> leader) implements ChangeDecision {}

    record Rejected(ChangeRejection why) implements ChangeDecision {}
}
