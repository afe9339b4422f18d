package io.argosy.broker;

import static io.argosy.broker.AdminCalls.describeTopic;
import static io.argosy.broker.ClientRequests.GROUP;
import static io.argosy.broker.ClientRequests.QUEUE;
import static io.argosy.broker.ClientRequests.TOPIC;
import static io.argosy.broker.TestProtos.assertOk;
import static io.argosy.broker.TestProtos.seconds;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Empty;
import com.google.protobuf.Message;
import com.google.protobuf.MessageLite;
import io.argosy.broker.api.RecallHandle;
import io.argosy.broker.machine.MachineProcess;
import io.argosy.broker.restore.RestoreConfig;
import io.argosy.proto.v1.AdminGrpc;
import io.argosy.proto.v1.AlterTopicRequest;
import io.argosy.proto.v1.BuryMessageRequest;
import io.argosy.proto.v1.CheckChangesRequest;
import io.argosy.proto.v1.ClusterSettings;
import io.argosy.proto.v1.ConfigureGroupRequest;
import io.argosy.proto.v1.CreateTopicRequest;
import io.argosy.proto.v1.DeleteGroupRequest;
import io.argosy.proto.v1.DeleteOffsetsRequest;
import io.argosy.proto.v1.DeleteTopicRequest;
import io.argosy.proto.v1.DescribeGroupRequest;
import io.argosy.proto.v1.DescribeTopicRequest;
import io.argosy.proto.v1.DropFilterRequest;
import io.argosy.proto.v1.ExplainMessageRequest;
import io.argosy.proto.v1.FetchRequest;
import io.argosy.proto.v1.FindMessagesRequest;
import io.argosy.proto.v1.FinishTransactionRequest;
import io.argosy.proto.v1.ForgetTopicRequest;
import io.argosy.proto.v1.Grant;
import io.argosy.proto.v1.GrantedAction;
import io.argosy.proto.v1.ListChangesRequest;
import io.argosy.proto.v1.ListClientsRequest;
import io.argosy.proto.v1.ListDeadLettersRequest;
import io.argosy.proto.v1.ListGroupsRequest;
import io.argosy.proto.v1.ListTimersRequest;
import io.argosy.proto.v1.ListTopicsRequest;
import io.argosy.proto.v1.NoteKind;
import io.argosy.proto.v1.NotedChange;
import io.argosy.proto.v1.PlanTruncationRequest;
import io.argosy.proto.v1.PlannedChange;
import io.argosy.proto.v1.ProduceRequest;
import io.argosy.proto.v1.PurgeTopicRequest;
import io.argosy.proto.v1.RecallTimerRequest;
import io.argosy.proto.v1.RedriveRequest;
import io.argosy.proto.v1.SeekGroupRequest;
import io.argosy.proto.v1.SpreadTopicRequest;
import io.argosy.proto.v1.TruncateTopicRequest;
import io.argosy.proto.v1.UndeleteRequest;
import io.argosy.proto.v1.User;
import io.argosy.proto.v2.Address;
import io.argosy.proto.v2.ClientType;
import io.argosy.proto.v2.Code;
import io.argosy.proto.v2.Endpoints;
import io.argosy.proto.v2.HeartbeatRequest;
import io.argosy.proto.v2.MessagingServiceGrpc;
import io.argosy.proto.v2.NotifyClientTerminationRequest;
import io.argosy.proto.v2.QueryAssignmentRequest;
import io.argosy.proto.v2.QueryRouteRequest;
import io.argosy.proto.v2.QueryRouteResponse;
import io.argosy.proto.v2.ReceiveMessageRequest;
import io.argosy.proto.v2.Status;
import io.argosy.proto.v2.TelemetryCommand;
import io.argosy.raft.storage.FileSystemDisk;
import io.argosy.server.config.HostPort;
import io.argosy.wire.auth.ClusterSecret;
import io.argosy.wire.batch.CompactBatchBuilder;
import io.argosy.wire.grpc.PeerEndpoints;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.MethodDescriptor.MethodType;
import io.grpc.ServiceDescriptor;
import io.grpc.stub.MetadataUtils;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.FileSystem;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.SecureRandom;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import javax.crypto.Mac;
import javax.crypto.spec.SecretKeySpec;
import org.apache.rocketmq.client.apis.producer.Producer;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.io.TempDir;

/** Calls every RPC on every port as each kind of user, with access control on. An RPC without a row fails the test. */
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
class RpcAuthorizationMatrixTest {

    static final String SECRET = "s3cret";
    /** As {@code argosy} writes it. */
    private static final DateTimeFormatter DATE_FORMAT =
            DateTimeFormatter.ofPattern("yyyyMMdd'T'HHmmss'Z'", Locale.ROOT).withZone(ZoneOffset.UTC);

