package io.argosy.server.forwarding;

import com.google.protobuf.ByteString;
import io.argosy.proto.v2.Code;
import io.argosy.server.listener.ByteBudget;
import io.argosy.server.listener.ClientListenerFactory;
import io.argosy.server.listener.ClientPortTls;
import io.argosy.server.rocketmq.IncomingCall;
import io.argosy.wire.grpc.MarshallerOverrides;
import io.argosy.wire.grpc.PeerChannels;
import io.argosy.wire.protocol.ClientRpcMethod;
import io.argosy.wire.route.RouteSource.BrokerGroup;
import io.argosy.wire.route.RouteSource.Replica;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/**
 * Forwards client requests to another broker group (a set of Raft replicas) and returns the responses to the client.
 *
 * <p>This is needed because some clients send a request to the wrong broker group. RocketMQ's Rust push consumers
 * always use their bootstrap address. Its Java clients cancel a delayed message at any broker that has the topic.
 *
 * <p>If a replica does not respond, the next one is tried. This can duplicate a request, which is safe because brokers
 * deduplicate sends, receives and acknowledgements.
 */
public final class BrokerGroupForwarder implements AutoCloseable {

    /**
     * The maximum number of forwarded calls in flight, each of which may keep one message in memory. Forwarded topic
     * route lookups have a separate limit of the same size.
     */
    private static final int IN_FLIGHT_MAX = 2000;

    private static final int RESPONSE_BYTES_MAX = 8 << 20;

    /**
     * One attempt to forward a call may take a third of the call's remaining time, which leaves time to try another
     * replica. This applies only to calls that this server can answer itself as a last resort.
     */
    private static final int ATTEMPT_TIMEOUT_DIVISOR = 3;

    private static final Executor DELAYED_EXECUTOR =
            CompletableFuture.delayedExecutor(1, TimeUnit.SECONDS, Runnable::run);

    private final LongSupplier nanoClock;
    private final Map<ClientRpcMethod, MethodDescriptor<ByteString, ByteString>> methods = new HashMap<>();
    private final PeerChannels channels;
    /**
     * Limits the number of forwarded calls in flight. The {@code ByteBudget} serves as a plain counter here, with one
     * unit per call. Topic route lookups have a separate limit, so that long polls cannot block them.
     */
    private final ByteBudget inFlightCallPermits = new ByteBudget(IN_FLIGHT_MAX, 0);

    private final ByteBudget inFlightRouteQueryPermits = new ByteBudget(IN_FLIGHT_MAX, 0);

    /**
     * Creates a forwarder.
     *
     * @param tls the TLS identity with which this server connects to other servers
     */
    public BrokerGroupForwarder(ClientPortTls tls, LongSupplier nanoClock) {
        this.channels = tls.newPeerChannels(RESPONSE_BYTES_MAX);
        this.nanoClock = nanoClock;
        for (ClientRpcMethod method : ClientRpcMethod.all()) {
            methods.put(method, MarshallerOverrides.withRawBytesMarshaller(method.descriptor()));
        }
    }

    /** Forwards a call to a broker group, trying the leader first and then the other connected replicas. */
    public void forward(IncomingCall call, BrokerGroup group) {
        if (!permitsOf(call).tryReserve(1)) {
            reject(
                    call,
                    Code.TOO_MANY_REQUESTS,
                    "this server is forwarding too many requests to broker group " + group.name()
                            + "; use the address of one of its brokers");
        } else {
            new ForwardedCall(call, replicas(group).iterator(), Optional.empty(), false).tryNextReplica();
        }
    }

    /**
     * Forwards a call to a broker group. Use this for calls that this server can also answer itself, though less
     * accurately. A replica that does not respond within a third of the call's remaining time is skipped.
     *
     * @param fallback handles the call locally if no replica responds or too many calls are in flight; runs on any
     *     thread
     */
    public void forward(IncomingCall call, BrokerGroup group, Runnable fallback) {
        forward(call, group, fallback, true);
    }

    /**
     * Forwards a call to a broker group. A slow replica gets until the call's deadline, because trying elsewhere could
     * execute the call twice.
     *
     * @param fallback handles the call locally if no replica is reachable or too many calls are in flight; runs on any
     *     thread
     */
    public void forwardAndWait(IncomingCall call, BrokerGroup group, Runnable fallback) {
        forward(call, group, fallback, false);
    }

    private void forward(IncomingCall call, BrokerGroup group, Runnable fallback, boolean hurries) {
        if (!permitsOf(call).tryReserve(1)) {
            fallback.run();
        } else {
            new ForwardedCall(call, replicas(group).iterator(), Optional.of(fallback), hurries).tryNextReplica();
        }
    }

    private ByteBudget permitsOf(IncomingCall call) {
        boolean route =
                call.method() == ClientRpcMethod.QUERY_ROUTE || call.method() == ClientRpcMethod.QUERY_ASSIGNMENT;
        return call.connection()
                .perCallerBudgetOf(
                        route ? inFlightRouteQueryPermits : inFlightCallPermits,
                        call.identity().user());
    }

    /** Rejects a call after one second, to slow down RocketMQ's Rust clients, which retry after a millisecond. */
    public static void reject(IncomingCall call, Code code, String reason) {
        DELAYED_EXECUTOR.execute(() -> call.reject(code, reason));
    }

