package io.argosy.wire.tls;

import io.grpc.netty.shaded.io.grpc.netty.InternalProtocolNegotiationEvent;
import io.grpc.netty.shaded.io.grpc.netty.ProtocolNegotiationEvent;
import io.grpc.netty.shaded.io.netty.buffer.ByteBuf;
import io.grpc.netty.shaded.io.netty.channel.ChannelHandler;
import io.grpc.netty.shaded.io.netty.channel.ChannelHandlerContext;
import io.grpc.netty.shaded.io.netty.handler.codec.ByteToMessageDecoder;
import io.grpc.netty.shaded.io.netty.handler.ssl.SslContext;
import java.util.List;
import java.util.concurrent.TimeUnit;

/**
 * Detects the protocol of a connection from its first byte: 0x16 for a TLS handshake, the letter P for HTTP/2, and 0 to 6
 * for RocketMQ's remoting protocol and Kafka. Any other byte is treated as plaintext HTTP/2, whose handler then closes the
 * connection.
 */
public abstract class TlsDetector extends ByteToMessageDecoder {

    private static final int TLS_HANDSHAKE = 0x16;
    private static final int FRAME_FIRST_BYTE_MAX = 6;

    /**
     * How long a rejected connection stays open, so that the client can receive the error. The time is short because
     * only a limited number of rejected connections can be open at a time.
     */
    private static final long LINGER_SECONDS = 3;

    private ProtocolNegotiationEvent negotiation = InternalProtocolNegotiationEvent.getDefault();

    /** Handles the detected protocol. An implementation must call either {@link #installNextHandler} or {@link #reject}. */
    protected abstract void onDetected(ChannelHandlerContext channel, boolean encrypted);

    /**
     * Handles a connection that starts with the size of a remoting or Kafka frame, which has at most 100 MiB.
     *
     * @return false to treat the connection as plaintext HTTP/2 instead
     */
    protected boolean acceptRemoting(ChannelHandlerContext channel) {
        return false;
    }

    /**
     * Called when gRPC starts the protocol negotiation. The returned event is passed to the next handler once the
     * connection is accepted.
     */
    protected ProtocolNegotiationEvent onNegotiation(ProtocolNegotiationEvent event) {
        return event;
    }

    protected final void installNextHandler(ChannelHandlerContext channel, ChannelHandler next) {
        channel.pipeline().addAfter(channel.name(), null, next);
        channel.fireUserEventTriggered(negotiation);
    }

    /**
     * Rejects the connection, so that its calls fail with the given reason.
     *
     * @param reason the error message, in ASCII
     */
    protected final void reject(ChannelHandlerContext channel, boolean encrypted, SslContext context, String reason) {
        channel.pipeline().addAfter(channel.name(), null, new RejectedConnectionHandler(reason));
        if (encrypted) {
            channel.pipeline().addAfter(channel.name(), null, context.newHandler(channel.alloc()));
        }
        closeLater(channel);
    }

    /** Closes a rejected connection after a short delay. */
    protected static void closeLater(ChannelHandlerContext channel) {
        Runnable end = () -> {
            var _ = channel.channel().close();
        };
        var _ = channel.executor().schedule(end, LINGER_SECONDS, TimeUnit.SECONDS);
    }

    @Override
    protected final void decode(ChannelHandlerContext channel, ByteBuf in, List<Object> out) {
        int first = in.getUnsignedByte(in.readerIndex());
        if (first > FRAME_FIRST_BYTE_MAX || !acceptRemoting(channel)) {
            onDetected(channel, first == TLS_HANDSHAKE);
        }
        // Removing this decoder passes the buffered bytes, including the first byte, to the next handler.
        channel.pipeline().remove(this);
    }

    /** Holds back gRPC's negotiation event until the handler for the detected protocol is installed. */
    @Override
    public final void userEventTriggered(ChannelHandlerContext channel, Object event) throws Exception {
        if (event instanceof ProtocolNegotiationEvent started) {
            negotiation = onNegotiation(started);
        } else {
            super.userEventTriggered(channel, event);
        }
    }
}
