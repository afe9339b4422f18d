package io.argosy.cli;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import io.argosy.proto.v1.AbsentFilter;
import io.argosy.proto.v1.AdminGrpc;
import io.argosy.proto.v1.BackupGap;
import io.argosy.proto.v1.BackupInfo;
import io.argosy.proto.v1.BlockingTransaction;
import io.argosy.proto.v1.Catchup;
import io.argosy.proto.v1.CleanupPolicy;
import io.argosy.proto.v1.ClientEnd;
import io.argosy.proto.v1.ClientInfo;
import io.argosy.proto.v1.ClusterGrpc;
import io.argosy.proto.v1.CompactionSettings;
import io.argosy.proto.v1.DamageReport;
import io.argosy.proto.v1.DeadLetter;
import io.argosy.proto.v1.DeletedUnread;
import io.argosy.proto.v1.DescribeClusterResponse;
import io.argosy.proto.v1.DescribeGroupRequest;
import io.argosy.proto.v1.DescribeGroupResponse;
import io.argosy.proto.v1.DescribeReplicaRequest;
import io.argosy.proto.v1.DescribeReplicaResponse;
import io.argosy.proto.v1.EncryptionInfo;
import io.argosy.proto.v1.ExpiredCount;
import io.argosy.proto.v1.FailingMessage;
import io.argosy.proto.v1.FullTopic;
import io.argosy.proto.v1.GaugeValue;
import io.argosy.proto.v1.GroupFailure;
import io.argosy.proto.v1.GroupFigures;
import io.argosy.proto.v1.GroupFilter;
import io.argosy.proto.v1.GroupTopicFigures;
import io.argosy.proto.v1.GroupView;
import io.argosy.proto.v1.KafkaTransaction;
import io.argosy.proto.v1.LevelLag;
import io.argosy.proto.v1.ListClientsRequest;
import io.argosy.proto.v1.ListClientsResponse;
import io.argosy.proto.v1.ListDeadLettersRequest;
import io.argosy.proto.v1.ListDeadLettersResponse;
import io.argosy.proto.v1.ListGroupsRequest;
import io.argosy.proto.v1.ListGroupsResponse;
import io.argosy.proto.v1.ListTopicsRequest;
import io.argosy.proto.v1.ListTopicsResponse;
import io.argosy.proto.v1.ListTransactionsRequest;
import io.argosy.proto.v1.ListTransactionsResponse;
import io.argosy.proto.v1.MemberConflict;
import io.argosy.proto.v1.MemberInfo;
import io.argosy.proto.v1.NameServerInfo;
import io.argosy.proto.v1.OffloadingInfo;
import io.argosy.proto.v1.PausedGroup;
import io.argosy.proto.v1.PeerProgress;
import io.argosy.proto.v1.PendingRetries;
import io.argosy.proto.v1.RefusedFilter;
import io.argosy.proto.v1.ReplicaView;
import io.argosy.proto.v1.TopicFigures;
import io.argosy.proto.v1.TopicInfo;
import io.argosy.proto.v1.TopicRisk;
import io.argosy.proto.v1.TopicType;
import io.argosy.proto.v1.TransactionInfo;
import io.argosy.wire.auth.ClusterSecret;
import io.argosy.wire.auth.PeerAuthenticator;
import io.argosy.wire.grpc.PeerEndpoints;
import io.argosy.wire.route.PartitionMap;
import io.grpc.MethodDescriptor;
import io.grpc.MethodDescriptor.PrototypeMarshaller;
import io.grpc.Server;
import io.grpc.ServerServiceDefinition;
import io.grpc.Status;
import io.grpc.netty.shaded.io.grpc.netty.NettyServerBuilder;
import io.grpc.stub.ServerCalls;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import java.util.function.ToDoubleFunction;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;

/**
 * Stub servers that simulate a cluster with every health issue at once. Broker group {@code shop} has the consumer
 * groups and healthy replicas; {@code full}, {@code ill}, {@code lost} and {@code split} have the replica issues.
 */
public final class UnhealthyCluster implements AutoCloseable {

    private static final List<String> GAUGES_WITH_LIMITS = List.of(
            "argosy_client_connections",
            "argosy_client_request_bytes",
            "argosy_client_answer_bytes",
            "argosy_working_memory_bytes");

    /** The names of all gauges that the replicas report. */
    public static final List<String> GAUGES =
            gauges(0, alert -> 0).stream().map(GaugeValue::getName).toList();

