package io.argosy.server.rocketmq;

import io.argosy.wire.grpc.EventLoops;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/**
 * Estimates how long gRPC requests have waited for a network thread (ADR 76). The thread works in passes: it reads all
 * its sockets, and then dispatches the requests. A request can thus have waited in its socket for the whole previous
 * pass. Each thread has its own instance.
 */
final class NetworkThreadBacklog {

    /** A pass with fewer requests is no backlog, even if a cold JVM makes it slow. */
    static final int BACKLOG_REQUESTS_MIN = 32;

    /** Limits what one pause adds to the duration of a pass. */
    static final long NANOS_PER_REQUEST_MAX = TimeUnit.MILLISECONDS.toNanos(200);

    private static final ThreadLocal<NetworkThreadBacklog> INSTANCES =
            ThreadLocal.withInitial(NetworkThreadBacklog::new);

    private int requestsInPass;
    private int undispatchedRequests;
    private long passNanos;
    private long previousPassNanos;
    private long lastEventNanos;

    static NetworkThreadBacklog ofCurrentThread() {
        return INSTANCES.get();
    }

    /** Records a request, for which {@link #onDispatch} must be called later. */
    void onRead(long nowNanos) {
        if (undispatchedRequests++ == 0) {
            boolean wasIdle = nowNanos - lastEventNanos > passNanos / 2;
            previousPassNanos = wasIdle || !hasBacklog() ? 0 : passNanos;
            passNanos = 0;
            requestsInPass = 0;
            lastEventNanos = nowNanos;
        }
        requestsInPass++;
        advanceTo(nowNanos);
    }

    /** Returns the longest time that the request may have waited, or 0 if the thread has no backlog. */
    long onDispatch(long nowNanos) {
        undispatchedRequests--;
        advanceTo(nowNanos);
        return hasBacklog() ? previousPassNanos + passNanos : 0;
    }

    /** Records a request whose headers are being read, and returns the longest time that it may have waited. */
    long onHeaders(LongSupplier nanoClock) {
        onRead(nanoClock.getAsLong());
        long waitNanos = hasBacklog() ? previousPassNanos + passNanos : previousPassNanos;
        EventLoops.runAfterCurrentInput(() -> onDispatch(nanoClock.getAsLong()));
        return waitNanos;
    }

    private void advanceTo(long nowNanos) {
        passNanos += Math.min(nowNanos - lastEventNanos, NANOS_PER_REQUEST_MAX);
        lastEventNanos = nowNanos;
    }

    private boolean hasBacklog() {
        return requestsInPass >= BACKLOG_REQUESTS_MIN;
    }
}