    enum Requirement {
        NOTHING,
        /** Any permission on the topic. */
        TO_KNOW_THE_TOPIC,
        TO_PUBLISH,
        TO_SUBSCRIBE,
        /** An atomic send with acknowledgements. */
        TO_DO_BOTH,
        A_USER,
        TO_DESCRIBE,
        TO_MANAGE,
        /** Messages that others may read afterwards. */
        TO_MANAGE_AND_SUBSCRIBE,
        TO_BE_SUPERUSER,
        /** No user may. */
        THE_CLUSTER_SECRET
    }

    /** Who calls, and what it was granted. */
    enum TestUser {
        STRANGER(Set.of()),
        FORGER(Set.of()),
        WITHOUT_RIGHTS(Set.of(Requirement.A_USER)),
        READER(Set.of(Requirement.A_USER, Requirement.TO_KNOW_THE_TOPIC, Requirement.TO_SUBSCRIBE)),
        WRITER(Set.of(Requirement.A_USER, Requirement.TO_KNOW_THE_TOPIC, Requirement.TO_PUBLISH)),
        WATCHER(Set.of(Requirement.A_USER, Requirement.TO_KNOW_THE_TOPIC, Requirement.TO_DESCRIBE)),
        MANAGER(Set.of(
                Requirement.A_USER, Requirement.TO_KNOW_THE_TOPIC, Requirement.TO_DESCRIBE, Requirement.TO_MANAGE)),
        SUPERUSER(EnumSet.complementOf(EnumSet.of(Requirement.NOTHING, Requirement.THE_CLUSTER_SECRET)));

        @SuppressWarnings("ImmutableEnumChecker") // It cannot be changed.
        private final Set<Requirement> grantedPermissions;

        TestUser(Set<Requirement> grantedPermissions) {
            this.grantedPermissions = grantedPermissions;
        }

        private boolean hasValidCredentials() {
            return this != STRANGER && this != FORGER;
        }
    }

    record Row(Requirement requirement, MessageLite request) {}

    @TempDir
    private static Path dir;

    private final Map<HostPort, ManagedChannel> channels = new HashMap<>();
    private final Map<HostPort, ManagedChannel> wrongSecretChannels = new HashMap<>();
    private final List<ReplicaRestore> standbys = new ArrayList<>();
    private final List<MachineProcess> machines = new ArrayList<>();
    private static LocalCluster cluster;
    private static ClusterSettingsFixture clusterSettings;

    @BeforeAll
    static void start() throws Exception {
        cluster = LocalCluster.start(dir, 3);
        var create = CreateTopicRequest.newBuilder().setName(TOPIC.getName());
        assertOk(cluster.admin(1).createTopic(create.build()).getStatus());
        clusterSettings = new ClusterSettingsFixture(cluster);
        clusterSettings.replace(settings());
    }

    @AfterEach
    void closeChannelsAndServers() {
        channels.values().forEach(ManagedChannel::shutdownNow);
        wrongSecretChannels.values().forEach(ManagedChannel::shutdownNow);
        standbys.forEach(ReplicaRestore::close);
        machines.forEach(MachineProcess::close);
    }

    @AfterAll
    static void stop() {
        cluster.close();
    }

    private static ClusterSettings settings() throws Exception {
        List<User.Builder> users = Stream.of(TestUser.values())
                .filter(TestUser::hasValidCredentials)
                .map(caller -> User.newBuilder().setName(caller.name()).setSuperuser(caller == TestUser.SUPERUSER))
                .toList();
        ClusterSettings.Builder settings =
                AccessSettings.withUsers(ClusterSecret.load(cluster.secretFile), SECRET, users);
        for (String resource : List.of("topic:orders", "group:billing", "cluster")) {
            settings.addGrants(grant(TestUser.WATCHER, GrantedAction.GRANTED_ACTION_DESCRIBE, resource))
                    .addGrants(grant(TestUser.MANAGER, GrantedAction.GRANTED_ACTION_MANAGE, resource));
        }
        return settings.addGrants(grant(TestUser.READER, GrantedAction.GRANTED_ACTION_SUBSCRIBE, "topic:orders"))
                .addGrants(grant(TestUser.MANAGER, GrantedAction.GRANTED_ACTION_MANAGE, "transaction:sink"))
                .addGrants(grant(TestUser.WATCHER, GrantedAction.GRANTED_ACTION_DESCRIBE, "transaction:sink"))
                .addGrants(grant(TestUser.READER, GrantedAction.GRANTED_ACTION_SUBSCRIBE, "group:billing"))
                .addGrants(grant(TestUser.READER, GrantedAction.GRANTED_ACTION_SUBSCRIBE, "group:readers"))
                .addGrants(grant(TestUser.WRITER, GrantedAction.GRANTED_ACTION_PUBLISH, "topic:orders"))
                .build();
    }

