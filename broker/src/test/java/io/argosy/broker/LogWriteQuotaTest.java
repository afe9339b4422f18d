package io.argosy.broker;

import static io.argosy.broker.RpcAuthorizationMatrixTest.SECRET;
import static io.argosy.broker.TestProtos.assertOk;
import static io.argosy.broker.TestProtos.grant;
import static io.argosy.broker.TestProtos.propertiesWithId;
import static io.argosy.broker.TestProtos.seconds;
import static io.argosy.broker.TestProtos.sendRequest;
import static io.argosy.broker.TestProtos.textMessage;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.argosy.broker.RpcAuthorizationMatrixTest.TestUser;
import io.argosy.broker.api.RecallHandle;
import io.argosy.broker.leader.core.LogWriteMeter;
import io.argosy.broker.leader.quota.UserQuotaRegistry;
import io.argosy.broker.protocol.kafka.KafkaTestClient;
import io.argosy.broker.state.records.TestRecordBatch;
import io.argosy.proto.v1.CallsGrpc;
import io.argosy.proto.v1.GrantedAction;
import io.argosy.proto.v1.RenewLeasesRequest;
import io.argosy.proto.v1.User;
import io.argosy.proto.v2.AckMessageRequest;
import io.argosy.proto.v2.ChangeInvisibleDurationRequest;
import io.argosy.proto.v2.FilterType;
import io.argosy.proto.v2.ForwardMessageToDeadLetterQueueRequest;
import io.argosy.proto.v2.MessagingServiceGrpc;
import io.argosy.proto.v2.ReceiveMessageRequest;
import io.argosy.wire.testing.Background;
import io.argosy.wire.testing.LongRun;
import io.grpc.Channel;
import io.grpc.ClientInterceptors;
import io.grpc.stub.MetadataUtils;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.FutureTask;
import java.util.stream.Stream;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.ApiMessageType;
import org.apache.kafka.common.message.ApiVersionsRequestData;
import org.apache.kafka.common.message.ApiVersionsResponseData;
import org.apache.kafka.common.message.DeleteRecordsRequestData;
import org.apache.kafka.common.message.OffsetCommitRequestData;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Compares the growth of the log with what a user is charged, for the requests of all protocols. */
final class LogWriteQuotaTest {

    private static final TestUser USER = TestUser.MANAGER;
    private static final String TOPIC = "orders";

    /** Charges are estimates, and those of sends omit the entry's headers. */
    private static final int ESTIMATE_FACTOR = 3;

    /** Sends wait for the quota in ways of their own, which have separate tests. */
    private static final String SENDS = "(?i).*/(send.*|reply.*|produce)";

    @TempDir
    private static Path directory;

    private static FileConfiguredBroker server;
    private static UserQuotaRegistry quotas;
    private static long settingsVersion;
    private static long countedIndex;
    private static long countedBytes;

    private record Cost(long logBytes, long chargedBytes) {}

    @BeforeAll
    static void start() throws Exception {
        server = new FileConfiguredBroker(directory);
        quotas = (UserQuotaRegistry) server.broker.leader().topicAccess().logWrites();
    }

    @AfterAll
    static void stop() {
        server.close();
    }

    /** A changed quota has no debt. */
    @BeforeEach
    void changeQuota() {
        var settings = AccessSettings.withUsers(
                server.secret,
                SECRET,
                List.of(
                        User.newBuilder().setName(TestUser.SUPERUSER.name()).setSuperuser(true),
                        User.newBuilder().setName(TestUser.WITHOUT_RIGHTS.name()),
                        User.newBuilder().setName(USER.name()).setBytesIn(1_000_000 + settingsVersion)));
        for (String resource : List.of("topic:*", "group:*")) {
            settings.addGrants(grant(USER.name(), GrantedAction.GRANTED_ACTION_MANAGE, resource))
                    .addGrants(grant(USER.name(), GrantedAction.GRANTED_ACTION_SUBSCRIBE, resource));
        }
        settings.addGrants(grant(USER.name(), GrantedAction.GRANTED_ACTION_PUBLISH, "topic:*"))
                .addGrants(grant(USER.name(), GrantedAction.GRANTED_ACTION_PUBLISH, "transaction:*"));
        assertOk(server.adminChannel()
                .replaceSettings(AccessSettings.replaceRequest(settings.build(), ++settingsVersion))
                .getStatus());
    }

