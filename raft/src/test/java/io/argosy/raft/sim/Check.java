package io.argosy.raft.sim;

import io.argosy.raft.LogEntry;
import io.argosy.raft.ReplicaId;
import io.argosy.raft.core.RaftMessage;

/** One rule. Overrides what it must see; everything is called right after it happened, and must be cheap. */
abstract class Check {

    /** The node's store opened what an earlier life left, and its replica is about to begin. */
    void onStarted(SimulatedNode node) {}

    /** After one turn of the node's loop. */
    void afterStep(SimulatedNode node) {}

    /** The node began to lead the term in the turn that just ended. */
    void onElected(SimulatedNode node) {}

    void onSent(SimulatedNode node, ReplicaId to, RaftMessage message) {}

    /** The first node that knows the entry to be committed. */
    void onCommitted(SimulatedNode node, long index, long term) {}

    /** @param prevTerm term of the entry before it in this log, -1 if unknown */
    void onAppended(SimulatedNode node, LogEntry entry, long prevTerm) {}

    void onTruncating(SimulatedNode node, long fromIndex) {}

    void onApplied(SimulatedNode node, LogEntry entry) {}
}
