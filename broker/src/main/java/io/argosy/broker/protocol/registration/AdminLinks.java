package io.argosy.broker.protocol.registration;

import io.argosy.broker.state.settings.ChangedSettings;
import io.argosy.proto.v1.AdminGrpc;
import io.argosy.proto.v1.AdminGrpc.AdminStub;
import io.argosy.server.config.HostPort;
import io.argosy.wire.access.SettingsRules;
import io.argosy.wire.auth.PeerProver;
import io.argosy.wire.grpc.OneAnswer;
import io.argosy.wire.route.RouteSource.Group;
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
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import java.util.function.Supplier;

/** Connections to the admin ports of the other broker groups, one to each. Thread-safe: it is closed from another thread. */
public final class AdminLinks implements AutoCloseable {

    private static final Duration PATIENCE = Duration.ofSeconds(2);

    private static final int ANSWER_BYTES_MAX = Math.max(2 * SettingsRules.BYTES_MAX, ChangedSettings.PAGE_BYTES_MAX);

    private final Supplier<List<Group>> others;
    private final PeerProver prover;

    /** By address. */
    private final Map<String, ManagedChannel> channels = new HashMap<>();

    private volatile boolean closed;

    public AdminLinks(Supplier<List<Group>> others, PeerProver prover) {
        this.others = others;
        this.prover = prover;
    }

    /** A group, with the admin address of its leader, or else that of any replica. */
    record Target(String group, String address) {}

    /** The other groups of which a replica is connected, by name; also one without a leader tells its settings. */
    List<Target> targets() {
        return others.get().stream()
                .flatMap(group -> address(group).map(address -> new Target(group.name(), address)).stream())
                .toList();
    }

    private static Optional<String> address(Group group) {
        return group.replicas().stream()
                .filter(Replica::connected)
                .min(Comparator.comparing(replica ->
                        group.leader().filter(id -> id == replica.id()).isEmpty()))
                .map(Replica::adminAddress);
    }

    /** Ends the connections to replicas that are no target any more. Call it now and then. */
    public synchronized void look() {
        List<String> wanted = targets().stream().map(Target::address).toList();
        for (String address : List.copyOf(channels.keySet())) {
            if (!wanted.contains(address)) {
                Optional.ofNullable(channels.remove(address)).ifPresent(ManagedChannel::shutdownNow);
            }
        }
    }

    /** One call, which has two seconds. After {@link #close} it never ends: no caller has to tell that from trouble. */
    synchronized <A> CompletableFuture<A> ask(String address, BiConsumer<AdminStub, StreamObserver<A>> call) {
        CompletableFuture<A> result = new CompletableFuture<>();
        if (closed) {
            return result;
        }
        ManagedChannel channel = channels.computeIfAbsent(address, this::connect);
        var unused = prover.call(channel, () -> {
                    OneAnswer<A> answer = new OneAnswer<>();
                    call.accept(
                            AdminGrpc.newStub(channel).withDeadlineAfter(PATIENCE.toMillis(), TimeUnit.MILLISECONDS),
                            answer);
                    return answer.future();
                })
                .whenComplete((answer, failure) -> {
                    if (failure == null) {
                        result.complete(answer);
                    } else if (!closed) {
                        // Else the channel waits up to two minutes before it connects again.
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
