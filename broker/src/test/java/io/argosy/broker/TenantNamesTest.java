package io.argosy.broker;

import static io.argosy.broker.AdminCalls.createGroup;
import static io.argosy.broker.AdminCalls.deleteTopic;
import static io.argosy.broker.AdminCalls.replaceSettings;
import static io.argosy.broker.RpcAuthorizationMatrixTest.SECRET;
import static io.argosy.broker.TestProtos.assertOk;
import static io.argosy.broker.TestProtos.grant;
import static io.argosy.broker.TestProtos.propertiesWithId;
import static io.argosy.broker.TestProtos.resource;
import static io.argosy.broker.TestProtos.sendRequest;
import static io.argosy.broker.TestProtos.textMessage;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.Duration;
import io.argosy.broker.CallSweep.Exchange;
import io.argosy.broker.CallSweep.Target;
import io.argosy.broker.RpcAuthorizationMatrixTest.TestUser;
import io.argosy.broker.api.RecallHandle;
import io.argosy.proto.v1.AdminGrpc;
import io.argosy.proto.v1.AlterTopicRequest;
import io.argosy.proto.v1.BuryMessageRequest;
import io.argosy.proto.v1.ClusterSettings;
import io.argosy.proto.v1.CreateTopicRequest;
import io.argosy.proto.v1.DeleteGroupRequest;
import io.argosy.proto.v1.DescribeGroupRequest;
import io.argosy.proto.v1.DescribeReplicaRequest;
import io.argosy.proto.v1.GrantedAction;
import io.argosy.proto.v1.ListClientsRequest;
import io.argosy.proto.v1.SeekGroupRequest;
import io.argosy.proto.v1.User;
import io.argosy.proto.v1.WhenFull;
import io.argosy.proto.v2.ClientType;
import io.argosy.proto.v2.MessageQueue;
import io.argosy.proto.v2.MessageType;
import io.argosy.proto.v2.MessagingServiceGrpc;
import io.argosy.proto.v2.ReceiveMessageRequest;
import io.argosy.proto.v2.TelemetryCommand;
import io.argosy.proto.v2.UpdateOffsetRequest;
import io.argosy.server.config.HostPort;
import io.argosy.server.remoting.RemotingSocket;
import io.argosy.wire.testing.LongRun;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.stub.MetadataUtils;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Checks that no response or error of any call shows the team "shop" a name of the team "bank". Each team has a
 * consumer group that reads a topic of the other.
 */
final class TenantNamesTest {

    /** May manage, publish and subscribe in the namespace shop. */
    private static final TestUser SHOP_USER = TestUser.MANAGER;
    /** May manage the namespace shop, and describe the cluster. */
    private static final TestUser SHOP_OPERATOR = TestUser.WATCHER;
    /** A user of bank that sends to a topic of shop. */
    private static final TestUser BANK_PRODUCER = TestUser.WRITER;

    private static final Pattern OTHER_TENANT_NAMES = Pattern.compile("bank[%\\w-]*|(?<!client-of-)" + BANK_PRODUCER);

    /** Matches the responses to requests that were not executed, because they are malformed or not permitted. */
    private static final Predicate<String> IS_REJECTION_RESPONSE = Pattern.compile(
                    "^[A-Z_]+ |^result [1-9]|code: (?!OK|20000|40401|\\w*NOT_FOUND|INVALID_(RECEIPT|TRANS)|ADMIN_CODE_(ALREADY|FAILED))")
            .asPredicate();

    /** The calls that the sweep makes only up to their error. It must get every other call executed. */
    private static final List<String> ALWAYS_REJECTED_CALLS = List.of(
            // Not supported.
            "apache.rocketmq.v2.MessagingService/SyncLiteSubscription",
            // These pass data between two clients.
            "remoting/GET_CONSUMER_STATE",
            "remoting/REDELIVER_MESSAGE",
            "remoting/REPLY",
            "remoting/REPLY_SHORT",
            // These report the unmet precondition of a gRPC call that is executed.
            "remoting/DELETE_GROUP",
            "remoting/END_TRANSACTION",
            "remoting/LIST_PRODUCER_CONNECTIONS",
            "remoting/RECALL");

