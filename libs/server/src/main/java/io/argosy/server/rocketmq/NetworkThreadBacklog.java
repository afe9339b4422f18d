package io.argosy.server.rocketmq;

/**
 * Estimates how long gRPC requests have waited for a network thread (ADR 76). The thread works in passes: it reads all
 * its sockets, and then dispatches the requests. A request can thus have waited in its socket for the whole previous
 * pass. Each thread has its own instance.
 */
final class NetworkThreadBacklog {

    /** A pass with fewer requests is slow because of a pause or a cold JVM, which rejections do not cure. */
    static final int BACKLOG_REQUESTS_MIN = 32;

    private int requestsInPass;
    private int undispatchedRequests;
    private long passStartNanos;
    private long previousPassNanos;
    private long previousPassEndNanos;

    /** Records a request, for which {@link #onDispatch} must be called later. */
    void onRead(long nowNanos) {
        if (undispatchedRequests++ == 0) {
            requestsInPass = 0;
            passStartNanos = nowNanos;
            boolean wasIdle = nowNanos - previousPassEndNanos > previousPassNanos / 2;
            previousPassNanos = wasIdle ? 0 : previousPassNanos;
        }
        requestsInPass++;
    }

    /** Returns the longest time that the request may have waited, or 0 if the thread has no backlog. */
    long onDispatch(long nowNanos) {
        boolean backlog = requestsInPass >= BACKLOG_REQUESTS_MIN;
        long passNanos = backlog ? nowNanos - passStartNanos : 0;
        long waitedNanos = backlog ? previousPassNanos + passNanos : 0;
        if (--undispatchedRequests == 0) {
            previousPassNanos = passNanos;
            previousPassEndNanos = nowNanos;
        }
        return waitedNanos;
    }
}