    private static final long NOW_MILLIS = 1_700_000_000_000L;
    private static final InetSocketAddress ANY_PORT = new InetSocketAddress(InetAddress.getLoopbackAddress(), 0);

    /** Consumer groups make progress with each poll. */
    final AtomicLong pollCount = new AtomicLong();

    private final ToDoubleFunction<String> alertThresholds;
    private final Path secretFile;
    private final List<Server> servers = new ArrayList<>();
    private final List<GroupView> groups = new ArrayList<>();
    private final String endpoints;

    /** Holds a port at which nothing listens. */
    private final Socket nonListeningSocket = new Socket();

    private volatile List<String> visibleGroups = List.of();

    /** @param alertThresholds the threshold of each alert; {@code ill} is just beyond it, {@code shop} just within */
    UnhealthyCluster(Path directory, ToDoubleFunction<String> alertThresholds) throws IOException {
        this.alertThresholds = alertThresholds;
        secretFile = StandaloneNameServer.secretFile(directory);
        nonListeningSocket.bind(ANY_PORT);
        String nowhere = "127.0.0.1:" + nonListeningSocket.getLocalPort();
        endpoints = start(NettyServerBuilder.forAddress(ANY_PORT)
                .addService(ServerServiceDefinition.builder(ClusterGrpc.SERVICE_NAME)
                        .addMethod(
                                ClusterGrpc.getDescribeClusterMethod(), ServerCalls.asyncUnaryCall((any, responses) -> {
                                    responses.onNext(DescribeClusterResponse.newBuilder()
                                            .addAllGroups(groups.stream()
                                                    .filter(group -> visibleGroups.contains(group.getName()))
                                                    .toList())
                                            .build());
                                    responses.onCompleted();
                                }))
                        .build()));
        DescribeReplicaResponse.Builder within = withResourceUse(replicaStatus(1, "LEADER"), 0.99)
                .addDeletedUnread(DeletedUnread.newBuilder()
                        .setGroup("loses")
                        .setTopic("orders")
                        .setMessages(9)
                        .setLastLossMillis(NOW_MILLIS))
                .addDeletedWithoutGroup(
                        DeletedUnread.newBuilder().setTopic("%DLQ%loses").setMessages(4))
                .addDeletedWithoutGroup(DeletedUnread.newBuilder()
                        .setTopic("invoices")
                        .setMessages(100)
                        .setLastLossMillis(Instant.parse("2999-01-01T00:00:00Z").toEpochMilli()));
        addBrokerGroup(
                "shop",
                1,
                replica(1, within, this::responseOfShopBrokerGroup),
                replica(2, replicaStatus(2, "FOLLOWER"), this::responseOfShopBrokerGroup)
                        .setClientAddress(nowhere));
        addBrokerGroup("full", 1, replica(1, fullDiskReplica(), UnhealthyCluster::responseWithImmovableTopics));
        addBrokerGroup(
                "ill",
                1,
                replica(1, unhealthyReplica(), any -> Optional.empty()),
                replica(
                        2,
                        replicaStatus(2, "FOLLOWER").setDiskState("SLOW").setCatchup(Catchup.getDefaultInstance()),
                        any -> Optional.empty()),
                replicaView(3, nowhere).setConnected(false));
        addBrokerGroup(
                "lost",
                1,
                replica(1, replicaStatus(1, "LEADER"), UnhealthyCluster::responseWithoutTransactions),
                replica(
                        2,
                        replicaStatus(2, "UNBORN").setStoreUuid(storeUuid(9)),
                        UnhealthyCluster::responseWithoutTransactions));
        addBrokerGroup(
                "split",
                1, // The name server does not know yet.
                replica(1, replicaStatus(1, "PRE_CANDIDATE").setLeaderId(0), UnhealthyCluster::responseWithoutLeader),
                replicaView(2, nowhere));
    }

    /** Makes the name server list only these broker groups. */
    void setVisibleBrokerGroups(String... names) {
        visibleGroups = List.of(names);
    }

    List<String> connectionArgs() {
        return List.of("--endpoints=" + endpoints, "--secret-file=" + secretFile, "--timeout=60s");
    }

    private String start(NettyServerBuilder builder) throws IOException {
        Server server = builder.build().start();
        servers.add(server);
        return "127.0.0.1:" + server.getPort();
    }

    private void addBrokerGroup(String name, int leader, ReplicaView.Builder... replicas) {
        GroupView.Builder group = GroupView.newBuilder().setName(name).setLeaderId(leader);
        List.of(replicas).forEach(group::addReplicas);
        groups.add(group.build());
    }

