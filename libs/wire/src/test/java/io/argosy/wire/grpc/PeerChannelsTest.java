package io.argosy.wire.grpc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.argosy.proto.v1.DescribeStoreRequest;
import io.argosy.proto.v1.DescribeStoreResponse;
import io.argosy.proto.v1.RaftPeerGrpc;
import io.argosy.wire.testing.FreePort;
import io.argosy.wire.testing.Host;
import io.grpc.Channel;
import io.grpc.ConnectivityState;
import io.grpc.ManagedChannel;
import io.grpc.NameResolverProvider;
import io.grpc.NameResolverRegistry;
import io.grpc.Server;
import io.grpc.Status;
import io.grpc.netty.shaded.io.grpc.netty.NettyChannelBuilder;
import io.grpc.netty.shaded.io.netty.channel.MultiThreadIoEventLoopGroup;
import io.grpc.netty.shaded.io.netty.channel.nio.NioIoHandler;
import io.grpc.netty.shaded.io.netty.channel.socket.nio.NioSocketChannel;
import io.grpc.netty.shaded.io.netty.util.concurrent.ScheduledFuture;
import io.grpc.stub.StreamObserver;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.UnknownHostException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Uses real sockets. The timers of the channels, such as gRPC's reconnect backoff, run on simulated time. */
class PeerChannelsTest {

    private static final String SCHEME = "peer-channels-test";

    private final int port = FreePort.address().getPort();
    private final InetSocketAddress peer = InetSocketAddress.createUnresolved("peer", port);
    private final SimulatedTimers timers = new SimulatedTimers();
    private final List<Server> servers = new ArrayList<>();
    private final AtomicInteger handshakes = new AtomicInteger();
    private final NameResolverProvider resolver = new UnderscoreHostChannels.ResolverProvider(SCHEME, this::resolve);
    private final PeerChannels channels = new PeerChannels(this::builder, this::handshake);

    /** The address of the peer's host name; empty if the name is unknown. */
    private volatile String peerIp = "127.0.0.1";

    private volatile CompletableFuture<Void> handshakeResult = CompletableFuture.completedFuture(null);
    private volatile Consumer<Runnable> responder = Runnable::run;

    private static final class SimulatedTimers extends MultiThreadIoEventLoopGroup {
        private record Timer(long dueNanos, Runnable task, ScheduledFuture<?> handle) {}

        private final Queue<Timer> pendingTimers = new ConcurrentLinkedQueue<>();
        private final AtomicLong nowNanos = new AtomicLong();

        SimulatedTimers() {
            super(1, NioIoHandler.newFactory());
        }

        @Override
        public ScheduledFuture<?> schedule(Runnable task, long delay, TimeUnit unit) {
            ScheduledFuture<?> handle = super.schedule(task, 1, TimeUnit.DAYS);
            pendingTimers.add(new Timer(nowNanos.get() + unit.toNanos(delay), task, handle));
            return handle;
        }

        void advanceSeconds(int seconds) {
            long now = nowNanos.addAndGet(TimeUnit.SECONDS.toNanos(seconds));
            for (Timer timer : pendingTimers) {
                if (timer.dueNanos <= now && timer.handle.cancel(false)) {
                    timer.task.run();
                }
            }
        }
    }

    @BeforeEach
    void registerResolver() {
        NameResolverRegistry.getDefaultRegistry().register(resolver);
    }

    @AfterEach
    void stop() {
        channels.close();
        servers.forEach(Server::shutdownNow);
        NameResolverRegistry.getDefaultRegistry().deregister(resolver);
        var _ = timers.shutdownGracefully();
    }

    @Test
    void callSucceedsWithinASecondAfterAFiveMinuteOutage() throws Exception {
        Server server = startPeer();
        assertThat(call().join()).isEqualTo(peerIp);
        server.shutdownNow().awaitTermination();
        for (int seconds = 0; seconds < 300; seconds += 10) {
            timers.advanceSeconds(10);
            assertUnavailable(call());
        }

        startPeer();
        timers.advanceSeconds(1);

        assertPeerResponds();
    }

    @Test
    void peerIsReachedAtTheNewAddressOfItsHostName() throws Exception {
        Host.assumeLinux("a second loopback address");
        Server server = startPeer();
        assertThat(call().join()).isEqualTo("127.0.0.1");
        server.shutdownNow().awaitTermination();
        assertUnavailable(call());
        assertUnavailable(call());

        peerIp = "127.0.0.2";
        startPeer();

        assertPeerResponds();
    }

