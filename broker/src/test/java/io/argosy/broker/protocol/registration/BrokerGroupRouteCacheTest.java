package io.argosy.broker.protocol.registration;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.argosy.broker.leader.access.ClientNamespaces;
import io.argosy.broker.leader.cluster.MetadataLeader.Confirmation;
import io.argosy.broker.leader.publish.TopicAutoCreateGuard;
import io.argosy.broker.state.directory.BrokerGroupDirectory;
import io.argosy.namesrv.registration.RoutesService;
import io.argosy.namesrv.route.RegistrationFencingToken;
import io.argosy.namesrv.route.ReplicaRegistration;
import io.argosy.namesrv.route.RouteTable;
import io.argosy.namesrv.route.RouteTableSource;
import io.argosy.proto.v1.AutoCreate;
import io.argosy.proto.v1.DescribeRoutesRequest;
import io.argosy.proto.v1.DescribeRoutesResponse;
import io.argosy.proto.v1.GroupRetries;
import io.argosy.proto.v1.ReplicaAddress;
import io.argosy.proto.v1.RoutesGrpc;
import io.argosy.proto.v1.SeparateNamespaces;
import io.argosy.proto.v1.TopicRoute;
import io.argosy.proto.v2.MessageType;
import io.argosy.raft.ReplicaId;
import io.argosy.server.config.HostPort;
import io.argosy.wire.auth.ClusterSecret;
import io.argosy.wire.auth.PeerAuthenticator;
import io.argosy.wire.auth.PeerProver;
import io.argosy.wire.grpc.PeerEndpoints;
import io.argosy.wire.protocol.KnownClient;
import io.argosy.wire.route.RouteEncoder;
import io.argosy.wire.route.RouteSource;
import io.argosy.wire.route.RouteSource.BrokerGroup;
import io.argosy.wire.route.TopicPlacementPolicy;
import io.argosy.wire.testing.FreePort;
import io.grpc.Server;
import io.grpc.netty.shaded.io.grpc.netty.NettyServerBuilder;
import io.grpc.stub.StreamObserver;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

final class BrokerGroupRouteCacheTest {

    private static final ClusterSecret SECRET =
            ClusterSecret.of("a secret of the cluster".getBytes(StandardCharsets.UTF_8));

    private volatile RouteTable table = new RouteTable(Duration.ofMinutes(2), OptionalLong.empty());
    private long nowNanos;
    private Server nameServer;
    private BrokerGroupRouteCache routeCache;

    /** Groups that register as programs do that know no hash. */
    private final Set<String> oldVersionBrokerGroups = new HashSet<>();

    @BeforeEach
    void start() throws Exception {
        NettyServerBuilder builder =
                PeerEndpoints.serverBuilder(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 1 << 20);
        new PeerAuthenticator(SECRET, new SecureRandom(), System::nanoTime).enableTlsAndAuthentication(builder);
        nameServer = builder.addService(new RoutesGrpc.RoutesImplBase() {
                    @Override
                    public void describeRoutes(
                            DescribeRoutesRequest request, StreamObserver<DescribeRoutesResponse> response) {
                        new RoutesService(table).describeRoutes(request, response);
                    }
                })
                .build()
                .start();
        routeCache = new BrokerGroupRouteCache(
                "g2",
                1,
                List.of(new HostPort("127.0.0.1", nameServer.getPort())),
                new PeerProver(SECRET, "g2/1", new SecureRandom(), Duration.ofSeconds(60)),
                Duration.ofMillis(50));
    }

    @Test
    void restartedNameServerGivesNoRouteUntilAllBrokerGroupsCouldRegister() throws Exception {
        register("g1", 1, true, "orders");
        register("g3", 1, true, "orders");
        connectToNameServer();
        var restarted = new RouteTable(
                Duration.ofMinutes(2), OptionalLong.of(-Duration.ofMinutes(1).toNanos()));
        table = restarted;
        register("g1", 1, true, "orders");
        var source = new RouteTableSource(restarted);
        var route = new CompletableFuture<Integer>();
        source.runWhenRouteIsFresh(
                "orders",
                () -> route.complete(source.queuesPerBrokerGroup("orders").size()));

        assertThat(topicCreationError("orders")).get().asString().contains("g1", "g3");

        register("g3", 1, true, "orders");
        restarted.markComplete();
        assertThat(route).isCompletedWithValue(2);
    }