    private final List<RemotingSocket> sockets = new ArrayList<>();
    private final List<Target> targets = new ArrayList<>();
    private FileConfiguredBroker server;
    private RemotingSocket rootUserSocket;
    private MessagingServiceGrpc.MessagingServiceBlockingStub rootClient;

    @BeforeEach
    void start(@TempDir Path directory) throws Exception {
        server = new FileConfiguredBroker(directory, "raft.maxBytes: 32MiB");
        assertOk(replaceSettings(server.adminChannel(), settings(), 1));
        rootUserSocket = connect(TestUser.SUPERUSER.name());
        rootClient = MessagingServiceGrpc.newBlockingStub(server.channel(server.broker.clientAddress()))
                .withInterceptors(MetadataUtils.newAttachHeadersInterceptor(
                        RpcAuthorizationMatrixTest.headers(TestUser.SUPERUSER)));

        Target foreign = createTopic("bank%payments.bank", "bank%ledger", 3 << 20);
        createTopic("bank%deleted", "bank%ledger", 0);
        assertOk(createGroup(server.adminChannel(), "bank%former"));
        deadLetter("shop%app", "bank%payments.bank");
        deadLetter("shop%idle", "bank%deleted");
        Target own = createTopic("shop%orders", "shop%app", 64 << 10);
        commitOffset("bank%ledger", "shop%orders");
        createTopic("shop%deleted", "bank%ledger", 0);
        for (String topic : List.of("bank%deleted", "shop%deleted")) {
            assertOk(deleteTopic(server.adminChannel(), topic));
        }
        await().untilAsserted(() -> assertOk(server.adminChannel()
                .deleteGroup(
                        DeleteGroupRequest.newBuilder().setName("bank%former").build())
                .getStatus()));

        sendProducerTelemetrySettings("shop%orders");
        joinConsumerGroup("bank", "bank-host", "bank%ledger", "shop%orders");
        joinConsumerGroup(TestUser.SUPERUSER.name(), "consumer", "shop%mixed", "bank%payments.bank");
        joinConsumerGroup(TestUser.SUPERUSER.name(), "second", "shop%mixed", "shop%orders");
        await().until(() -> server.adminChannel()
                        .describeGroup(DescribeGroupRequest.newBuilder()
                                .setName("shop%mixed")
                                .build())
                        .getConflictsCount()
                > 0);

        targets.addAll(List.of(
                own,
                foreign,
                targetWithIdsOf(foreign, "", "shop%app"),
                targetWithIdsOf(foreign, "shop%orders", "shop%mixed"),
                targetWithIdsOf(own, "shop%over-quota", "shop%idle")));
    }

    @AfterEach
    void stop() throws IOException {
        for (RemotingSocket socket : sockets) {
            socket.close();
        }
        server.close();
    }

    @Test
    void noResponseLeaksNamesOfAnotherTenant() throws Exception {
        // A topic stays visible with any permission on it, or in the namespace of the consumer group.
        assertResponsesContain(
                runCallsAsUser(server.broker.clientAddress(), TestUser.READER, call -> call.endsWith("/DescribeGroup")),
                "bank%payments.bank",
                "shop%orders");

        List<Exchange> exchanges = runAllCalls();

        assertThat(findLeakedNames(exchanges)).isEmpty();
        assertResponsesContain(
                exchanges,
                "the limit for all reserves",
                "quota topics",
                "origin_topic: \"(hidden, id",
                "warnings: \"topic (hidden, id",
                "conflicts {",
                "rejections {",
                "client-of-" + BANK_PRODUCER,
                "deleted {");
        Map<String, String> rejected = new TreeMap<>();
        exchanges.forEach(exchange -> rejected.putIfAbsent(exchange.call(), exchange.response()));
        exchanges.stream()
                .filter(exchange -> !IS_REJECTION_RESPONSE.test(exchange.response())
                        || exchange.response().contains("requires the cluster secret")
                        || exchange.response().contains("is not a superuser"))
                .forEach(exchange -> rejected.remove(exchange.call()));
        ALWAYS_REJECTED_CALLS.forEach(rejected::remove);
        assertThat(rejected)
                .as("calls for which CallSweep must learn to build a valid request")
                .isEmpty();
        assertThat(findLeakedNames(runCallsAsUser(
                        server.broker.clientAddress(),
                        TestUser.SUPERUSER,
                        call -> call.matches(".*/(ListTimers|ListTransactions|LIST_TOPICS)"))))
                .as("a superuser sees the names, and the sweep detects them")
                .containsKeys("argosy.v1.Admin/ListTimers", "argosy.v1.Admin/ListTransactions", "remoting/LIST_TOPICS");
    }

