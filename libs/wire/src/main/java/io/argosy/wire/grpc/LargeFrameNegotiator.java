package io.argosy.wire.grpc;

import io.grpc.netty.shaded.io.grpc.netty.GrpcHttp2ConnectionHandler;
import io.grpc.netty.shaded.io.grpc.netty.InternalNettyChannelBuilder;
import io.grpc.netty.shaded.io.grpc.netty.InternalProtocolNegotiator.ProtocolNegotiator;
import io.grpc.netty.shaded.io.grpc.netty.InternalProtocolNegotiators;
import io.grpc.netty.shaded.io.grpc.netty.NettyChannelBuilder;
import io.grpc.netty.shaded.io.netty.channel.AdaptiveRecvByteBufAllocator;
import io.grpc.netty.shaded.io.netty.channel.Channel;
import io.grpc.netty.shaded.io.netty.channel.ChannelHandler;
import io.grpc.netty.shaded.io.netty.channel.ChannelOption;
import io.grpc.netty.shaded.io.netty.handler.codec.http2.Http2ConnectionAdapter;
import io.grpc.netty.shaded.io.netty.handler.codec.http2.Http2Stream;
import io.grpc.netty.shaded.io.netty.handler.ssl.SslContext;
import io.grpc.netty.shaded.io.netty.util.AsciiString;
import java.util.Optional;

/** Makes a client receive responses in large HTTP/2 frames and socket reads ({@link Http2FrameSizeUpgrade}). */
public final class LargeFrameNegotiator implements ProtocolNegotiator {

    private static final AdaptiveRecvByteBufAllocator READ_SIZES = new AdaptiveRecvByteBufAllocator(
            AdaptiveRecvByteBufAllocator.DEFAULT_MINIMUM,
            AdaptiveRecvByteBufAllocator.DEFAULT_INITIAL,
            Http2FrameSizeUpgrade.FRAME_BYTES);

    private final ProtocolNegotiator transport;

    private LargeFrameNegotiator(ProtocolNegotiator transport) {
        this.transport = transport;
    }

    /** Also selects TLS or plaintext, so the caller must not do that on the builder. */
    public static NettyChannelBuilder configure(NettyChannelBuilder channel, Optional<SslContext> tls) {
        InternalNettyChannelBuilder.setProtocolNegotiatorFactory(
                channel,
                () -> new LargeFrameNegotiator(tls.map(context -> InternalProtocolNegotiators.tls(context, null, null))
                        .orElseGet(InternalProtocolNegotiators::plaintext)));
        return channel.withOption(ChannelOption.RECVBUF_ALLOCATOR, READ_SIZES);
    }

    @Override
    public AsciiString scheme() {
        return transport.scheme();
    }

    @Override
    public ChannelHandler newHandler(GrpcHttp2ConnectionHandler http2) {
        http2.connection().addListener(new Http2ConnectionAdapter() {
            private boolean announced;

            // The first call is the earliest access to the established connection.
            @Override
            public void onStreamActive(Http2Stream stream) {
                if (!announced) {
                    announced = true;
                    Channel channel = http2.encoder()
                            .flowController()
                            .channelHandlerContext()
                            .channel();
                    channel.eventLoop().execute(() -> Http2FrameSizeUpgrade.announceLargeFrames(channel, http2));
                }
            }
        });
        return transport.newHandler(http2);
    }

    @Override
    public void close() {
        transport.close();
    }
}
