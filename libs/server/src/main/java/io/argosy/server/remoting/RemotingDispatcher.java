package io.argosy.server.remoting;

import com.google.protobuf.ByteString;
import io.argosy.server.listener.ClientConnection;
import io.argosy.server.listener.NonGrpcProtocol;
import io.argosy.wire.grpc.RawBytesMarshaller;
import io.argosy.wire.name.Namespaces;
import io.argosy.wire.protocol.ClientHeaders;
import io.argosy.wire.route.RouteSource;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerInterceptors;
import io.grpc.ServerMethodDefinition;
import io.grpc.ServerServiceDefinition;
import java.time.InstantSource;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * Serves RocketMQ's remoting protocol on the client port: authenticates each request and dispatches it to the handler
 * of its {@link RequestCode}. A handler runs on the connection's thread, must not block, and may throw
 * {@code RemotingResponseCode.RejectedException}.
 */
public final class RemotingDispatcher implements NonGrpcProtocol {

    /**
     * How long a route request waits if the broker does not accept remoting clients yet. Only then is it rejected. The
     * wait is shorter than the clients' request timeout of 3 s.
     */
    private static final long STARTUP_WAIT_NANOS = TimeUnit.SECONDS.toNanos(2);

    /**
     * The dependencies that name servers and brokers have in common.
     *
     * @param services the gRPC services of the client port, with requests and responses as bytes
     */
    public record Dependencies(
            List<ServerServiceDefinition> services,
            RouteSource routes,
            Supplier<Namespaces> namespaces,
            RemotingAccessControl accessControl,
            InstantSource clock) {}

    /**
     * The dependencies that the dispatcher has only on a broker, and not on a name server.
     *
     * @param group the name of the broker group to which this broker belongs
     * @param adminService the admin service, which checks the permissions of its callers
     * @param notReadyReason supplies the reason why remoting clients are not accepted yet, or empty if they are accepted
     */
    public record BrokerExtension(
            String group,
            Map<RequestCode, Consumer<RemotingRequest>> handlers,
            Function<RemotingConnection, RemotingClientState> clientStateFactory,
            Supplier<ServerServiceDefinition> adminService,
            Supplier<Optional<String>> notReadyReason) {}

    private final Dependencies dependencies;
    private final Optional<BrokerExtension> broker;
    private final RequestAuthenticator authenticator;
    private final Map<RequestCode, Consumer<RemotingRequest>> handlers = new EnumMap<>(RequestCode.class);

    /**
     * Creates the dispatcher of a broker or a name server.
     *
     * @param broker the broker's additional handlers and services, or empty on a name server
     */
    public RemotingDispatcher(Dependencies dependencies, Optional<BrokerExtension> broker) {
        this.dependencies = dependencies;
        this.broker = broker;
        authenticator = new RequestAuthenticator(dependencies.accessControl, dependencies.clock);
        RemotingRouteHandler routes = new RemotingRouteHandler(dependencies.routes, dependencies.accessControl);
        handlers.put(RequestCode.GET_ROUTE, routes::handleRouteRequest);
        handlers.put(RequestCode.GET_CLUSTER_INFO, routes::listBrokers);
        handlers.put(RequestCode.LIST_SYSTEM_TOPICS, RemotingRouteHandler::listSystemTopics);
        // A request to delete a topic's route succeeds without any effect, because name servers learn of deleted topics
        // from the brokers.
        handlers.put(RequestCode.DELETE_TOPIC_ROUTE, request -> request.respondOk());
        handlers.put(
                RequestCode.CHANGE_KEY_VALUE_CONFIG,
                request -> routes.changeKeyValueConfig(request, RemotingRouteHandler::rejectOrderChange));
        handlers.put(
                RequestCode.END_TRANSACTION,
                new EndTransactionHandler(broker.map(BrokerExtension::group).orElse(""))::endTransaction);
        broker.ifPresent(own -> handlers.putAll(own.handlers));
    }

    @Override
    public Handler handler(ClientConnection connection, Optional<String> rejection) {
        return new RemotingConnection(this, connection, rejection);
    }

    RemotingClientState newClientState(RemotingConnection connection) {
        return broker.map(own -> own.clientStateFactory.apply(connection))
                .orElse(group -> connection.anonymousClientId());
    }

    boolean isNameServer() {
        return broker.isEmpty();
    }

    InstantSource clock() {
        return dependencies.clock;
    }

    Namespaces namespaces() {
        return dependencies.namespaces.get();
    }

    private Optional<String> notReadyReason() {
        return broker.flatMap(own -> own.notReadyReason.get());
    }

    void dispatch(RemotingRequest request) {
        if (notReadyReason().isPresent()
                && RequestCode.GET_ROUTE.matches(request.frame)
                && request.frame.body().isEmpty()) {
            // Delay the route request instead of rejecting it. A route lookup is a client's first request, and a new
            // cluster starts accepting remoting clients within moments.
            request.connection.schedule(STARTUP_WAIT_NANOS, () -> dispatchIfServerReady(request));
        } else {
            dispatchIfServerReady(request);
        }
    }

