package io.argosy.raft.node;

import io.argosy.raft.ReplicaId;
import io.argosy.raft.transport.BulkTransferMessages;
import java.io.IOException;
import java.util.Optional;

/** Sends snapshot and log fetch requests to peers for the {@link BulkTransferWorker}. */
interface BulkFetchClient {

    /**
     * Handles a peer's response to a request for snapshot or log data. Runs on the thread of the
     * {@code BulkTransferWorker}.
     */
    @FunctionalInterface
    interface ResponseHandler {
        void receive(BulkTransferMessages.Response response) throws IOException;
    }

    /**
     * Handles the outcome of a request to a peer for snapshot or log data: the response, or empty if the request
     * failed. Runs on the thread of the {@code BulkTransferWorker}.
     */
    @FunctionalInterface
    interface CompletionHandler {
        void receive(Optional<BulkTransferMessages.Response> response) throws IOException;
    }

    void send(ReplicaId peer, BulkTransferMessages.Request request, CompletionHandler receiver);

    long nowNanos();
}
