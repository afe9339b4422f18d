package io.argosy.broker.leader.core;

import io.argosy.raft.LogEntry;
import io.argosy.raft.RaftRole;
import io.argosy.raft.ReplicaId;
import io.argosy.raft.RoleChange;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;

/**
 * Tracks which replica leads the broker group, for the broker code above Raft. A new leader serves requests only after
 * it has applied an entry of its own term. Until then, it may not have applied all entries that were committed in
 * earlier terms (Raft thesis, section 6.4).
 */
public final class LeadershipTracker implements LeadershipView {

    private final ReplicaId self;
    private final List<Runnable> listeners = new CopyOnWriteArrayList<>();

    // Written while synchronized on this object, by the Raft event loop and the thread that applies log entries. Read
    // by any thread without locking.
    private volatile View view = View.NONE;
    private RaftRole role = RaftRole.FOLLOWER;
    private long appliedTerm;

    public LeadershipTracker(ReplicaId self) {
        this.self = self;
    }

    @Override
    public View view() {
        return view;
    }

    @Override
    public void onChange(Runnable listener) {
        listeners.add(listener);
    }

    /** Handles a Raft role change. Called by the Raft event loop. */
    public void onRoleChanged(RoleChange change) {
        synchronized (this) {
            if (change.term() < view.term()) {
                return;
            }
            role = change.role();
            boolean leading = change.role() == RaftRole.LEADER;
            boolean serving = leading && appliedTerm == change.term();
            // A new leader reports no leader until it is ready to serve. Requests then wait instead of being forwarded
            // to this same replica.
            Optional<ReplicaId> leader = leading ? Optional.of(self).filter(id -> serving) : change.leader();
            view = new View(change.term(), leader, serving);
        }
        listeners.forEach(Runnable::run);
    }

    /**
     * Records the term of newly applied log entries, so that a new leader starts serving once it has applied an entry
     * of its own term. Called on the thread that applies entries, after their effects are visible to readers.
     */
    public void onApplied(List<LogEntry> entries) {
        long term = entries.get(entries.size() - 1).term();
        synchronized (this) {
            if (term == appliedTerm) {
                return;
            }
            appliedTerm = term;
            boolean serving = role == RaftRole.LEADER && view.term() == term;
            if (!serving || view.isLeader()) {
                return;
            }
            view = new View(term, Optional.of(self), true);
        }
        listeners.forEach(Runnable::run);
    }
}
