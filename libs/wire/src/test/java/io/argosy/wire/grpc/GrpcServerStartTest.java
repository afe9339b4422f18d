package io.argosy.wire.grpc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.grpc.InternalChannelz;
import io.grpc.netty.shaded.io.grpc.netty.NettyServerBuilder;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import org.junit.jupiter.api.Test;

final class GrpcServerStartTest {

    @Test
    void failedStartLeavesNoServerInTheStaticRegistry() throws IOException {
        var before = InternalChannelz.instance().getServers(0, 1000).servers;
        try (var taken = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            var builder = NettyServerBuilder.forAddress(taken.getLocalSocketAddress());

            assertThatThrownBy(() -> GrpcServerStart.start(builder.build())).isInstanceOf(IOException.class);
        }

        assertThat(before).containsAll(InternalChannelz.instance().getServers(0, 1000).servers);
    }
}
