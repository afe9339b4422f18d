package io.argosy.broker.state.history;

import io.argosy.raft.RaftNode.CorruptEntryException;

/**
 * A read needs an offloaded file of which the store has no intact copy. No replica can repair that, so it lasts until an operator acts.
 * The text names the remedy, and no other topic than the reader's.
 */
public final class MissingObjectException extends CorruptEntryException {
    private static final long serialVersionUID = 1L;

    public MissingObjectException(String message) {
        super(message);
    }
}
