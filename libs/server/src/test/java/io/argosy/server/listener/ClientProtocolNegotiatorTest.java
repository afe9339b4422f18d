package io.argosy.server.listener;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.Server;
import io.grpc.netty.shaded.io.netty.channel.ChannelHandlerContext;
import io.grpc.netty.shaded.io.netty.channel.ChannelInboundHandlerAdapter;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

final class ClientProtocolNegotiatorTest {

    @Test
    void connectionWithoutGrpcBecomesUnwritableAfter64KiB() throws Exception {
        var handler = new IdleHandler();
        NonGrpcProtocol protocol = (connection, rejection) -> handler;
        var anyPort = new InetSocketAddress(InetAddress.getLoopbackAddress(), 0);
        ClientPortTls tls = TestListeners.selfSignedTls();
        ClientLimits limits = ClientLimits.fromProcessResources(0);
        Server server = ClientListenerFactory.builder(anyPort, tls, limits, Optional.of(protocol))
                .build()
                .start();
        try (var socket = new Socket(anyPort.getAddress(), server.getPort())) {
            socket.getOutputStream().write(new byte[NonGrpcProtocol.DETECTION_BYTES]);

            var config = handler.context.get(60, TimeUnit.SECONDS).channel().config();

            assertThat(config.getWriteBufferHighWaterMark()).isEqualTo(64 << 10);
        } finally {
            server.shutdownNow();
        }
    }

    private static final class IdleHandler extends ChannelInboundHandlerAdapter implements NonGrpcProtocol.Handler {
        final CompletableFuture<ChannelHandlerContext> context = new CompletableFuture<>();

        @Override
        public void handlerAdded(ChannelHandlerContext channel) {
            context.complete(channel);
        }

        @Override
        public int lastCallId() {
            return 0;
        }

        @Override
        public boolean hasCalls() {
            return false;
        }

        @Override
        public void closeGracefully() {
            var _ = context.join().close();
        }
    }
}
