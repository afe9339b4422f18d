package io.argosy.broker.protocol.admin;

import static io.argosy.broker.TestProtos.createTopicRequest;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.argosy.proto.v1.AdminGrpc;
import io.argosy.proto.v1.AlterTopicRequest;
import io.argosy.proto.v1.DeleteTopicRequest;
import io.argosy.proto.v1.DescribeCallerRequest;
import io.argosy.proto.v1.DescribeCallerResponse;
import io.argosy.raft.ReplicaId;
import io.argosy.server.config.HostPort;
import io.argosy.wire.auth.ClusterSecret;
import io.argosy.wire.auth.PeerAuthenticator;
import io.argosy.wire.auth.PeerProver;
import io.argosy.wire.testing.FreePort;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import java.io.ByteArrayInputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.InstantSource;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class AdminListenerTest {

    private static final ClusterSecret SECRET = AdminDependencyStubs.SECRET;

    private AdminDependencyStubs stubs;
    private AdminListener listener;
    private ManagedChannel channel;

    @BeforeEach
    void connect(@TempDir Path directory) throws Exception {
        SecureRandom random = new SecureRandom();
        PeerProver prover = new PeerProver(SECRET, "test/1", random, Duration.ofSeconds(60));
        stubs = new AdminDependencyStubs(directory);
        listener = listen(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), prover);
        channel = prover.connect(new InetSocketAddress(InetAddress.getLoopbackAddress(), listener.port()), 1 << 20);
        prover.authenticate(channel).get(60, TimeUnit.SECONDS);
    }

    private AdminListener listen(InetSocketAddress address, PeerProver prover) throws Exception {
        return new AdminListener(
                address,
                stubs.dependencies(),
                replica -> Optional.empty(),
                new PeerAuthenticator(SECRET, new SecureRandom(), System::nanoTime),
                prover,
                InstantSource.system());
    }

    @AfterEach
    void close() throws InterruptedException {
        channel.shutdownNow().awaitTermination(60, TimeUnit.SECONDS);
        listener.close();
        stubs.close();
    }

    @Test
    void firstRequestToARestartedReplicaSucceeds() throws Exception {
        PeerProver prover = new PeerProver(SECRET, "test/1", new SecureRandom(), Duration.ofSeconds(60));
        HostPort address = new HostPort("127.0.0.1", FreePort.address().getPort());
        try (PeerAdminClient client = new PeerAdminClient(replica -> Optional.of(address), prover)) {
            Supplier<DescribeCallerResponse> request = () -> client.send(
                            new ReplicaId(2),
                            AdminGrpc.getDescribeCallerMethod(),
                            DescribeCallerRequest.getDefaultInstance())
                    .join();
            listener.close();
            assertThatThrownBy(request::get).hasMessageContaining("UNAVAILABLE");

            listener = listen(address.resolve(), prover);

            assertThat(request.get().getSuperuser()).isTrue();
        }
    }

    /** Network threads carry heartbeats, so a command must not block them. */
    @Test
    void noCommandRunsOnANetworkThread() throws Exception {
        for (MethodDescriptor<?, ?> method : AdminGrpc.getServiceDescriptor().getMethods()) {
            if (!method.equals(AdminGrpc.getRaiseFeaturesMethod())) { // waits for the others
                callStatus(channel, method).get(60, TimeUnit.SECONDS);
            }
        }

        assertThat(stubs.recordedThreads()).hasSizeGreaterThan(5).allMatch(thread -> thread.startsWith("admin-"));
    }

    @Test
    void topicChangesSucceedOnlyAfterTheNameServersKnowThem() throws Exception {
        var admin = AdminGrpc.newFutureStub(channel);

        assertWaitsForRegistration(admin.createTopic(createTopicRequest("orders", 1)));
        assertWaitsForRegistration(admin.alterTopic(AlterTopicRequest.newBuilder()
                .setName("orders")
                .setQueueCount(2)
                .build()));
        assertWaitsForRegistration(admin.deleteTopic(
                DeleteTopicRequest.newBuilder().setName("orders").build()));
    }

    private void assertWaitsForRegistration(Future<?> response) {
        await().until(() -> response.isDone() || !stubs.tasksAwaitingRegistration.isEmpty());
        assertThat(response).isNotDone();
        stubs.tasksAwaitingRegistration.remove().run();
        assertThat(response).succeedsWithin(Duration.ofSeconds(60));
    }

    private static <Q, A> CompletableFuture<Status> callStatus(ManagedChannel channel, MethodDescriptor<Q, A> method) {
        CompletableFuture<Status> ended = new CompletableFuture<>();
        ClientCall<Q, A> call = channel.newCall(method, CallOptions.DEFAULT);
        call.start(
                new ClientCall.Listener<>() {
                    @Override
                    public void onClose(Status status, Metadata trailers) {
                        ended.complete(status);
                    }
                },
                new Metadata());
        call.request(2);
        call.sendMessage(method.parseRequest(new ByteArrayInputStream(new byte[0])));
        call.halfClose();
        return ended;
    }
}
