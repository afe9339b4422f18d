package io.argosy.server.listener;

import io.grpc.netty.shaded.io.netty.buffer.ByteBuf;
import io.grpc.netty.shaded.io.netty.util.concurrent.EventExecutor;
import io.grpc.netty.shaded.io.netty.util.concurrent.ScheduledFuture;
import java.util.Optional;
import java.util.concurrent.TimeUnit;

/**
 * The messages of a stream. Each one takes request memory while it is incomplete, and a large one waits for that memory.
 * On the connection's thread.
 */
final class CountedMessages {

    /** Then the call ends: its client goes on with another one. */
    private static final long PATIENCE_SECONDS = 10;

    private static final int HEADER_BYTES = RequestGate.MESSAGE_HEADER_BYTES;

    private final ByteBudget budget;
    private final int bytesMax;
    private final EventExecutor thread;
    private final Call call;

    /** Of the header that comes now: how much of it is here, and the length as far as it is known. */
    private int headerBytes;

    private int length;
    /** Of the message that comes now. */
    private long leftBytes;

    private long takenBytes;
    private int keptBytes;
    private boolean over;
    private Optional<Runnable> endProbation = Optional.empty();
    private Optional<ByteBudget.Waiting> waiting = Optional.empty();
    private Optional<ScheduledFuture<?>> patience = Optional.empty();

    /** What can be done with the call. */
    interface Call {

        /** @param keptBytes that are to be counted as read now */
        void goOn(int keptBytes);

        void end();

        /** Reports an incomplete message. Returns the action for its end if probation bounds it; else empty. */
        Optional<Runnable> probation();
    }

    /** @param bytesMax longest message that is taken */
    CountedMessages(ByteBudget budget, int bytesMax, EventExecutor thread, Call call) {
        this.budget = budget;
        this.bytesMax = bytesMax;
        this.thread = thread;
        this.call = call;
    }

    /** More of the call has come. */
    void read(ByteBuf data) {
        int at = data.readerIndex();
        int end = data.writerIndex();
        while (at < end && !over) {
            if (leftBytes > 0) {
                int here = (int) Math.min(leftBytes, end - at);
                at += here;
                leftBytes -= here;
                if (leftBytes == 0) {
                    giveBack();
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
        boolean unsolicited = bytes <= ClientPort.UNSOLICITED_BYTES_MAX;
        endProbation = call.probation();
        if (unsolicited && endProbation.isPresent()) {
            return; // Charging it would let unauthenticated callers use up the memory for small requests.
        }
        if (bytes <= bytesMax && (unsolicited ? budget.takeUnsolicited(bytes) : budget.take(bytes))) {
            takenBytes = bytes;
            return;
        }
        Optional<ByteBudget.Waiting> asked = unsolicited || bytes > bytesMax
                ? Optional.empty()
                : budget.await(bytes, () -> thread.execute(() -> admitted(bytes)));
        if (asked.isEmpty()) {
            over = true;
            call.end();
            return;
        }
        waiting = asked;
        patience = Optional.of(thread.schedule(this::giveUp, PATIENCE_SECONDS, TimeUnit.SECONDS));
    }

    private void admitted(long bytes) {
        if (over) {
            budget.giveBack(bytes);
            return;
        }
        patience.ifPresent(timer -> timer.cancel(false));
        waiting = Optional.empty();
        takenBytes = bytes;
        int kept = keptBytes;
        keptBytes = 0;
        call.goOn(kept);
    }

    private void giveUp() {
        if (waiting.filter(ByteBudget.Waiting::giveUp).isPresent()) {
            waiting = Optional.empty();
            over = true;
            call.end();
        }
    }

    /** @return false if what was read does not count yet, so that the client sends no more */
    boolean consumed(int bytes) {
        if (waiting.isEmpty()) {
            return true;
        }
        keptBytes += bytes;
        return false;
    }

    private void giveBack() {
        endProbation.ifPresent(Runnable::run);
        endProbation = Optional.empty();
        if (takenBytes > 0) {
            budget.giveBack(takenBytes);
            takenBytes = 0;
        }
    }

    /** The call is over, whatever has come of it. */
    void closed() {
        over = true;
        patience.ifPresent(timer -> timer.cancel(false));
        waiting.ifPresent(ByteBudget.Waiting::giveUp);
        waiting = Optional.empty();
        giveBack();
    }
}
