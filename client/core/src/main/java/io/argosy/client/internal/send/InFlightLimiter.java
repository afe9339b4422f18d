package io.argosy.client.internal.send;

import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.ReentrantLock;

/**
 * Limits the number and total size of one producer's requests in flight. The producer has several senders, which build
 * its requests and take turns round-robin. Each sender may always have one request in flight, even above the limit.
 * Otherwise, requests that are being retried against a failed broker group would use up the limit and block the other
 * senders.
 *
 * <p>The byte limit adapts to the cluster: a slow request halves it, and fast requests restore it. Under overload,
 * messages thus wait in the producer's buffer, and not in the broker's memory.
 *
 * <p>One lock guards this object and the state of all senders. It is held only for a few list operations; network calls
 * and user code run outside it.
 */
public final class InFlightLimiter {

    private static final long SLOW_REQUEST_NANOS = TimeUnit.SECONDS.toNanos(1);
    private static final long REDUCED_BYTES_MIN = 64 << 10;

    /** A request that is built while the limiter's lock is held, and sent after that lock is released. */
    public interface Request {

        long sizeBytes();

        void send();
    }

    /** Builds requests from queued messages. Its methods are called only with the limiter's lock held. */
    public interface RequestSource {

        boolean hasReadyRequest();

        /** Builds the next request. May be called only if {@link #hasReadyRequest} is true. */
        Request nextRequest();
    }

    private static final class SourceState {
        private final RequestSource source;
        private int requestsInFlight;

        SourceState(RequestSource source) {
            this.source = source;
        }
    }

    private final ReentrantLock lock = new ReentrantLock();

    private final int requestsMax;
    private final long bytesMax;
    private final List<SourceState> requestSources = new ArrayList<>(2);
    private int nextSourceIndex;
    private int requestsInFlight;
    private long bytesInFlight;
    private long currentBytesMax;
    private OptionalLong lastReductionNanos = OptionalLong.empty();

    public InFlightLimiter(int requestsMax, long bytesMax) {
        this.requestsMax = requestsMax;
        this.bytesMax = bytesMax;
        this.currentBytesMax = bytesMax;
    }

    public ReentrantLock lock() {
        return lock;
    }

    public void addSource(RequestSource source) {
        lock.lock();
        try {
            requestSources.add(new SourceState(source));
        } finally {
            lock.unlock();
        }
    }

    /**
     * Builds and returns as many ready requests as the in-flight limits allow, taking the request sources in turn. The
     * caller must hold the limiter's lock.
     */
    public List<Request> takeReadyRequests() {
        List<Request> leaving = List.of();
        while (advanceToReadySource()) {
            SourceState gate = requestSources.get(nextSourceIndex);
            Request next = gate.source.nextRequest();
            gate.requestsInFlight++;
            nextSourceIndex = (nextSourceIndex + 1) % requestSources.size();
            requestsInFlight++;
            bytesInFlight += next.sizeBytes();
            if (leaving.isEmpty()) {
                leaving = new ArrayList<>(2);
            }
            leaving.add(next);
        }
        return leaving;
    }

    private boolean advanceToReadySource() {
        for (int i = 0; i < requestSources.size(); i++) {
            SourceState gate = requestSources.get(nextSourceIndex);
            boolean hasRoom =
                    (requestsInFlight < requestsMax && bytesInFlight < currentBytesMax) || gate.requestsInFlight == 0;
            if (hasRoom && gate.source.hasReadyRequest()) {
                return true;
            }
            nextSourceIndex = (nextSourceIndex + 1) % requestSources.size();
        }
        return false;
    }

    /** Sends the requests. The caller must not hold the limiter's lock. */
    public static void sendAll(List<Request> requests) {
        requests.forEach(Request::send);
    }

    /** Adapts the byte limit to a request that has just completed. The caller must hold the limiter's lock. */
    public void recordLatency(long sizeBytes, long sentNanos, long nowNanos) {
        if (nowNanos - sentNanos < SLOW_REQUEST_NANOS) {
            currentBytesMax += Math.min(bytesMax - currentBytesMax, sizeBytes / 2);
        } else if (sentNanos - lastReductionNanos.orElse(sentNanos) >= 0) {
            // Requests that were in flight together count once, so that one pause halves the limit only once.
            lastReductionNanos = OptionalLong.of(nowNanos);
            currentBytesMax = Math.max(Math.min(bytesMax, REDUCED_BYTES_MIN), currentBytesMax / 2);
        }
    }

    /** Releases the bytes of a request's completed messages. The caller must hold the limiter's lock. */
    public void releaseBytes(long partBytes) {
        bytesInFlight -= partBytes;
    }

    /** Releases a request whose messages have all completed. The caller must hold the limiter's lock. */
    @SuppressWarnings("ReferenceEquality")
    public void releaseRequest(RequestSource source) {
        requestsInFlight--;
        for (SourceState gate : requestSources) {
            if (gate.source == source) {
                gate.requestsInFlight--;
            }
        }
    }
}
