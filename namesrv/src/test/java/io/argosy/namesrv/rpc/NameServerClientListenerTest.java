package io.argosy.namesrv.rpc;

import static org.assertj.core.api.Assertions.assertThat;

import io.argosy.namesrv.route.RegistrationFencingToken;
import io.argosy.namesrv.route.ReplicaRegistration;
import io.argosy.namesrv.route.RouteTable;
import io.argosy.namesrv.route.RouteTableSource;
import io.argosy.proto.v1.AutoCreate;
import io.argosy.proto.v1.ClusterGrpc;
import io.argosy.proto.v1.DescribeClusterRequest;
import io.argosy.proto.v1.GroupRetries;
import io.argosy.proto.v1.GroupView;
import io.argosy.proto.v1.ReplicaAddress;
import io.argosy.proto.v1.SeparateNamespaces;
import io.argosy.proto.v1.TopicRoute;
import io.argosy.proto.v2.Address;
import io.argosy.proto.v2.ClientType;
import io.argosy.proto.v2.Code;
import io.argosy.proto.v2.MessageType;
import io.argosy.proto.v2.MessagingServiceGrpc;
import io.argosy.proto.v2.QueryRouteRequest;
import io.argosy.proto.v2.QueryRouteResponse;
import io.argosy.proto.v2.Resource;
import io.argosy.proto.v2.RetryPolicy;
import io.argosy.proto.v2.SendMessageRequest;
import io.argosy.proto.v2.Settings;
import io.argosy.proto.v2.Subscription;
import io.argosy.proto.v2.TelemetryCommand;
import io.argosy.server.listener.ClientLimits;
import io.argosy.server.listener.ClientPortTls;
import io.argosy.wire.tls.SelfSignedCertificate;
import io.grpc.Channel;
import io.grpc.ClientInterceptors;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.netty.shaded.io.grpc.netty.NettyChannelBuilder;
import io.grpc.stub.MetadataUtils;
import io.grpc.stub.StreamObserver;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

final class NameServerClientListenerTest {

    private final RouteTable table = new RouteTable(Duration.ofMinutes(2), OptionalLong.empty());
    private NameServerClientListener listener;
    private ManagedChannel channel;
    private Channel client;

    @BeforeEach
    void start() throws Exception {
        InstantSource clock = InstantSource.system();
        ClientPortTls tls = ClientPortTls.of(SelfSignedCertificate.create("test", clock.instant(), new SecureRandom()));
        listener = NameServerClientListener.start(
                new InetSocketAddress(InetAddress.getLoopbackAddress(), 0),
                tls,
                ClientLimits.fromProcessResources(0),
                new RouteTableSource(table),
                table::namespaces,
                table::retryPolicy,
                table::isAccessControlOn,
                true,
                clock,
                System::nanoTime);
        channel = NettyChannelBuilder.forAddress(
                        new InetSocketAddress(InetAddress.getLoopbackAddress(), listener.port()))
                .usePlaintext()
                .build();
        Metadata headers = new Metadata();
        headers.put(Metadata.Key.of("x-mq-client-id", Metadata.ASCII_STRING_MARSHALLER), "test@1");
        headers.put(Metadata.Key.of("x-mq-language", Metadata.ASCII_STRING_MARSHALLER), "JAVA");
        client = ClientInterceptors.intercept(channel, MetadataUtils.newAttachHeadersInterceptor(headers));
    }

    @AfterEach
    void stop() throws Exception {
        channel.shutdownNow().awaitTermination(60, TimeUnit.SECONDS);
        listener.close();
    }

    @Test
    void registeredTopicHasItsQueuesAndAllReplicasAddresses() {
        register(true);

        QueryRouteResponse response = route("orders");

        assertThat(response.getStatus().getCode()).isEqualTo(Code.OK);
        assertThat(response.getMessageQueuesList()).hasSize(4);
        assertThat(response.getMessageQueues(0).getAcceptMessageTypesList()).containsExactly(MessageType.NORMAL);
        assertThat(response.getMessageQueues(0).getBroker().getName()).isEqualTo("g1");
        assertThat(response.getMessageQueues(0).getBroker().getEndpoints().getAddressesList())
                .extracting(Address::getPort)
                .containsExactly(10911, 10912, 10913);
    }