    @Test
    void addedNameServerIsAskedLastAndARemovedOneNoMore() {
        connectToNameServer();
        var current = new HostPort("127.0.0.1", nameServer.getPort());
        var added = new HostPort("127.0.0.1", FreePort.address().getPort());

        routeCache.setNameServers(List.of(added, current));
        register("g1", 1, true, "orders");
        refreshOnce();
        assertThat(routeCache.placements("orders")).hasSize(1);

        routeCache.setNameServers(List.of(added));
        register("g1", 2, true, "orders", "bills");
        refreshOnce();
        assertThat(routeCache.placements("bills")).isEmpty();
    }

    private void refreshOnce() {
        var refreshed = new CompletableFuture<Boolean>();
        routeCache.refresh(() -> refreshed.complete(true));
        await().until(refreshed::isDone);
    }

    @Test
    void nameServerConfirmsOnlyTheCurrentLeaderAndTopicsAndOnlyWhileItResponds() {
        register("g1", 5, true, "orders");
        routeCache.start();
        var current = new Confirmation(new ReplicaId(1), 3, 5, List.of());
        await().until(() -> routeCache.confirms("g1", current));

        assertThat(routeCache.confirms("g3", current)).isFalse();
        assertThat(List.of(
                        new Confirmation(new ReplicaId(2), 3, 5, List.of()),
                        new Confirmation(new ReplicaId(1), 2, 5, List.of()),
                        new Confirmation(new ReplicaId(1), 3, 4, List.of())))
                .noneMatch(outdated -> routeCache.confirms("g1", outdated));
        nameServer.shutdownNow();
        await().until(() -> !routeCache.confirms("g1", current));
    }

    /** A request has one second, which the handshakes of a new connection can exceed on a busy machine. */
    private void connectToNameServer() {
        routeCache.refresh(() -> {});
        await().until(() -> routeCache.possibleClusterSettingsSources().isPresent());
    }

    @AfterEach
    void stop() {
        routeCache.close();
        nameServer.shutdownNow();
    }

    private RouteTable.RegistrationSession register(String group, long version, boolean autoCreate, String... topics) {
        return register(group, SeparateNamespaces.getDefaultInstance(), version, autoCreate, topics);
    }

    private RouteTable.RegistrationSession register(
            String group, SeparateNamespaces settings, long version, boolean autoCreate, String... topics) {
        RouteTable.RegistrationSession session = table.openSession();
        session.applyFullRegistration(
                new ReplicaRegistration(
                        1,
                        new RegistrationFencingToken(group, new UUID(7, group.hashCode()), 0, 3, Optional.of(1)),
                        List.of(ReplicaAddress.newBuilder()
                                .setReplicaId(1)
                                .setClientHost("127.0.0.1")
                                .setClientPort(4711)
                                .setAdminHost("127.0.0.1")
                                .setAdminPort(4713)
                                .setCreatesByHash(!oldVersionBrokerGroups.contains(group))
                                .build()),
                        version,
                        Stream.of(topics)
                                .map(name -> TopicRoute.newBuilder()
                                        .setName(name)
                                        .setQueueCount(4)
                                        .setPinned(name.startsWith("pinned"))
                                        .addAcceptMessageTypes(
                                                name.startsWith("fifo")
                                                        ? MessageType.FIFO_VALUE
                                                        : MessageType.NORMAL_VALUE)
                                        .build())
                                .toList(),
                        AutoCreate.newBuilder()
                                .setEnabled(autoCreate)
                                .setQueueCount(8)
                                .build(),
                        0,
                        0,
                        settings,
                        List.of(GroupRetries.newBuilder()
                                .setGroup("late")
                                .addBegunTopics("orders")
                                .build()),
                        false),
                nowNanos);
        return session;
    }

    private Optional<String> topicCreationError(String topic) throws Exception {
        CompletableFuture<Optional<String>> reason = new CompletableFuture<>();
        var self = new RouteSource.Replica(1, "", 0, "", true);
        var own = new BrokerGroup("g2", Optional.empty(), 1, Optional.of(1), List.of(self), Optional.of(1));
        routeCache.refresh(() -> reason.complete(TopicAutoCreateGuard.reasonToSendElsewhere(topic, routeCache, own)));
        return reason.get(60, TimeUnit.SECONDS);
    }