    private void dispatchIfServerReady(RemotingRequest request) {
        Optional<String> closed = notReadyReason();
        if (closed.isPresent()) {
            request.respond(RemotingResponseCode.ERROR, "remoting clients are not accepted yet: " + closed.get());
            return;
        }
        Optional<RequestCode> code = RequestCode.of(request.frame);
        if (code.isEmpty()) {
            request.respond(
                    RemotingResponseCode.UNKNOWN_REQUEST_CODE,
                    "Argosy does not support request " + request.frame.code() + " of remoting clients; "
                            + alternativeTo(request.frame.code()));
            return;
        }
        if (authenticator.authenticate(request, code.get().isAdmin())) {
            request.runOrFail(() ->
                    handlers.getOrDefault(code.get(), this::rejectAtNameServer).accept(request));
        }
    }

    boolean hasValidCredential(RemotingRequest request) {
        return authenticator.isStillValid(request);
    }

    /** The numbers are RocketMQ's request codes. */
    private static String alternativeTo(int code) {
        return switch (code) {
            case 205, 327 -> "use 'argosy raft drain', 'argosy broker-group drain' or 'argosy broker-group undrain'";
            case 25 ->
                "for messageDelayLevel, use 'argosy cluster delay-levels'; for other settings, use the configuration file, and 'argosy raft reload' to apply it";
            case 318, 319 -> "use the configuration file, and 'argosy raft reload' to apply it to a broker";
            case 18, 225, 305, 355, 5002, 5003 -> "use 'argosy export' or 'argosy apply'";
            case 50, 51, 52, 53, 54, 3001, 3002, 3003, 3004 -> "use 'argosy user' and 'argosy acl'";
            case 353, 3006, 3007, 3008, 3009 -> "use 'argosy acl'";
            case 43, 223, 303, 314, 317, 345 -> "use 'argosy group describe' or 'argosy group seek'";
            case 27, 306, 316, 329 -> "use 'argosy topic truncate' or 'argosy topic alter --retention'";
            case 902, 903, 907, 908, 1002, 1004, 1005, 1006, 1007, 1011 -> "use 'argosy raft'";
            case 401, 402, 200050, 200051, 200052, 200053, 200054, 200055, 200151 ->
                "instead of POP, use a remoting consumer in pull mode, a gRPC consumer or 'argosy consume'";
            default -> "see 'argosy help' and docs/reference/compatibility.md";
        };
    }

    private void rejectAtNameServer(RemotingRequest request) {
        var replicas = dependencies.routes.availableGroups().stream().map(RemotingRouteHandler::masterReplica);
        String example = replicas.findFirst().map(it -> it.clientAddress()).orElse("host:10911");
        request.respond(
                RemotingResponseCode.UNKNOWN_REQUEST_CODE,
                RequestCode.HEARTBEAT.matches(request.frame)
                        ? "a name server does not accept heartbeats: send them to brokers"
                        : "a name server cannot serve this request: give the tool the addresses of replicas, such as "
                                + example + ", instead");
    }

    /** Returns whether access control is enabled, either enforcing permissions or only logging violations. */
    boolean isAccessControlOn() {
        return dependencies.accessControl.routeQueriesRequirePermission();
    }

    @SuppressWarnings("unchecked") // All services of the port have bytes as requests and responses.
    ServerMethodDefinition<ByteString, ByteString> grpcMethodDefinition(MethodDescriptor<?, ?> method) {
        for (ServerServiceDefinition service : dependencies.services) {
            ServerMethodDefinition<?, ?> found = service.getMethod(method.getFullMethodName());
            if (found != null) {
                return (ServerMethodDefinition<ByteString, ByteString>) found;
            }
        }
        return (ServerMethodDefinition<ByteString, ByteString>)
                Objects.requireNonNull(ServerInterceptors.useMarshalledMessages(
                                broker.orElseThrow().adminService.get(), RawBytesMarshaller.INSTANCE)
                        .getMethod(method.getFullMethodName()));
    }

    /**
     * Builds the headers for an in-process gRPC call on behalf of a remoting request. They carry the client's ID,
     * language, version, namespace and user.
     */
    Metadata grpcHeaders(RemotingRequest request, String clientId) {
        Metadata headers = new Metadata();
        headers.put(ClientHeaders.CLIENT_ID, clientId);
        headers.put(ClientHeaders.LANGUAGE, ClientLanguageCodes.nameOf(request.frame.language()));
        headers.put(ClientHeaders.CLIENT_VERSION, ClientLanguageCodes.versionName(request.frame.version()));
        headers.put(ClientHeaders.ARRIVAL_MILLIS, dependencies.clock.millis());
        headers.put(
                ClientHeaders.REMOTE,
                Boolean.toString(request.connection.client().isRemoteHost()));
        String namespace = request.namespace();
        if (!namespace.isEmpty()) {
            headers.put(ClientHeaders.NAMESPACE, namespace);
        }
        if (!request.user.isEmpty()) {
            headers.put(ClientHeaders.CERTIFICATE_USER, request.user);
            headers.put(ClientHeaders.CERT_ISSUED_MILLIS, request.credentialValidSinceMillis);
        } else if (RequestCode.GET_ROUTE.matches(request.frame)
                || (isNameServer() && EndTransactionHandler.isRelayedWithSignature(request.frame))) {
            RequestAuthenticator.forwardSignature(request, headers);
        }
        return headers;
    }
}
