package io.argosy.server.listener;

import io.grpc.netty.shaded.io.netty.buffer.ByteBuf;
import io.grpc.netty.shaded.io.netty.util.concurrent.EventExecutor;
import io.grpc.netty.shaded.io.netty.util.concurrent.ScheduledFuture;
import java.util.Optional;
import java.util.concurrent.TimeUnit;

/**
 * Charges each incomplete message of a gRPC stream to the request memory budget, and pauses the stream while a large
 * message waits for memory. Runs on the connection's thread.
 */
final class StreamMessageMemoryTracker {

    /** How long a message may wait for memory. After that the call is aborted, and the client opens a new one. */
    private static final long TIMEOUT_SECONDS = 10;

    private static final int HEADER_BYTES = RequestFlowController.MESSAGE_HEADER_BYTES;

    private final ByteBudget budget;
    private final int bytesMax;
    private final EventExecutor thread;
    private final StreamControl call;

    /** The number of bytes of the current message header read so far. {@code length} accumulates its length field. */
    private int headerBytes;

    private int length;
    /** The remaining bytes of the current message. */
    private long leftBytes;

    private long takenBytes;
    private int keptBytes;
    private boolean over;
    private Optional<Runnable> endProbation = Optional.empty();
    private Optional<ByteBudget.PendingReservation> waiting = Optional.empty();
    private Optional<ScheduledFuture<?>> timeout = Optional.empty();

    /** Controls the stream whose messages are being counted. */
    interface StreamControl {

        /** Resumes the stream by returning the withheld bytes to its flow-control window. */
        void resume(int keptBytes);

        void end();

        /**
         * Reports a partly received message. If the stream must complete its messages within a time limit, starts that
         * timeout and returns the action that cancels it. Otherwise returns empty.
         */
        Optional<Runnable> probation();
    }

    /** @param bytesMax the maximum message size */
    StreamMessageMemoryTracker(ByteBudget budget, int bytesMax, EventExecutor thread, StreamControl call) {
        this.budget = budget;
        this.bytesMax = bytesMax;
        this.thread = thread;
        this.call = call;
    }

    /** Processes newly received bytes of the stream. */
    void read(ByteBuf data) {
        int at = data.readerIndex();
        int end = data.writerIndex();
        while (at < end && !over) {
            if (leftBytes > 0) {
                int here = (int) Math.min(leftBytes, end - at);
                at += here;
                leftBytes -= here;
                if (leftBytes == 0) {
                    release();
                }
                continue;
            }
            int next = data.getByte(at) & 0xff;
            at++;
            // The first byte says whether the message is compressed.
            length = headerBytes == 0 ? 0 : length << 8 | next;
            headerBytes++;
            if (headerBytes == HEADER_BYTES) {
                headerBytes = 0;
                leftBytes = length & 0xffff_ffffL;
                if (leftBytes > end - at) {
                    begins(leftBytes);
                }
            }
        }
    }

    private void begins(long bytes) {
        boolean unsolicited = bytes <= ClientListenerFactory.UNSOLICITED_BYTES_MAX;
        endProbation = call.probation();
        if (unsolicited && endProbation.isPresent()) {
            // This small message is bounded by a timeout, so it is not charged. Charging it would let unauthenticated
            // callers use up the memory for small requests.
            return;
        }
        if (bytes <= bytesMax && (unsolicited ? budget.takeUnsolicited(bytes) : budget.take(bytes))) {
            takenBytes = bytes;
            return;
        }
        Optional<ByteBudget.PendingReservation> asked = unsolicited || bytes > bytesMax
                ? Optional.empty()
                : budget.await(bytes, () -> thread.execute(() -> admitted(bytes)));
        if (asked.isEmpty()) {
            over = true;
            call.end();
            return;
        }
        waiting = asked;
        timeout = Optional.of(thread.schedule(this::onTimeout, TIMEOUT_SECONDS, TimeUnit.SECONDS));
    }

    private void admitted(long bytes) {
        if (over) {
            budget.release(bytes);
            return;
        }
        timeout.ifPresent(timer -> timer.cancel(false));
        waiting = Optional.empty();
        takenBytes = bytes;
        int kept = keptBytes;
        keptBytes = 0;
        call.resume(kept);
    }

    private void onTimeout() {
        if (waiting.filter(ByteBudget.PendingReservation::cancel).isPresent()) {
            waiting = Optional.empty();
            over = true;
            call.end();
        }
    }

    /** Returns false if the consumed bytes must be withheld from the flow-control window, which pauses the client. */
    boolean consumed(int bytes) {
        if (waiting.isEmpty()) {
            return true;
        }
        keptBytes += bytes;
        return false;
    }

    private void release() {
        endProbation.ifPresent(Runnable::run);
        endProbation = Optional.empty();
        if (takenBytes > 0) {
            budget.release(takenBytes);
            takenBytes = 0;
        }
    }

    /** Releases all reservations after the call has ended for any reason. */
    void closed() {
        over = true;
        timeout.ifPresent(timer -> timer.cancel(false));
        waiting.ifPresent(ByteBudget.PendingReservation::cancel);
        waiting = Optional.empty();
        release();
    }
}
