package io.argosy.broker;

import static io.argosy.broker.AdminCalls.createGroup;
import static io.argosy.broker.AdminCalls.deleteTopic;
import static io.argosy.broker.AdminCalls.describeTopic;
import static io.argosy.broker.AdminCalls.replaceSettings;
import static io.argosy.broker.RpcAuthorizationMatrixTest.TestUser.SUPERUSER;
import static io.argosy.broker.RpcAuthorizationMatrixTest.TestUser.WATCHER;
import static io.argosy.broker.RpcAuthorizationMatrixTest.TestUser.WITHOUT_RIGHTS;
import static io.argosy.broker.TestProtos.assertOk;
import static io.argosy.broker.TestProtos.grant;
import static io.argosy.broker.TestProtos.propertiesWithId;
import static io.argosy.broker.TestProtos.resource;
import static io.argosy.broker.TestProtos.sendRequest;
import static io.argosy.broker.TestProtos.textMessage;
import static io.argosy.proto.v1.GrantedAction.GRANTED_ACTION_MANAGE;
import static io.argosy.proto.v1.GrantedAction.GRANTED_ACTION_PUBLISH;
import static io.argosy.proto.v1.GrantedAction.GRANTED_ACTION_SUBSCRIBE;
import static io.argosy.proto.v1.NoteKind.NOTE_KIND_REFUSED;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import io.argosy.broker.RpcAuthorizationMatrixTest.TestUser;
import io.argosy.proto.v1.AdminCode;
import io.argosy.proto.v1.AdminGrpc;
import io.argosy.proto.v1.AdminStatus;
import io.argosy.proto.v1.ClusterSettings;
import io.argosy.proto.v1.CreateTopicRequest;
import io.argosy.proto.v1.ExplainMessageRequest;
import io.argosy.proto.v1.ExplainMessageResponse;
import io.argosy.proto.v1.FindMessagesRequest;
import io.argosy.proto.v1.FoundMessage;
import io.argosy.proto.v1.ListChangesRequest;
import io.argosy.proto.v1.ListChangesResponse;
import io.argosy.proto.v1.ListMissingRightsRequest;
import io.argosy.proto.v1.NoteKind;
import io.argosy.proto.v1.NotedChange;
import io.argosy.proto.v1.PurgeTopicRequest;
import io.argosy.proto.v1.UndeleteRequest;
import io.argosy.proto.v1.User;
import io.argosy.proto.v2.Code;
import io.argosy.proto.v2.MessagingServiceGrpc;
import io.argosy.proto.v2.Status;
import io.argosy.proto.v2.UpdateOffsetRequest;
import io.argosy.server.remoting.RemotingFrame;
import io.argosy.server.remoting.RemotingSocket;
import io.argosy.wire.access.AuthenticationResult;
import io.grpc.ManagedChannel;
import io.grpc.stub.MetadataUtils;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;