    private ReplicaView.Builder replicaView(int id, String adminAddress) {
        return ReplicaView.newBuilder()
                .setReplicaId(id)
                .setClientAddress(endpoints)
                .setAdminAddress(adminAddress)
                .setConnected(true);
    }

    /** @param rest responds to all other requests; an empty result gives the default response */
    private ReplicaView.Builder replica(
            int id, DescribeReplicaResponse.Builder own, Function<Object, Optional<Message>> rest) throws IOException {
        DescribeReplicaResponse described = own.build();
        ServerServiceDefinition.Builder service = ServerServiceDefinition.builder(AdminGrpc.getServiceDescriptor());
        Function<Object, Optional<Message>> respond =
                request -> request instanceof DescribeReplicaRequest ? Optional.of(described) : rest.apply(request);
        AdminGrpc.getServiceDescriptor().getMethods().forEach(method -> addCannedMethod(service, method, respond));
        NettyServerBuilder guarded = PeerEndpoints.serverBuilder(ANY_PORT, 4 << 20);
        new PeerAuthenticator(ClusterSecret.load(secretFile), new SecureRandom(), System::nanoTime)
                .enableTlsAndAuthentication(guarded);
        return replicaView(id, start(guarded.addService(service.build())));
    }

    private static <Q, A> void addCannedMethod(
            ServerServiceDefinition.Builder service,
            MethodDescriptor<Q, A> method,
            Function<Object, Optional<Message>> response) {
        Message empty = (Message) ((PrototypeMarshaller<A>) method.getResponseMarshaller()).getMessagePrototype();
        service.addMethod(method, ServerCalls.asyncUnaryCall((request, responses) -> {
            Message said = response.apply(request).orElse(empty);
            if (said.getClass() != empty.getClass()) {
                responses.onError(Status.UNIMPLEMENTED.asException());
                return;
            }
            @SuppressWarnings("unchecked") // Compared above.
            A typed = (A) said;
            responses.onNext(typed);
            responses.onCompleted();
        }));
    }

    /** The broker group {@code shop} hosts the first four topics, and lacks its parts of the others. */
    private static Optional<Message> responseWithImmovableTopics(Object request) {
        return request instanceof ListTopicsRequest
                ? Optional.of(ListTopicsResponse.newBuilder()
                        .addTopics(TopicInfo.newBuilder().setName("steps").setType(TopicType.TOPIC_TYPE_FIFO))
                        .addTopics(TopicInfo.newBuilder().setName("orders").setPinned(true))
                        .addTopics(TopicInfo.newBuilder()
                                .setName("jobs")
                                .setType(TopicType.TOPIC_TYPE_PRIORITY)
                                .setQueueCount(2))
                        .addTopics(TopicInfo.newBuilder()
                                .setName("prices")
                                .setCompaction(CompactionSettings.newBuilder()
                                        .setCleanupPolicy(CleanupPolicy.CLEANUP_POLICY_COMPACT)))
                        .addTopics(part("clicks", "full", "shop"))
                        .addTopics(part("views", "shop", "full"))
                        .build())
                : Optional.empty();
    }

    private static TopicInfo.Builder part(String topic, String... groups) {
        return TopicInfo.newBuilder()
                .setName(topic)
                .setPinned(true)
                .setPartitionMap(
                        PartitionMap.of(new UUID(1, 1), List.of(groups)).toProto());
    }

    /** Simulates an older broker: a response of the wrong type stands for "not implemented". */
    private static Optional<Message> responseWithoutTransactions(Object request) {
        return request instanceof ListTransactionsRequest asked ? Optional.of(asked) : Optional.empty();
    }

    private static Optional<Message> responseWithoutLeader(Object request) {
        return request instanceof ListTransactionsRequest
                ? Optional.of(ListTransactionsResponse.newBuilder()
                        .addTransactions(
                                TransactionInfo.newBuilder().setParked(true).setWithoutLeader(true))
                        .build())
                : Optional.empty();
    }

    // ---- replicas ----

    private static ByteString storeUuid(int id) {
        return ByteString.copyFromUtf8("store " + id);
    }

