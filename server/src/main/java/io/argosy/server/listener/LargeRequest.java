package io.argosy.server.listener;

/** The single request of a call, while it arrives. Both methods run on the connection's thread. */
public interface LargeRequest {

    /**
     * Reports the length of a request that did not end with its first frame.
     *
     * @param letIn allows the client to send the rest; any thread, at most once
     */
    void announced(int sizeBytes, Runnable letIn);

    /** Reports that the client has sent more than one request. The rest is not read. */
    void exceeded();
}
