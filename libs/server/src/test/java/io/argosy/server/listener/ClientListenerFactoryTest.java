package io.argosy.server.listener;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.argosy.proto.v1.ClusterGrpc;
import io.argosy.proto.v1.DescribeClusterRequest;
import io.argosy.proto.v1.DescribeClusterResponse;
import io.argosy.proto.v1.GroupView;
import io.argosy.wire.grpc.EventLoops;
import io.argosy.wire.grpc.PeerEndpoints;
import io.argosy.wire.tls.SelfSignedCertificate;
import io.grpc.Attributes;
import io.grpc.ManagedChannel;
import io.grpc.Server;
import io.grpc.ServerTransportFilter;
import io.grpc.StatusRuntimeException;
import io.grpc.netty.shaded.io.grpc.netty.GrpcSslContexts;
import io.grpc.netty.shaded.io.grpc.netty.NettyChannelBuilder;
import io.grpc.netty.shaded.io.netty.channel.EventLoopGroup;
import io.grpc.netty.shaded.io.netty.handler.ssl.util.InsecureTrustManagerFactory;
import io.grpc.netty.shaded.io.netty.util.concurrent.SingleThreadEventExecutor;
import io.grpc.netty.shaded.io.netty.util.internal.ThreadExecutorMap;
import io.grpc.stub.StreamObserver;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.nio.channels.SocketChannel;
import java.nio.charset.StandardCharsets;
import java.security.SecureRandom;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

final class ClientListenerFactoryTest {

    private ClientPortTls tls;
    private Server server;

    @BeforeEach
    void start() throws Exception {
        tls = TestListeners.selfSignedTls();
        server = TestListeners.start(tls, ClientLimits.fromProcessResources(0), new OneGroup().bindService());
    }

    @AfterEach
    void stop() throws Exception {
        assertThat(server.shutdownNow().awaitTermination(60, TimeUnit.SECONDS)).isTrue();
    }

    @Test
    void peersCommunicateWhileAllThreadsOfTheClientPortAreBusy() throws Exception {
        CompletableFuture<Void> entered = new CompletableFuture<>();
        CompletableFuture<Void> released = new CompletableFuture<>();
        InetSocketAddress anyPort = new InetSocketAddress(InetAddress.getLoopbackAddress(), 0);
        Server busy = ClientListenerFactory.builder(
                        anyPort, tls, ClientLimits.fromProcessResources(0), Optional.empty())
                .addService(new ClusterGrpc.ClusterImplBase() {
                    @Override
                    public void describeCluster(
                            DescribeClusterRequest request, StreamObserver<DescribeClusterResponse> response) {
                        ThreadExecutorMap.currentExecutor().parent().forEach(thread -> thread.execute(released::join));
                        entered.complete(null);
                    }
                })
                .build()
                .start();
        Server peer = PeerEndpoints.serverBuilder(anyPort, 1 << 10)
                .addService(new OneGroup())
                .build()
                .start();
        ManagedChannel client = NettyChannelBuilder.forAddress("127.0.0.1", busy.getPort())
                .usePlaintext()
                .build();
        try {
            var _ = ClusterGrpc.newFutureStub(client).describeCluster(DescribeClusterRequest.getDefaultInstance());
            entered.get(60, TimeUnit.SECONDS);

            assertThat(queryBrokerGroupName(PeerEndpoints.channelBuilder(
                            new InetSocketAddress(anyPort.getAddress(), peer.getPort()), 1 << 10)))
                    .isEqualTo("g1");
        } finally {
            released.complete(null);
            client.shutdownNow();
            busy.shutdownNow();
            peer.shutdownNow();
        }
    }

    @Test
    void plaintextAndTlsClientsShareOnePort() throws Exception {
        assertThat(queryBrokerGroupName(channel().usePlaintext())).isEqualTo("g1");
        assertThat(queryBrokerGroupName(channel()
                        .sslContext(GrpcSslContexts.forClient()
                                .trustManager(InsecureTrustManagerFactory.INSTANCE)
                                .build())))
                .isEqualTo("g1");
    }