    @Test
    void routesOfOtherGroupsStayCachedWhileNameServersAreUnreachable() {
        register("g1", 1, true, "orders");
        register("g2", 1, true, "own");

        routeCache.start();

        await().untilAsserted(() -> assertThat(routeCache.placements("orders")).hasSize(1));
        assertThat(routeCache.groups())
                .singleElement()
                .satisfies(group -> assertThat(group.name()).isEqualTo("g1"));
        assertThat(routeCache.placements("own")).isEmpty();
        assertThat(routeCache.ownRoute()).isPresent();
        register("g1", 2, true, "orders", "bills");
        await().untilAsserted(() -> assertThat(routeCache.placements("bills")).hasSize(1));
        nameServer.shutdownNow();
        assertThat(routeCache.placements("orders").get(0).queueCount()).isEqualTo(4);
    }

    /** A new group need not wait for them: their admin ports may be out of its reach. */
    @Test
    void brokerGroupsKnownToHaveNoClusterSettingsAreNotAskedForThem() {
        assertThat(routeCache.possibleClusterSettingsSources())
                .as("no name server has answered")
                .isEmpty();
        register("g1", new ClientNamespaces().namespacesProto(), 1, true);
        register("g3", 1, true); // An older program, which does not tell.

        routeCache.start();

        await().untilAsserted(() -> assertThat(routeCache.possibleClusterSettingsSources())
                .hasValueSatisfying(groups -> assertThat(groups)
                        .singleElement()
                        .satisfies(group -> assertThat(group.name()).isEqualTo("g3"))));
        register("g3", new ClientNamespaces().namespacesProto(), 1, true);
        await().untilAsserted(() ->
                assertThat(routeCache.possibleClusterSettingsSources()).contains(List.of()));
        register("g1", SeparateNamespaces.newBuilder().setVersion(1).build(), 1, true);
        await().untilAsserted(() -> assertThat(routeCache.possibleClusterSettingsSources())
                .hasValueSatisfying(groups -> assertThat(groups).hasSize(1)));
    }

    @Test
    void topicJustCreatedInAnotherGroupIsNotCreatedLocally() throws Exception {
        connectToNameServer();
        register("g3", 1, true, "orders");

        assertThat(topicCreationError("orders"))
                .contains("it is hosted on broker group g3 (127.0.0.1:4711): refresh its route");
        String topic = topicRoutedToFirstGroup("g2", "g3");
        assertThat(topicCreationError(topic)).isEmpty();
        register("g3", 2, true, "orders", topic);
        assertThat(topicCreationError(topic)).isPresent();
    }

    @Test
    void fifoAndPinnedTopicsAreImmovable() {
        register("g1", 1, true, "fifo-steps", "pinned.clicks", "orders");
        connectToNameServer();

        assertThat(routeCache.immovableTopicsOf("g1")).containsExactlyInAnyOrder("fifo-steps", "pinned.clicks");
        assertThat(routeCache.immovableTopicsOf("g3")).isEmpty();
    }

    @Test
    void forgottenBrokerGroupLeavesOnlyTheConsumerGroupsOfItsTopics() throws Exception {
        connectToNameServer();
        register("g1", 1, true, "fifo-steps", "orders").onStreamClosed();

        register("g2", 1, true).onGroupsForgotten(List.of(new UUID(7, "g1".hashCode())), nowNanos);

        assertThat(topicCreationError("fifo-steps")).isEmpty();
        assertThat(routeCache.groups()).isEmpty();
        assertThat(routeCache.formerConsumerGroups("orders")).containsExactly("late");
    }

    @Test
    void consumerGroupsOfATopicAreRememberedAfterItsBrokerGroupDies() throws Exception {
        connectToNameServer();
        register("g1", 1, true, "orders");
        for (int minutes = 0; minutes < 10; minutes++) {
            nowNanos += Duration.ofMinutes(1).toNanos();
            register("g1", 1, true, "orders");
        }
        assertThat(topicCreationError("orders")).isPresent();
        assertThat(routeCache.formerConsumerGroups("orders")).isEmpty();

        table.removeExpiredReplicas(nowNanos + Duration.ofMinutes(3).toNanos());

        assertThat(topicCreationError("orders")).isEmpty();
        assertThat(routeCache.formerConsumerGroups("orders")).containsExactly("late");
        assertThat(routeCache.formerConsumerGroups("bills")).isEmpty();
    }