    @Test
    void peerIsReachedOnceItsHostNameResolves() throws Exception {
        startPeer();
        peerIp = "";
        assertUnavailable(call());

        peerIp = "127.0.0.1";

        assertPeerResponds();
    }

    @Test
    void concurrentCallsShareOneHandshakeAndWaitForIt() throws Exception {
        startPeer();
        handshakeResult = new CompletableFuture<>();
        var calls = List.of(call(), call(), call());
        assertThat(channels.authenticatedChannel(peer)).isNotDone();

        handshakeResult.complete(null);

        assertThat(calls).map(CompletableFuture::join).containsOnly(peerIp);
        assertThat(handshakes).hasValue(1);
    }

    @Test
    void failedHandshakeIsRepeatedOnlyByTheNextCall() throws Exception {
        startPeer();
        handshakeResult = CompletableFuture.failedFuture(Status.UNAUTHENTICATED.asRuntimeException());
        assertThatThrownBy(call()::join).hasMessageContaining("UNAUTHENTICATED");

        handshakeResult = CompletableFuture.completedFuture(null);

        assertThat(call().join()).isEqualTo(peerIp);
        assertThat(handshakes).hasValue(2);
    }

    @Test
    void channelToAStoppingPeerIsEvictedAndFinishesItsCalls() throws Exception {
        Server server = startPeer();
        CompletableFuture<Runnable> respond = new CompletableFuture<>();
        responder = respond::complete;
        var inFlight = call();
        respond.join();
        ManagedChannel channel = (ManagedChannel) channels.channel(peer);
        server.shutdown();
        await().until(() -> channel.getState(false) != ConnectivityState.READY);

        channels.channel(InetSocketAddress.createUnresolved("other", port));
        respond.join().run();

        assertThat(channel.isShutdown()).isTrue();
        assertThat(inFlight.join()).isEqualTo(peerIp);
    }

    @Test
    void callsReconnectAfterDisconnectButFailAfterClose() throws Exception {
        startPeer();
        call().join();

        channels.disconnect();
        assertThat(call().join()).isEqualTo(peerIp);
        assertThat(handshakes).hasValue(2);

        channels.close();
        assertUnavailable(call());
    }

    /** Simulated time stands still. gRPC reports a channel's failure slightly after it has failed the calls. */
    private void assertPeerResponds() {
        await().untilAsserted(() ->
                assertThat(call().exceptionally(Throwable::toString).join()).isEqualTo(peerIp));
    }

    private static void assertUnavailable(CompletableFuture<String> call) {
        assertThatThrownBy(call::join).hasMessageContaining("UNAVAILABLE");
    }

    /** Returns the IP address of the server that responds. */
    private CompletableFuture<String> call() {
        var request = DescribeStoreRequest.getDefaultInstance();
        return channels.call(peer, RaftPeerGrpc.getDescribeStoreMethod(), request, Duration.ofSeconds(60))
                .thenApply(DescribeStoreResponse::getGroupName);
    }

    private Server startPeer() throws IOException {
        var response = DescribeStoreResponse.newBuilder().setGroupName(peerIp).build();
        Server server = PeerEndpoints.serverBuilder(new InetSocketAddress(peerIp, port), 1 << 20)
                .addService(new RaftPeerGrpc.RaftPeerImplBase() {
                    @Override
                    public void describeStore(DescribeStoreRequest request, StreamObserver<DescribeStoreResponse> out) {
                        responder.accept(() -> {
                            out.onNext(response);
                            out.onCompleted();
                        });
                    }
                })
                .build();
        servers.add(server);
        return server.start();
    }

    private NettyChannelBuilder builder(InetSocketAddress address) {
        return UnderscoreHostChannels.builderFor(SCHEME, address.getHostString(), address.getPort())
                .usePlaintext()
                .directExecutor()
                .eventLoopGroup(timers)
                .channelType(NioSocketChannel.class);
    }

    private CompletableFuture<Void> handshake(Channel channel) {
        handshakes.incrementAndGet();
        return handshakeResult;
    }

    private InetAddress[] resolve(String host) throws UnknownHostException {
        if (peerIp.isEmpty()) {
            throw new UnknownHostException(host);
        }
        return InetAddress.getAllByName(peerIp);
    }
}
