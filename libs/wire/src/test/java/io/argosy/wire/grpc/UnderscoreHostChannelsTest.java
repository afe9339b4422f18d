package io.argosy.wire.grpc;

import static org.assertj.core.api.Assertions.assertThat;

import io.argosy.proto.v1.ClusterGrpc;
import io.argosy.proto.v1.DescribeClusterRequest;
import io.argosy.proto.v1.DescribeClusterResponse;
import io.argosy.proto.v1.GroupView;
import io.grpc.ManagedChannel;
import io.grpc.NameResolverRegistry;
import io.grpc.Server;
import io.grpc.netty.shaded.io.grpc.netty.NettyServerBuilder;
import io.grpc.stub.StreamObserver;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.UnknownHostException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

final class UnderscoreHostChannelsTest {

    private static final String CONTAINER_HOST = "my_project_broker_1";

    private final AtomicInteger lookups = new AtomicInteger();
    private final UnderscoreHostChannels.ResolverProvider resolvers =
            new UnderscoreHostChannels.ResolverProvider("test-host", this::lookUp);
    private Server server;

    /** The container is not known at first: it is just being started. */
    private InetAddress[] lookUp(String host) throws UnknownHostException {
        if (!host.equals(CONTAINER_HOST) || lookups.incrementAndGet() == 1) {
            throw new UnknownHostException(host);
        }
        return new InetAddress[] {InetAddress.getLoopbackAddress()};
    }

    @BeforeEach
    void start() throws Exception {
        NameResolverRegistry.getDefaultRegistry().register(resolvers);
        server = NettyServerBuilder.forAddress(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0))
                .addService(new ClusterGrpc.ClusterImplBase() {
                    @Override
                    public void describeCluster(
                            DescribeClusterRequest request, StreamObserver<DescribeClusterResponse> response) {
                        response.onNext(DescribeClusterResponse.newBuilder()
                                .addGroups(GroupView.newBuilder().setName("g1"))
                                .build());
                        response.onCompleted();
                    }
                })
                .build()
                .start();
    }

    @AfterEach
    void stop() throws Exception {
        NameResolverRegistry.getDefaultRegistry().deregister(resolvers);
        assertThat(server.shutdownNow().awaitTermination(60, TimeUnit.SECONDS)).isTrue();
    }

    @Test
    void hostWithAnUnderscoreIsReachedOnceItResolves() throws Exception {
        ManagedChannel channel = UnderscoreHostChannels.builderFor("test-host", CONTAINER_HOST, server.getPort())
                .usePlaintext()
                .build();
        try {
            assertThat(ClusterGrpc.newBlockingStub(channel)
                            .withWaitForReady()
                            .withDeadlineAfter(60, TimeUnit.SECONDS)
                            .describeCluster(DescribeClusterRequest.getDefaultInstance())
                            .getGroups(0)
                            .getName())
                    .isEqualTo("g1");
        } finally {
            assertThat(channel.shutdownNow().awaitTermination(60, TimeUnit.SECONDS))
                    .isTrue();
        }
    }

    @Test
    void peerChannelsAcceptUnderscoreHosts() throws Exception {
        ManagedChannel channel = PeerEndpoints.channelBuilder(
                        InetSocketAddress.createUnresolved(CONTAINER_HOST, 10912), 1 << 20)
                .build();

        assertThat(channel.authority()).isEqualTo(CONTAINER_HOST);
        assertThat(channel.shutdownNow().awaitTermination(60, TimeUnit.SECONDS)).isTrue();
    }
}
