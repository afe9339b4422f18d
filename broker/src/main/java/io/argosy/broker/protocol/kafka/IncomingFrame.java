package io.argosy.broker.protocol.kafka;

import io.argosy.server.listener.ByteBudget;
import io.grpc.netty.shaded.io.netty.buffer.ByteBuf;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** A request frame from its checked size to its last byte. It owns a memory reservation until it is decoded. */
final class IncomingFrame {
    /** The memory for the call and for the decoded objects of an ordinary request, in addition to the frame. */
    static final int OVERHEAD_BYTES = 4 << 10;

    /** This much of an oversized frame is kept, to build its error response. */
    private static final int TRUNCATED_BYTES = 1 << 20;

    final KafkaHandlerTable.Entry<?, ?> entry;
    final boolean truncated;
    final MemoryShares memory;
    private final long startNanos;
    private final int size;
    /** The length of the frame in the array that {@link #read} returns. */
    final int keptBytes;

    private final Optional<FrameBufferPool> pool;
    private final ByteBudget budget;
    private Optional<ByteBudget.PendingReservation> waiting = Optional.empty();
    private volatile boolean reserved;
    private byte @Nullable [] bytes;
    private int filled;
    private boolean awaitsMemory;
    private long waitStartNanos;
    private long memoryWaitNanos;

    /** @param pool empty for an array of the exact size */
    IncomingFrame(
            KafkaHandlerTable.Entry<?, ?> entry,
            int size,
            Optional<FrameBufferPool> pool,
            MemoryShares memory,
            long startNanos) {
        this.pool = pool;
        this.entry = entry;
        this.size = size;
        this.truncated = size > KafkaConnection.FRAME_BYTES_MAX;
        this.keptBytes = truncated ? TRUNCATED_BYTES : size;
        this.memory = memory;
        this.budget = memory.requests();
        this.startNanos = startNanos;
    }

    /**
     * Reserves the memory, or starts to wait for it. A small frame does so only when it is complete, so that stalled
     * senders cannot take the memory that is set aside for small requests. If the queue of waiting requests is full, the
     * next call tries again.
     */
    void reserve(ByteBuf input, long nowNanos, Runnable onGranted) {
        boolean small = reservationBytes() <= ByteBudget.SMALL_RESERVATION_BYTES_MAX;
        if (reserved || waiting.isPresent() || (small && input.readableBytes() < size)) {
            return;
        }
        reserved = budget.tryReserve(reservationBytes());
        if (!reserved) {
            waitStartNanos = awaitsMemory ? waitStartNanos : nowNanos;
            awaitsMemory = true;
            waiting = budget.reserveAsync(reservationBytes(), () -> {
                reserved = true;
                onGranted.run();
            });
        }
    }

    /** Returns whether the last {@link #read} lacked memory rather than input. */
    boolean awaitsMemory() {
        return awaitsMemory;
    }

    long memoryWaitNanos() {
        return memoryWaitNanos;
    }

    /** Returns how long the broker has waited for the client to send the frame; 0 once it is complete. */
    long sendingNanos(long nowNanos) {
        return filled == size ? 0 : (awaitsMemory ? waitStartNanos : nowNanos) - startNanos - memoryWaitNanos;
    }

    /** Takes the frame's bytes from the input, and returns them once they are complete. */
    byte @Nullable [] read(ByteBuf input, long nowNanos) {
        if (!reserved) {
            return null;
        }
        if (awaitsMemory) {
            awaitsMemory = false;
            memoryWaitNanos = nowNanos - waitStartNanos;
        }
        if (bytes == null) {
            bytes = pool.isPresent() ? pool.get().take(keptBytes) : new byte[keptBytes];
        }
        int count = Math.min(input.readableBytes(), size - filled);
        int position = Math.min(filled, keptBytes);
        int kept = Math.min(count, keptBytes - position);
        input.readBytes(bytes, position, kept).skipBytes(count - kept);
        filled += count;
        return filled == size ? bytes : null;
    }

    /** Returns the action that recycles the complete frame. It must run at most once. */
    Runnable recycler() {
        byte[] array = Objects.requireNonNull(bytes);
        return pool.<Runnable>map(owner -> () -> owner.recycle(array)).orElse(() -> {});
    }

    int reservationBytes() {
        return keptBytes + OVERHEAD_BYTES;
    }

    void release() {
        if (waiting.isPresent() ? !waiting.get().cancel() : reserved) {
            budget.release(reservationBytes());
        }
    }
}
