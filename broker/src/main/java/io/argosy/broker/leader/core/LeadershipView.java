package io.argosy.broker.leader.core;

import io.argosy.raft.ReplicaId;
import java.util.Optional;

/** This replica's knowledge of the broker group's leader. Thread-safe. */
public interface LeadershipView {

    /**
     * Returns the current term and leader. After listeners have been notified of a change, this method must not return
     * the state from before that change.
     */
    View view();

    /**
     * Registers a listener that runs on any thread after each change. The listener must return quickly; it reads the
     * new state with {@link #view()}.
     */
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