    /**
     * A request may write something once, such as a pin or the audit event of a denial, and the broker writes entries of its own.
     * Each request is therefore retried until one attempt passes. Only the long run checks the waits, which are slow.
     */
    @Test
    void everyRepeatableWriteNeedsAPermissionIsChargedAndWaitsForTheQuota() throws Exception {
        for (var request : requestsOf(TestUser.WITHOUT_RIGHTS).entrySet()) {
            await().untilAsserted(() -> assertThat(costOf(request.getValue()).logBytes)
                    .as(request.getKey())
                    .isZero());
        }
        List<String> writers = new ArrayList<>();
        for (var request : requestsOf(USER).entrySet()) {
            var _ = server.adminChannel().createTopic(TestProtos.createTopicRequest("swept", 1));
            request.getValue().call();
            Cost cost = await().alias(request.getKey())
                    .until(
                            () -> costOf(request.getValue()),
                            each -> each.logBytes <= ESTIMATE_FACTOR * each.chargedBytes);
            if (cost.logBytes > 0) {
                writers.add(request.getKey().replaceAll(".*/", ""));
                if (LongRun.ENABLED && !request.getKey().matches(SENDS)) {
                    assertWaitsForTheQuota(request.getKey(), request.getValue());
                }
            }
        }
        assertThat(writers)
                .contains(
                        "SEND",
                        "SendMessage",
                        "Produce",
                        "PRODUCE",
                        "COMMIT_OFFSET",
                        "UpdateOffset",
                        "OFFSET_COMMIT",
                        "JOIN_GROUP",
                        "INIT_PRODUCER_ID",
                        "ADD_PARTITIONS_TO_TXN",
                        "ADD_OFFSETS_TO_TXN",
                        "TXN_OFFSET_COMMIT",
                        "END_TXN",
                        "ALTER_SHARE_GROUP_OFFSETS",
                        "RecallMessage",
                        "AlterTopic",
                        "CONFIGURE_GROUP");
    }

    @Test
    void kafkaCommitMetadataIsChargedAndDelaysCommitsWithoutAnError() throws Exception {
        var commit = (OffsetCommitRequestData) new KafkaPermissionsTest.Target(TOPIC, Uuid.ZERO_UUID, "metadata", false)
                .request(ApiMessageType.OFFSET_COMMIT, 8);
        commit.topics().get(0).partitions().get(0).setCommittedMetadata("x".repeat(4096));
        Callable<?> request =
                () -> assertThat(callKafka(USER, commit, 8).toString()).contains("errorCode=0");
        assertThat(costOf(request).chargedBytes).isGreaterThan(4096);
        assertWaitsForTheQuota("commit", request);
    }

    /** The sweep deletes no records, because it names offset 0. */
    @Test
    void deletionOfRecordsIsChargedAndWaitsForTheQuota() throws Exception {
        var target = new KafkaPermissionsTest.Target("purged", Uuid.ZERO_UUID, "none", false);
        var _ = server.adminChannel().createTopic(TestProtos.createTopicRequest("purged", 1));
        var deletion = (DeleteRecordsRequestData) target.request(ApiMessageType.DELETE_RECORDS, 2);
        deletion.topics().get(0).partitions().get(0).setOffset(-1);
        Callable<?> request =
                () -> assertThat(callKafka(USER, deletion, 2).toString()).contains("errorCode=0");

        callKafka(TestUser.SUPERUSER, target.request(ApiMessageType.PRODUCE, 11), 11);
        assertThat(costOf(request).chargedBytes).isPositive();
        await().untilAsserted(() -> assertThat(costOf(request)).isEqualTo(new Cost(0, 0)));
        callKafka(TestUser.SUPERUSER, target.request(ApiMessageType.PRODUCE, 11), 11);
        assertWaitsForTheQuota("deletion", request);
    }

