package io.argosy.server.forwarding;

import com.google.protobuf.ByteString;
import io.argosy.proto.v2.Code;
import io.argosy.server.listener.ByteBudget;
import io.argosy.server.listener.ClientPort;
import io.argosy.server.listener.ServerTls;
import io.argosy.server.rocketmq.IncomingCall;
import io.argosy.wire.grpc.PeerEndpoints;
import io.argosy.wire.grpc.Rebinding;
import io.argosy.wire.protocol.ClientMethod;
import io.argosy.wire.route.RouteSource.Group;
import io.argosy.wire.route.RouteSource.Replica;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.netty.shaded.io.grpc.netty.NettyChannelBuilder;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/**
 * Forwards client requests to another broker group and relays the responses. Most clients connect to the brokers listed
 * in the route. However, Rust push consumers receive and acknowledge at their bootstrap address, and Java clients send
 * a recall to any broker that has the topic.
 *
 * <p>If a replica does not respond, the next one is tried. This can duplicate a request, which is safe because brokers
 * deduplicate sends, receives and acknowledgements.
 */
public final class OnwardCalls implements AutoCloseable {

    /**
     * The maximum number of forwarded calls in flight, each of which may hold one message. Route lookups have a
     * separate limit of the same size.
     */
    private static final int IN_FLIGHT_MAX = 2000;

    private static final int ANSWER_BYTES_MAX = 8 << 20;

    /** When a local fallback exists, each replica gets the remaining time divided by this number. */
    private static final int TRY_PARTS = 3;

    private static final Executor AFTER_A_PAUSE = CompletableFuture.delayedExecutor(1, TimeUnit.SECONDS, Runnable::run);

    private final ServerTls tls;
    private final LongSupplier nanoClock;
    private final Map<ClientMethod, MethodDescriptor<ByteString, ByteString>> methods = new HashMap<>();
    private final Map<InetSocketAddress, ManagedChannel> channels = new ConcurrentHashMap<>();
    /** One unit for each call in flight. Long polls must not use up the slots that every client needs for routes. */
    private final ByteBudget slots = new ByteBudget(IN_FLIGHT_MAX, 0);

    private final ByteBudget routeSlots = new ByteBudget(IN_FLIGHT_MAX, 0);

    /** @param tls the TLS identity with which this server connects to other servers */
    public OnwardCalls(ServerTls tls, LongSupplier nanoClock) {
        this.tls = tls;
        this.nanoClock = nanoClock;
        for (ClientMethod method : ClientMethod.all()) {
            methods.put(method, Rebinding.raw(method.descriptor()));
        }
    }

    /** Forwards a call to a broker group, trying the leader first and then the other connected replicas. */
    public void pass(IncomingCall call, Group group) {
        if (!slotsOf(call).take(1)) {
            refuse(
                    call,
                    Code.TOO_MANY_REQUESTS,
                    "this server is forwarding too many requests to broker group " + group.name()
                            + "; use the address of one of its brokers");
        } else {
            new Passing(call, replicas(group).iterator(), Optional.empty(), false).next();
        }
    }

    /**
     * Forwards a call that this server could also respond to, though less accurately. Each replica gets only part of
     * the remaining time.
     *
     * @param otherwise handles the call locally if no replica responds or too many calls are in flight; runs on any
     *     thread
     */
    public void pass(IncomingCall call, Group group, Runnable otherwise) {
        pass(call, group, otherwise, true);
    }

    /**
     * Forwards a call that this server could also execute, but that must not run twice just because a replica is slow.
     *
     * @param otherwise handles the call locally if no replica is reachable or too many calls are in flight; runs on any
     *     thread
     */
    public void passPatiently(IncomingCall call, Group group, Runnable otherwise) {
        pass(call, group, otherwise, false);
    }

    private void pass(IncomingCall call, Group group, Runnable otherwise, boolean hurries) {
        if (!slotsOf(call).take(1)) {
            otherwise.run();
        } else {
            new Passing(call, replicas(group).iterator(), Optional.of(otherwise), hurries).next();
        }
    }

    private ByteBudget slotsOf(IncomingCall call) {
        boolean route = call.method() == ClientMethod.QUERY_ROUTE || call.method() == ClientMethod.QUERY_ASSIGNMENT;
        return call.connection()
                .shareOf(route ? routeSlots : slots, call.identity().user());
    }

    /** Rejects a call after a one-second delay, because Rust clients retry after only a millisecond. */
    public static void refuse(IncomingCall call, Code code, String reason) {
        AFTER_A_PAUSE.execute(() -> call.refuse(code, reason));
    }

