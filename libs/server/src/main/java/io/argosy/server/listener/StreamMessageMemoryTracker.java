package io.argosy.server.listener;

import io.grpc.netty.shaded.io.netty.buffer.ByteBuf;
import io.grpc.netty.shaded.io.netty.util.concurrent.EventExecutor;
import io.grpc.netty.shaded.io.netty.util.concurrent.ScheduledFuture;
import java.util.Optional;
import java.util.concurrent.TimeUnit;

/**
 * Reserves memory for each partly received message of a gRPC stream, within the server's request memory limit. Pauses
 * the stream while a large message waits for memory. Runs on the connection's thread.
 */
final class StreamMessageMemoryTracker {

    /** How long a message may wait for memory before its stream is aborted. The client then opens a new stream. */
    private static final long TIMEOUT_SECONDS = 10;

    private static final int HEADER_BYTES = RequestFlowController.MESSAGE_HEADER_BYTES;

    private final ByteBudget budget;
    private final int bytesMax;
    private final EventExecutor eventLoop;
    private final StreamControl streamControl;

    /**
     * The number of bytes read so far of the current gRPC message's 5-byte header. The message length from that header
     * is accumulated in {@code messageLength}.
     */
    private int headerBytesRead;

    private int messageLength;
    /** The number of bytes of the current gRPC message that have not arrived yet. */
    private long remainingBytes;

    private long reservedBytes;
    private int withheldWindowBytes;
    private boolean closed;

    /** The number of messages that have arrived completely, which identifies the current one. */
    private long messageNumber;

    private Optional<Runnable> cancelAbortTimer = Optional.empty();
    private Optional<ByteBudget.PendingReservation> pendingReservation = Optional.empty();
    private Optional<ScheduledFuture<?>> timeout = Optional.empty();

    /** The operations with which the tracker resumes, aborts or sets a time limit on its HTTP/2 stream. */
    interface StreamControl {

        /**
         * Resumes a stream that was paused while waiting for memory. The pause withheld {@code withheldBytes} from the
         * stream's HTTP/2 flow-control window, and this method gives them back.
         */
        void resume(int withheldBytes);

        void end();

        /**
         * Starts the time limit for receiving the remainder of a partly received message, and returns the action that
         * cancels that limit. Returns empty if this stream has no time limit.
         */
        Optional<Runnable> startMessageReceiveTimer();
    }

    /**
     * Creates a tracker for one gRPC stream.
     *
     * @param bytesMax the maximum message size
     */
    StreamMessageMemoryTracker(ByteBudget budget, int bytesMax, EventExecutor eventLoop, StreamControl streamControl) {
        this.budget = budget;
        this.bytesMax = bytesMax;
        this.eventLoop = eventLoop;
        this.streamControl = streamControl;
    }

    /**
     * Scans newly received bytes of the stream for gRPC message boundaries. Reserves memory when a message is left
     * incomplete, and releases it when the message is complete.
     */
    void onDataReceived(ByteBuf data) {
        int at = data.readerIndex();
        int end = data.writerIndex();
        while (at < end && !closed) {
            if (remainingBytes > 0) {
                int here = (int) Math.min(remainingBytes, end - at);
                at += here;
                remainingBytes -= here;
                if (remainingBytes == 0) {
                    onMessageEnd();
                }
                continue;
            }
            int next = data.getByte(at) & 0xff;
            at++;
            // Bytes 2 to 5 of a gRPC message header are the length. The first byte is the compression flag, and is
            // skipped.
            messageLength = headerBytesRead == 0 ? 0 : messageLength << 8 | next;
            headerBytesRead++;
            if (headerBytesRead == HEADER_BYTES) {
                headerBytesRead = 0;
                remainingBytes = messageLength & 0xffff_ffffL;
                if (remainingBytes > end - at) {
                    onMessageStart(remainingBytes);
                }
            }
        }
    }

    private void onMessageStart(long bytes) {
        boolean unsolicited = bytes <= ClientListenerFactory.INITIAL_WINDOW_MESSAGE_BYTES_MAX;
        cancelAbortTimer = streamControl.startMessageReceiveTimer();
        if (unsolicited && cancelAbortTimer.isPresent()) {
            // A small message that must arrive within a time limit gets no memory reservation. Such messages may come
            // from unauthenticated callers, who could otherwise use up the memory for small requests.
            return;
        }
        if (bytes <= bytesMax
                && (unsolicited ? budget.tryReserveAlreadyReceivedBytes(bytes) : budget.tryReserve(bytes))) {
            reservedBytes = bytes;
            return;
        }
        long message = messageNumber;
        Optional<ByteBudget.PendingReservation> asked = unsolicited || bytes > bytesMax
                ? Optional.empty()
                : budget.reserveAsync(bytes, () -> eventLoop.execute(() -> onAdmitted(message, bytes)));
        if (asked.isEmpty()) {
            closed = true;
            streamControl.end();
            return;
        }
        pendingReservation = asked;
        timeout = Optional.of(eventLoop.schedule(this::onTimeout, TIMEOUT_SECONDS, TimeUnit.SECONDS));
    }

    /** A message that fits into an enlarged flow-control window can arrive completely while it waits for memory. */
    private void onMessageEnd() {
        messageNumber++;
        if (pendingReservation.isPresent()) {
            pendingReservation.get().cancel();
            endWait();
        }
        release();
    }

    private void onAdmitted(long message, long bytes) {
        if (closed || message != messageNumber) {
            budget.release(bytes);
            return;
        }
        reservedBytes = bytes;
        endWait();
    }

    private void endWait() {
        timeout.ifPresent(timer -> timer.cancel(false));
        pendingReservation = Optional.empty();
        int kept = withheldWindowBytes;
        withheldWindowBytes = 0;
        eventLoop.execute(() -> streamControl.resume(kept)); // Resuming flushes, which must not interrupt a frame.
    }

    private void onTimeout() {
        if (pendingReservation.filter(ByteBudget.PendingReservation::cancel).isPresent()) {
            pendingReservation = Optional.empty();
            closed = true;
            streamControl.end();
        }
    }

    /**
     * Records that gRPC has consumed the given bytes. Returns whether they may be returned to the HTTP/2 flow-control
     * window. The result is false while a message waits for memory, which pauses the client.
     */
    boolean onConsumed(int bytes) {
        if (pendingReservation.isEmpty()) {
            return true;
        }
        withheldWindowBytes += bytes;
        return false;
    }

    private void release() {
        cancelAbortTimer.ifPresent(Runnable::run);
        cancelAbortTimer = Optional.empty();
        if (reservedBytes > 0) {
            budget.release(reservedBytes);
            reservedBytes = 0;
        }
    }

    /** Releases the reserved memory and cancels any wait for memory when the stream closes for any reason. */
    void closed() {
        closed = true;
        timeout.ifPresent(timer -> timer.cancel(false));
        pendingReservation.ifPresent(ByteBudget.PendingReservation::cancel);
        pendingReservation = Optional.empty();
        release();
    }
}
