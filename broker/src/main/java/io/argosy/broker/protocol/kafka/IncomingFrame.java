package io.argosy.broker.protocol.kafka;

import io.argosy.server.listener.ByteBudget;
import io.grpc.netty.shaded.io.netty.buffer.ByteBuf;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** A request frame from its checked size to its last byte. It owns a memory reservation until it is decoded. */
final class IncomingFrame {
    /** The memory for the call and for the decoded objects of an ordinary request, in addition to the frame. */
    static final int OVERHEAD_BYTES = 4 << 10;

    final KafkaHandlerTable.Entry<?, ?> entry;
    final MemoryShares memory;
    final long startNanos;
    private final int size;
    private final ByteBudget budget;
    private Optional<ByteBudget.PendingReservation> waiting = Optional.empty();
    private volatile boolean reserved;
    private byte @Nullable [] bytes;
    private int filled;

    IncomingFrame(KafkaHandlerTable.Entry<?, ?> entry, int size, MemoryShares memory, long startNanos) {
        this.entry = entry;
        this.size = size;
        this.memory = memory;
        this.budget = memory.requests();
        this.startNanos = startNanos;
    }

    /**
     * Reserves the memory, or starts to wait for it. A small frame does so only when it is complete, so that stalled
     * senders cannot take the memory that is set aside for small requests.
     *
     * @return false if too many requests already wait
     */
    boolean reserve(ByteBuf input, Runnable onGranted) {
        boolean small = reservationBytes() <= ByteBudget.SMALL_RESERVATION_BYTES_MAX;
        if (reserved || waiting.isPresent() || (small && input.readableBytes() < size)) {
            return true;
        }
        reserved = budget.tryReserve(reservationBytes());
        if (!reserved) {
            waiting = budget.reserveAsync(reservationBytes(), () -> {
                reserved = true;
                onGranted.run();
            });
        }
        return reserved || waiting.isPresent();
    }

    /** Returns whether the last {@link #read} lacked memory rather than input. */
    boolean awaitsMemory() {
        return waiting.isPresent() && bytes == null;
    }

    /** Takes the frame's bytes from the input, and returns them once they are complete. */
    byte @Nullable [] read(ByteBuf input) {
        if (!reserved) {
            return null;
        }
        if (bytes == null) {
            bytes = new byte[size];
        }
        int count = Math.min(input.readableBytes(), size - filled);
        input.readBytes(bytes, filled, count);
        filled += count;
        return filled == size ? bytes : null;
    }

    int reservationBytes() {
        return size + OVERHEAD_BYTES;
    }

    void release() {
        if (waiting.isPresent() ? !waiting.get().cancel() : reserved) {
            budget.release(reservationBytes());
        }
    }
}
