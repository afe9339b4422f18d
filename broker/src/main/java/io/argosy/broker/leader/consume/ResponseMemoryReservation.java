package io.argosy.broker.leader.consume;

import io.argosy.broker.api.PendingRequest;
import io.argosy.broker.leader.leases.ConsumeConfig;
import io.argosy.broker.leader.leases.EventLoop;
import io.argosy.server.listener.ByteBudget;
import java.util.Optional;

/**
 * Reserves memory for the messages of one response to a consumer. The memory is reserved before the messages are
 * loaded. It is released when the response is handed to the network layer, which does its own accounting until the
 * client has read the response. Message sizes are unknown before loading, so the first reservation is small. Used by
 * one thread at a time.
 */
final class ResponseMemoryReservation {

    static final String EXHAUSTED_TEXT =
            "the memory for responses is exhausted by responses that clients have not read; try again";

    /** A response initially reserves at most 1/16 of the free response memory, because many load concurrently. */
    private static final int FREE_MEMORY_DIVISOR = 16;

    private final ByteBudget budget;

    private long neededBytes;
    private long reservedBytes;
    private Optional<EventLoop.Timer> timeout = Optional.empty();

    ResponseMemoryReservation(ByteBudget budget) {
        this.budget = budget;
    }

    /** Returns how much {@link #reserve} would try to reserve now. */
    long expectedBytes() {
        return neededBytes > 0
                ? neededBytes
                : budget.suggestedReservationBytes(ConsumeConfig.RESPONSE_BYTES_MAX, FREE_MEMORY_DIVISOR);
    }

    /** Reserves memory. Returns false if none is available; the caller must then call {@link #await}. */
    boolean reserve() {
        if (reservedBytes > 0) {
            return true;
        }
        long bytes = expectedBytes();
        if (!budget.tryReserve(bytes)) {
            // Try a smaller reservation, which suffices if the messages are small.
            bytes = Math.min(bytes, ByteBudget.SMALL_RESERVATION_BYTES_MAX);
            if (neededBytes > 0 || !budget.tryReserve(bytes)) {
                neededBytes = Math.max(neededBytes, bytes);
                return false;
            }
        }
        reservedBytes = bytes;
        return true;
    }

    /** Returns the bytes reserved so far. The last message loaded may exceed this limit. */
    long loadBytesMax() {
        return reservedBytes;
    }

    /**
     * Grows the reservation to the actual size of the loaded messages. Returns false if there is not enough memory. The
     * caller must then discard the messages, and can call {@link #await} to wait until that size is available.
     */
    boolean growTo(long loadedBytes) {
        long more = loadedBytes - reservedBytes;
        if (more <= 0) {
            return true;
        }
        if (!budget.tryReserve(more)) {
            neededBytes = loadedBytes;
            return false;
        }
        reservedBytes = loadedBytes;
        return true;
    }

    void release() {
        if (reservedBytes > 0) {
            long bytes = reservedBytes;
            reservedBytes = 0;
            budget.release(bytes);
        }
    }

    /**
     * Waits until the memory for the response is reserved. This method and both callbacks run on the event loop.
     *
     * @param over runs instead of {@code taken} if the wait times out or the client cancels the request
     */
    void await(EventLoop loop, long untilNanos, PendingRequest completion, Runnable taken, Runnable over) {
        long bytes = neededBytes;
        ByteBudget.PendingReservation waiting = budget.reserveAsync(
                        bytes,
                        () -> loop.execute(() -> {
                            timeout.ifPresent(EventLoop.Timer::cancel);
                            reservedBytes = bytes;
                            taken.run();
                        }))
                .orElseThrow();
        Runnable giveUp = () -> {
            if (waiting.cancel()) {
                over.run();
            }
        };
        timeout = Optional.of(loop.scheduleAt(untilNanos, giveUp));
        completion.onCancel(() -> loop.execute(giveUp));
    }
}