    private static DescribeReplicaResponse.Builder replicaStatus(int id, String role) {
        DescribeReplicaResponse.Builder own = DescribeReplicaResponse.newBuilder()
                .setReplicaId(id)
                .setRole(role)
                .setMachine("mq" + id)
                .setLeaderId(1)
                .setDiskState("OK")
                .setStoreUuid(storeUuid(id))
                .setEncryption(EncryptionInfo.newBuilder().setPeersRequired(true));
        for (int member = 1; member <= 3; member++) {
            own.addMembers(
                    MemberInfo.newBuilder().setReplicaId(member).setVoter(true).setStoreUuid(storeUuid(member)));
        }
        return own;
    }

    private static DescribeReplicaResponse.Builder fullDiskReplica() {
        return replicaStatus(1, "LEADER")
                .setDiskState("FULL")
                .setBackup(BackupInfo.newBuilder()
                        .setOffloading(OffloadingInfo.newBuilder().setEnabled(true)))
                .addFullTopics(FullTopic.newBuilder().setTopic("payments").setGroup("late"))
                .addTopicsAtRisk(TopicRisk.newBuilder()
                        .setTopic("payments")
                        .setConsequence(TopicRisk.Consequence.CONSEQUENCE_BLOCKS_TRIM))
                .addTopicsAtRisk(TopicRisk.newBuilder()
                        .setTopic("receipts")
                        .setLargestTopic("clicks")
                        .setConsequence(TopicRisk.Consequence.CONSEQUENCE_DELETES_UNREAD))
                .addRetentionRisks(TopicRisk.newBuilder()
                        .setTopic("clicks")
                        .setLargestTopic("clicks")
                        .setConsequence(TopicRisk.Consequence.CONSEQUENCE_SHORTENS_RETENTION));
    }

    private DescribeReplicaResponse.Builder unhealthyReplica() {
        DescribeReplicaResponse.Builder own = withResourceUse(replicaStatus(1, "LEADER"), 1.01)
                .addPeers(PeerProgress.newBuilder().setReplicaId(3).setSilent(true))
                .addPeers(PeerProgress.newBuilder().setReplicaId(2).setStanding("VOTER"))
                .addDamage(DamageReport.getDefaultInstance())
                .setMove("is moving from mq1 to mq4")
                .setKeptOut("another one has its data")
                .setRecentLeaderChanges((int) alertThresholds.applyAsDouble("ArgosyLeaderChangesOften") + 1)
                .setOpenToAll(true)
                .addNameServers(NameServerInfo.newBuilder().setAddress("one:1").setState("UNREACHABLE"))
                .addNameServers(NameServerInfo.newBuilder()
                        .setAddress("two:1")
                        .setState("UNREACHABLE")
                        .setDetail("UNAUTHENTICATED"));
        own.getBackupBuilder()
                .setState(BackupInfo.State.HANDING_OVER)
                .setDamage("an object is missing")
                .setOffloading(OffloadingInfo.newBuilder()
                        .setMissingFiles(2)
                        .setMissing("topic ledger, queue 0, offsets 0 to 9")
                        .setProblem("cannot upload a history file")
                        .setReadableUntilMillis(NOW_MILLIS))
                .addGaps(BackupGap.newBuilder().setFromMillis(1).setRecent(true));
        own.getEncryptionBuilder().setCertificateSeconds(60).setRenewSeconds(-1);
        return own;
    }

    /** @param share the fraction of each threshold that is used */
    private DescribeReplicaResponse.Builder withResourceUse(DescribeReplicaResponse.Builder own, double share) {
        return own.addAllGauges(gauges(share, alertThresholds))
                .setClockAheadMillis((long) (1000 * share * alertThresholds.applyAsDouble("ArgosyClockWrong")))
                .setBackup(BackupInfo.newBuilder()
                        .setLagMillis((long) (1000 * share * alertThresholds.applyAsDouble("ArgosyBackupLags"))))
                .setDiskBytes(1_000_000)
                .setDiskFreeBytes((long) (1_000_000 * alertThresholds.applyAsDouble("ArgosyDiskNearlyFull") / share));
    }

