package io.argosy.server.listener;

import io.grpc.netty.shaded.io.netty.channel.ChannelHandlerContext;
import io.grpc.netty.shaded.io.netty.channel.ChannelOutboundHandlerAdapter;
import io.grpc.netty.shaded.io.netty.channel.ChannelPromise;
import io.grpc.netty.shaded.io.netty.util.ReferenceCountUtil;

/**
 * The last Netty handler of a connection without gRPC. The port belongs to a gRPC server, which still regards the
 * connection as a gRPC connection that has not finished its handshake.
 */
final class GrpcServerAdapter extends ChannelOutboundHandlerAdapter {
    private final NonGrpcProtocol.Handler handler;

    GrpcServerAdapter(NonGrpcProtocol.Handler handler) {
        this.handler = handler;
    }

    /**
     * Drops the command with which the gRPC server forces a connection to end. While the port is open, the cause is only
     * the handshake timeout. Otherwise it is a forced shutdown, which does not always call {@link #close}.
     */
    @Override
    public void write(ChannelHandlerContext channel, Object message, ChannelPromise promise) {
        ReferenceCountUtil.release(message);
        if (!channel.channel().parent().isOpen()) {
            handler.closeGracefully();
        }
        var _ = promise.setSuccess();
    }

    @Override
    public void close(ChannelHandlerContext channel, ChannelPromise promise) {
        var _ = channel.channel().closeFuture().addListener(closed -> promise.trySuccess());
        handler.closeGracefully();
    }
}
