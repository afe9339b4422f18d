package io.argosy.broker.protocol.registration;

import static io.argosy.broker.state.settings.SettingsSynchronizer.PAGE_BYTES_MAX;
import static java.util.concurrent.TimeUnit.MILLISECONDS;

import io.argosy.proto.v1.AdminGrpc;
import io.argosy.proto.v1.AdminGrpc.AdminStub;
import io.argosy.server.config.HostPort;
import io.argosy.wire.access.ClusterSettingsValidator;
import io.argosy.wire.auth.PeerProver;
import io.argosy.wire.grpc.UnaryResponseFuture;
import io.argosy.wire.route.RouteSource.BrokerGroup;
import io.argosy.wire.route.RouteSource.Replica;
import io.grpc.ManagedChannel;
import io.grpc.stub.StreamObserver;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;
import java.util.function.Supplier;

/** Keeps one connection to an admin port of each other broker group. Thread-safe, because another thread closes it. */
public final class BrokerGroupConnections implements AutoCloseable {

    private static final Duration TIMEOUT = Duration.ofSeconds(2);

    private static final int ANSWER_BYTES_MAX = Math.max(2 * ClusterSettingsValidator.BYTES_MAX, PAGE_BYTES_MAX);

    private final Supplier<List<BrokerGroup>> others;
    private final PeerProver prover;

    /** The open channels, by admin address. */
    private final Map<String, ManagedChannel> channels = new HashMap<>();

    private volatile boolean closed;

    public BrokerGroupConnections(Supplier<List<BrokerGroup>> others, PeerProver prover) {
        this.others = others;
        this.prover = prover;
    }

    /** A broker group and the admin address of its leader, or of any connected replica if it has no leader. */
    record Target(String group, String address) {}

    /**
     * Returns the other broker groups that have a connected replica, sorted by name. Those without a leader are
     * included, because any replica can serve the settings.
     */
    List<Target> targets() {
        return others.get().stream()
                .flatMap(group -> address(group).map(address -> new Target(group.name(), address)).stream())
                .toList();
    }

    private static Optional<String> address(BrokerGroup group) {
        return group.replicas().stream()
                .filter(Replica::connected)
                .min(Comparator.comparing(replica ->
                        group.leader().filter(id -> id == replica.id()).isEmpty()))
                .map(Replica::adminAddress);
    }

    /**
     * Closes the connections that are no longer used. Only one replica of each other broker group is contacted, and the
     * choice changes, for example with the leader. Call this periodically.
     */
    public synchronized void closeUnused() {
        List<String> wanted = targets().stream().map(Target::address).toList();
        for (String address : List.copyOf(channels.keySet())) {
            if (!wanted.contains(address)) {
                Optional.ofNullable(channels.remove(address)).ifPresent(ManagedChannel::shutdownNow);
            }
        }
    }

    /**
     * Sends one request with a 2-second deadline. After {@link #close}, the future never completes, so callers need not
     * distinguish shutdown from failure.
     */
    synchronized <A> CompletableFuture<A> send(String address, BiConsumer<AdminStub, StreamObserver<A>> call) {
        CompletableFuture<A> result = new CompletableFuture<>();
        if (closed) {
            return result;
        }
        ManagedChannel channel = channels.computeIfAbsent(address, this::connect);
        var unused = prover.call(channel, () -> {
                    UnaryResponseFuture<A> answer = new UnaryResponseFuture<>();
                    call.accept(AdminGrpc.newStub(channel).withDeadlineAfter(TIMEOUT.toMillis(), MILLISECONDS), answer);
                    return answer.future();
                })
                .whenComplete((answer, failure) -> {
                    if (failure == null) {
                        result.complete(answer);
                    } else if (!closed) {
                        // Without a reset, the channel backs off for up to two minutes before it reconnects.
                        channel.resetConnectBackoff();
                        result.completeExceptionally(failure);
                    }
                });
        return result;
    }

    private ManagedChannel connect(String address) {
        HostPort target = HostPort.parse(address);
        return prover.connect(InetSocketAddress.createUnresolved(target.host(), target.port()), ANSWER_BYTES_MAX);
    }

    @Override
    public synchronized void close() {
        closed = true;
        channels.values().forEach(ManagedChannel::shutdownNow);
        channels.clear();
    }
}