    /** These requests need a valid receipt handle, which the sweep lacks. */
    @Test
    void deadLettersFiltersAndRepeatedLeaseChangesAreChargedButAcknowledgementsAreFree() throws Exception {
        Channel channel = ClientInterceptors.intercept(
                server.channel(server.broker.clientAddress()),
                MetadataUtils.newAttachHeadersInterceptor(RpcAuthorizationMatrixTest.headers(USER)));
        var client = MessagingServiceGrpc.newBlockingStub(channel);
        var group = ClientRequests.GROUP;
        var topic = ClientRequests.TOPIC;
        var receive = ReceiveMessageRequest.newBuilder()
                .setGroup(group)
                .setMessageQueue(ClientRequests.QUEUE)
                .setBatchSize(1)
                .setAutoRenew(true)
                .setLongPollingTimeout(seconds(20));
        List<String> handles = new ArrayList<>();
        for (int i = 0; i < 3; i++) {
            assertOk(client.sendMessage(sendRequest(textMessage(TOPIC, propertiesWithId("m" + i), "x".repeat(10_000))))
                    .getStatus());
            client.receiveMessage(receive.build())
                    .forEachRemaining(each ->
                            handles.add(each.getMessage().getSystemProperties().getReceiptHandle()));
        }
        handles.removeIf(String::isEmpty);

        var renew = RenewLeasesRequest.newBuilder()
                .setGroup(group)
                .setTopic(topic)
                .addAllReceiptHandles(handles)
                .build();
        assertThat(costOf(() -> CallsGrpc.newBlockingStub(channel).renewLeases(renew)).chargedBytes)
                .isPositive();
        var nack = ChangeInvisibleDurationRequest.newBuilder()
                .setGroup(group)
                .setTopic(topic)
                .setReceiptHandle(handles.get(0))
                .setInvisibleDuration(seconds(600))
                .build();
        assertThat(costOf(() -> client.changeInvisibleDuration(nack)).chargedBytes)
                .isZero();
        assertThat(costOf(() -> client.changeInvisibleDuration(nack)).chargedBytes)
                .isPositive();
        var deadLetter = ForwardMessageToDeadLetterQueueRequest.newBuilder()
                .setGroup(group)
                .setTopic(topic)
                .setReceiptHandle(handles.get(1))
                .build();
        assertThat(costOf(() -> client.forwardMessageToDeadLetterQueue(deadLetter)).chargedBytes)
                .isGreaterThan(10_000);
        receive.setLongPollingTimeout(seconds(0))
                .getFilterExpressionBuilder()
                .setType(FilterType.TAG)
                .setExpression("x".repeat(100));
        long charged = chargedBytes();
        await().until(() -> client.receiveMessage(receive.build()).hasNext() && chargedBytes() > charged + 100);

        exhaustQuota();
        var ack = AckMessageRequest.newBuilder()
                .setGroup(group)
                .setTopic(topic)
                .addEntries(TestProtos.ackEntry("m2", handles.get(2)))
                .build();
        assertOk(client.ackMessage(ack).getStatus());
        double slowed = slowedCount();
        var _ = client.receiveMessage(receive.build());
        await().until(() -> slowedCount() > slowed);
    }

    /** These requests need records that the session holds, which the sweep lacks. */
    @Test
    void renewalsAndRejectionsOfShareConsumersAreChargedButAcceptingIsFree() throws Exception {
        try (var session = new ShareTestSession(connect(USER), "sharing", "a", idOf("shared"))) {
            KafkaFetchTest.publish(server.broker, "shared", 0, TestRecordBatch.of("x".repeat(10_000), "accepted"));
            assertThat(session.acquire(2)).containsExactly("0-1#1");
            Callable<?> renew = () -> assertThat(session.acknowledge(0, 0, ShareTestSession.RENEW))
                    .isEqualTo(Errors.NONE);

            await().pollInSameThread()
                    .until(
                            () -> costOf(renew),
                            cost -> cost.logBytes > 0 && cost.logBytes <= ESTIMATE_FACTOR * cost.chargedBytes);
            assertWaitsForTheQuota("renewal", renew);

            long charged = chargedBytes();
            assertThat(session.acknowledge(1, 1, ShareTestSession.ACCEPT)).isEqualTo(Errors.NONE);
            assertThat(chargedBytes()).isEqualTo(charged);
            assertThat(session.acknowledge(0, 0, ShareTestSession.REJECT)).isEqualTo(Errors.NONE);
            await().until(() -> chargedBytes() > charged + 10_000);
        }
    }