    private static Grant grant(TestUser caller, GrantedAction action, String resource) {
        return TestProtos.grant(caller.name(), action, resource);
    }

    static Map<String, Row> rows() {
        Map<String, Row> rows = new HashMap<>();
        String messaging = "apache.rocketmq.v2.MessagingService/";
        ClientRequests.TOPIC_REQUESTS.forEach((method, request) -> rows.put(
                (method.equals("EndTransactions") ? "argosy.v1.Calls/" : messaging) + method,
                new Row(method.equals("QueryOffset") ? Requirement.TO_SUBSCRIBE : Requirement.TO_PUBLISH, request)));
        ClientRequests.TOPIC_AND_GROUP_REQUESTS.forEach((method, request) -> rows.put(
                (Set.of("SendTogether", "ShareQueues", "RenewLeases").contains(method) ? "argosy.v1.Calls/" : messaging)
                        + method,
                new Row(method.equals("SendTogether") ? Requirement.TO_DO_BOTH : Requirement.TO_SUBSCRIBE, request)));
        var receive = ReceiveMessageRequest.newBuilder()
                .setGroup(GROUP)
                .setMessageQueue(QUEUE)
                .setBatchSize(1)
                .setInvisibleDuration(seconds(10))
                .setLongPollingTimeout(seconds(0));
        var heartbeat = HeartbeatRequest.newBuilder()
                .setClientType(ClientType.PUSH_CONSUMER)
                .setGroup(GROUP);
        var assignment = QueryAssignmentRequest.newBuilder().setTopic(TOPIC).setGroup(GROUP);
        var termination = NotifyClientTerminationRequest.newBuilder().setGroup(GROUP);
        var telemetry = TelemetryCommand.newBuilder().setSettings(ClientRequests.CONSUMER_SETTINGS);
        var route = QueryRouteRequest.newBuilder().setTopic(TOPIC);
        var produce = ProduceRequest.newBuilder().setTopic(TOPIC.getName()).addBatches(batch(0, 1));
        var fetch = FetchRequest.newBuilder().setTopic(TOPIC.getName());
        new RowGroup(rows, messaging, Requirement.TO_SUBSCRIBE)
                .add("ReceiveMessage", receive)
                .add("QueryAssignment", assignment)
                .add("Heartbeat", heartbeat)
                .add("NotifyClientTermination", termination)
                .add("Telemetry", telemetry);
        new RowGroup(rows, messaging, Requirement.TO_KNOW_THE_TOPIC).add("QueryRoute", route);
        new RowGroup(rows, messaging, Requirement.NOTHING).addWithEmptyRequest("SyncLiteSubscription");
        new RowGroup(rows, "argosy.v1.Bulk/", Requirement.TO_PUBLISH).add("Produce", produce);
        new RowGroup(rows, "argosy.v1.Bulk/", Requirement.TO_SUBSCRIBE).add("Fetch", fetch);
        new RowGroup(rows, "argosy.v1.Cluster/", Requirement.NOTHING).addWithEmptyRequest("DescribeCluster");
        return rows;
    }

