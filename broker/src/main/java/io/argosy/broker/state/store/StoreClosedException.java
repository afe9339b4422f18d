package io.argosy.broker.state.store;

import io.argosy.wire.protocol.ServerStoppingException;

/**
 * The state store was closed, or a restore failed and left it closed. The replica is already stopping in both cases,
 * so the caller only abandons its work.
 */
public final class StoreClosedException extends ServerStoppingException {

    private static final long serialVersionUID = 1L;

    public StoreClosedException() {
        super("the state store is closed because the replica is stopping");
    }
}
