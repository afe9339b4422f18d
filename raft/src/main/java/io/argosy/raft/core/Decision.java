package io.argosy.raft.core;

import io.argosy.raft.Forbidden;
import io.argosy.raft.Membership;
import io.argosy.raft.ReplicaId;
import java.util.Optional;

/** The core's immediate response to a membership change or leadership transfer request. */
public sealed interface Decision {

    /** The new membership is appended and in effect. The change is complete once the entry is committed. */
    record Appended(long index, long term) implements Decision {}

    /** The change passed validation, but was not started. */
    record Allowed(Membership next) implements Decision {}

    /** A leadership transfer has started. {@link RaftCore#handingOverTo} becomes empty when it ends. */
    record HandingOver(ReplicaId target) implements Decision {}

    record NotLeader(Optional<ReplicaId> leader) implements Decision {}

    record Refused(Forbidden why) implements Decision {}
}