    /** Admin RPCs on the client port. Permitted requests have no effect, so all callers find the same cluster. */
    private Map<String, Row> adminRpcRows() throws Exception {
        Map<String, Row> rows = new HashMap<>();
        String topic = TOPIC.getName();
        String group = GROUP.getName();
        int topicId = describeTopic(cluster.admin(1), topic).getTopic().getTopicId();
        String handle = new RecallHandle("g1", topicId, 1, 1, "id").encode();
        String admin = "argosy.v1.Admin/";
        var deletion = PlannedChange.newBuilder().setDeleteTopic(topic);
        new RowGroup(rows, admin, Requirement.TO_MANAGE)
                .add("CreateTopic", CreateTopicRequest.newBuilder().setName(topic))
                // This retention is invalid.
                .add("AlterTopic", AlterTopicRequest.newBuilder().setName(topic).setRetentionMillis(1))
                .add("CheckChanges", CheckChangesRequest.newBuilder().addChanges(deletion))
                .add("UndeleteTopic", UndeleteRequest.newBuilder().setName(topic))
                .add("UndeleteGroup", UndeleteRequest.newBuilder().setName(group))
                .add("PurgeTopic", PurgeTopicRequest.newBuilder().setName(topic))
                .add("PlanTruncation", PlanTruncationRequest.newBuilder().setName(topic))
                .add("TruncateTopic", TruncateTopicRequest.newBuilder().setName(topic))
                .add("DeleteGroup", DeleteGroupRequest.newBuilder().setName(group))
                .add("ConfigureGroup", ConfigureGroupRequest.newBuilder().setName(group))
                .add("ForgetTopic", ForgetTopicRequest.newBuilder().setGroup(group))
                .add("DeleteOffsets", DeleteOffsetsRequest.newBuilder().setGroup(group))
                .add("DropFilter", DropFilterRequest.newBuilder().setGroup(group))
                .add("SeekGroup", SeekGroupRequest.newBuilder().setGroup(group).setTopic(topic))
                .add("Redrive", RedriveRequest.newBuilder().setGroup(group))
                .add("RedriveToGroup", RedriveRequest.newBuilder().setGroup(group))
                .add("RecallTimer", RecallTimerRequest.newBuilder().setRecallHandle(handle))
                .add("FinishTransaction", FinishTransactionRequest.newBuilder().setTransactionId(handle))
                .add("SpreadTopic", SpreadTopicRequest.newBuilder().setName(topic))
                .add("DeleteTopic", DeleteTopicRequest.newBuilder().setName(topic));
        new RowGroup(rows, admin, Requirement.A_USER)
                .add("ListTopics", ListTopicsRequest.newBuilder().setFigures(true))
                .add("ListGroups", ListGroupsRequest.newBuilder().setFigures(true))
                .addWithEmptyRequest("ListDeleted", "ListTransactions", "DescribeCaller");
        new RowGroup(rows, admin, Requirement.TO_DESCRIBE)
                .add("DescribeTopic", DescribeTopicRequest.newBuilder().setName(topic))
                .add("DescribeGroup", DescribeGroupRequest.newBuilder().setName(group))
                .add("ListClients", ListClientsRequest.newBuilder().setGroup(group))
                .add("FindMessages", FindMessagesRequest.newBuilder().setTopic(topic))
                .add("ExplainMessage", ExplainMessageRequest.newBuilder().setGroup(group))
                .add("ListDeadLetters", ListDeadLettersRequest.newBuilder().setGroup(group))
                .add("ListTimers", ListTimersRequest.newBuilder().setTopic(topic))
                .addWithEmptyRequest("CountTimers", "DescribeReplica");
        new RowGroup(rows, admin, Requirement.TO_MANAGE_AND_SUBSCRIBE)
                .add(
                        "BuryMessage",
                        BuryMessageRequest.newBuilder().setGroup(group).setTopic(topic));
        new RowGroup(rows, admin, Requirement.TO_BE_SUPERUSER)
                .addWithEmptyRequest(
                        "DescribeSettings", "ReplaceSettings", "ListMissingRights", "ChangeStage", "ChangeBackup")
                .addWithEmptyRequest("DescribeLeft", "ForgetBrokerGroup", "Diagnostics", "SealSecret", "ListChanges")
                .addWithEmptyRequest("CheckToken", "ChangeImport", "DescribeImports", "ImportMessages", "ReadImported");
        new RowGroup(rows, admin, Requirement.THE_CLUSTER_SECRET)
                .addWithEmptyRequest("Bootstrap", "ChangeMembership", "TransferLeadership", "Drain", "ReportStop")
                .addWithEmptyRequest(
                        "ConfirmLeader",
                        "PrepareTopics",
                        "CreateTopicBatch",
                        "AutoCreateTopics",
                        "RecallCopies",
                        "SurveyBrokerGroup",
                        "ForwardOffsets",
                        "ExecuteBranchStep")
                .addWithEmptyRequest("NoteChange", "ListChangedSettings", "SetLogLevel", "Reload")
                .addWithEmptyRequest("ListTopicUses", "DescribeTopicStart")
                .addWithEmptyRequest("ProbeBackupStore", "Scrub", "RaiseFeatures", "HoldFeatures", "ChangePart");
        return rows;
    }

    /** Adds the rows of RPCs that share a service and a requirement. */
    private record RowGroup(Map<String, Row> rows, String service, Requirement requirement) {
        RowGroup add(String method, Message.Builder request) {
            rows.put(service + method, new Row(requirement, request.build()));
            return this;
        }

        /** Adds RPCs whose requests have no fields set. */
        RowGroup addWithEmptyRequest(String... methods) {
            Stream.of(methods).forEach(method -> add(method, Empty.newBuilder()));
            return this;
        }
    }

    /** @param producer 0 for none, because a producer ID belongs to one user */
    static ByteString batch(long producer, long sequence) {
        CompactBatchBuilder batch = new CompactBatchBuilder(new byte[100], "host");
        batch.add(ByteBuffer.wrap(new byte[1]));
        return ByteString.copyFrom(batch.seal(new CompactBatchBuilder.HeaderFields(0, producer, sequence, 1, 1, 1))
                .toByteBuffer());
    }

