package io.argosy.wire.tls;

import io.grpc.netty.shaded.io.netty.channel.ChannelHandlerContext;
import io.grpc.netty.shaded.io.netty.handler.codec.http2.Http2ConnectionAdapter;
import io.grpc.netty.shaded.io.netty.handler.codec.http2.Http2ConnectionHandler;
import io.grpc.netty.shaded.io.netty.handler.codec.http2.Http2Stream;
import io.grpc.netty.shaded.io.netty.handler.ssl.SslHandler;

/**
 * Makes an outbound connection encrypt each HTTP/2 frame into one buffer. By default, Netty first copies frames into
 * pieces of 16 KiB and then allocates one output buffer for each piece.
 */
final class WholeFrameEncryption extends Http2ConnectionAdapter {

    private final Http2ConnectionHandler http2;

    private WholeFrameEncryption(Http2ConnectionHandler http2) {
        this.http2 = http2;
    }

    /**
     * Makes the connection encrypt each HTTP/2 frame into a single buffer. The setting takes effect with the first RPC,
     * because gRPC gives no earlier access to its TLS handler.
     */
    static void install(Http2ConnectionHandler http2) {
        http2.connection().addListener(new WholeFrameEncryption(http2));
    }

    @Override
    public void onStreamActive(Http2Stream stream) {
        ChannelHandlerContext context = http2.encoder().flowController().channelHandlerContext();
        SslHandler tls = context.pipeline().get(SslHandler.class);
        if (tls != null) {
            tls.setWrapDataSize(0);
        }
    }
}
