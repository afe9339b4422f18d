package io.argosy.server.listener;

import io.grpc.netty.shaded.io.netty.channel.ChannelConfig;
import io.grpc.netty.shaded.io.netty.channel.RecvByteBufAllocator;
import io.grpc.netty.shaded.io.netty.channel.ServerChannelRecvByteBufAllocator;
import io.grpc.netty.shaded.io.netty.util.UncheckedBooleanSupplier;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;

/**
 * Accepts connections no faster than they are checked: each has a file descriptor by then, and a thousand that come at
 * once would take those of the log.
 *
 * <p>For maintainers. Netty asks an allocator of buffers how many connections it may accept at a time; gRPC gives no
 * other way to its listening socket. Everything happens on the thread that accepts, but for the end of a pause.
 */
final class AcceptPace implements RecvByteBufAllocator {

    static final int AHEAD_MAX = 16;

    private static final Executor PAUSE = CompletableFuture.delayedExecutor(5, TimeUnit.MILLISECONDS, Runnable::run);

    /** A connection that broke off before it was checked must not keep others out. */
    private static final int PAUSES_MAX = 100;

    private final LongSupplier lookedAt;

    /** @param lookedAt how many connections have been checked */
    AcceptPace(LongSupplier lookedAt) {
        this.lookedAt = lookedAt;
    }

    @Override
    public ExtendedHandle newHandle() {
        return new Pacing((ExtendedHandle) new ServerChannelRecvByteBufAllocator().newHandle());
    }

    private final class Pacing extends DelegatingHandle implements ExtendedHandle {

        private final ExtendedHandle handle;
        private final AtomicLong accepted = new AtomicLong(lookedAt.getAsLong());

        Pacing(ExtendedHandle handle) {
            super(handle);
            this.handle = handle;
        }

        @Override
        public void reset(ChannelConfig port) {
            super.reset(port);
            if (isAhead()) {
                port.setAutoRead(false);
                goOnLater(port, 0);
            }
        }

        @Override
        public void incMessagesRead(int connections) {
            super.incMessagesRead(connections);
            accepted.addAndGet(connections);
        }

        @Override
        public boolean continueReading() {
            return !isAhead() && handle.continueReading();
        }

        @Override
        public boolean continueReading(UncheckedBooleanSupplier moreToRead) {
            return !isAhead() && handle.continueReading(moreToRead);
        }

        private boolean isAhead() {
            return accepted.get() - lookedAt.getAsLong() >= AHEAD_MAX;
        }

        private void goOnLater(ChannelConfig port, int pauses) {
            PAUSE.execute(() -> {
                if (isAhead() && pauses < PAUSES_MAX) {
                    goOnLater(port, pauses + 1);
                    return;
                }
                if (isAhead()) {
                    accepted.set(lookedAt.getAsLong());
                }
                port.setAutoRead(true);
            });
        }
    }
}