    static List<ServiceDescriptor> services() throws Exception {
        Path protos = Path.of(AdminGrpc.class
                .getProtectionDomain()
                .getCodeSource()
                .getLocation()
                .toURI());
        if (Files.isDirectory(protos)) {
            return findServicesInDirectory(protos);
        }
        try (FileSystem jar = FileSystems.newFileSystem(protos)) {
            return findServicesInDirectory(jar.getPath("/"));
        }
    }

    private static List<ServiceDescriptor> findServicesInDirectory(Path root) throws Exception {
        List<ServiceDescriptor> services = new ArrayList<>();
        try (Stream<Path> files = Files.walk(root)) {
            for (Path file : files.filter(path -> path.toString().endsWith("Grpc.class"))
                    .sorted()
                    .toList()) {
                String name =
                        root.relativize(file).toString().replace(".class", "").replace('/', '.');
                services.add((ServiceDescriptor)
                        Class.forName(name).getMethod("getServiceDescriptor").invoke(null));
            }
        }
        return services;
    }

    @Test
    void eachUserCanCallExactlyTheRpcsItIsAuthorizedFor() throws Exception {
        Map<String, Row> rows = rows();
        int leader = cluster.awaitLeader();
        List<ManagedChannel> brokers = List.of(
                channel(cluster.broker(leader).clientAddress()),
                channel(cluster.broker(leader % 3 + 1).clientAddress()));
        Set<String> seen = new TreeSet<>();
        List<String> wrong = new ArrayList<>();
        for (ServiceDescriptor service : services()) {
            for (MethodDescriptor<?, ?> method : service.getMethods()) {
                String name = method.getFullMethodName();
                Row row = rows.get(name);
                seen.add(name);
                if (row == null) {
                    wrong.addAll(checkInternalPorts(service, method));
                    continue;
                }
                // The leader authorizes batches; other replicas only redirect to it.
                for (ManagedChannel broker : name.endsWith("/Produce") ? brokers.subList(0, 1) : brokers) {
                    for (TestUser caller : TestUser.values()) {
                        String response = authorizationOutcome(broker, method, row.request, headers(caller));
                        String expected = row.requirement == Requirement.NOTHING
                                        || caller.grantedPermissions.contains(row.requirement)
                                ? "LET IN"
                                : caller.hasValidCredentials() ? Code.FORBIDDEN.name() : Code.UNAUTHORIZED.name();
                        if (!response.equals(expected)) {
                            wrong.add(name + " " + caller + ": " + response + " instead of " + expected);
                        }
                    }
                }
            }
        }
        assertThat(wrong).isEmpty();
        assertThat(seen).containsAll(rows.keySet());
        for (TestUser caller : List.of(TestUser.STRANGER, TestUser.WITHOUT_RIGHTS)) {
            assertPythonGetsPlaceholderRoute(brokers.get(1), caller);
            assertPythonGetsPlaceholderRoute(channel(cluster.namesrv().clientAddress()), caller);
        }
    }

    @Test
    void abortOfAKafkaTransactionNeedsManageOnItsId() throws Exception {
        ManagedChannel broker = channel(cluster.broker(1).clientAddress());
        var method = AdminGrpc.getFinishTransactionMethod();
        var own =
                FinishTransactionRequest.newBuilder().setTransactionalId("sink").build();
        var other = own.toBuilder().setTransactionalId("other").build();

        assertThat(authorizationOutcome(broker, method, own, headers(TestUser.MANAGER)))
                .isEqualTo("LET IN");
        assertThat(authorizationOutcome(broker, method, own, headers(TestUser.WATCHER)))
                .isEqualTo("PERMISSION_DENIED");
        assertThat(authorizationOutcome(broker, method, other, headers(TestUser.MANAGER)))
                .isEqualTo("PERMISSION_DENIED");
    }

    /** The Python client hides route errors, so it gets a placeholder route, and the error with its next request. */
    private static void assertPythonGetsPlaceholderRoute(ManagedChannel server, TestUser caller) {
        Metadata headers = headers(caller);
        headers.put(headerKey("x-mq-language"), "PYTHON");
        Endpoints asked = Endpoints.newBuilder()
                .addAddresses(Address.newBuilder().setHost("asked").setPort(1))
                .build();

        QueryRouteResponse route = MessagingServiceGrpc.newBlockingStub(server)
                .withInterceptors(MetadataUtils.newAttachHeadersInterceptor(headers))
                .queryRoute(QueryRouteRequest.newBuilder()
                        .setTopic(TOPIC)
                        .setEndpoints(asked)
                        .build());

        assertOk(route.getStatus());
        assertThat(route.getMessageQueuesList())
                .extracting(queue -> queue.getBroker().getEndpoints())
                .containsExactly(asked);
    }