    @Test
    void rejectedUnpinDoesNotNameTheConsumerGroupOfAnotherTenant() {
        var orders = AlterTopicRequest.newBuilder().setName("shop%orders");
        assertOk(server.adminChannel()
                .alterTopic(orders.clone().setPin(true).build())
                .getStatus());
        AlterTopicRequest unpin = orders.setUnpin(true).build();
        var shop = AdminGrpc.newBlockingStub(server.channel(server.broker.clientAddress()))
                .withInterceptors(
                        MetadataUtils.newAttachHeadersInterceptor(RpcAuthorizationMatrixTest.headers(SHOP_USER)));

        assertThat(shop.alterTopic(unpin).getStatus().getMessage())
                .contains("consumer group (hidden) has not read")
                .doesNotContain("bank");
        assertThat(server.adminChannel().alterTopic(unpin).getStatus().getMessage())
                .contains("consumer group bank%ledger has not read");
    }

    @Test
    void gaugesDoNotNameTheTopicsOfAnotherTenant() throws Exception {
        await().untilAsserted(() -> assertThat(server.adminChannel()
                        .describeReplica(DescribeReplicaRequest.getDefaultInstance())
                        .getGaugesList()
                        .toString())
                .contains("bank%payments", "shop%orders"));
        List<Exchange> described =
                runCallsAsUser(server.broker.clientAddress(), SHOP_OPERATOR, call -> call.endsWith("/DescribeReplica"));
        assertThat(findLeakedNames(described)).isEmpty();
        assertResponsesContain(described, "label: \"(hidden, id", "label: \"shop%orders");
    }

    @Test
    @LongRun
    void reservedSpaceErrorsDoNotLeakAnotherTenantsConsumerGroup() throws Exception {
        var request = SeekGroupRequest.newBuilder()
                .setGroup("shop%app")
                .setTopic("shop%orders")
                .setQueueId(0)
                .setOffset(2)
                .build();
        assertOk(server.adminChannel().seekGroup(request).getStatus());
        setRejectWhenFull("shop%orders");
        sendUntilError("shop%orders", "of another namespace");
        assertOnlyOperatorsSeeOtherTenant();

        List<Exchange> exchanges = runAllCalls();

        assertThat(findLeakedNames(exchanges)).isEmpty();
        assertResponsesContain(exchanges, "fill its reserve");
    }

    @Test
    @LongRun
    void noResponseLeaksTheTopicThatFillsTheStorage() throws Exception {
        for (int i = 0; i < 80; i++) {
            assertThat(sendLargeMessage("bank%payments.bank").code()).isZero();
        }
        setRejectWhenFull("bank%payments.bank");
        // The backlog of 20 MiB may not be deleted, and nearly fills the disk.
        server.limitFreeSpace(1 << 20);
        sendUntilError("shop%orders", "messages to all topics are rejected");
        assertOnlyOperatorsSeeOtherTenant();

        List<Exchange> exchanges = runAllCalls();

        assertThat(findLeakedNames(exchanges)).isEmpty();
        assertResponsesContain(exchanges, "messages to all topics are rejected");
    }

    private void assertOnlyOperatorsSeeOtherTenant() throws Exception {
        await().untilAsserted(() -> assertThat(server.adminChannel()
                        .describeReplica(DescribeReplicaRequest.getDefaultInstance())
                        .getFullTopicsList()
                        .toString())
                .contains("bank%"));
        List<Exchange> described =
                runCallsAsUser(server.broker.clientAddress(), SHOP_OPERATOR, call -> call.endsWith("/DescribeReplica"));
        assertThat(findLeakedNames(described)).isEmpty();
        assertResponsesContain(described, "full_topics");
    }

