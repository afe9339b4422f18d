package io.argosy.broker.leader.core;

import io.argosy.raft.ReplicaId;
import java.util.Optional;

/** This replica's knowledge of the broker group's leader. Thread-safe. */
public interface LeadershipView {

    /** Returns the current term and leader, which must reflect every change that listeners were notified of. */
    View view();

    /** Registers a listener that runs on any thread after {@link #view()} changes. It must return quickly. */
    void onChange(Runnable listener);

    /**
     * A snapshot of what this replica knows about the Raft leader.
     *
     * @param leader the leader's ID; empty if no leader is known, or if this replica was elected but is not ready to
     *     serve yet
     * @param isLeader whether this replica is the leader and is ready to serve, which requires that it has applied an entry
     *     of its own term
     */
    record View(long term, Optional<ReplicaId> leader, boolean isLeader) {

        public static final View NONE = new View(0, Optional.empty(), false);
    }
}
