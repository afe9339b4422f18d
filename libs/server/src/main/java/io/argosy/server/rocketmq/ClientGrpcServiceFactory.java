package io.argosy.server.rocketmq;

import static io.argosy.proto.v2.MessagingServiceGrpc.getTelemetryMethod;

import com.google.protobuf.ByteString;
import io.argosy.proto.v2.Code;
import io.argosy.proto.v2.MessagingServiceGrpc.MessagingServiceImplBase;
import io.argosy.proto.v2.Status;
import io.argosy.server.listener.ClientConnection;
import io.argosy.server.listener.ClientListenerFactory;
import io.argosy.server.listener.NetworkThreadBacklog;
import io.argosy.wire.grpc.MarshallerOverrides;
import io.argosy.wire.grpc.ProtobufFieldLimit;
import io.argosy.wire.name.Namespaces;
import io.argosy.wire.protocol.ClientBehavior;
import io.argosy.wire.protocol.ClientHeaders;
import io.argosy.wire.protocol.ClientRpcMethod;
import io.argosy.wire.route.KnownAddressLists;
import io.grpc.BindableService;
import io.grpc.ForwardingServerCall.SimpleForwardingServerCall;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerServiceDefinition;
import java.time.InstantSource;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Builds gRPC services that pass each unparsed request to a handler as an {@link IncomingCall}. */
public final class ClientGrpcServiceFactory {

    private static final Logger log = LoggerFactory.getLogger(ClientGrpcServiceFactory.class);

    private final BiFunction<ClientRpcMethod, ClientHeaders, HeaderAuthResult> headerAuthenticator;
    private final Supplier<Namespaces> namespaces;
    private final InstantSource clock;
    private final LongSupplier nanoClock;

    /**
     * Creates a factory for a server that authenticates all RPC methods in the same way.
     *
     * @param admissions authenticates the headers of a call; called on any thread
     * @param namespaces supplies the namespaces that have their own topics and consumer groups; called on any thread
     */
    public ClientGrpcServiceFactory(
            Function<ClientHeaders, HeaderAuthResult> admissions,
            Supplier<Namespaces> namespaces,
            InstantSource clock,
            LongSupplier nanoClock) {
        this((method, headers) -> admissions.apply(headers), namespaces, clock, nanoClock);
    }

    /** Creates an instance for a server whose authentication depends on the RPC method. */
    public ClientGrpcServiceFactory(
            BiFunction<ClientRpcMethod, ClientHeaders, HeaderAuthResult> headerAuthenticator,
            Supplier<Namespaces> namespaces,
            InstantSource clock,
            LongSupplier nanoClock) {
        this.headerAuthenticator = headerAuthenticator;
        this.namespaces = namespaces;
        this.clock = clock;
        this.nanoClock = nanoClock;
    }

    /**
     * Builds the RocketMQ messaging service, for a listener created by {@link io.argosy.server.listener.ClientListenerFactory}.
     *
     * @param callHandler handles all calls except Telemetry, as described at {@link #service}
     * @param telemetry handles the Telemetry streams
     */
    public ServerServiceDefinition messagingService(
            Consumer<IncomingCall> callHandler, ServerCallHandler<ByteString, ByteString> telemetry) {
        return service(new MessagingServiceImplBase() {}, callHandler, Map.of(getTelemetryMethod(), telemetry));
    }

    /**
     * Builds a gRPC service that passes all its requests, unparsed, to one handler. Two kinds of request are rejected
     * first: those larger than {@link ClientListenerFactory#REQUEST_BYTES_MAX}, and those without a client ID. Only
     * heartbeats may omit the client ID.
     *
     * @param callHandler handles each call on a network thread
     */
    public ServerServiceDefinition service(BindableService methods, Consumer<IncomingCall> callHandler) {
        return service(methods, callHandler, Map.of());
    }

    private ServerServiceDefinition service(
            BindableService methods,
            Consumer<IncomingCall> callHandler,
            Map<MethodDescriptor<?, ?>, ServerCallHandler<ByteString, ByteString>> conversations) {
        ServerServiceDefinition service = methods.bindService();
        Map<MethodDescriptor<?, ?>, ServerCallHandler<ByteString, ByteString>> handlers = new HashMap<>(conversations);
        for (ClientRpcMethod method : ClientRpcMethod.all()) {
            if (service.getServiceDescriptor().getMethods().contains(method.descriptor())) {
                handlers.put(method.descriptor(), (call, headers) -> start(method, callHandler, call, headers));
            }
        }
        return MarshallerOverrides.withRawMethods(service, handlers);
    }