    /** Also of a replica that does not lead, and in every mode of access control. */
    @Test
    @Order(2) // Other tests would add audit events.
    void adminCallsOnTheClientPortFollowUserPermissions() throws Exception {
        Map<String, Row> rows = adminRpcRows();
        int leader = cluster.awaitLeader();
        List<ManagedChannel> brokers = List.of(
                channel(cluster.broker(leader % 3 + 1).clientAddress()),
                channel(cluster.broker(leader).clientAddress()));
        List<String> wrong = new ArrayList<>();
        for (MethodDescriptor<?, ?> method : AdminGrpc.getServiceDescriptor().getMethods()) {
            String name = method.getFullMethodName();
            Row row = rows.get(name);
            if (row == null) {
                wrong.add("no row for " + name);
                continue;
            }
            for (ManagedChannel broker : brokers) {
                for (TestUser caller : TestUser.values()) {
                    // The topic is needed until all others were asked.
                    if (name.endsWith("/DeleteTopic") && caller.grantedPermissions.contains(row.requirement)) {
                        continue;
                    }
                    String response = authorizationOutcome(broker, method, row.request, headers(caller));
                    String expected = caller.grantedPermissions.contains(row.requirement)
                            ? "LET IN"
                            : caller.hasValidCredentials() ? "PERMISSION_DENIED" : "UNAUTHENTICATED";
                    if (!response.equals(expected)) {
                        wrong.add(name + " " + caller + ": " + response + " instead of " + expected);
                    }
                }
            }
        }
        assertThat(wrong).isEmpty();
        // At each of the two replicas. DeleteTopic was not called, and CheckChanges and PlanTruncation change nothing.
        long managed = rows.values().stream()
                        .filter(row -> row.requirement == Requirement.TO_MANAGE)
                        .count()
                - 3;
        await().untilAsserted(() -> assertThat(auditedChangesBy(TestUser.MANAGER))
                .hasSize((int) (2 * managed))
                .allMatch(change -> change.hasOutcome()
                        && !change.getNote().getBy().getAddress().isEmpty()));
        assertThat(auditedChangesBy(TestUser.WATCHER)).isEmpty();
        await().untilAsserted(() -> assertThat(auditEvents(NoteKind.NOTE_KIND_REFUSED))
                .contains("WATCHER create topic topic:orders", "MANAGER list changes "));
        await().untilAsserted(
                        () -> assertThat(auditEvents(NoteKind.NOTE_KIND_LOGIN)).contains(" log in user:SUPERUSER"));
    }

    private List<String> auditEvents(NoteKind kind) throws Exception {
        return cluster
                .admin(1)
                .listChanges(ListChangesRequest.newBuilder().addKinds(kind).build())
                .getChangesList()
                .stream()
                .map(NotedChange::getNote)
                .map(note -> note.getBy().getUser() + " " + note.getAction() + " " + note.getResource())
                .toList();
    }

    private List<NotedChange> auditedChangesBy(TestUser caller) throws Exception {
        return cluster.admin(1).listChanges(ListChangesRequest.getDefaultInstance()).getChangesList().stream()
                .filter(change -> change.getNote().getBy().getUser().equals(caller.name()))
                .toList();
    }

    @Test
    @Order(1) // Connections of other tests would count too.
    void threeConnectionsOfRocketMqJavaClientsCountAsOne() throws Exception {
        ClusterSettings.Builder limited = settings().toBuilder();
        limited.getUsersBuilderList().forEach(user -> user.setConnections(1));
        clusterSettings.replace(limited.build());
        List<ManagedChannel> connections = Stream.generate(() -> PeerEndpoints.channelBuilder(
                                cluster.broker(1).clientAddress().resolve(), 1 << 20)
                        .build())
                .limit(4)
                .toList();
        try {
            assertThat(connections.stream()
                            .map(connection -> MessagingServiceGrpc.newBlockingStub(connection)
                                    .withInterceptors(
                                            MetadataUtils.newAttachHeadersInterceptor(headers(TestUser.READER)))
                                    .queryRoute(QueryRouteRequest.newBuilder()
                                            .setTopic(TOPIC)
                                            .build())
                                    .getStatus()
                                    .getCode()))
                    .containsExactly(Code.OK, Code.OK, Code.OK, Code.TOO_MANY_REQUESTS);
        } finally {
            connections.forEach(ManagedChannel::shutdownNow);
            clusterSettings.replace(settings());
        }
    }