    private static List<Replica> replicas(Group group) {
        List<Replica> order = new ArrayList<>(group.replicas());
        order.sort(Comparator.comparing((Replica replica) -> !replica.connected())
                .thenComparing(replica -> !group.leader().equals(Optional.of(replica.id()))));
        return order;
    }

    private ManagedChannel channel(Replica replica) {
        return channels.computeIfAbsent(
                InetSocketAddress.createUnresolved(replica.clientHost(), replica.clientPort()), address -> {
                    NettyChannelBuilder channel = PeerEndpoints.channel(address, ANSWER_BYTES_MAX);
                    tls.passOn(channel);
                    return channel.build();
                });
    }

    @Override
    public void close() {
        channels.values().forEach(ManagedChannel::shutdownNow);
    }

    /** The state of one forwarded call. */
    private final class Passing {

        private final IncomingCall call;
        private final Iterator<Replica> replicas;
        private final Optional<Runnable> otherwise;

        /** Whether each replica gets only part of the remaining time. */
        private final boolean hurries;

        Passing(IncomingCall call, Iterator<Replica> replicas, Optional<Runnable> otherwise, boolean hurries) {
            this.hurries = hurries;
            this.call = call;
            this.replicas = replicas;
            this.otherwise = otherwise;
        }

        /** Tries the next replica. */
        void next() {
            long leftNanos = call.deadlineNanos() - nanoClock.getAsLong();
            ClientCall<ByteString, ByteString> onward = channel(replicas.next())
                    .newCall(
                            methods.get(call.method()),
                            CallOptions.DEFAULT.withDeadlineAfter(
                                    hurries ? leftNanos / TRY_PARTS : leftNanos, TimeUnit.NANOSECONDS));
            Answers answers = new Answers(this, onward);
            onward.start(answers, call.headers().toMetadata(call.encrypted()));
            call.onCancel(() -> onward.cancel("the client is gone", null));
            call.onReady(answers::readOn);
            onward.request(1);
            onward.sendMessage(call.request());
            onward.halfClose();
        }

        void ended(Status status, boolean answered) {
            boolean isSilent = !answered
                    && !call.cancelled()
                    && (hurries ? !status.isOk() : status.getCode() == Status.Code.UNAVAILABLE);
            if (isSilent && replicas.hasNext()) {
                next();
                return;
            }
            slotsOf(call).giveBack(1);
            if (isSilent && otherwise.isPresent()) {
                otherwise.get().run();
            } else if (status.isOk()) {
                call.complete();
            } else if (answered) {
                call.fail(status);
            } else {
                refuse(call, Code.HA_NOT_AVAILABLE, "no broker responds: " + status.getCode());
            }
        }
    }

    /**
     * Relays the responses of a forwarded call. It requests the next response only after the client has read the
     * previous one and memory for a maximum-size message is reserved, since the size is unknown in advance.
     */
    private static final class Answers extends ClientCall.Listener<ByteString> {

        private final Passing passing;
        private final ClientCall<ByteString, ByteString> onward;
        // Guarded by this, because the client connection and the broker connection run on different threads.
        private boolean answered;
        private boolean waiting;
        private boolean closed;
        private long roomBytes;

        Answers(Passing passing, ClientCall<ByteString, ByteString> onward) {
            this.passing = passing;
            this.onward = onward;
        }

        @Override
        public void onMessage(ByteString answer) {
            passing.call.next(answer);
            giveBackRoom();
            synchronized (this) {
                answered = true;
                waiting = true;
            }
            if (passing.call.ready()) {
                readOn();
            }
        }

        void readOn() {
            synchronized (this) {
                if (!waiting) {
                    return;
                }
                waiting = false;
            }
            var unused = answerBytes().await(ClientPort.REQUEST_BYTES_MAX, this::readNext);
        }

        private void readNext() {
            synchronized (this) {
                roomBytes = ClientPort.REQUEST_BYTES_MAX;
                if (!closed) {
                    onward.request(1);
                    return;
                }
            }
            giveBackRoom();
        }

        private void giveBackRoom() {
            long bytes;
            synchronized (this) {
                bytes = roomBytes;
                roomBytes = 0;
            }
            answerBytes().giveBack(bytes);
        }

        private ByteBudget answerBytes() {
            return passing.call.answerMemory();
        }

        @Override
        public void onClose(Status status, Metadata trailers) {
            boolean any;
            synchronized (this) {
                any = answered;
                waiting = false;
                closed = true;
            }
            giveBackRoom();
            passing.ended(status, any);
        }
    }
}
