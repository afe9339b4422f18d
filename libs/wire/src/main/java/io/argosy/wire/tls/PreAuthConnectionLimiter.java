package io.argosy.wire.tls;

import io.grpc.netty.shaded.io.netty.buffer.ByteBuf;
import io.grpc.netty.shaded.io.netty.channel.ChannelHandlerContext;
import io.grpc.netty.shaded.io.netty.channel.ChannelInboundHandlerAdapter;
import io.grpc.netty.shaded.io.netty.util.ReferenceCountUtil;
import java.util.Iterator;
import java.util.LinkedHashSet;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;

/**
 * Limits the number, lifetime and received bytes of the unauthenticated connections on the port for other servers. When
 * the maximum number is reached, a new connection evicts the oldest one. Cluster members authenticate within
 * milliseconds, before they can be evicted, so other callers cannot lock them out. Thread-safe.
 */
final class PreAuthConnectionLimiter {

    static final int CONNECTIONS_MAX = 200;

    /** The limit before authentication. A handshake with a long certificate chain needs about a third of it. */
    static final int BYTES_BEFORE_AUTH_MAX = 16 << 10;

    /** Without TLS, all these bytes can open gRPC calls. The proof of the cluster secret needs about a third of them. */
    static final int PLAINTEXT_BYTES_BEFORE_AUTH_MAX = 2 << 10;

    /**
     * The time after which a connection that is still unauthenticated is closed. It covers the TLS handshake and any
     * authentication exchange that follows the handshake.
     */
    static final long AUTH_TIMEOUT_SECONDS = 20;

    /** The unauthenticated connections in order of arrival. Guarded by the set itself. */
    private final Set<ConnectionGuard> unauthenticatedConnections = new LinkedHashSet<>();

    ConnectionGuard newGuard() {
        return new ConnectionGuard();
    }

    private void add(ConnectionGuard caller) {
        Optional<ConnectionGuard> oldest = Optional.empty();
        synchronized (unauthenticatedConnections) {
            unauthenticatedConnections.add(caller);
            if (unauthenticatedConnections.size() > CONNECTIONS_MAX) {
                Iterator<ConnectionGuard> inOrder = unauthenticatedConnections.iterator();
                oldest = Optional.of(inOrder.next());
                inOrder.remove();
            }
        }
        oldest.ifPresent(ConnectionGuard::disconnect);
    }

    private void remove(ConnectionGuard caller) {
        synchronized (unauthenticatedConnections) {
            unauthenticatedConnections.remove(caller);
        }
    }

    /**
     * Closes one unauthenticated connection if it stays open too long or sends too many bytes. This must be the first
     * handler in the Netty pipeline.
     */
    final class ConnectionGuard extends ChannelInboundHandlerAdapter {

        private volatile Optional<ChannelHandlerContext> connection = Optional.empty();
        private long receivedBytes;
        private boolean isPlaintext;
        private Optional<Future<?>> timeoutTask = Optional.empty();

        @Override
        public void handlerAdded(ChannelHandlerContext context) {
            connection = Optional.of(context);
            var _ = context.channel().closeFuture().addListener(over -> remove(this));
            timeoutTask =
                    Optional.of(context.executor().schedule(this::disconnect, AUTH_TIMEOUT_SECONDS, TimeUnit.SECONDS));
            add(this);
        }

        /**
         * Cancels the authentication timeout. This handler is removed when the connection has authenticated or closed.
         */
        @Override
        public void handlerRemoved(ChannelHandlerContext context) {
            timeoutTask.ifPresent(timer -> timer.cancel(false));
        }

        @Override
        public void channelRead(ChannelHandlerContext context, Object message) {
            // Check the byte limit before counting the current read. This read may complete the TLS handshake and
            // already contain application data, which must not count against the limit for unauthenticated connections.
            boolean isOverLimit = receivedBytes > BYTES_BEFORE_AUTH_MAX;
            receivedBytes += message instanceof ByteBuf read ? read.readableBytes() : 0;
            if (isOverLimit || (isPlaintext && receivedBytes > PLAINTEXT_BYTES_BEFORE_AUTH_MAX)) {
                ReferenceCountUtil.release(message);
                disconnect();
                return;
            }
            context.fireChannelRead(message);
        }

        /**
         * Applies the lower limit of a connection without TLS. Call it on the connection's event loop.
         *
         * @return false if the bytes that were already received exceed it, so that the connection is closed
         */
        boolean admitPlaintext() {
            isPlaintext = true;
            if (receivedBytes > PLAINTEXT_BYTES_BEFORE_AUTH_MAX) {
                disconnect();
                return false;
            }
            return true;
        }

        /**
         * Marks this connection as authenticated, which lifts the limits on its lifetime and received bytes. This takes
         * effect immediately if called on the connection's event loop. Repeated calls have no effect.
         */
        void markAuthenticated() {
            remove(this);
            connection.ifPresent(context -> {
                if (context.executor().inEventLoop()) {
                    removeHandler(context);
                } else {
                    context.executor().execute(() -> removeHandler(context));
                }
            });
        }

        private void removeHandler(ChannelHandlerContext context) {
            if (!context.isRemoved()) {
                context.pipeline().remove(this);
            }
        }

        /**
         * Closes the connection: immediately if it is unauthenticated, and otherwise after its in-flight calls have
         * finished.
         */
        void disconnect() {
            connection.ifPresent(context -> {
                var _ = context.isRemoved() ? context.channel().close() : context.close();
            });
        }
    }
}