    @Test
    void clientCanVerifyTheServerCertificate() throws Exception {
        SelfSignedCertificate certificate = SelfSignedCertificate.create("argosy", Instant.now(), new SecureRandom());
        Server checked = TestListeners.start(
                ClientPortTls.of(certificate), ClientLimits.fromProcessResources(0), new OneGroup().bindService());
        try {
            assertThat(queryBrokerGroupName(NettyChannelBuilder.forAddress("localhost", checked.getPort())
                            .sslContext(GrpcSslContexts.forClient()
                                    .trustManager(certificate.certificate())
                                    .build())))
                    .isEqualTo("g1");
        } finally {
            assertThat(checked.shutdownNow().awaitTermination(60, TimeUnit.SECONDS))
                    .isTrue();
        }
    }

    @Test
    void malformedInputClosesOnlyItsOwnConnection() throws Exception {
        byte[] noise = new byte[4096];
        new Random(7).nextBytes(noise);
        noise[0] = 'x';
        byte[] brokenTls = noise.clone();
        brokenTls[0] = 0x16;
        byte[] http1 = "GET / HTTP/1.1\r\nHost: a\r\n\r\n".getBytes(StandardCharsets.US_ASCII);

        for (byte[] garbage : new byte[][] {noise, brokenTls, http1}) {
            try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), server.getPort())) {
                socket.setSoTimeout(60_000);
                socket.getOutputStream().write(garbage);
                readUntilClosed(socket.getInputStream());
            }
        }

        assertThat(queryBrokerGroupName(channel().usePlaintext())).isEqualTo("g1");
    }

    @Test
    void connectionBurstDoesNotBlockLaterConnections() throws Exception {
        Server small = TestListeners.start(tls, ClientLimits.of(16 << 20, 16 << 20, 20), new OneGroup().bindService());
        List<SocketChannel> burst = new ArrayList<>();
        try {
            for (int i = 0; i < 500; i++) {
                burst.add(SocketChannel.open(new InetSocketAddress(InetAddress.getLoopbackAddress(), small.getPort())));
                burst.get(i).configureBlocking(false);
            }
            // Admitted connections stay idle. The others are closed, some after three seconds.
            await().until(() ->
                    burst.stream().filter(ClientListenerFactoryTest::isOpen).count() == 20);

            for (SocketChannel connection : burst) {
                connection.close();
            }
            await().atMost(60, TimeUnit.SECONDS)
                    .ignoreExceptionsInstanceOf(StatusRuntimeException.class)
                    .until(() -> queryBrokerGroupName(NettyChannelBuilder.forAddress("127.0.0.1", small.getPort())
                                    .usePlaintext())
                            .equals("g1"));
        } finally {
            for (SocketChannel connection : burst) {
                connection.close();
            }
            assertThat(small.shutdownNow().awaitTermination(60, TimeUnit.SECONDS))
                    .isTrue();
        }
    }

    @Test
    void perAddressConnectionLimitIsEnforcedWithAReason() throws Exception {
        ClientLimits limits = ClientLimits.fromProcessResources(1);
        Server few = TestListeners.start(tls, limits, new OneGroup().bindService());
        try {
            try (SocketChannel first =
                    SocketChannel.open(new InetSocketAddress(InetAddress.getLoopbackAddress(), few.getPort()))) {
                assertThat(first.isConnected()).isTrue();
                // Another thread could otherwise count a later connection first, and reject this one.
                await().until(() -> limits.connections().completedLimitChecks() == 1);
                await().untilAsserted(() -> assertThatThrownBy(
                                () -> queryBrokerGroupName(NettyChannelBuilder.forAddress("127.0.0.1", few.getPort())
                                        .usePlaintext()))
                        .hasMessageContaining("at most 1 connections from one address"));
            }
            await().ignoreExceptionsInstanceOf(StatusRuntimeException.class)
                    .until(() -> queryBrokerGroupName(NettyChannelBuilder.forAddress("127.0.0.1", few.getPort())
                                    .usePlaintext())
                            .equals("g1"));
        } finally {
            assertThat(few.shutdownNow().awaitTermination(60, TimeUnit.SECONDS)).isTrue();
        }
    }

    /** The port accepts no faster than it checks: one that is not counted slows those after it. */
    @Test
    void refusedConnectionsDoNotDelayAcceptingLaterConnections() throws Exception {
        ClientLimits limits = ClientLimits.fromProcessResources(1);
        Server few = TestListeners.start(tls, limits);
        List<SocketChannel> connections = new ArrayList<>();
        try {
            for (int i = 0; i < 20; i++) {
                connections.add(
                        SocketChannel.open(new InetSocketAddress(InetAddress.getLoopbackAddress(), few.getPort())));
            }
            await().until(() -> limits.connections().completedLimitChecks() == 20);
        } finally {
            for (SocketChannel connection : connections) {
                connection.close();
            }
            assertThat(few.shutdownNow().awaitTermination(60, TimeUnit.SECONDS)).isTrue();
        }
    }

    @Test
    void newConnectionCountsAsCheckedOnlyAfterItsThreadHasServedTheExistingOnes() throws Exception {
        ClientLimits limits = ClientLimits.fromProcessResources(0);
        EventLoopGroup workers = EventLoops.newGroup("only-worker", 1);
        var worker = (SingleThreadEventExecutor) workers.next();
        CompletableFuture<Void> entered = new CompletableFuture<>();
        CompletableFuture<Void> released = new CompletableFuture<>();
        CompletableFuture<Long> checkedWhenServed = new CompletableFuture<>();
        Server paced = ClientListenerFactory.builder(
                        new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), tls, limits, Optional.empty())
                .workerEventLoopGroup(workers)
                .addTransportFilter(new ServerTransportFilter() {
                    @Override
                    public Attributes transportReady(Attributes attributes) {
                        checkedWhenServed.complete(limits.connections().completedLimitChecks());
                        return attributes;
                    }
                })
                .build()
                .start();
        try (Socket existing = new Socket(InetAddress.getLoopbackAddress(), paced.getPort());
                Socket added = new Socket()) {
            await().until(() -> limits.connections().completedLimitChecks() == 1);
            worker.execute(() -> {
                entered.complete(null);
                released.join();
            });
            entered.get(60, TimeUnit.SECONDS);
            // The HTTP/2 preface and an empty SETTINGS frame make the transport ready.
            existing.getOutputStream()
                    .write("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n\0\0\0\4\0\0\0\0\0".getBytes(StandardCharsets.US_ASCII));
            added.connect(existing.getRemoteSocketAddress());
            await().until(() -> worker.pendingTasks() > 0);

            released.complete(null);

            assertThat(checkedWhenServed.get(60, TimeUnit.SECONDS)).isOne();
            await().until(() -> limits.connections().completedLimitChecks() == 2);
        } finally {
            released.complete(null);
            assertThat(paced.shutdownNow().awaitTermination(60, TimeUnit.SECONDS))
                    .isTrue();
            workers.shutdownGracefully(0, 60, TimeUnit.SECONDS).get();
        }
    }

    private static boolean isOpen(SocketChannel connection) {
        try {
            return connection.read(ByteBuffer.allocate(100)) >= 0;
        } catch (IOException e) {
            return false; // A reset.
        }
    }

    /** Returns when the server has closed the connection, orderly or not. */
    private static void readUntilClosed(InputStream in) throws Exception {
        try {
            in.readAllBytes();
        } catch (java.net.SocketTimeoutException e) {
            throw e;
        } catch (java.net.SocketException e) {
            // A reset: closed while our bytes were still unread.
            assertThat(e).hasMessageContaining("reset");
        }
    }

    private NettyChannelBuilder channel() {
        return NettyChannelBuilder.forAddress("127.0.0.1", server.getPort());
    }

    private static String queryBrokerGroupName(NettyChannelBuilder builder) throws Exception {
        ManagedChannel channel = builder.build();
        try {
            return ClusterGrpc.newBlockingStub(channel)
                    .withDeadlineAfter(60, TimeUnit.SECONDS)
                    .describeCluster(DescribeClusterRequest.getDefaultInstance())
                    .getGroups(0)
                    .getName();
        } finally {
            assertThat(channel.shutdownNow().awaitTermination(60, TimeUnit.SECONDS))
                    .isTrue();
        }
    }

    private static final class OneGroup extends ClusterGrpc.ClusterImplBase {
        @Override
        public void describeCluster(DescribeClusterRequest request, StreamObserver<DescribeClusterResponse> response) {
            response.onNext(DescribeClusterResponse.newBuilder()
                    .addGroups(GroupView.newBuilder().setName("g1"))
                    .build());
            response.onCompleted();
        }
    }
}