    /** Makes the reads first and the deletions last, so that most calls find the prepared state. */
    private List<Exchange> runAllCalls() throws Exception {
        List<Exchange> all = runCallsAsUser(
                server.broker.clientAddress(),
                SHOP_OPERATOR,
                call -> call.matches(".*/(DescribeReplica|CountTimers|GET_BROKER_.*)"));
        for (Predicate<String> calls : List.of(
                CallSweep.IS_READ_RPC,
                CallSweep.IS_READ_RPC.or(CallSweep.IS_DELETE_RPC).negate(),
                CallSweep.IS_DELETE_RPC,
                call -> call.contains("/List"))) {
            all.addAll(runCallsAsUser(server.broker.clientAddress(), SHOP_USER, calls));
            all.addAll(runCallsAsUser(server.namesrv.clientAddress(), SHOP_USER, calls));
        }
        return all;
    }

    private List<Exchange> runCallsAsUser(HostPort server, TestUser user, Predicate<String> calls) throws Exception {
        return new CallSweep(server, this.server.channel(server), user, targets).run(calls);
    }

    /** Returns the names of bank that a response has and its request does not have, by call. */
    private static Map<String, Set<String>> findLeakedNames(List<Exchange> exchanges) {
        Map<String, Set<String>> leaks = new TreeMap<>();
        exchanges.forEach(exchange -> OTHER_TENANT_NAMES
                .matcher(exchange.response())
                .results()
                .map(MatchResult::group)
                .filter(name -> !exchange.request().contains(name))
                .forEach(name -> leaks.computeIfAbsent(exchange.call(), call -> new TreeSet<>())
                        .add(name)));
        return leaks;
    }

    private static void assertResponsesContain(List<Exchange> exchanges, String... texts) {
        assertThat(texts)
                .as("texts that some response must have")
                .allMatch(text -> exchanges.stream()
                        .anyMatch(exchange -> exchange.response().contains(text)));
    }

    private ClusterSettings settings() {
        List<User.Builder> users = List.of(
                User.newBuilder().setName(TestUser.SUPERUSER.name()).setSuperuser(true),
                User.newBuilder().setName(SHOP_USER.name()).setTopics(1),
                User.newBuilder().setName(SHOP_OPERATOR.name()),
                User.newBuilder().setName(TestUser.READER.name()),
                User.newBuilder().setName(BANK_PRODUCER.name()),
                User.newBuilder().setName("bank"));
        ClusterSettings.Builder settings = AccessSettings.withUsers(server.secret, SECRET, users)
                .addAllNamespaces(List.of("bank", "shop"))
                .putNamespaceReserves("shop", 2 << 20);
        Stream.of(
                        SHOP_USER + " MANAGE topic:shop%*",
                        SHOP_USER + " MANAGE group:shop%*",
                        SHOP_USER + " PUBLISH topic:shop%*",
                        SHOP_USER + " SUBSCRIBE topic:shop%*",
                        SHOP_USER + " SUBSCRIBE group:shop%*",
                        SHOP_OPERATOR + " MANAGE topic:shop%*",
                        SHOP_OPERATOR + " MANAGE group:shop%*",
                        SHOP_OPERATOR + " DESCRIBE cluster",
                        "READER DESCRIBE group:shop%app",
                        "READER SUBSCRIBE topic:bank%payments.bank",
                        BANK_PRODUCER + " PUBLISH topic:shop%orders",
                        "bank SUBSCRIBE group:bank%*",
                        "bank SUBSCRIBE topic:shop%orders")
                .map(grant -> grant.split(" ", -1))
                .forEach(words -> settings.addGrants(
                        grant(words[0], GrantedAction.valueOf("GRANTED_ACTION_" + words[1]), words[2])));
        return settings.build();
    }

    /** Creates a topic with two stored messages, a delayed message, an open transaction and a consumer group. */
    private Target createTopic(String topic, String group, long reserveBytes) throws IOException {
        var created = server.adminChannel()
                .createTopic(CreateTopicRequest.newBuilder()
                        .setName(topic)
                        .setQueueCount(1)
                        .setReserveBytes(reserveBytes)
                        .setTtlMillis(86_400_000)
                        .build());
        assertOk(created.getStatus());
        int id = created.getTopic().getTopicId();
        String offsetId = await().until(
                        () -> rootUserSocket.call(
                                RemotingSocket.SEND_CODE, RemotingSocket.sendRequestFields(topic), "first"),
                        sent -> sent.code() == 0)
                .fields()
                .getOrDefault("msgId", "");
        var delayed =
                RemotingSocket.sendRequestFields(topic, "properties", RemotingSocket.properties(Map.of("DELAY", "18")));
        assertThat(rootUserSocket
                        .call(RemotingSocket.SEND_CODE, delayed, "delayed")
                        .code())
                .isZero();
        for (MessageType type : List.of(MessageType.NORMAL, MessageType.TRANSACTION)) {
            var properties =
                    propertiesWithId(type.name() + id).setMessageType(type).addKeys("key");
            var request = sendRequest(textMessage(topic, properties, "body"));
            assertOk(rootClient.sendMessage(request).getStatus());
        }
        commitOffset(group, topic);
        return new Target(topic, group, id, new RecallHandle("g1", id, 1, 1, "m").encode(), "NORMAL" + id, offsetId);
    }

