package io.argosy.raft.node;

import io.argosy.raft.ReplicaId;
import io.argosy.raft.transport.BulkTransferMessages;
import java.io.IOException;
import java.util.Optional;

/** Sends snapshot and log fetch requests to peers for the {@link BulkTransferWorker}. */
interface BulkFetchClient {

    /** Handles a response on the bulk transfer thread. */
    @FunctionalInterface
    interface ResponseHandler {
        void receive(BulkTransferMessages.Response answer) throws IOException;
    }

    /** Handles a response on the bulk transfer thread. The argument is empty if the request failed. */
    @FunctionalInterface
    interface CompletionHandler {
        void receive(Optional<BulkTransferMessages.Response> answer) throws IOException;
    }

    void send(ReplicaId peer, BulkTransferMessages.Request request, CompletionHandler receiver);

    long nowNanos();
}