    private static Map<String, Callable<?>> requestsOf(TestUser user) throws Exception {
        Map<String, Callable<?>> requests = new LinkedHashMap<>();
        for (var range : ((ApiVersionsResponseData) callKafka(user, new ApiVersionsRequestData(), 0)).apiKeys()) {
            ApiMessageType api = ApiMessageType.fromApiKey(range.apiKey());
            // A second member would wait for the first, and later versions of a join only return a member ID.
            boolean joins = api == ApiMessageType.JOIN_GROUP;
            int version = switch (api) {
                case JOIN_GROUP -> 3;
                case OFFSET_COMMIT -> 9; // The last version with topic names.
                default -> range.maxVersion();
            };
            requests.put("kafka/" + api.name(), () -> {
                if (api.name.contains("Share")) {
                    // A member would keep the later requests from changing its share group.
                    var target = new KafkaPermissionsTest.Target("swept", idOf("swept"), api.name, false);
                    try (var client = connect(user)) {
                        return target.call(client, api, version);
                    }
                }
                var target = new KafkaPermissionsTest.Target(
                        "swept", Uuid.ZERO_UUID, "kafka" + (joins ? logBytes() : 0), false);
                return callKafka(user, target.request(api, version), version);
            });
        }
        var address = server.broker.clientAddress();
        // No topic has the second ID, so no permission applies to it.
        var sweep = new CallSweep(
                address,
                server.channel(address),
                user,
                Stream.of(1, 999)
                        .map(id -> new CallSweep.Target(
                                "swept",
                                "others",
                                id,
                                new RecallHandle("g1", id, 1, 1, "m").encode(),
                                "m",
                                "0".repeat(32)))
                        .toList());
        var services = RpcAuthorizationMatrixTest.services();
        sweep.run(services, name -> {
            requests.put(name, () -> sweep.run(services, name::equals));
            return false;
        });
        return requests;
    }

    private static ApiMessage callKafka(TestUser user, ApiMessage request, int version) {
        try (var client = connect(user)) {
            return client.call(request, version);
        }
    }

    private static KafkaTestClient connect(TestUser user) {
        return new KafkaTestClient(server.broker.clientAddress().port()).logIn(user.name(), SECRET);
    }

    /** Creates the topic if necessary. */
    private static Uuid idOf(String topic) {
        try (var client = connect(TestUser.SUPERUSER)) {
            return KafkaFrameFuzzer.createTopic(client, topic);
        }
    }

    private void assertWaitsForTheQuota(String name, Callable<?> request) throws Exception {
        exhaustQuota();
        double slowed = slowedCount();
        var response = new FutureTask<>(request);
        Background.THREADS.execute(response);
        await().alias(name).until(() -> response.isDone() || slowedCount() > slowed);
        assertThat(slowedCount()).as(name).isGreaterThan(slowed);
        changeQuota();
        response.get();
    }

    private static void exhaustQuota() {
        Stream.of(LogWriteMeter.Kind.values()).forEach(kind -> quotas.charge(USER.name(), kind, 1L << 40));
    }

    private static double slowedCount() throws Exception {
        return QuotasTest.readMetric(
                server.broker, "argosy_user_slowed_total{quota=\"bytes-in\",user=\"" + USER + "\"} ");
    }

    private static Cost costOf(Callable<?> request) throws Exception {
        long logBytes = logBytes();
        long chargedBytes = chargedBytes();
        request.call();
        return new Cost(logBytes() - logBytes, chargedBytes() - chargedBytes);
    }

    private static long logBytes() throws Exception {
        long lastIndex = server.broker.node().readIndex().get();
        while (countedIndex < lastIndex) {
            countedBytes += server.broker
                    .node()
                    .log()
                    .readBlocking(++countedIndex, 1)
                    .get(0)
                    .frameBytes();
        }
        return countedBytes;
    }

    private static long chargedBytes() {
        return quotas.quotaOf(USER.name()).orElseThrow().inboundBytes();
    }
}