    private ServerCall.Listener<ByteString> start(
            ClientRpcMethod method,
            Consumer<IncomingCall> callHandler,
            ServerCall<ByteString, ByteString> call,
            Metadata metadata) {
        ClientHeaders headers = ClientHeaders.of(metadata);
        HeaderAuthResult admission = headerAuthenticator.apply(method, headers);
        var responder = method == ClientRpcMethod.QUERY_ROUTE ? restoringAddressLists(call, headers) : call;
        var incoming = new IncomingCall(
                responder, method, headers, admission, ClientCallDeadline.fromCurrentContext(nanoClock), clock);
        incoming.onOpened();
        // The call must have exactly one request message. Ask gRPC for two, so that an extra message is detected and
        // rejected.
        call.request(2);
        return new RequestListener(incoming, callHandler);
    }

    /** Applies the connection's address lists to a route, whether this server or another one has encoded it. */
    private ServerCall<ByteString, ByteString> restoringAddressLists(
            ServerCall<ByteString, ByteString> call, ClientHeaders headers) {
        Optional<KnownAddressLists> known = ClientConnection.of(call).knownAddressLists();
        if (known.isEmpty() || !headers.client().has(ClientBehavior.RETRIES_ON_ANOTHER_ADDRESS_LIST)) {
            return call;
        }
        return new SimpleForwardingServerCall<>(call) {
            @Override
            public void sendMessage(ByteString route) {
                super.sendMessage(known.get().restoreIn(route, nanoClock.getAsLong()));
            }
        };
    }

    private void accept(IncomingCall call, Consumer<IncomingCall> callHandler, ByteString request) {
        if (!call.tryAcceptRequest(request)) {
            return;
        }
        if (call.connection().isGrpc()) {
            NetworkThreadBacklog.enqueue(nanoClock, waitNanos -> {
                call.setBacklogWaitNanos(waitNanos);
                dispatch(call, callHandler, request);
            });
        } else {
            dispatch(call, callHandler, request); // The remoting protocol has no cancellations.
        }
    }

    private void dispatch(IncomingCall call, Consumer<IncomingCall> callHandler, ByteString request) {
        if (call.cancelled()) {
            call.connection().limits().loadShedding().countDroppedRequest();
            return;
        }
        Optional<Status> idProblem = call.headers().clientIdProblem();
        if (idProblem.isPresent()
                && !(call.headers().clientId().isEmpty() && call.method() == ClientRpcMethod.HEARTBEAT)) {
            call.respond(idProblem.get());
            return;
        }
        if (call.method().hasTooManyFields(request)) {
            call.reject(Code.PAYLOAD_TOO_LARGE, ProtobufFieldLimit.LIMIT_EXCEEDED_TEXT);
            return;
        }
        try {
            if (call.tryQualifyNamesWithNamespace(namespaces.get())) {
                callHandler.accept(call);
            }
        } catch (RuntimeException e) {
            log.error(
                    "call failed method={} clientId={} requestId={}",
                    call.method(),
                    call.headers().clientId(),
                    call.headers().requestId(),
                    e);
            call.reject(Code.INTERNAL_ERROR, "see the server's log");
        }
    }

    private final class RequestListener extends ServerCall.Listener<ByteString> {

        private final IncomingCall call;
        private final Consumer<IncomingCall> callHandler;
        private ByteString request = ByteString.EMPTY;
        private int messageCount;

        RequestListener(IncomingCall call, Consumer<IncomingCall> callHandler) {
            this.call = call;
            this.callHandler = callHandler;
        }

        @Override
        public void onMessage(ByteString message) {
            messageCount++;
            call.readRequestCount(message);
            request = call.reserveDecompressedBytes(message.size()) ? message : ByteString.EMPTY;
        }

        @Override
        public void onHalfClose() {
            ByteString complete = request;
            // Drop the reference to the request bytes, because gRPC keeps this listener until the client has read the
            // response.
            request = ByteString.EMPTY;
            if (messageCount == 1) {
                accept(call, callHandler, complete);
            } else {
                call.reject(Code.BAD_REQUEST, messageCount + " request messages instead of one");
            }
        }

        @Override
        public void onCancel() {
            call.onClientGone();
            call.releaseResponseMemory();
        }

        @Override
        public void onComplete() {
            call.releaseResponseMemory();
        }

        @Override
        public void onReady() {
            call.runReadyCallbacks();
        }
    }
}