    @Test
    void unknownTopicHasARouteIfAutoCreateIsEnabled() {
        register(true);

        assertThat(route("unknown").getMessageQueuesList()).hasSize(8);
        assertThat(table.queuesPerBrokerGroup("unknown")).isEmpty();
    }

    @Test
    void unknownTopicIsNotFoundWithoutAutoCreate() {
        register(false);

        assertThat(route("unknown").getStatus().getCode()).isEqualTo(Code.TOPIC_NOT_FOUND);
    }

    @Test
    void sendWithoutABrokerReturnsHaNotAvailableInsteadOfAGrpcError() {
        assertThat(MessagingServiceGrpc.newBlockingStub(client)
                        .sendMessage(SendMessageRequest.getDefaultInstance())
                        .getStatus()
                        .getCode())
                .isEqualTo(Code.HA_NOT_AVAILABLE);
    }

    @Test
    void clusterDescriptionShowsLeaderAndConnectedReplicas() {
        register(true);

        GroupView group = ClusterGrpc.newBlockingStub(client)
                .describeCluster(DescribeClusterRequest.getDefaultInstance())
                .getGroups(0);

        assertThat(group.getLeaderId()).isEqualTo(2);
        assertThat(group.getTerm()).isEqualTo(7);
        assertThat(group.getReplicas(1).getConnected()).isTrue();
        assertThat(group.getReplicas(0).getConnected()).isFalse();
        assertThat(group.getReplicas(0).getAdminAddress()).isEqualTo("127.0.0.1:11911");
    }

    /** The client for Rust asks here alone. */
    @Test
    void consumerReceivesItsGroupSettings() throws Exception {
        register(true);
        CompletableFuture<Settings> response = new CompletableFuture<>();
        StreamObserver<TelemetryCommand> stream = MessagingServiceGrpc.newStub(client)
                .telemetry(new StreamObserver<>() {
                    @Override
                    public void onNext(TelemetryCommand command) {
                        response.complete(command.getSettings());
                    }

                    @Override
                    public void onError(Throwable failure) {
                        response.completeExceptionally(failure);
                    }

                    @Override
                    public void onCompleted() {}
                });
        stream.onNext(TelemetryCommand.newBuilder()
                .setSettings(Settings.newBuilder()
                        .setClientType(ClientType.PUSH_CONSUMER)
                        .setSubscription(Subscription.newBuilder()
                                .setGroup(Resource.newBuilder().setName("billing"))))
                .build());

        RetryPolicy told = response.get(60, TimeUnit.SECONDS).getBackoffPolicy();

        assertThat(told.getMaxAttempts()).isEqualTo(3);
        assertThat(told.getCustomizedBackoff().getNextList())
                .containsExactly(com.google.protobuf.Duration.newBuilder()
                        .setNanos(100_000_000)
                        .build());
        stream.onCompleted();
    }

    private QueryRouteResponse route(String topic) {
        return MessagingServiceGrpc.newBlockingStub(client)
                .queryRoute(QueryRouteRequest.newBuilder()
                        .setTopic(Resource.newBuilder().setName(topic))
                        .build());
    }

    private void register(boolean autoCreate) {
        table.openSession()
                .applyFullRegistration(
                        new ReplicaRegistration(
                                2,
                                new RegistrationFencingToken("g1", new UUID(1, 1), 0, 7, Optional.of(2)),
                                IntStream.rangeClosed(1, 3)
                                        .mapToObj(id -> ReplicaAddress.newBuilder()
                                                .setReplicaId(id)
                                                .setClientHost("127.0.0.1")
                                                .setClientPort(10910 + id)
                                                .setAdminHost("127.0.0.1")
                                                .setAdminPort(11910 + id)
                                                .build())
                                        .toList(),
                                1,
                                List.of(TopicRoute.newBuilder()
                                        .setName("orders")
                                        .setQueueCount(4)
                                        .addAcceptMessageTypes(MessageType.NORMAL_VALUE)
                                        .build()),
                                AutoCreate.newBuilder()
                                        .setEnabled(autoCreate)
                                        .setQueueCount(8)
                                        .build(),
                                0,
                                0,
                                SeparateNamespaces.getDefaultInstance(),
                                List.of(GroupRetries.newBuilder()
                                        .setGroup("billing")
                                        .setAttempts(3)
                                        .addDelaysMillis(100)
                                        .build()),
                                false),
                        System.nanoTime());
    }
}