    /** Through the name server, over TLS, before and after the leader stops. */
    @Test
    @Order(3) // The topic must still be empty.
    void unmodifiedRocketMqClientsAuthenticate() throws Exception {
        RocketMqGrpcOrders writer = new RocketMqGrpcOrders(cluster.endpoints(), TestUser.WRITER.name(), SECRET);
        RocketMqGrpcOrders reader = new RocketMqGrpcOrders(cluster.endpoints(), TestUser.READER.name(), SECRET);
        try (Producer producer = writer.producer()) {
            writer.send(producer, 0, 10);
            int stopped = cluster.awaitLeader();
            cluster.stopBroker(stopped);
            try {
                // The producer still has the route of before. BrokerRestartTest sends without this wait.
                cluster.awaitLeader();
                writer.send(producer, 10, 20);
            } finally {
                cluster.startBroker(stopped);
            }
        }

        assertThat(reader.receive(20)).hasSize(20).doesNotHaveDuplicates();
        // As docs/reference/errors.md says.
        assertThatThrownBy(() -> new RocketMqGrpcOrders(cluster.endpoints()).producer())
                .hasStackTraceContaining("UNAUTHORIZED: this client needs a valid access key: it sends no access key");
        assertThatThrownBy(
                        () -> new RocketMqGrpcOrders(cluster.endpoints(), TestUser.WRITER.name(), "wrong").producer())
                .hasStackTraceContaining("there is no user 'WRITER' with this secret");
        assertThatThrownBy(() ->
                        new RocketMqGrpcOrders(cluster.endpoints(), TestUser.WITHOUT_RIGHTS.name(), SECRET).producer())
                .hasStackTraceContaining(
                        "FORBIDDEN: user 'WITHOUT_RIGHTS' has no permission on topic:orders; an operator grants"
                                + " it with 'argosy acl grant WITHOUT_RIGHTS publish topic:orders' to send");
        assertThatThrownBy(() -> reader.pushConsumer("foreign"))
                .hasStackTraceContaining("FORBIDDEN: user 'READER' lacks the permission to subscribe group:foreign");
        try (Producer producer = reader.producer()) {
            assertThatThrownBy(() -> reader.send(producer, 0, 1))
                    .hasMessageContaining("FORBIDDEN: user 'READER' lacks the permission to publish topic:orders");
        }
    }

    /** Starts a replica that waits for a backup, and returns its admin address. */
    private HostPort startStandby() {
        ReplicaAddresses addresses = LocalCluster.freeAddresses();
        Path directory = dir.resolve("standby-" + standbys.size());
        BrokerConfig config = BrokerConfig.forEmbeddedBroker(
                1,
                new TreeMap<>(Map.of(1, addresses)),
                new HostPort("127.0.0.1", 0),
                directory,
                cluster.secretFile,
                List.of());
        standbys.add(
                ReplicaRestore.start(config, new RestoreConfig("file:" + dir, Optional.empty(), Optional.empty())));
        return addresses.admin();
    }

    private HostPort startMachine() {
        HostPort admin = LocalCluster.freeAddresses().admin();
        machines.add(MachineProcess.start(new MachineProcess.Settings(
                List.of(),
                List::of,
                FileSystemDisk::new,
                1 << 20,
                admin,
                new HostPort("127.0.0.1", 0),
                BrokerContext.credentials(
                        cluster.config(1).tls(), BrokerContext.secret(cluster.secretFile), new SecureRandom()),
                BrokerContext.SYSTEM_NANO_CLOCK)));
        return admin;
    }

    /** Internal RPCs require the cluster secret, even from a superuser. */
    private List<String> checkInternalPorts(ServiceDescriptor service, MethodDescriptor<?, ?> method) {
        HostPort port;
        switch (service.getName()) {
            case "argosy.v1.Admin" -> port = cluster.config(1).listen().admin();
            case "argosy.v1.RaftPeer", "argosy.v1.Relay", "argosy.v1.ProduceRelay" ->
                port = cluster.config(1).listen().peer();
            case "argosy.v1.Registration", "argosy.v1.Routes" ->
                port = cluster.namesrv().registrationAddress();
            case "argosy.v1.Standby" -> port = startStandby();
            case "argosy.v1.Machine" -> port = startMachine();
            case "argosy.v1.Classic" -> {
                // Servers call it within themselves; it is on no port.
                ManagedChannel clientPort = channel(cluster.broker(1).clientAddress());
                String response = authorizationOutcome(
                        clientPort, method, Empty.getDefaultInstance(), headers(TestUser.SUPERUSER));
                return response.equals("UNIMPLEMENTED")
                        ? List.of()
                        : List.of(method.getFullMethodName() + " on the port for clients: " + response);
            }
            case "argosy.v1.PeerAuth" -> {
                return List.of(); // It is the proof itself.
            }
            default -> {
                return List.of("no row for " + method.getFullMethodName());
            }
        }
        String withAnother = authorizationOutcome(
                wrongSecretChannel(port), method, Empty.getDefaultInstance(), headers(TestUser.SUPERUSER));
        String inPlaintext =
                authorizationOutcome(channel(port), method, Empty.getDefaultInstance(), headers(TestUser.SUPERUSER));
        return withAnother.equals("UNAUTHENTICATED") && inPlaintext.equals("UNAVAILABLE")
                ? List.of()
                : List.of(method.getFullMethodName() + " with another cluster secret: " + withAnother
                        + ", in plaintext: " + inPlaintext);
    }

