package io.argosy.broker.protocol.admin;

import io.argosy.broker.leader.access.ClientRights;
import io.argosy.proto.v1.AdminGrpc;
import io.argosy.proto.v1.DescribeReplicaRequest;
import io.argosy.proto.v1.DescribeReplicaResponse;
import io.argosy.proto.v1.StoppedReplica;
import io.argosy.raft.Member;
import io.argosy.raft.RaftNode;
import io.argosy.raft.ReplicaId;
import io.argosy.server.config.HostPort;
import io.argosy.wire.auth.PeerAuthenticator;
import io.argosy.wire.auth.PeerProver;
import io.argosy.wire.grpc.OrderlyStop;
import io.argosy.wire.grpc.OwnThreads;
import io.argosy.wire.grpc.PeerEndpoints;
import io.grpc.Server;
import io.grpc.ServerInterceptors;
import io.grpc.ServerServiceDefinition;
import io.grpc.netty.shaded.io.grpc.netty.NettyServerBuilder;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.time.InstantSource;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/** The port for tools, and their calls for users, which come to the port for clients. */
public final class AdminListener implements AutoCloseable {

    static final int REQUEST_BYTES_MAX = 1 << 20;
    private static final Duration GRACE = Duration.ofSeconds(1);

    /** So that a few long lists leave room for a look at the group's state. */
    private static final int THREADS = 4;

    private static final int WAITING_MAX = 64;

    private final Server server;
    private final OwnThreads threads;
    private final OwnThreads userThreads;
    private final ServerServiceDefinition forUsers;
    private final LeaderAdmin leaderAdmin;
    private final FeatureCalls features;

    /**
     * Opens the port.
     *
     * @param replicas admin addresses of the other replicas, as far as they are known
     * @param prover proves the cluster secret to them
     * @throws IOException if the address can't be bound
     */
    public AdminListener(
            InetSocketAddress listen,
            AdminParts parts,
            Function<ReplicaId, Optional<HostPort>> replicas,
            PeerAuthenticator authenticator,
            PeerProver prover,
            InstantSource clock)
            throws IOException {
        leaderAdmin = new LeaderAdmin(replicas, prover);
        features = new FeatureCalls(parts.leading().upgrade(), leaderAdmin);
        parts.stops().through(report -> tellAll(parts.node(), leaderAdmin, report));
        NettyServerBuilder builder = PeerEndpoints.listener(listen, REQUEST_BYTES_MAX);
        authenticator.guard(builder);
        authenticator.onRefusal(parts.rights().missing().operators()::refusedServer);
        threads = new OwnThreads("admin", THREADS, WAITING_MAX);
        Changes changes = new Changes(parts, leaderAdmin, clock);
        ChangeWords words = new ChangeWords(parts.state().settings());
        OperatorCalls calls = new OperatorCalls(parts, leaderAdmin, features, changes, clock);
        ServerServiceDefinition service = calls.service();
        ClientRights rights = parts.rights();
        builder.addService(ServerInterceptors.intercept(
                service, new NotedChanges(changes, calls, words, threads), new Callers.WithSecret(rights)));
        // Users may call as often as they like: that must not keep others from the admin port.
        userThreads = new OwnThreads("operators", THREADS, WAITING_MAX);
        forUsers = ServerInterceptors.intercept(
                service,
                new NotedChanges(changes, calls, words, userThreads),
                new OperatorGate(calls),
                new Callers.Users(rights));
        server = builder.build().start();
    }

    /** The same calls for the port of clients: users sign them, and need the rights to them. */
    public ServerServiceDefinition forUsers() {
        return forUsers;
    }

    /** Which feature level another member says it knows. */
    public CompletableFuture<Integer> featureLevel(ReplicaId member) {
        return features.ask(member);
    }

    /** Up to which index another member knows the log to be committed. */
    public CompletableFuture<Long> committedAt(ReplicaId member) {
        return leaderAdmin
                .ask(member, AdminGrpc.getDescribeReplicaMethod(), DescribeReplicaRequest.getDefaultInstance())
                .thenApply(DescribeReplicaResponse::getCommitIndex);
    }

    private static CompletableFuture<Void> tellAll(RaftNode node, LeaderAdmin others, StoppedReplica report) {
        return CompletableFuture.allOf(node.status().membership().stream()
                .flatMap(group -> group.members().stream())
                .map(Member::id)
                .filter(id -> id.value() != report.getReplicaId())
                .map(id -> others.ask(id, AdminGrpc.getReportStopMethod(), report))
                .toArray(CompletableFuture[]::new));
    }

    /** The port that was bound, for a configured port of 0. */
    public int port() {
        return server.getPort();
    }

    @Override
    public void close() {
        OrderlyStop.stop(server, GRACE);
        threads.close();
        userThreads.close();
        leaderAdmin.close();
    }
}
