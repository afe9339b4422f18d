package io.argosy.wire.grpc;

import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptor;
import io.grpc.ClientInterceptors;
import io.grpc.ConnectivityState;
import io.grpc.ForwardingClientCall.SimpleForwardingClientCall;
import io.grpc.ForwardingClientCallListener.SimpleForwardingClientCallListener;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.netty.shaded.io.grpc.netty.NettyChannelBuilder;
import io.grpc.netty.shaded.io.netty.channel.ChannelOption;
import io.grpc.stub.ClientCalls;
import io.grpc.stub.MetadataUtils;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The channels to other servers of the cluster, by address. Thread-safe; futures complete on network threads.
 *
 * <p>There is one reconnect rule: <b>once a channel has failed to connect, failed to authenticate or lost its connection,
 * the next call opens a new channel.</b> That channel resolves the host name again and connects at once, whereas gRPC
 * would reject calls for up to two minutes. Concurrent calls share one attempt, and callers pace their own retries.
 *
 * <p>gRPC disconnects a channel after 30 minutes without calls. Opening a channel evicts all disconnected ones.
 */
public final class PeerChannels implements AutoCloseable {

    /**
     * Limits the wait for a host that drops packets. It allows for TCP's first retransmission, after one second. Later
     * retransmissions are further apart, and would delay contact with a host that returns.
     */
    private static final int CONNECT_TIMEOUT_MILLIS = 1500;

    private final Function<InetSocketAddress, NettyChannelBuilder> channelBuilderFactory;
    private final Function<Channel, CompletableFuture<Void>> authenticator;
    private final Map<InetSocketAddress, Connection> connections = new ConcurrentHashMap<>();
    private volatile boolean closed;

    /** Creates channels that need no handshake other than that of TLS. */
    public PeerChannels(Function<InetSocketAddress, NettyChannelBuilder> builders) {
        this(builders, channel -> CompletableFuture.completedFuture(null));
    }

    /** @param authenticator runs the handshake that authenticates a channel's current connection */
    public PeerChannels(
            Function<InetSocketAddress, NettyChannelBuilder> channelBuilderFactory,
            Function<Channel, CompletableFuture<Void>> authenticator) {
        this.channelBuilderFactory = channelBuilderFactory;
        this.authenticator = authenticator;
    }

    /** Returns the channel for one call that needs no authentication. */
    public Channel channel(InetSocketAddress address) {
        return connection(address).channel;
    }

    /** Returns the channel for one call or stream, once its connection is authenticated. */
    public CompletableFuture<Channel> authenticatedChannel(InetSocketAddress address) {
        return connection(address).authenticatedChannel();
    }

    /** Makes a unary call without headers. */
    public <Q, R> CompletableFuture<R> call(
            InetSocketAddress address, MethodDescriptor<Q, R> method, Q request, Duration timeout) {
        return call(address, method, request, new Metadata(), timeout);
    }

    /**
     * Makes a unary call. If it fails with UNAUTHENTICATED, because gRPC has reconnected meanwhile, authenticates and
     * retries once. The server returns that status before any handler runs, so the retry cannot create a duplicate.
     *
     * @param timeout starts after the handshake, which has its own timeout
     */
    public <Q, R> CompletableFuture<R> call(
            InetSocketAddress address, MethodDescriptor<Q, R> method, Q request, Metadata headers, Duration timeout) {
        Function<Channel, CompletableFuture<R>> send = channel -> {
            UnaryResponseFuture<R> response = new UnaryResponseFuture<>();
            CallOptions options = CallOptions.DEFAULT.withDeadlineAfter(timeout.toNanos(), TimeUnit.NANOSECONDS);
            ClientCalls.asyncUnaryCall(
                    MetadataUtils.newAttachHeadersInterceptor(headers).interceptCall(method, options, channel),
                    request,
                    response);
            return response.future();
        };
        return authenticatedChannel(address)
                .thenCompose(channel -> send.apply(channel)
                        .exceptionallyCompose(
                                failure -> Status.fromThrowable(failure).getCode() == Status.Code.UNAUTHENTICATED
                                        ? authenticatedChannel(address).thenCompose(send)
                                        : CompletableFuture.failedFuture(failure)));
    }

    /** Holds no lock while it shuts a channel down, because gRPC may then run the callbacks of any call. */
    private Connection connection(InetSocketAddress address) {
        Connection current = connections.get(address);
        if (current != null && current.isUsable()) {
            return current;
        }
        connections.forEach((key, connection) -> {
            if (!connection.isUsable() && connections.remove(key, connection)) {
                connection.channel.shutdown(); // A server that is stopping may still respond to calls in flight.
            }
        });
        Connection opened = connections.computeIfAbsent(address, Connection::new);
        if (closed) {
            opened.channel.shutdownNow();
        }
        return opened;
    }

    /** Closes all channels and fails their calls. A later call opens a new channel. */
    public void disconnect() {
        List.copyOf(connections.values()).forEach(connection -> connection.channel.shutdownNow());
    }

    /** Closes all channels. Later calls fail with UNAVAILABLE. */
    @Override
    public void close() {
        closed = true;
        disconnect();
    }

    /** A channel and its handshake, which is discarded when a call shows that the connection may have changed. */
    private final class Connection implements ClientInterceptor {

        private final ManagedChannel channel;
        private final AtomicReference<@Nullable CompletableFuture<Channel>> handshake = new AtomicReference<>();

        Connection(InetSocketAddress address) {
            channel = channelBuilderFactory
                    .apply(address)
                    .withOption(ChannelOption.CONNECT_TIMEOUT_MILLIS, CONNECT_TIMEOUT_MILLIS)
                    .build();
            // Start connecting, so that the state IDLE always means a lost connection.
            channel.getState(/* requestConnection= */ !closed);
        }

        boolean isUsable() {
            ConnectivityState state = channel.getState(false);
            return !channel.isShutdown() && (state == ConnectivityState.CONNECTING || state == ConnectivityState.READY);
        }

        CompletableFuture<Channel> authenticatedChannel() {
            CompletableFuture<Channel> result = new CompletableFuture<>();
            CompletableFuture<Channel> existing = handshake.compareAndExchange(null, result);
            if (existing != null) {
                return existing;
            }
            var _ = authenticator.apply(channel).whenComplete((done, failure) -> {
                if (failure == null) {
                    result.complete(ClientInterceptors.intercept(channel, this));
                } else {
                    channel.shutdown();
                    result.completeExceptionally(failure);
                }
            });
            return result;
        }

        @Override
        public <Q, R> ClientCall<Q, R> interceptCall(MethodDescriptor<Q, R> method, CallOptions options, Channel next) {
            CompletableFuture<Channel> used = handshake.get();
            return new SimpleForwardingClientCall<>(next.newCall(method, options)) {
                @Override
                public void start(Listener<R> listener, Metadata headers) {
                    var watching = new SimpleForwardingClientCallListener<R>(listener) {
                        @Override
                        public void onClose(Status status, Metadata trailers) {
                            Status.Code code = status.getCode();
                            if (code == Status.Code.UNAVAILABLE || code == Status.Code.UNAUTHENTICATED) {
                                handshake.compareAndSet(used, null);
                            }
                            super.onClose(status, trailers);
                        }
                    };
                    super.start(watching, headers);
                }
            };
        }
    }
}