    private static List<GaugeValue> gauges(double share, ToDoubleFunction<String> limits) {
        List<String> alerts = List.of(
                "ArgosyConnectionsNearlyFull",
                "ArgosyClientMemoryFull",
                "ArgosyClientMemoryFull",
                "ArgosyHeldMemoryFull");
        List<GaugeValue> gauges = new ArrayList<>();
        for (int i = 0; i < GAUGES_WITH_LIMITS.size(); i++) {
            gauges.add(gauge(GAUGES_WITH_LIMITS.get(i), "", 1000 * share * limits.applyAsDouble(alerts.get(i))));
            gauges.add(gauge(GAUGES_WITH_LIMITS.get(i) + "_max", "", 1000));
        }
        gauges.add(gauge("argosy_raft_follower_lag_seconds", "2", share * limits.applyAsDouble("ArgosyReplicaLags")));
        gauges.add(
                gauge("argosy_waiting_overdue_seconds", "", share * limits.applyAsDouble("ArgosyDelayedMessagesLate")));
        gauges.add(gauge(
                "argosy_topic_unread_age_ratio",
                "ledger",
                share * limits.applyAsDouble("ArgosyUnreadMessagesExpireSoon")));
        gauges.add(gauge(
                "argosy_group_absence_ratio", "audit", share * limits.applyAsDouble("ArgosyConsumerGroupExpiresSoon")));
        gauges.add(gauge("argosy_log_capacity_bytes", "", 1000));
        gauges.add(gauge("argosy_log_capacity_low", "", Math.floor(share)));
        gauges.add(gauge("argosy_log_limit_pending_bytes", "", 1000 * Math.floor(share)));
        gauges.add(gauge("argosy_raft_plaintext_allowed", "", 0));
        gauges.add(gauge("argosy_raft_plaintext_peers", "", 0));
        gauges.add(gauge("argosy_retention_step", "idle", 1));
        gauges.add(gauge("argosy_retention_obstacle", "disk_space", Math.floor(share)));
        for (String issue : List.of("failed", "overdue", "paused")) {
            gauges.add(gauge("argosy_topic_compaction_" + issue, issue, Math.floor(share)));
        }
        return gauges;
    }

    private static GaugeValue gauge(String name, String label, double value) {
        return GaugeValue.newBuilder()
                .setName(name)
                .setLabel(label)
                .setValue(value)
                .build();
    }

    // ---- consumer groups, each named after its health issue ----

    private Optional<Message> responseOfShopBrokerGroup(Object request) {
        if (request instanceof ListGroupsRequest list) {
            return Optional.of(consumerGroups(list));
        }
        if (request instanceof ListTopicsRequest) {
            ListTopicsResponse.Builder topics = ListTopicsResponse.newBuilder();
            for (String name : List.of("%DLQ%again", "%DLQ%letters", "%DLQ%well", "jobs", "orders", "prices")) {
                topics.addTopics(TopicInfo.newBuilder().setName(name))
                        .addFigures(TopicFigures.newBuilder().setName(name).setMessages(2));
            }
            topics.addTopics(TopicInfo.newBuilder().setName("steps").setType(TopicType.TOPIC_TYPE_FIFO))
                    .addFigures(TopicFigures.newBuilder().setName("steps"));
            return Optional.of(topics.build());
        }
        if (request instanceof ListDeadLettersRequest) {
            return Optional.of(ListDeadLettersResponse.newBuilder()
                    .addLetters(DeadLetter.getDefaultInstance())
                    .build());
        }
        if (request instanceof ListTransactionsRequest) {
            return Optional.of(ListTransactionsResponse.newBuilder()
                    .addTransactions(TransactionInfo.newBuilder().setParked(true))
                    .addKafkaTransactions(KafkaTransaction.newBuilder()
                            .setTransactionalId("two\nlines")
                            .setAgeMillis(601_000))
                    .addAwaitedTransactions(KafkaTransaction.newBuilder()
                            .setTransactionalId("sink-2")
                            .setBeginIndex(7)
                            .setCoordinator("former")
                            .addParticipants("shop"))
                    .build());
        }
        if (request instanceof DescribeGroupRequest group && group.getName().equals("fails")) {
            return Optional.of(DescribeGroupResponse.newBuilder()
                    .addFailures(GroupFailure.getDefaultInstance())
                    .addFailing(FailingMessage.newBuilder().setAttempts(2))
                    .build());
        }
        if (request instanceof DescribeGroupRequest group && group.getName().equals("filtered")) {
            return Optional.of(DescribeGroupResponse.newBuilder()
                    .addAbsentFilters(AbsentFilter.newBuilder().setMessages(5))
                    .addFilters(GroupFilter.newBuilder().setExpression("a.*"))
                    .addExpired(ExpiredCount.newBuilder().setWaiting(2))
                    .addBlockingTransactions(BlockingTransaction.newBuilder()
                            .setTransaction(KafkaTransaction.newBuilder()
                                    .setTransactionalId("sink-1")
                                    .setAgeMillis(90_000)
                                    .setTimeoutMillis(600_000)))
                    .build());
        }
        if (request instanceof ListClientsRequest clients && clients.getGroup().equals("fewer")) {
            return Optional.of(ListClientsResponse.newBuilder()
                    .addClients(ClientInfo.newBuilder()
                            .setClientId("killed")
                            .setGroup("fewer")
                            .setEnd(ClientEnd.CLIENT_END_SILENCE))
                    .build());
        }
        return Optional.empty();
    }

