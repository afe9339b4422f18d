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

    /**
     * How long an incoming message may wait for memory. After that, its gRPC stream is aborted, and the client opens a
     * new stream.
     */
    private static final long TIMEOUT_SECONDS = 10;

    private static final int HEADER_BYTES = RequestFlowController.MESSAGE_HEADER_BYTES;

    private final ByteBudget budget;
    private final int bytesMax;
    private final EventExecutor thread;
    private final StreamControl call;

    /**
     * The number of bytes read so far of the current gRPC message's 5-byte header. The message length from that header
     * is accumulated in {@code length}.
     */
    private int headerBytes;

    private int length;
    /** The number of bytes of the current gRPC message that have not arrived yet. */
    private long leftBytes;

    private long takenBytes;
    private int keptBytes;
    private boolean over;
    private Optional<Runnable> endProbation = Optional.empty();
    private Optional<ByteBudget.PendingReservation> waiting = Optional.empty();
    private Optional<ScheduledFuture<?>> timeout = Optional.empty();

    /** The operations with which the tracker resumes, aborts or sets a time limit on its HTTP/2 stream. */
    interface StreamControl {

        /**
         * Resumes a stream that was paused while waiting for memory. The pause withheld {@code keptBytes} from the
         * stream's HTTP/2 flow-control window, and this method gives them back.
         */
        void resume(int keptBytes);

        void end();

        /**
         * Starts the time limit for receiving the remainder of a partly received message, and returns the action that
         * cancels that limit. Returns empty if this stream has no time limit.
         */
        Optional<Runnable> probation();
    }

    /**
     * Creates a tracker for one gRPC stream.
     *
     * @param bytesMax the maximum message size
     */
    StreamMessageMemoryTracker(ByteBudget budget, int bytesMax, EventExecutor thread, StreamControl call) {
        this.budget = budget;
        this.bytesMax = bytesMax;
        this.thread = thread;
        this.call = call;
    }

    /**
     * Scans newly received bytes of the stream for gRPC message boundaries. Reserves memory when a message is left
     * incomplete, and releases it when the message is complete.
     */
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
            // Bytes 2 to 5 of a gRPC message header are the length. The first byte is the compression flag, and is
            // skipped.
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
            // A small message that must arrive within a time limit gets no memory reservation. Such messages may come
            // from unauthenticated callers, who could otherwise use up the memory for small requests.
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

    /**
     * Records that gRPC has consumed the given bytes. Returns whether they may be returned to the HTTP/2 flow-control
     * window. The result is false while a message waits for memory, which pauses the client.
     */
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

    /**
     * Releases the stream's reserved memory and cancels any wait for memory. Called when the stream has closed for any
     * reason.
     */
    void closed() {
        over = true;
        timeout.ifPresent(timer -> timer.cancel(false));
        waiting.ifPresent(ByteBudget.PendingReservation::cancel);
        waiting = Optional.empty();
        release();
    }
}
