package io.argosy.broker.leader.core;

import io.argosy.raft.ReplicaId;
import java.util.Optional;

/** This replica's knowledge of the broker group's leader. Thread-safe. */
public interface LeadershipView {

    /** Returns the latest view. Once a listener has been notified, this must not return an older view. */
    View view();

    /**
     * Registers a listener that runs on any thread after each change. The listener must return quickly; it reads the
     * new state with {@link #view()}.
     */
    void onChange(Runnable listener);

    /**
     * A snapshot of the leadership state.
     *
     * @param leader empty while no leader is known, and on a new leader until it serves requests
     * @param self whether this replica is the leader and serves requests, which requires an applied entry of its own
     *     term
     */
    record View(long term, Optional<ReplicaId> leader, boolean self) {

        public static final View NONE = new View(0, Optional.empty(), false);
    }
}
