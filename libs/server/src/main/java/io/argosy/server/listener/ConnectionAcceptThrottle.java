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
 * Slows down the accepting of connections during a burst. A connection takes a file descriptor when it is accepted, but
 * is checked against the connection limit only later. A burst could thus use up the descriptors that the Raft log
 * needs. So accepting pauses while too many connections are still unchecked.
 *
 * <p>A check counts only after its network thread has also served its existing connections once. Busy threads thus
 * get new connections more slowly, but never none. The other clients wait in the listen backlog, where they cost nothing.
 *
 * <p>This class is a buffer allocator because Netty asks the allocator how many connections to accept at a time, and
 * gRPC offers no other access to its listening socket. It runs on the accept thread, except for the timer that ends a
 * pause.
 */
final class ConnectionAcceptThrottle implements RecvByteBufAllocator {

    static final int PENDING_LIMIT_CHECKS_MAX = 16;

    private static final Executor DELAYED_EXECUTOR =
            CompletableFuture.delayedExecutor(5, TimeUnit.MILLISECONDS, Runnable::run);

    /**
     * The maximum number of consecutive 5 ms pauses in accepting connections. The listener pauses while too many
     * accepted connections have not been checked against the connection limit yet. A connection that closes early is
     * never checked, so without this maximum the listener could pause forever.
     */
    private static final int PAUSES_MAX = 100;

    private final LongSupplier completedLimitChecks;

    /**
     * Creates a throttle for one listening socket.
     *
     * @param completedLimitChecks supplies the number of accepted connections that have been checked against the connection
     *     limit so far
     */
    ConnectionAcceptThrottle(LongSupplier completedLimitChecks) {
        this.completedLimitChecks = completedLimitChecks;
    }

    @Override
    public ExtendedHandle newHandle() {
        return new ThrottlingHandle((ExtendedHandle) new ServerChannelRecvByteBufAllocator().newHandle());
    }

    private final class ThrottlingHandle extends DelegatingHandle implements ExtendedHandle {

        private final ExtendedHandle handle;
        private final AtomicLong acceptedCount = new AtomicLong(completedLimitChecks.getAsLong());

        ThrottlingHandle(ExtendedHandle handle) {
            super(handle);
            this.handle = handle;
        }

        @Override
        public void reset(ChannelConfig port) {
            super.reset(port);
            if (shouldThrottle()) {
                port.setAutoRead(false);
                resumeLater(port, 0);
            }
        }

        @Override
        public void incMessagesRead(int connections) {
            super.incMessagesRead(connections);
            acceptedCount.addAndGet(connections);
        }

        @Override
        public boolean continueReading() {
            return !shouldThrottle() && handle.continueReading();
        }

        @Override
        public boolean continueReading(UncheckedBooleanSupplier moreToRead) {
            return !shouldThrottle() && handle.continueReading(moreToRead);
        }

        private boolean shouldThrottle() {
            return acceptedCount.get() - completedLimitChecks.getAsLong() >= PENDING_LIMIT_CHECKS_MAX;
        }

        private void resumeLater(ChannelConfig port, int pauses) {
            DELAYED_EXECUTOR.execute(() -> {
                if (shouldThrottle() && pauses < PAUSES_MAX) {
                    resumeLater(port, pauses + 1);
                    return;
                }
                if (shouldThrottle()) {
                    acceptedCount.set(completedLimitChecks.getAsLong());
                }
                port.setAutoRead(true);
            });
        }
    }
}
