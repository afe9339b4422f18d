package io.argosy.server.listener;

/** Callbacks for a unary request that is still arriving. Both methods run on the connection's thread. */
public interface RequestSizeListener {

    /**
     * Reports the size of a request that did not fit into its first frame.
     *
     * @param letIn lets the client send the rest; may be run at most once, on any thread
     */
    void announced(int sizeBytes, Runnable letIn);

    /** Reports that the client has sent more than one request. The rest is not read. */
    void exceeded();
}