/** Permissions, quotas and audit events outside ordinary sending and consuming, with access control on. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
final class TenantIsolationTest {

    private static final int QUERY_MESSAGE = 12;
    private static final int VIEW_MESSAGE = 33;
    private static final int GET_ROUTE_CODE = 105;
    private static final int LIST_TOPICS = 206;
    private static final int DELETE_TOPIC = 215;
    private static final int CONSUME_MESSAGE_DIRECTLY = 309;

    private static final String CONFIDENTIAL_BODY = "confidential";
    private static final Map<String, String> TOPIC_FIELDS = Map.of("topic", "orders");
    private static final Map<String, String> KEY_QUERY = Map.of("topic", "orders", "key", "key");
    private static final Map<String, String> OFFSET_QUERY = Map.of("topic", "orders", "offset", "0");

    @TempDir
    private static Path directory;

    private FileConfiguredBroker server;
    private ManagedChannel port;

    @BeforeAll
    void start() throws Exception {
        server = new FileConfiguredBroker(directory);
        port = server.channel(server.broker.clientAddress());
        assertOk(replaceSettings(server.adminChannel(), settings(), 1));
        await().ignoreExceptions().until(() -> send(SUPERUSER, "orders").getCode() == Code.OK);
    }

    @AfterAll
    void stop() {
        server.close();
    }

    private ClusterSettings settings() {
        List<User.Builder> users = List.of(
                user(SUPERUSER).setSuperuser(true),
                user(TestUser.MANAGER).setRemotingAdminDisabled(true),
                user(TestUser.WRITER).setTopics(2),
                user(TestUser.READER).setGroups(2),
                user(WATCHER).setBytesOut(1),
                user(WITHOUT_RIGHTS),
                User.newBuilder().setName("searcher"),
                User.newBuilder().setName("viewer"));
        ClusterSettings.Builder settings =
                AccessSettings.withUsers(server.secret, RpcAuthorizationMatrixTest.SECRET, users);
        for (String reader : List.of("searcher", "viewer", TestUser.READER.name(), WATCHER.name())) {
            settings.addGrants(grant(reader, GRANTED_ACTION_SUBSCRIBE, "topic:orders"));
        }
        return settings.addGrants(grant(TestUser.MANAGER.name(), GRANTED_ACTION_MANAGE, "topic:*"))
                .addGrants(grant(TestUser.MANAGER.name(), GRANTED_ACTION_MANAGE, "cluster"))
                .addGrants(grant(TestUser.WRITER.name(), GRANTED_ACTION_PUBLISH, "topic:shop-*"))
                .addGrants(grant(TestUser.WRITER.name(), GRANTED_ACTION_MANAGE, "topic:shop-*"))
                .addGrants(grant(TestUser.READER.name(), GRANTED_ACTION_SUBSCRIBE, "group:shop-*"))
                .addGrants(grant(TestUser.READER.name(), GRANTED_ACTION_MANAGE, "group:shop-*"))
                .addGrants(grant(TestUser.READER.name(), GRANTED_ACTION_MANAGE, "topic:parcels"))
                .build();
    }

    @Test
    void topicPermissionsSurviveSoftDeletionButOnlySuperusersCanReadPurgedTopics() {
        assertThat(send(SUPERUSER, "hr").getCode()).isEqualTo(Code.OK);
        int topicId = delete("hr");

        assertThat(findMessage(TestUser.MANAGER, "hr")).singleElement().satisfies(found -> {
            assertThat(found.getLacks()).isEqualTo("subscribe topic:hr");
            assertThat(found.getMessage().toStringUtf8()).doesNotContain(CONFIDENTIAL_BODY);
        });
        assertThat(explainMessage(TestUser.MANAGER, "hr").getLacks()).isEqualTo("subscribe topic:hr");
        assertThat(explainMessage(TestUser.MANAGER, "hr").getMessage().toStringUtf8())
                .doesNotContain(CONFIDENTIAL_BODY);
        assertThat(findMessage(SUPERUSER, "hr").get(0).getMessage().toStringUtf8())
                .contains(CONFIDENTIAL_BODY);
        awaitAuditEvents(NoteKind.NOTE_KIND_READ, "SUPERUSER read messages topic:hr");

        var request = PurgeTopicRequest.newBuilder().setName("hr").setId(topicId);
        assertOk(server.adminChannel().purgeTopic(request.build()).getStatus());

        assertThat(findMessage(TestUser.MANAGER, "hr")).isEmpty();
        assertThat(explainMessage(TestUser.MANAGER, "hr").getMessage().toStringUtf8())
                .isEmpty();
        assertThat(explainMessage(SUPERUSER, "hr").getMessage().toStringUtf8()).contains(CONFIDENTIAL_BODY);
    }

    @Test
    void earlierMessageWithTheSameIdInAHiddenTopicDoesNotHideAHistory() {
        for (String topic : List.of("payroll", "parcels")) {
            var request = sendRequest(textMessage(topic, propertiesWithId("no-17"), CONFIDENTIAL_BODY));
            assertOk(client(SUPERUSER).sendMessage(request).getStatus());
        }

        assertThat(explainMessage(TestUser.READER, "no-17").toString())
                .contains("parcels")
                .doesNotContain("payroll");
    }

    @Test
    void replayedRouteQuerySignatureCannotAuthorizeAdminRequests() throws Exception {
        Map<String, String> lookup = signedFields(TestUser.MANAGER.name(), TOPIC_FIELDS);

        assertThat(call(GET_ROUTE_CODE, lookup)).contains("queueDatas");
        assertThat(call(DELETE_TOPIC, lookup)).contains("--remoting-admin true");
        assertThat(call(LIST_TOPICS, lookup)).contains("--remoting-admin true");

        assertThat(call(LIST_TOPICS, signedFields(SUPERUSER.name(), Map.of()))).contains("\"orders\"");
        assertOk(createTopic(TestUser.MANAGER, "created-over-grpc"));
        awaitAuditEvents(NOTE_KIND_REFUSED, "MANAGER remoting request 215 ");
    }

    @Test
    void remotingSearchesAndTheirRejectionsAreAudited() throws Exception {
        String user = WITHOUT_RIGHTS.name();

        assertThat(call(QUERY_MESSAGE, signedFields("searcher", KEY_QUERY))).contains(CONFIDENTIAL_BODY);
        assertThat(call(VIEW_MESSAGE, signedFields("viewer", OFFSET_QUERY))).contains(CONFIDENTIAL_BODY);
        assertThat(call(QUERY_MESSAGE, signedFields(user, KEY_QUERY))).contains("lacks the permission");
        assertThat(server.adminChannel()
                        .listMissingRights(ListMissingRightsRequest.getDefaultInstance())
                        .toString())
                .contains(user, "topic:orders");
        assertThat(call(CONSUME_MESSAGE_DIRECTLY, signedFields(user, Map.of("consumerGroup", "billing"))))
                .contains("lacks the permission");

        awaitAuditEvents(
                NoteKind.NOTE_KIND_READ, "searcher read messages topic:orders", "viewer read messages topic:orders");
        awaitAuditEvents(
                NOTE_KIND_REFUSED, user + " find messages topic:orders", user + " redeliver messages group:billing");
    }

    @Test
    void searchIsAcceptedWhetherOrNotItsUniqueKeyFlagIsSigned() throws Exception {
        Map<String, String> withFlag = new HashMap<>(KEY_QUERY);
        withFlag.put("_UNIQUE_KEY_QUERY", "false");
        Map<String, String> ofVersion493 = signedFields(SUPERUSER.name(), KEY_QUERY);
        ofVersion493.put("_UNIQUE_KEY_QUERY", "false");

        assertThat(call(QUERY_MESSAGE, signedFields(SUPERUSER.name(), withFlag)))
                .contains(CONFIDENTIAL_BODY);
        assertThat(call(QUERY_MESSAGE, ofVersion493)).contains(CONFIDENTIAL_BODY);
        ofVersion493.put("maxNum", "1");
        assertThat(call(QUERY_MESSAGE, ofVersion493)).contains("with this secret");
    }

    @Test
    void failedLoginIsAuditedAndBrieflyBlocksLoginsOnTheSameConnection() throws Exception {
        Map<String, String> wrong = RemotingSocket.signedFields("viewer", "guessed", Map.of(), ByteString.EMPTY);
        Map<String, String> right = signedFields(SUPERUSER.name(), TOPIC_FIELDS);
        try (RemotingSocket socket =
                new RemotingSocket(server.broker.clientAddress().toString())) {
            assertThat(socket.call(GET_ROUTE_CODE, right, "").bodyText()).contains("queueDatas");

            socket.write(
                    RemotingFrame.request(LIST_TOPICS, 7, false, wrong, ByteString.EMPTY),
                    RemotingFrame.request(GET_ROUTE_CODE, 8, false, right, ByteString.EMPTY));

            assertThat(socket.nextFrame().toString()).contains("opaque=8,", "with this secret");
            assertThat(call(GET_ROUTE_CODE, right)).as("on another connection").contains("queueDatas");
            assertThat(socket.nextFrame().toString()).contains("opaque=7,", "with this secret");
            assertThat(socket.call(GET_ROUTE_CODE, right, "").bodyText()).contains("queueDatas");
        }
        assertThat(call(
                        GET_ROUTE_CODE,
                        RemotingSocket.signedFields("searcher", "guessed", TOPIC_FIELDS, ByteString.EMPTY)))
                .contains("with this secret");
        awaitAuditEvents(NoteKind.NOTE_KIND_LOGIN, " log in user:viewer", " log in user:searcher");
    }

    /** The first message uses up a quota of one byte per second for a minute. */
    @Test
    void remotingSearchesCountTowardTheQuotaOfTheirUserAlone() throws Exception {
        assertThat(call(QUERY_MESSAGE, signedFields(WATCHER.name(), KEY_QUERY))).contains(CONFIDENTIAL_BODY);

        assertThat(call(QUERY_MESSAGE, signedFields(WATCHER.name(), KEY_QUERY))).contains("quota bytes-out");
        assertThat(call(VIEW_MESSAGE, signedFields(WATCHER.name(), OFFSET_QUERY)))
                .contains("quota bytes-out");
        assertThat(call(QUERY_MESSAGE, signedFields(SUPERUSER.name(), KEY_QUERY)))
                .contains(CONFIDENTIAL_BODY);
    }

    @Test
    void everyWayToCreateATopicIsLimitedByTheQuota() {
        assertOk(createTopic(SUPERUSER, "shop-deleted"));
        UndeleteRequest undelete = UndeleteRequest.newBuilder()
                .setName("shop-deleted")
                .setId(delete("shop-deleted"))
                .build();
        assertOk(createTopic(SUPERUSER, "shop-1"));
        assertThat(send(TestUser.WRITER, "shop-2").getCode()).isEqualTo(Code.OK);

        assertThat(send(TestUser.WRITER, "shop-3").getCode()).isEqualTo(Code.FORBIDDEN);
        assertThat(List.of(
                        send(TestUser.WRITER, "shop-3").getMessage(),
                        createTopic(TestUser.WRITER, "shop-4").getMessage(),
                        admin(TestUser.WRITER)
                                .undeleteTopic(undelete)
                                .getStatus()
                                .getMessage()))
                .allSatisfy(error -> assertThat(error).contains("quota topics: 2", "--topics N"));
        assertThat(send(TestUser.WRITER, "shop-1").getCode()).isEqualTo(Code.OK);
        assertOk(createTopic(SUPERUSER, "shop-5"));
    }

    @Test
    void everyWayToCreateAConsumerGroupOrItsRetryTopicIsLimitedByTheQuota() {
        assertThat(commitOffset("shop-a").getCode()).isEqualTo(Code.OK);
        assertThat(send(TestUser.READER, "%RETRY%shop-b").getCode()).isEqualTo(Code.OK);

        assertThat(List.of(
                        commitOffset("shop-c").getMessage(),
                        send(TestUser.READER, "%RETRY%shop-d").getMessage(),
                        createGroup(admin(TestUser.READER), "shop-e").getMessage()))
                .allSatisfy(error -> assertThat(error).contains("quota groups: 2", "--groups N"));
        assertThat(send(TestUser.READER, "%RETRY%shop-a").getCode()).isEqualTo(Code.OK);
        assertThat(commitOffset("shop-b").getCode()).isEqualTo(Code.OK);
    }

    @Test
    void onlyClusterManagersAreExemptFromTheDefaultQueueQuota() {
        var topicAccess = server.broker.leader().topicAccess();

        assertThat(topicAccess.reserveQueues(() -> new AuthenticationResult("viewer", ""), "large", 1_000_001))
                .hasValueSatisfying(error -> assertThat(error.text()).contains("quota queues: 1000000"));
        assertThat(topicAccess.reserveQueues(
                        () -> new AuthenticationResult(TestUser.MANAGER.name(), ""), "large", 1_000_001))
                .isEmpty();
    }

    @Test
    void everyGrantAndRevocationOfALargeChangeIsAuditedWithItsOutcome() {
        ClusterSettings.Builder larger = settings().toBuilder();
        Set<String> expected = new HashSet<>();
        for (int i = 0; i < 4000; i++) {
            String topic = "topic:" + "t".repeat(110) + i;
            larger.addGrants(grant("viewer", GRANTED_ACTION_PUBLISH, topic));
            expected.addAll(List.of("grant viewer publish " + topic, "revoke viewer publish " + topic));
        }
        assertOk(replaceSettings(server.adminChannel(), larger.build(), 2));
        assertOk(replaceSettings(server.adminChannel(), settings(), 3));

        await().untilAsserted(() -> {
            var request = ListChangesRequest.newBuilder().addKinds(NoteKind.NOTE_KIND_RIGHTS);
            ListChangesResponse first = server.adminChannel().listChanges(request.build());
            List<NotedChange> events = new ArrayList<>(first.getChangesList());
            request.setBefore(events.get(events.size() - 1).getNumber());
            events.addAll(server.adminChannel().listChanges(request.build()).getChangesList());
            events.stream()
                    .filter(event -> event.hasOutcome() && event.getOutcome().getCode() == AdminCode.ADMIN_CODE_OK)
                    .flatMap(event -> Stream.of(event.getNote().getDetails().split(", ")))
                    .forEach(expected::remove);
            assertThat(expected.stream().findAny()).as("not audited").isEmpty();
            assertThat(events.size()).isLessThan(40);
            assertThat(first.getMore()).as("the size of a page is limited").isTrue();
        });
    }

    private static User.Builder user(TestUser who) {
        return User.newBuilder().setName(who.name());
    }

    private AdminGrpc.AdminBlockingStub admin(TestUser who) {
        return AdminGrpc.newBlockingStub(port)
                .withInterceptors(MetadataUtils.newAttachHeadersInterceptor(RpcAuthorizationMatrixTest.headers(who)));
    }

    private MessagingServiceGrpc.MessagingServiceBlockingStub client(TestUser who) {
        return MessagingServiceGrpc.newBlockingStub(port)
                .withInterceptors(MetadataUtils.newAttachHeadersInterceptor(RpcAuthorizationMatrixTest.headers(who)));
    }

    /** The ID of the message is the name of its topic. */
    private Status send(TestUser who, String topic) {
        return client(who)
                .sendMessage(
                        sendRequest(textMessage(topic, propertiesWithId(topic).addKeys("key"), CONFIDENTIAL_BODY)))
                .getStatus();
    }

    private Status commitOffset(String group) {
        var request = UpdateOffsetRequest.newBuilder().setGroup(resource(group)).setMessageQueue(ClientRequests.QUEUE);
        return client(TestUser.READER).updateOffset(request.build()).getStatus();
    }

    private AdminStatus createTopic(TestUser who, String topic) {
        return admin(who)
                .createTopic(CreateTopicRequest.newBuilder().setName(topic).build())
                .getStatus();
    }

    /** Returns the ID of the topic. */
    private int delete(String topic) {
        int topicId = describeTopic(server.adminChannel(), topic).getTopic().getTopicId();
        assertOk(deleteTopic(server.adminChannel(), topic));
        return topicId;
    }

    private List<FoundMessage> findMessage(TestUser who, String messageId) {
        return admin(who)
                .findMessages(
                        FindMessagesRequest.newBuilder().setMessageId(messageId).build())
                .getMessagesList();
    }

    private ExplainMessageResponse explainMessage(TestUser who, String messageId) {
        return admin(who)
                .explainMessage(ExplainMessageRequest.newBuilder()
                        .setMessageId(messageId)
                        .build());
    }

    private static Map<String, String> signedFields(String user, Map<String, String> fields) {
        return RemotingSocket.signedFields(user, RpcAuthorizationMatrixTest.SECRET, fields, ByteString.EMPTY);
    }

    private String call(int code, Map<String, String> fields) throws IOException {
        try (RemotingSocket socket =
                new RemotingSocket(server.broker.clientAddress().toString())) {
            RemotingSocket.ReceivedFrame response = socket.call(code, fields, "");
            return response.remark() + response.bodyText();
        }
    }

    private void awaitAuditEvents(NoteKind kind, String... events) {
        ListChangesRequest request =
                ListChangesRequest.newBuilder().addKinds(kind).setLimit(100).build();
        await().untilAsserted(() -> assertThat(
                        server.adminChannel().listChanges(request).getChangesList())
                .map(NotedChange::getNote)
                .map(note -> note.getBy().getUser() + ' ' + note.getAction() + ' ' + note.getResource())
                .contains(events));
    }
}
