package io.argosy.broker.leader.core;

import io.argosy.raft.ReplicaId;
import java.util.Optional;

/** The group's leader, as far as this replica knows; readable from any thread. */
public interface Leadership {

    /** The newest view. Must not change back to an older one once a listener was told. */
    View view();

    /** Called after each change, on any thread; the listener returns quickly and reads {@link #view()}. */
    void onChange(Runnable listener);

    /**
     * @param leader empty while none is known, and on a new leader until it serves
     * @param self whether this replica is the leader and serves calls: its state machine has applied its own term
     */
    record View(long term, Optional<ReplicaId> leader, boolean self) {

        public static final View NONE = new View(0, Optional.empty(), false);
    }
}