    private ListGroupsResponse consumerGroups(ListGroupsRequest request) {
        long look = pollCount.incrementAndGet();
        long moved = 1000 * look;
        ListGroupsResponse.Builder page = ListGroupsResponse.newBuilder()
                .setFiguresMillis(NOW_MILLIS + look)
                .addPaused(PausedGroup.newBuilder().setName("paused").setUntilMillis(NOW_MILLIS + 1));
        for (GroupFigures.Builder group : List.of(
                healthyGroup("%REDRIVE%again").addTopics("%DLQ%again").setLag(1),
                healthyGroup("%REDRIVE%well").addTopics("%DLQ%well"),
                healthyGroup("again"),
                laggingGroup("alone", 5).setClients(0),
                groupWithSmallLag("down", orders -> orders.setAllFailSinceMillis(NOW_MILLIS - 60_000)),
                groupWithSmallLag("fails", orders -> orders.setInFlight(5).setFailing(5)),
                laggingGroup("fewer", moved).setDone(moved),
                groupWithSmallLag(
                        "filtered",
                        orders -> orders.setAbsentFilters(1)
                                .addLevels(LevelLag.newBuilder().setLag(4).setOldestUnreadMillis(NOW_MILLIS - 45_000))
                                .addLevels(LevelLag.newBuilder()
                                        .setLevel(1)
                                        .setLag(1)
                                        .setInFlight(1))),
                laggingGroup("grows", moved).setDone(moved),
                laggingGroup("late", 109).setInFlight(109),
                laggingGroup("left", 5)
                        .addByTopic(GroupTopicFigures.newBuilder()
                                .setTopic("parcels")
                                .setLag(5)),
                healthyGroup("letters"),
                healthyGroup("loses"),
                healthyGroup("mixed")
                        .addAllConflicts(Stream.of(
                                        MemberConflict.Kind.DIFFERENT_FILTERS,
                                        MemberConflict.Kind.DIFFERENT_TOPICS,
                                        MemberConflict.Kind.SAME_CLIENT_ID,
                                        MemberConflict.Kind.DISJOINT_SUBSCRIPTIONS)
                                .map(kind -> MemberConflict.newBuilder()
                                        .setKind(kind)
                                        .setTopic("orders")
                                        .setClientId("c1")
                                        .setOtherClientId("c2")
                                        .build())
                                .toList()),
                healthyGroup("paused"),
                healthyGroup("refused")
                        .addRefusedFilters(RefusedFilter.newBuilder().setClientId("c")),
                healthyGroup("retries")
                        .setPendingRetries(PendingRetries.newBuilder().setWaiting(20)),
                laggingGroup("shrinks", 1_000_000_000 - moved).setDone(moved),
                laggingGroup("stands", 5),
                laggingGroup("stays", 5).setDone(moved),
                healthyGroup("well"))) {
            if (group.getName().compareTo(request.getAfter()) > 0) {
                page.addGroups(group.getName()).addFigures(group);
            }
        }
        return page.build();
    }

    private static GroupFigures.Builder healthyGroup(String name) {
        return GroupFigures.newBuilder().setName(name).setClients(1);
    }

    /** Returns a consumer group with five unread messages that are too recent to count as lagging. */
    private static GroupFigures.Builder groupWithSmallLag(
            String name, UnaryOperator<GroupTopicFigures.Builder> trouble) {
        return healthyGroup(name)
                .addByTopic(trouble.apply(GroupTopicFigures.newBuilder()
                        .setTopic("orders")
                        .setSubscribed(true)
                        .setDone(0)
                        .setLag(5)
                        .setOldestUnreadMillis(NOW_MILLIS - 3_000)));
    }

    private GroupFigures.Builder laggingGroup(String name, long lag) {
        return healthyGroup(name)
                .setLag(lag)
                .setOldestUnreadMillis(
                        NOW_MILLIS - 1 - (long) (1000 * alertThresholds.applyAsDouble("ArgosyConsumerGroupLags")));
    }

    @Override
    public void close() throws IOException {
        servers.forEach(Server::shutdownNow);
        nonListeningSocket.close();
    }
}
