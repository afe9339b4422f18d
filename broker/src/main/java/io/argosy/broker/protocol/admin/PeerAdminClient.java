package io.argosy.broker.protocol.admin;

import io.argosy.raft.ReplicaId;
import io.argosy.server.config.HostPort;
import io.argosy.wire.auth.PeerProver;
import io.argosy.wire.grpc.UnaryResponseFuture;
import io.grpc.CallOptions;
import io.grpc.ClientInterceptors;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.ClientCalls;
import io.grpc.stub.MetadataUtils;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;

/** A client for the admin ports of the other replicas, used mainly to forward requests to the leader. */
final class PeerAdminClient implements AutoCloseable {

    /**
     * The gRPC header that marks a request as forwarded by another replica, so that it is not forwarded a second time.
     */
    static final Metadata.Key<String> FORWARDED = Metadata.Key.of("argosy-forwarded", Metadata.ASCII_STRING_MARSHALLER);

    private static final int ANSWER_BYTES_MAX = 16 << 20;
    static final Duration TIMEOUT = Duration.ofSeconds(10);

    private final Function<ReplicaId, Optional<HostPort>> addresses;
    private final PeerProver prover;
    private final Map<ReplicaId, ManagedChannel> channels = new ConcurrentHashMap<>();
    private final Metadata mark = new Metadata();

    PeerAdminClient(Function<ReplicaId, Optional<HostPort>> addresses, PeerProver prover) {
        this.addresses = addresses;
        this.prover = prover;
        mark.put(FORWARDED, "true");
    }

    /**
     * Sends a request to another replica. The future fails with a {@link StatusRuntimeException} if the replica is
     * unreachable.
     */
    <Q, A> CompletableFuture<A> send(ReplicaId replica, MethodDescriptor<Q, A> method, Q request) {
        return send(replica, method, request, mark, TIMEOUT);
    }

    /**
     * Forwards an admin request to the leader on behalf of the operator. The future fails with a
     * {@link StatusRuntimeException} if the leader is unreachable.
     */
    <Q, A> CompletableFuture<A> forward(
            ReplicaId leader, AdminCaller operator, MethodDescriptor<Q, A> method, Q request, Duration timeout) {
        Metadata headers = AdminAuthInterceptors.passedOnBy(operator);
        headers.merge(mark);
        return send(leader, method, request, headers, timeout);
    }

    private <Q, A> CompletableFuture<A> send(
            ReplicaId replica, MethodDescriptor<Q, A> method, Q request, Metadata headers, Duration timeout) {
        ManagedChannel channel;
        try {
            channel = channels.computeIfAbsent(replica, this::connect);
        } catch (StatusRuntimeException e) {
            return CompletableFuture.failedFuture(e);
        }
        return send(channel, method, request, headers, timeout);
    }

    /** Sends a request to a replica that is not a member yet, over a temporary channel. */
    <Q, A> CompletableFuture<A> sendTo(HostPort address, MethodDescriptor<Q, A> method, Q request) {
        ManagedChannel channel = connect(address);
        return send(channel, method, request, mark, TIMEOUT).whenComplete((answer, failure) -> channel.shutdownNow());
    }

    private <Q, A> CompletableFuture<A> send(
            ManagedChannel channel, MethodDescriptor<Q, A> method, Q request, Metadata headers, Duration timeout) {
        return prover.call(channel, () -> {
            UnaryResponseFuture<A> answer = new UnaryResponseFuture<>();
            CallOptions options = CallOptions.DEFAULT.withDeadlineAfter(timeout.toNanos(), TimeUnit.NANOSECONDS);
            ClientCalls.asyncUnaryCall(
                    ClientInterceptors.intercept(channel, MetadataUtils.newAttachHeadersInterceptor(headers))
                            .newCall(method, options),
                    request,
                    answer);
            return answer.future();
        });
    }

    private ManagedChannel connect(ReplicaId replica) {
        return connect(addresses
                .apply(replica)
                .orElseThrow(() -> Status.UNAVAILABLE
                        .withDescription("there is no known admin address for replica " + replica)
                        .asRuntimeException()));
    }

    private ManagedChannel connect(HostPort address) {
        return prover.connect(InetSocketAddress.createUnresolved(address.host(), address.port()), ANSWER_BYTES_MAX);
    }

    @Override
    public void close() {
        channels.values().forEach(ManagedChannel::shutdownNow);
    }
}
