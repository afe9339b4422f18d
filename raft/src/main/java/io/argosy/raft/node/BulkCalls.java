package io.argosy.raft.node;

import io.argosy.raft.ReplicaId;
import io.argosy.raft.transport.Bulk;
import java.io.IOException;
import java.util.Optional;

/** Sends snapshot and log fetch requests to peers for the {@link BulkLane}. */
interface BulkCalls {

    /** Handles a response on the bulk transfer thread. */
    @FunctionalInterface
    interface Receiver {
        void receive(Bulk.Answer answer) throws IOException;
    }

    /** Handles a response on the bulk transfer thread. The argument is empty if the request failed. */
    @FunctionalInterface
    interface MaybeReceiver {
        void receive(Optional<Bulk.Answer> answer) throws IOException;
    }

    void ask(ReplicaId peer, Bulk.Request request, MaybeReceiver receiver);

    long nowNanos();
}
