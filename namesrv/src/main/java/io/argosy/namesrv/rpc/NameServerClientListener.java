package io.argosy.namesrv.rpc;

import static java.util.concurrent.CompletableFuture.delayedExecutor;
import static java.util.concurrent.TimeUnit.NANOSECONDS;

import io.argosy.proto.v1.GroupRetries;
import io.argosy.proto.v2.Code;
import io.argosy.server.forwarding.BrokerGroupForwarder;
import io.argosy.server.forwarding.RequestOwnerGroupResolver;
import io.argosy.server.listener.ClientLimits;
import io.argosy.server.listener.ClientListenerFactory;
import io.argosy.server.listener.ClientPortTls;
import io.argosy.server.listener.NonGrpcProtocol;
import io.argosy.server.remoting.RemotingAccessControl;
import io.argosy.server.remoting.RemotingDispatcher;
import io.argosy.server.rocketmq.ClientGrpcServiceFactory;
import io.argosy.server.rocketmq.HeaderAuthResult;
import io.argosy.server.rocketmq.IncomingCall;
import io.argosy.server.rocketmq.RouteAndHeartbeatHandler;
import io.argosy.server.session.ClientSettingsNegotiator;
import io.argosy.server.session.ClientSettingsPolicy;
import io.argosy.server.session.TelemetryStreamHandler;
import io.argosy.wire.grpc.GracefulGrpcShutdown;
import io.argosy.wire.name.Namespaces;
import io.argosy.wire.protocol.ClientRpcMethod;
import io.argosy.wire.route.DescribeClusterService;
import io.argosy.wire.route.RouteEncoder;
import io.argosy.wire.route.RouteSource;
import io.grpc.Server;
import io.grpc.ServerServiceDefinition;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/** The name server's listener for client connections. */
public final class NameServerClientListener implements AutoCloseable {

    private static final Duration SHUTDOWN_GRACE = Duration.ofSeconds(2);

    private final Server server;
    private final TelemetryStreamHandler telemetry;
    private final BrokerGroupForwarder forwarder;

    private NameServerClientListener(Server server, TelemetryStreamHandler telemetry, BrokerGroupForwarder forwarder) {
        this.server = server;
        this.telemetry = telemetry;
        this.forwarder = forwarder;
    }

    /**
     * Starts listening for clients. The suppliers and functions passed here may be called from any thread.
     *
     * @param namespaces supplies the client namespaces that have their own topics and consumer groups
     * @param retries looks up the custom retry policy of a consumer group
     * @param accessOn whether access control is enabled, in which case brokers must authorize route queries
     * @param remoting whether clients of RocketMQ's remoting protocol are also accepted
     * @throws IOException if the address cannot be bound
     */
    public static NameServerClientListener start(
            InetSocketAddress listen,
            ClientPortTls tls,
            ClientLimits limits,
            RouteSource routes,
            Supplier<Namespaces> namespaces,
            Function<String, Optional<GroupRetries>> retries,
            BooleanSupplier accessOn,
            boolean remoting,
            InstantSource clock,
            LongSupplier nanoClock)
            throws IOException {
        TelemetryStreamHandler telemetry = new TelemetryStreamHandler(
                new ClientSettingsNegotiator(
                        ClientSettingsPolicy.DEFAULT,
                        group -> retries.apply(group)
                                .map(NameServerClientListener::clientSettingsWithRetryPolicy)
                                .orElse(ClientSettingsPolicy.DEFAULT)),
                (delay, action) -> delayedExecutor(delay.toNanos(), NANOSECONDS, Runnable::run)
                        .execute(action));
        RouteAndHeartbeatHandler localCalls = new RouteAndHeartbeatHandler(new RouteEncoder(routes), telemetry);
        BrokerGroupForwarder onwardCalls = new BrokerGroupForwarder(tls, nanoClock);
        ServerServiceDefinition messaging = new ClientGrpcServiceFactory(
                        headers -> accessOn.getAsBoolean() ? HeaderAuthResult.UNVERIFIED : HeaderAuthResult.OPEN,
                        namespaces,
                        clock,
                        nanoClock)
                .messagingService(
                        call -> {
                            if (isRouteQuery(call.method()) && accessOn.getAsBoolean()) {
                                // Any broker can authorize and answer a route query.
                                forward(
                                        call,
                                        routes,
                                        group -> onwardCalls.forward(
                                                call,
                                                routes.avoidOutage(group),
                                                () -> rejectRouteQueryOnAuthorizationTimeout(call)));
                            } else if (!localCalls.tryHandle(call)) {
                                forward(call, routes, group -> onwardCalls.forward(call, group));
                            }
                        },
                        telemetry);
        Optional<NonGrpcProtocol> second = remoting
                ? Optional.of(new RemotingDispatcher(
                        new RemotingDispatcher.Dependencies(
                                List.of(messaging),
                                routes,
                                namespaces,
                                RemotingAccessControl.forNameServer(accessOn),
                                clock),
                        Optional.empty()))
                : Optional.empty();
        Server server = ClientListenerFactory.builder(listen, tls, limits, second)
                .addService(messaging)
                .addService(ClientListenerFactory.withUnauthenticatedRequestLimits(new DescribeClusterService(routes)))
                .build()
                .start();
        return new NameServerClientListener(server, telemetry, onwardCalls);
    }

    private static ClientSettingsPolicy clientSettingsWithRetryPolicy(GroupRetries own) {
        return ClientSettingsPolicy.DEFAULT.withRedelivery(
                own.getAttempts(),
                own.getDelaysMillisList().stream().map(Duration::ofMillis).toList());
    }

    private static boolean isRouteQuery(ClientRpcMethod method) {
        return method == ClientRpcMethod.QUERY_ROUTE || method == ClientRpcMethod.QUERY_ASSIGNMENT;
    }

    /**
     * Rejects a route query that was forwarded to a broker for authorization but got no response in time. The name
     * server cannot authorize queries itself, because only brokers know the users. If it answered anyway, a client
     * could bypass authorization by setting a short deadline.
     */
    private static void rejectRouteQueryOnAuthorizationTimeout(IncomingCall call) {
        call.reject(
                Code.HA_NOT_AVAILABLE,
                "no broker confirmed in time that this client has permission to look up the topic; try again");
    }

    private static void forward(IncomingCall call, RouteSource routes, Consumer<RouteSource.BrokerGroup> onward) {
        RequestOwnerGroupResolver.of(call)
                .resolve(routes)
                .ifPresentOrElse(
                        onward,
                        () -> BrokerGroupForwarder.reject(
                                call, Code.HA_NOT_AVAILABLE, "no broker is registered at this name server"));
    }

    /** Returns the bound port, which differs from the configured port if that is 0. */
    public int port() {
        return server.getPort();
    }

    @Override
    public void close() {
        server.shutdown();
        telemetry.completeAllStreams();
        GracefulGrpcShutdown.stop(server, SHUTDOWN_GRACE);
        forwarder.close();
    }
}