    private static Target targetWithIdsOf(Target ids, String topic, String group) {
        return new Target(topic, group, ids.topicId(), ids.receiptHandle(), ids.messageId(), ids.offsetMessageId());
    }

    private void commitOffset(String group, String topic) {
        UpdateOffsetRequest request = UpdateOffsetRequest.newBuilder()
                .setGroup(resource(group))
                .setMessageQueue(MessageQueue.newBuilder().setTopic(resource(topic)))
                .build();
        assertOk(rootClient.updateOffset(request).getStatus());
    }

    private void deadLetter(String group, String topic) {
        rootClient
                .receiveMessage(ReceiveMessageRequest.newBuilder()
                        .setGroup(resource(group))
                        .setMessageQueue(MessageQueue.newBuilder().setTopic(resource(topic)))
                        .setBatchSize(1)
                        .setInvisibleDuration(Duration.newBuilder().setSeconds(600))
                        .setLongPollingTimeout(Duration.newBuilder().setSeconds(20))
                        .build())
                .forEachRemaining(response -> {});
        BuryMessageRequest first =
                BuryMessageRequest.newBuilder().setGroup(group).setTopic(topic).build();
        await().untilAsserted(
                        () -> assertOk(server.adminChannel().buryMessage(first).getStatus()));
    }

    private void sendProducerTelemetrySettings(String topic) {
        TelemetryCommand.Builder command = TelemetryCommand.newBuilder();
        command.getSettingsBuilder()
                .setClientType(ClientType.PRODUCER)
                .getPublishingBuilder()
                .addTopicsBuilder()
                .setName(topic);
        var call = server.channel(server.broker.clientAddress())
                .newCall(MessagingServiceGrpc.getTelemetryMethod(), CallOptions.DEFAULT);
        call.start(new ClientCall.Listener<>() {}, RpcAuthorizationMatrixTest.headers(BANK_PRODUCER));
        call.sendMessage(command.build());
        await().untilAsserted(() -> assertThat(server.adminChannel()
                        .listClients(ListClientsRequest.getDefaultInstance())
                        .getClientsList())
                .anyMatch(client -> client.getUser().equals(BANK_PRODUCER.name())
                        && client.getTopicsList().contains(topic)));
    }

    private void joinConsumerGroup(String user, String clientId, String group, String topic) throws IOException {
        String heartbeat = """
                {"clientID":"%s","consumerDataSet":[{"groupName":"%s",
                "subscriptionDataSet":[{"topic":"%s","subString":"*"}]}]}""".formatted(clientId, group, topic);
        assertThat(connect(user)
                        .call(RemotingSocket.HEARTBEAT_CODE, Map.of(), heartbeat)
                        .code())
                .isZero();
    }

    private RemotingSocket connect(String user) throws IOException {
        RemotingSocket socket = new RemotingSocket(server.broker.clientAddress().port(), user, SECRET);
        sockets.add(socket);
        return socket;
    }

    private void setRejectWhenFull(String topic) {
        var request = AlterTopicRequest.newBuilder().setName(topic).setWhenFull(WhenFull.WHEN_FULL_REFUSE);
        assertOk(server.adminChannel().alterTopic(request.build()).getStatus());
    }

    private RemotingSocket.ReceivedFrame sendLargeMessage(String topic) throws IOException {
        return rootUserSocket.call(
                RemotingSocket.SEND_CODE, RemotingSocket.sendRequestFields(topic), "x".repeat(256 << 10));
    }

    private void sendUntilError(String topic, String error) {
        await().untilAsserted(() -> assertThat(sendLargeMessage(topic).remark()).contains(error));
    }
}
