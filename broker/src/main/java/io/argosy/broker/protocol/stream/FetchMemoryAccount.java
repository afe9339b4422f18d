package io.argosy.broker.protocol.stream;

import io.argosy.proto.v1.FetchRequest;
import io.argosy.server.listener.ByteBudget;
import io.argosy.server.listener.ClientConnection;

/**
 * Accounts for the memory of one Fetch stream: its unanswered requests and the responses that the client has not read.
 * Both count against the client's share of the broker-wide memory limits. The stream's lock guards the counters.
 */
final class FetchMemoryAccount {

    /** The estimated heap size of an unanswered fetch request, in addition to its serialized size. */
    private static final int REQUEST_OVERHEAD_BYTES = 256;

    /** Reserving in steps spares most requests an update of the counter that all streams share. */
    private static final int RESERVATION_STEP_BYTES = 4 << 10;

    private final ByteBudget sessionBudget;
    private final ByteBudget responseBudget;
    private long pendingRequestBytes;
    private long reservedBytes;
    private long unreadResponseBytes;

    /** @param user the user whose memory limits the stream counts against; empty for an anonymous client */
    FetchMemoryAccount(ClientConnection connection, String user) {
        // All anonymous clients share one memory limit, so that opening more connections does not give them more
        // memory.
        this.sessionBudget = user.isEmpty()
                ? connection.limits().anonymousSessionMemoryBudget()
                : connection.limits().sessionMemoryBudget().forUser(user);
        this.responseBudget = connection.perCallerBudgetOf(connection.limits().responseBudget(), user);
    }

    /** Returns false if the caller's memory limit is exceeded, in which case the stream must stop reading. */
    boolean addRequest(FetchRequest request) {
        pendingRequestBytes += sizeBytes(request);
        if (pendingRequestBytes > reservedBytes && sessionBudget.tryReserve(RESERVATION_STEP_BYTES)) {
            reservedBytes += RESERVATION_STEP_BYTES;
        }
        return hasRoomForRequests();
    }

    /** Returns whether the reserved memory allows reading another request. One unanswered request always fits. */
    boolean hasRoomForRequests() {
        return pendingRequestBytes <= reservedBytes;
    }

    void removeRequest(FetchRequest request) {
        pendingRequestBytes -= sizeBytes(request);
        if (reservedBytes - pendingRequestBytes >= 2 * RESERVATION_STEP_BYTES) {
            reservedBytes -= RESERVATION_STEP_BYTES;
            sessionBudget.release(RESERVATION_STEP_BYTES);
        }
    }

    private static int sizeBytes(FetchRequest request) {
        return REQUEST_OVERHEAD_BYTES + request.getSerializedSize();
    }

    /** Returns whether the client's unread responses, on all streams and calls, are within its share of memory. */
    boolean hasRoomForResponse() {
        return !responseBudget.isPerCallerLimitReached();
    }

    void addUnreadBytes(long bytes) {
        unreadResponseBytes += bytes;
        responseBudget.forceReserve(bytes);
    }

    /** Returns the old count, which the caller must pass to {@link #releaseUnreadBytes}. */
    long clearUnreadBytes() {
        long bytes = unreadResponseBytes;
        unreadResponseBytes = 0;
        return bytes;
    }

    /** Must be called without the stream's lock, because freeing memory can resume other calls. */
    void releaseUnreadBytes(long bytes) {
        responseBudget.release(bytes);
    }

    /** Releases the memory of all pending requests when the stream has ended. */
    void releaseRequests() {
        sessionBudget.release(reservedBytes);
        reservedBytes = 0;
    }
}