    private ManagedChannel wrongSecretChannel(HostPort address) {
        return wrongSecretChannels.computeIfAbsent(address, LocalCluster::wrongSecretChannel);
    }

    private ManagedChannel channel(HostPort address) {
        return channels.computeIfAbsent(
                address,
                to -> PeerEndpoints.channelBuilder(InetSocketAddress.createUnresolved(to.host(), to.port()), 1 << 20)
                        .build());
    }

    static Metadata headers(TestUser caller) {
        Metadata headers = new Metadata();
        headers.put(headerKey("x-mq-client-id"), "client-of-" + caller);
        headers.put(headerKey("x-mq-language"), "JAVA");
        if (caller != TestUser.STRANGER) {
            String date = DATE_FORMAT.format(Instant.now());
            headers.put(headerKey("x-mq-date-time"), date);
            headers.put(
                    headerKey("authorization"),
                    "MQv2-HMAC-SHA1 Credential=" + (caller == TestUser.FORGER ? TestUser.SUPERUSER : caller)
                            + ", SignedHeaders=x-mq-date-time, Signature="
                            + sign(caller == TestUser.FORGER ? "guessed" : SECRET, date));
        }
        return headers;
    }

    private static Metadata.Key<String> headerKey(String name) {
        return Metadata.Key.of(name, Metadata.ASCII_STRING_MARSHALLER);
    }

    private static String sign(String secret, String date) {
        try {
            Mac mac = Mac.getInstance("HmacSHA1");
            mac.init(new SecretKeySpec(secret.getBytes(StandardCharsets.UTF_8), "HmacSHA1"));
            return HexFormat.of().formatHex(mac.doFinal(date.getBytes(StandardCharsets.UTF_8)));
        } catch (GeneralSecurityException e) {
            throw new AssertionError(e);
        }
    }

    /** Returns the code of an authorization or transport error, or LET IN. */
    static <Q, A> String authorizationOutcome(
            ManagedChannel channel, MethodDescriptor<Q, A> method, MessageLite request, Metadata headers) {
        CompletableFuture<String> response = new CompletableFuture<>();
        ClientCall<Q, A> call = channel.newCall(method, CallOptions.DEFAULT.withDeadlineAfter(60, TimeUnit.SECONDS));
        call.start(
                new ClientCall.Listener<>() {
                    @Override
                    public void onMessage(A message) {
                        response.complete(statusCodeOf((Message) message)
                                .filter(code -> code == Code.UNAUTHORIZED || code == Code.FORBIDDEN)
                                .map(Enum::name)
                                .orElse("LET IN"));
                    }

                    @Override
                    public void onClose(io.grpc.Status status, Metadata trailers) {
                        response.complete(status.getCode().name());
                    }
                },
                headers);
        call.request(1);
        call.sendMessage(method.parseRequest(request.toByteString().newInput()));
        if (method.getType() == MethodType.UNARY || method.getType() == MethodType.SERVER_STREAMING) {
            call.halfClose();
        }
        String came = response.join();
        call.cancel("answered", null);
        return came;
    }

    /** Calls have a status, streams of batches the number of a code. */
    private static Optional<Code> statusCodeOf(Message response) {
        FieldDescriptor status = response.getDescriptorForType().findFieldByName("status");
        if (status != null) {
            return response.getField(status) instanceof Status said ? Optional.of(said.getCode()) : Optional.empty();
        }
        FieldDescriptor outcomes = response.getDescriptorForType().findFieldByName("outcomes");
        Message coded = outcomes == null ? response : (Message) response.getRepeatedField(outcomes, 0);
        FieldDescriptor code = coded.getDescriptorForType().findFieldByName("code");
        return code == null ? Optional.empty() : Optional.ofNullable(Code.forNumber((Integer) coded.getField(code)));
    }
}
