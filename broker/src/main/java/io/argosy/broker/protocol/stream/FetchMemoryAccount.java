package io.argosy.broker.protocol.stream;

import io.argosy.proto.v1.FetchRequest;
import io.argosy.server.listener.ByteBudget;
import io.argosy.server.listener.ClientConnection;

/**
 * Accounts for the memory of one Fetch stream: its pending requests and the responses that the client has not read.
 * Both count against the caller's part of the broker-wide memory limits. The stream's lock guards the counters.
 */
final class FetchMemoryAccount {

    /** The estimated heap size of a pending request, excluding its names. */
    private static final int REQUEST_BYTES = 256;

    /**
     * Memory is reserved in steps of this size, so that most requests need not update the counter that all streams
     * share.
     */
    private static final int STEP_BYTES = 4 << 10;

    private final ByteBudget sessions;
    private final ByteBudget responses;
    private long pendingBytes;
    private long reservedBytes;
    private long unreadBytes;

    /** @param user empty for a caller without a user */
    FetchMemoryAccount(ClientConnection connection, String user) {
        // All callers without a user share one memory limit. They may be unauthenticated, so opening more connections
        // must not give them more memory.
        this.sessions = user.isEmpty()
                ? connection.limits().anonymousSessions()
                : connection.limits().sessions().of(user);
        this.responses = connection.shareOf(connection.limits().responses(), user);
    }

    /**
     * Accounts for a request that has arrived. Returns false if the caller's memory limit is exceeded, in which case
     * the stream must stop reading.
     */
    boolean addRequest(FetchRequest request) {
        pendingBytes += sizeBytes(request);
        if (pendingBytes > reservedBytes && sessions.take(STEP_BYTES)) {
            reservedBytes += STEP_BYTES;
        }
        return hasRoomForRequests();
    }

    /** Returns whether the stream may read another request. A stream can always have one pending request. */
    boolean hasRoomForRequests() {
        return pendingBytes <= reservedBytes;
    }

    void removeRequest(FetchRequest request) {
        pendingBytes -= sizeBytes(request);
        if (reservedBytes - pendingBytes >= 2 * STEP_BYTES) {
            reservedBytes -= STEP_BYTES;
            sessions.release(STEP_BYTES);
        }
    }

    private static int sizeBytes(FetchRequest request) {
        return REQUEST_BYTES + request.getSerializedSize();
    }

    /** Returns whether the caller's unread responses, on all of its streams and calls, leave room for another one. */
    boolean hasRoomForResponse() {
        return !responses.isShareUsedUp();
    }

    void addUnread(long bytes) {
        unreadBytes += bytes;
        responses.forceTake(bytes);
    }

    /** Returns the bytes of unread responses, which the caller must pass to {@link #releaseUnread}. */
    long clearUnread() {
        long bytes = unreadBytes;
        unreadBytes = 0;
        return bytes;
    }

    /**
     * Releases the memory of responses. Must be called without the stream's lock, because freeing memory can resume
     * other calls that wait for it.
     */
    void releaseUnread(long bytes) {
        responses.release(bytes);
    }

    /** Releases the memory of all pending requests when the stream has ended. */
    void releaseRequests() {
        sessions.release(reservedBytes);
        reservedBytes = 0;
    }
}