    private static List<Replica> replicas(BrokerGroup group) {
        List<Replica> order = new ArrayList<>(group.replicas());
        order.sort(Comparator.comparing((Replica replica) -> !replica.connected())
                .thenComparing(replica -> !group.leader().equals(Optional.of(replica.id()))));
        return order;
    }

    private Channel channel(Replica replica) {
        return channels.channel(InetSocketAddress.createUnresolved(replica.clientHost(), replica.clientPort()));
    }

    @Override
    public void close() {
        channels.close();
    }

    private final class ForwardedCall {

        private final IncomingCall call;
        private final Iterator<Replica> replicas;
        private final Optional<Runnable> localFallbackHandler;

        /**
         * Whether each replica that is tried gets only a fraction of the time left until the call's deadline, so that
         * time remains for the next replica.
         */
        private final boolean splitsDeadlineAcrossReplicas;

        ForwardedCall(
                IncomingCall call,
                Iterator<Replica> replicas,
                Optional<Runnable> localFallbackHandler,
                boolean splitsDeadlineAcrossReplicas) {
            this.splitsDeadlineAcrossReplicas = splitsDeadlineAcrossReplicas;
            this.call = call;
            this.replicas = replicas;
            this.localFallbackHandler = localFallbackHandler;
        }

        /** Forwards the call to the broker group's next replica that has not been tried. */
        void tryNextReplica() {
            long leftNanos = call.deadlineNanos() - nanoClock.getAsLong();
            ClientCall<ByteString, ByteString> upstreamCall = channel(replicas.next())
                    .newCall(
                            methods.get(call.method()),
                            CallOptions.DEFAULT.withDeadlineAfter(
                                    splitsDeadlineAcrossReplicas ? leftNanos / ATTEMPT_TIMEOUT_DIVISOR : leftNanos,
                                    TimeUnit.NANOSECONDS));
            ResponseRelay responses = new ResponseRelay(this, upstreamCall);
            upstreamCall.start(responses, call.headers().toMetadata(call.isEncrypted()));
            call.onCancel(() -> upstreamCall.cancel("the client is gone", null));
            call.onReady(responses::resumeReading);
            upstreamCall.request(1);
            upstreamCall.sendMessage(call.request());
            upstreamCall.halfClose();
        }

        void onEnded(Status status, boolean answered) {
            boolean isSilent = !answered
                    && !call.cancelled()
                    && (splitsDeadlineAcrossReplicas ? !status.isOk() : status.getCode() == Status.Code.UNAVAILABLE);
            if (isSilent && replicas.hasNext()) {
                tryNextReplica();
                return;
            }
            permitsOf(call).release(1);
            if (isSilent && localFallbackHandler.isPresent()) {
                localFallbackHandler.get().run();
            } else if (status.isOk()) {
                call.complete();
            } else if (answered) {
                call.fail(status);
            } else {
                reject(call, Code.HA_NOT_AVAILABLE, "no broker responds: " + status.getCode());
            }
        }
    }

    /**
     * Passes the responses of a forwarded call from the broker to the client, one at a time. The next response is
     * requested only after the client has read the previous one. Its size is unknown in advance, so memory is reserved
     * for the largest possible response.
     */
    private static final class ResponseRelay extends ClientCall.Listener<ByteString> {

        private final ForwardedCall forwarded;
        private final ClientCall<ByteString, ByteString> upstreamCall;
        // Guarded by this, because the client connection and the broker connection run on different threads.
        private boolean hasResponded;
        private boolean readPaused;
        private boolean closed;
        private long reservedBytes;

        ResponseRelay(ForwardedCall forwarded, ClientCall<ByteString, ByteString> upstreamCall) {
            this.forwarded = forwarded;
            this.upstreamCall = upstreamCall;
        }

        @Override
        public void onMessage(ByteString response) {
            forwarded.call.sendResponse(response);
            releaseMemory();
            synchronized (this) {
                hasResponded = true;
                readPaused = true;
            }
            if (forwarded.call.isReady()) {
                resumeReading();
            }
        }

        void resumeReading() {
            synchronized (this) {
                if (!readPaused) {
                    return;
                }
                readPaused = false;
            }
            var _ = responseBudget().reserveAsync(ClientListenerFactory.REQUEST_BYTES_MAX, this::readNext);
        }

        private void readNext() {
            synchronized (this) {
                reservedBytes = ClientListenerFactory.REQUEST_BYTES_MAX;
                if (!closed) {
                    upstreamCall.request(1);
                    return;
                }
            }
            releaseMemory();
        }

        private void releaseMemory() {
            long bytes;
            synchronized (this) {
                bytes = reservedBytes;
                reservedBytes = 0;
            }
            responseBudget().release(bytes);
        }

        private ByteBudget responseBudget() {
            return forwarded.call.responseMemoryBudget();
        }

        @Override
        public void onClose(Status status, Metadata trailers) {
            boolean any;
            synchronized (this) {
                any = hasResponded;
                readPaused = false;
                closed = true;
            }
            releaseMemory();
            forwarded.onEnded(status, any);
        }
    }
}
