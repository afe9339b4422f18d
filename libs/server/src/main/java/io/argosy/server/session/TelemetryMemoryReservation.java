package io.argosy.server.session;

import io.argosy.server.listener.ByteBudget;
import java.util.stream.Stream;

/**
 * Reserves memory for one Telemetry stream, which is the long-lived control stream of a RocketMQ gRPC client. The
 * reservation includes the topic names that the client declares. It counts against the server's memory limit for client
 * sessions.
 */
final class TelemetryMemoryReservation {

    static final String MEMORY_EXHAUSTED_TEXT =
            "this caller has used up its share of the server's session memory: close clients,"
                    + " reduce their topics, or give the server a larger heap";

    private static final int MEMORY_PER_STREAM_BYTES = 1 << 10;
    private static final int NAME_OVERHEAD_BYTES = 64;

    /**
     * A client's control (Telemetry) stream that needs at most this much memory is accepted even if other callers have
     * used up the memory for client sessions.
     */
    private static final int SMALL_STREAM_BYTES_MAX = 8 << 10;

    private final ByteBudget budget;

    // Guarded by this, because any thread can close a stream.
    private long chargedBytes;
    private boolean released;

    TelemetryMemoryReservation(ByteBudget budget) {
        this.budget = budget;
    }

    /** Grows the reservation to cover the names in the claim. Returns false if the memory is not available. */
    synchronized boolean reserve(ClientSessionAuthorizer.AccessClaim claim) {
        long bytes = MEMORY_PER_STREAM_BYTES
                + Stream.concat(claim.readTopics().stream(), claim.writeTopics().stream())
                        .mapToLong(topic -> NAME_OVERHEAD_BYTES + topic.length())
                        .sum();
        long increase = bytes - chargedBytes;
        if (released || increase <= 0) {
            return true;
        }
        if (!budget.tryReserve(increase)) {
            if (bytes > SMALL_STREAM_BYTES_MAX || budget.isPerCallerLimitReached()) {
                return false;
            }
            budget.forceReserve(increase);
        }
        chargedBytes = bytes;
        return true;
    }

    synchronized void release() {
        released = true;
        budget.release(chargedBytes);
        chargedBytes = 0;
    }
}
