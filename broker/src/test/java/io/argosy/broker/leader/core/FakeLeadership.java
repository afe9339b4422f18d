package io.argosy.broker.leader.core;

import io.argosy.raft.ReplicaId;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;

/** A view of the leader that a test sets. */
public final class FakeLeadership implements LeadershipView {

    private final List<Runnable> listeners = new CopyOnWriteArrayList<>();
    private volatile View view = View.NONE;

    @Override
    public View view() {
        return view;
    }

    @Override
    public void onChange(Runnable listener) {
        listeners.add(listener);
    }

    public void setView(View changed) {
        view = changed;
        listeners.forEach(Runnable::run);
    }

    public void loseLeader(long term) {
        setView(new View(term, Optional.empty(), false));
    }

    public void becomeFollower(long term, int leader) {
        setView(new View(term, Optional.of(new ReplicaId(leader)), false));
    }

    public void becomeLeader(long term, int self) {
        setView(new View(term, Optional.of(new ReplicaId(self)), true));
    }
}
