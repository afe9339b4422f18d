package io.argosy.server.listener;

/** Callbacks for a unary request that is still arriving. Both methods run on the connection's thread. */
public interface RequestSizeListener {

    /**
     * Reports the size of a request that did not fit into its first HTTP/2 frame, so that memory can be reserved for
     * it.
     *
     * @param admitRequest lets the client send the remainder of the request; may be run at most once, on any thread
     */
    void onSizeAnnounced(int sizeBytes, Runnable admitRequest);

    /** Reports data beyond the single request of a unary call. The server stops reading the call's stream. */
    void onExcessData();
}
