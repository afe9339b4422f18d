package io.argosy.namesrv.rpc;

import io.argosy.proto.v1.GroupRetries;
import io.argosy.proto.v2.Code;
import io.argosy.server.forwarding.Destination;
import io.argosy.server.forwarding.OnwardCalls;
import io.argosy.server.listener.ClientLimits;
import io.argosy.server.listener.ClientPort;
import io.argosy.server.listener.SecondProtocol;
import io.argosy.server.listener.ServerTls;
import io.argosy.server.remoting.ClassicClients;
import io.argosy.server.remoting.ClassicKeys;
import io.argosy.server.rocketmq.Admission;
import io.argosy.server.rocketmq.ClientPlane;
import io.argosy.server.rocketmq.IncomingCall;
import io.argosy.server.rocketmq.LocalCalls;
import io.argosy.server.session.SettingsAnswer;
import io.argosy.server.session.SettingsPolicy;
import io.argosy.server.session.TelemetryStreams;
import io.argosy.wire.grpc.OrderlyStop;
import io.argosy.wire.name.Namespaces;
import io.argosy.wire.protocol.ClientMethod;
import io.argosy.wire.route.ClusterView;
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
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/** The name server's listener for client connections. */
public final class NameServerPlane implements AutoCloseable {

    private static final Duration GRACE = Duration.ofSeconds(2);

    private final Server server;
    private final TelemetryStreams telemetry;
    private final OnwardCalls onwardCalls;

    private NameServerPlane(Server server, TelemetryStreams telemetry, OnwardCalls onwardCalls) {
        this.server = server;
        this.telemetry = telemetry;
        this.onwardCalls = onwardCalls;
    }

    /**
     * Starts the listener. The callbacks may be called from any thread.
     *
     * @param namespaces supplies the client namespaces that the cluster isolates
     * @param retries looks up the custom retry policy of a consumer group
     * @param accessOn whether access control is enabled, in which case brokers must authorize route queries
     * @param classic whether remoting clients are also accepted
     * @throws IOException if the address cannot be bound
     */
    public static NameServerPlane start(
            InetSocketAddress listen,
            ServerTls tls,
            ClientLimits limits,
            RouteSource routes,
            Supplier<Namespaces> namespaces,
            Function<String, Optional<GroupRetries>> retries,
            BooleanSupplier accessOn,
            boolean classic,
            InstantSource clock,
            LongSupplier nanoClock)
            throws IOException {
        TelemetryStreams telemetry = new TelemetryStreams(
                new SettingsAnswer(
                        SettingsPolicy.DEFAULT,
                        group -> retries.apply(group)
                                .map(NameServerPlane::settings)
                                .orElse(SettingsPolicy.DEFAULT)),
                (delay, action) -> CompletableFuture.delayedExecutor(
                                delay.toNanos(), TimeUnit.NANOSECONDS, Runnable::run)
                        .execute(action));
        LocalCalls localCalls = new LocalCalls(new RouteEncoder(routes), telemetry);
        OnwardCalls onwardCalls = new OnwardCalls(tls, nanoClock);
        ServerServiceDefinition messaging = new ClientPlane(
                        headers -> accessOn.getAsBoolean() ? Admission.UNVERIFIED : Admission.OPEN,
                        namespaces,
                        clock,
                        nanoClock)
                .official(
                        call -> {
                            if (namesTopics(call.method()) && accessOn.getAsBoolean()) {
                                pass(call, routes, group -> onwardCalls.pass(call, group, () -> refuseUnjudged(call)));
                            } else if (!localCalls.answer(call)) {
                                pass(call, routes, group -> onwardCalls.pass(call, group));
                            }
                        },
                        telemetry);
        Optional<SecondProtocol> second = classic
                ? Optional.of(new ClassicClients(
                        new ClassicClients.Parts(
                                List.of(messaging), routes, namespaces, ClassicKeys.ofBrokers(accessOn), clock),
                        Optional.empty()))
                : Optional.empty();
        Server server = ClientPort.builder(listen, tls, limits, second)
                .addService(messaging)
                .addService(ClientPort.withSmallRequests(new ClusterView(routes)))
                .build()
                .start();
        return new NameServerPlane(server, telemetry, onwardCalls);
    }

    private static SettingsPolicy settings(GroupRetries own) {
        return SettingsPolicy.DEFAULT.withRedelivery(
                own.getAttempts(),
                own.getDelaysMillisList().stream().map(Duration::ofMillis).toList());
    }

    private static boolean namesTopics(ClientMethod method) {
        return method == ClientMethod.QUERY_ROUTE || method == ClientMethod.QUERY_ASSIGNMENT;
    }

    /**
     * Rejects a route query that no broker authorized in time. Only brokers know the users, and a client could
     * otherwise bypass their check by setting a short deadline.
     */
    private static void refuseUnjudged(IncomingCall call) {
        call.refuse(
                Code.HA_NOT_AVAILABLE,
                "no broker confirmed in time that this client has permission to look up the topic; try again");
    }

    private static void pass(IncomingCall call, RouteSource routes, Consumer<RouteSource.Group> onward) {
        Destination.of(call)
                .in(routes)
                .ifPresentOrElse(
                        onward,
                        () -> OnwardCalls.refuse(
                                call, Code.HA_NOT_AVAILABLE, "no broker is registered at this name server"));
    }

    /** Returns the bound port, which differs from the configured port if that is 0. */
    public int port() {
        return server.getPort();
    }

    @Override
    public void close() {
        server.shutdown();
        telemetry.completeAll();
        OrderlyStop.stop(server, GRACE);
        onwardCalls.close();
    }
}