    /** During an election a replica knows of no other one. */
    @Test
    void onlyARespondingNameServerConfirmsAnOutage() throws Exception {
        assertThat(routeCache.confirmsOutageOf("g1")).isFalse();

        connectToNameServer();
        RouteTable.RegistrationSession session = register("g1", 1, true);
        topicCreationError("t");
        assertThat(routeCache.confirmsOutageOf("g1")).isFalse();
        assertThat(routeCache.confirmsOutageOf("unregistered")).isTrue();

        session.onStreamClosed();
        topicCreationError("t");
        assertThat(routeCache.confirmsOutageOf("g1")).isTrue();
    }

    @Test
    void leaderlessLocalGroupIsDeadOnlyIfTheNameServerReportsItDead() throws Exception {
        BrokerGroup alone = new BrokerGroup("g2", Optional.empty(), 3, Optional.empty(), List.of(), Optional.empty());
        ClusterRoutes routes = new ClusterRoutes(
                new RouteSource() {
                    @Override
                    public List<BrokerGroup> allBrokerGroups() {
                        return List.of(alone);
                    }

                    @Override
                    public List<TopicQueues> queuesPerBrokerGroup(String topic) {
                        return List.of(new TopicQueues(alone, 1, List.of()));
                    }
                },
                routeCache,
                () -> BrokerGroupDirectory.EMPTY);
        assertThat(routes.queuesPerBrokerGroup("t").get(0).group().available()).isTrue();

        connectToNameServer();
        RouteTable.RegistrationSession session = register("g2", 1, true);
        topicCreationError("t");
        assertThat(routes.allBrokerGroups().get(0).available()).isTrue();

        session.onStreamClosed();
        topicCreationError("t");
        assertThat(routes.queuesPerBrokerGroup("t").get(0).group().available()).isFalse();
    }

    /** One that routes send to the first of the two groups. */
    private static String topicRoutedToFirstGroup(String first, String other) {
        return IntStream.range(0, 100)
                .mapToObj(number -> "new" + number)
                .filter(topic -> TopicPlacementPolicy.rankGroups(topic, List.of(first, other), name -> name)
                        .get(0)
                        .equals(first))
                .findFirst()
                .orElseThrow();
    }

    @Test
    void topicIsAutoCreatedOnlyInTheBrokerGroupChosenByItsRoute() throws Exception {
        connectToNameServer();
        register("g0", 1, false);
        assertThat(topicCreationError(topicRoutedToFirstGroup("g0", "g2"))).isEmpty();

        register("g1", 1, true);

        assertThat(topicCreationError(topicRoutedToFirstGroup("g1", "g2")))
                .contains("it is being created in broker group g1 (127.0.0.1:4711): refresh its route");
        assertThat(topicCreationError(topicRoutedToFirstGroup("g2", "g1"))).isEmpty();
    }

    /** An older replica refuses the first message if a group with an earlier name creates topics. */
    @Test
    void mixedVersionClusterCreatesTopicsInTheAlphabeticallyFirstBrokerGroup() throws Exception {
        connectToNameServer();
        RouteEncoder nameServerRoutes = new RouteEncoder(new RouteTableSource(table));
        String topic = topicRoutedToFirstGroup("g2", "g1");
        register("g0", 1, false);
        register("g1", 1, true);
        register("g2", 1, true);

        for (String group : List.of("g0", "g1", "g2")) {
            oldVersionBrokerGroups.add(group);
            register(group, 1, !group.equals("g0"));
            assertThat(nameServerRoutes.queuesPerBrokerGroup(topic, KnownClient.JAVA))
                    .extracting(place -> place.group().name())
                    .containsExactly("g1");
            assertThat(topicCreationError(topic))
                    .hasValueSatisfying(reason -> assertThat(reason).contains("broker group g1"));
            assertThat(routeCache.usesLegacyAutoCreate(1)).isEqualTo(group.equals("g2"));

            oldVersionBrokerGroups.clear();
            register(group, 1, !group.equals("g0"));
            assertThat(nameServerRoutes.queuesPerBrokerGroup(topic, KnownClient.JAVA))
                    .extracting(place -> place.group().name())
                    .containsExactly("g2");
            assertThat(topicCreationError(topic)).isEmpty();
        }
    }

    @Test
    void topicCreationContinuesWhileNameServersAreUnreachable() throws Exception {
        nameServer.shutdownNow().awaitTermination();

        assertThat(topicCreationError("new")).isEmpty();
    }
}
