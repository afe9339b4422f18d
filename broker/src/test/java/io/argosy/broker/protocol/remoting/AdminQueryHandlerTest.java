package io.argosy.broker.protocol.remoting;

import static com.google.protobuf.ByteString.copyFromUtf8;
import static io.argosy.broker.protocol.admin.AdminResponses.respond;
import static io.argosy.server.remoting.RequestCode.REDELIVER_MESSAGE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.withinPercentage;

import io.argosy.proto.v1.AdminGrpc;
import io.argosy.proto.v1.ClassicGrpc;
import io.argosy.proto.v1.ClientInfo;
import io.argosy.proto.v1.CompactionSettings;
import io.argosy.proto.v1.CreateTopicRequest;
import io.argosy.proto.v1.CreateTopicResponse;
import io.argosy.proto.v1.DescribeGroupRequest;
import io.argosy.proto.v1.DescribeGroupResponse;
import io.argosy.proto.v1.DescribeTopicRequest;
import io.argosy.proto.v1.DescribeTopicResponse;
import io.argosy.proto.v1.GroupFilter;
import io.argosy.proto.v1.ListClientsRequest;
import io.argosy.proto.v1.ListClientsResponse;
import io.argosy.proto.v1.ListGroupsRequest;
import io.argosy.proto.v1.ListGroupsResponse;
import io.argosy.proto.v1.PausedGroup;
import io.argosy.proto.v1.QueueInfo;
import io.argosy.proto.v1.TopicInfo;
import io.argosy.proto.v1.TopicType;
import io.argosy.proto.v1.WatchMembersRequest;
import io.argosy.proto.v1.WatchMembersResponse;
import io.argosy.proto.v2.Message;
import io.argosy.proto.v2.MessagingServiceGrpc;
import io.argosy.proto.v2.TelemetryCommand;
import io.argosy.server.remoting.RemotingFrame;
import io.argosy.server.remoting.RemotingJson;
import io.argosy.server.remoting.RemotingResponseCode;
import io.argosy.server.remoting.RequestCode;
import io.argosy.wire.grpc.RawBytesMarshaller;
import io.argosy.wire.protocol.Statuses;
import io.argosy.wire.route.RouteSource;
import io.grpc.ServerInterceptors;
import io.grpc.ServerServiceDefinition;
import io.grpc.stub.StreamObserver;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** The responses of the leader, replica 1, to {@code mqadmin} and the dashboard. */
class AdminQueryHandlerTest {

    private static final String OFFSET_ID = new OffsetMessageIds.Id(HostAddress.NONE, 7).text();

    private final Admin admin = new Admin();
    private TestRemotingServer server;
    private TestRemotingServer.Client adminClient;

    @BeforeEach
    void start() throws Exception {
        server = startServer(1);
        adminClient = server.connect();
    }

    private TestRemotingServer startServer(int replica) throws Exception {
        List<ServerServiceDefinition> services = Stream.of(admin, new Leader(), new Telemetry())
                .map(service ->
                        ServerInterceptors.useMarshalledMessages(service.bindService(), RawBytesMarshaller.INSTANCE))
                .toList();
        return TestRemotingServer.open(replica, services, new Stored());
    }

    @AfterEach
    void stop() throws Exception {
        adminClient.close();
        server.close();
    }

    private static final class Admin extends AdminGrpc.AdminImplBase {

        volatile long queueMaxOffset;
        volatile TopicType createdTopicType = TopicType.UNRECOGNIZED;
        volatile CompactionSettings createdCompaction = CompactionSettings.getDefaultInstance();

        /** A page for each client. */
        @Override
        public void listClients(ListClientsRequest request, StreamObserver<ListClientsResponse> call) {
            List<ClientInfo> left = Stream.of(
                            client("a@g", "g", "JAVA", "4.9.8"),
                            client("a@producer:other", "", "JAVA", "4.9.8"),
                            client("b@producer:p", "", "GO", "4.5.2"))
                    .filter(client ->
                            request.getGroup().isEmpty() || request.getGroup().equals(client.getGroup()))
                    .filter(client -> client.getClientId().compareTo(request.getAfter()) > 0)
                    .toList();
            respond(
                    call,
                    ListClientsResponse.newBuilder()
                            .addAllClients(left.stream().limit(1).toList())
                            .setMore(left.size() > 1)
                            .build());
        }

        private static ClientInfo client(String id, String group, String language, String version) {
            return ClientInfo.newBuilder()
                    .setClientId(id)
                    .setGroup(group)
                    .addTopics("t")
                    .setLanguage(language)
                    .setVersion(version)
                    .build();
        }

        @Override
        public void describeGroup(DescribeGroupRequest request, StreamObserver<DescribeGroupResponse> call) {
            respond(
                    call,
                    DescribeGroupResponse.newBuilder()
                            .addFilters(GroupFilter.newBuilder().setTopic("t").setExpression("paid || sent"))
                            .build());
        }

        @Override
        public void listGroups(ListGroupsRequest request, StreamObserver<ListGroupsResponse> call) {
            respond(
                    call,
                    ListGroupsResponse.newBuilder()
                            .addGroups("brief")
                            .addGroups("paused")
                            .addPaused(PausedGroup.newBuilder().setName("paused"))
                            .build());
        }

        @Override
        public void describeTopic(DescribeTopicRequest request, StreamObserver<DescribeTopicResponse> call) {
            respond(
                    call,
                    DescribeTopicResponse.newBuilder()
                            .setTopic(TopicInfo.newBuilder()
                                    .setName("t")
                                    .setType(createdTopicType)
                                    .setCompaction(createdCompaction))
                            .addQueues(QueueInfo.newBuilder().setMaxOffset(queueMaxOffset))
                            .build());
        }

        @Override
        public void createTopic(CreateTopicRequest request, StreamObserver<CreateTopicResponse> call) {
            createdTopicType = request.getType();
            createdCompaction = request.getCompaction();
            respond(call, CreateTopicResponse.getDefaultInstance());
        }
    }

    private static final class Leader extends ClassicGrpc.ClassicImplBase {
        @Override
        public void watchMembers(WatchMembersRequest request, StreamObserver<WatchMembersResponse> call) {
            if (request.getKnownCount() == 0) {
                respond(
                        call,
                        WatchMembersResponse.newBuilder()
                                .setStatus(Statuses.OK)
                                .addMembers("a")
                                .build());
            }
        }
    }

    private static final class Telemetry extends MessagingServiceGrpc.MessagingServiceImplBase {
        @Override
        public StreamObserver<TelemetryCommand> telemetry(StreamObserver<TelemetryCommand> responses) {
            return responses; // All settings are confirmed.
        }
    }

    /** Has one message at each place. */
    private static final class Stored implements MessageLookupSource {
        @Override
        public void find(Query query, Consumer<List<Message>> callback, Consumer<String> failed) {
            findAt(query.topic(), 0, 7, callback, failed);
        }

        @Override
        public void findAt(
                String topic, int queueId, long offset, Consumer<List<Message>> callback, Consumer<String> failed) {
            callback.accept(List.of(Message.newBuilder()
                    .setBody(copyFromUtf8("message " + offset))
                    .build()));
        }
    }

    private static RemotingJson json(RemotingFrame response) {
        assertThat(response.code()).as(response.remark()).isEqualTo(RemotingResponseCode.SUCCESS);
        return RemotingJson.parse(response.body().toStringUtf8());
    }

    @Test
    void everyBrokerNameIsListedWithOnlyReachableReplicaAddresses() throws Exception {
        RemotingJson brokers = json(adminClient.call(106, Map.of(), "")).getObject("brokerAddrTable");

        assertThat(json(adminClient.call(105, Map.of("topic", "t"), "")).getObjectList("brokerDatas"))
                .extracting(broker -> broker.text("brokerName").orElseThrow())
                .containsExactlyElementsOf(brokers.members().keySet());
        assertThat(brokers.getObject("g1").getObject("brokerAddrs").toStringMap())
                .isEqualTo(Map.of("0", "b2:10911", "3", "b3:10911"));
    }

    /** Name servers know it for a day, and tools stop at the first broker that they cannot reach. */
    @Test
    void deadBrokerGroupIsOmittedFromBrokersAndRetryQueues() throws Exception {
        server.otherGroups = List.of(brokerGroup("dead", false), brokerGroup("living", true));

        RemotingJson cluster = json(adminClient.call(106, Map.of(), ""));
        RemotingJson retries = json(adminClient.call(105, Map.of("topic", "%RETRY%g"), ""));

        assertThat(cluster.getObject("brokerAddrTable").members()).containsOnlyKeys("g1", "g1/2", "g1/3", "living");
        assertThat(adminClient.call(106, Map.of(), "").body().toStringUtf8()).endsWith("[\"g1\",\"living\"]}}");
        assertThat(retries.getObjectList("brokerDatas"))
                .extracting(broker -> broker.text("brokerName").orElseThrow())
                .as("only the writable broker group would have further names")
                .containsExactly("g1", "living");
    }

    private static RouteSource.BrokerGroup brokerGroup(String name, boolean connected) {
        List<RouteSource.Replica> replicas = List.of(new RouteSource.Replica(1, name, 10911, name + ":1", connected));
        return new RouteSource.BrokerGroup(name, Optional.empty(), 1, Optional.empty(), replicas, Optional.empty());
    }

    @Test
    void groupConfigIncludesAttemptLimitAndPauseState() throws Exception {
        RemotingJson groups = json(adminClient.call(201, Map.of(), "")).getObject("subscriptionGroupTable");

        assertThat(groups.getObject("brief").toStringMap())
                .containsEntry("retryMaxTimes", "2")
                .containsEntry("consumeEnable", "true");
        assertThat(groups.getObject("paused").toStringMap())
                .containsEntry("retryMaxTimes", "16")
                .containsEntry("consumeEnable", "false");
    }

    @Test
    void topicIsCreatedWithTheRequestedCleanupPolicy() throws Exception {
        admin.createdTopicType = TopicType.TOPIC_TYPE_NORMAL;
        String compaction = "+cleanup.policy=COMPACTION";

        adminClient.call(17, Map.of("topic", "t", "attributes", compaction), "");
        assertThat(json(adminClient.call(351, Map.of("topic", "t"), ""))
                        .getObject("attributes")
                        .toStringMap())
                .containsEntry("cleanup.policy", "COMPACTION");
    }

    @Test
    void topicIsCreatedWithTheRequestedType() throws Exception {
        adminClient.call(17, Map.of("topic", "t", "attributes", "+cleanup.policy=DELETE,+message.type=FIFO"), "");

        assertThat(json(adminClient.call(351, Map.of("topic", "t"), ""))
                        .getObject("attributes")
                        .toStringMap())
                .containsEntry("message.type", "FIFO");

        adminClient.call(17, Map.of("topic", "t"), "");
        assertThat(admin.createdTopicType).isEqualTo(TopicType.TOPIC_TYPE_UNSPECIFIED);
    }

    @Test
    void clientsAreListedWithLanguageVersionAndFilters() throws Exception {
        RemotingJson consumers = json(adminClient.call(203, Map.of("consumerGroup", "g"), ""));
        RemotingJson producers = json(adminClient.call(204, Map.of("producerGroup", "p"), ""));

        assertThat(consumers.getObjectList("connectionSet").get(0).toStringMap())
                .containsEntry("version", "409");
        assertThat(consumers.getObject("subscriptionTable").getObject("t").members())
                .containsEntry("tagsSet", List.of("paid", "sent"));
        assertThat(producers.getObjectList("connectionSet"))
                .singleElement()
                .satisfies(producer -> assertThat(producer.toStringMap())
                        .containsEntry("clientId", "b@producer:p")
                        .containsEntry("language", "GO")
                        .containsEntry("version", "317"));
        assertThat(adminClient.call(204, Map.of("producerGroup", "none"), "").code())
                .isEqualTo(RemotingResponseCode.ERROR);
    }

    /** Tools add up what all names of a route say. */
    @Test
    void onlyTheLeaderReportsTopicRates() throws Exception {
        Map<String, String> question = Map.of("statsName", "TOPIC_PUT_NUMS", "statsKey", "t");
        admin.createdTopicType = TopicType.TOPIC_TYPE_NORMAL;
        try (TestRemotingServer follower = startServer(2);
                TestRemotingServer.Client other = follower.connect()) {
            adminClient.call(315, question, "");
            other.call(315, question, "");
            admin.queueMaxOffset = 72_000;
            server.clockOffset = Duration.ofHours(2);
            follower.clockOffset = server.clockOffset;

            RemotingJson leader = json(adminClient.call(315, question, ""));

            assertThat(leader.getObject("statsDay").getLong("sum")).isEqualTo(72_000);
            assertThat(leader.getObject("statsMinute").getLong("sum")).isCloseTo(600, withinPercentage(2));
            assertThat(json(other.call(315, question, "")).getObject("statsDay").getLong("sum"))
                    .isZero();
        }
    }

    private TestRemotingServer.Client consumer() throws Exception {
        TestRemotingServer.Client consumer = server.connect();
        consumer.call(34, Map.of(), "{\"clientID\":\"a\",\"consumerDataSet\":[{\"groupName\":\"g\"}]}");
        return consumer;
    }

    /** Returns the next request to the consumer, after responding with {@code done}. */
    private static RemotingFrame answerNextRequest(TestRemotingServer.Client consumer, int code) throws Exception {
        RemotingFrame asked = consumer.readFrame();
        while (asked.code() != code) {
            asked = consumer.readFrame();
        }
        RemotingFrame response = asked.response(RemotingResponseCode.SUCCESS, "", Map.of(), copyFromUtf8("done"));
        consumer.socket.getOutputStream().write(response.encodePrefixAndHeader());
        consumer.socket.getOutputStream().write(response.body().toByteArray());
        return asked;
    }

    private static Map<String, String> requestFields(String user, String clientId, Map<String, String> more) {
        Map<String, String> fields = new HashMap<>(more);
        fields.putAll(Map.of("AccessKey", user, "consumerGroup", "g", "clientId", clientId));
        return fields;
    }

    @Test
    void consumerStateQueryAcceptsAClientIdWithOrWithoutTheGroupSuffix() throws Exception {
        try (TestRemotingServer.Client consumer = consumer()) {
            for (String id : List.of("a", "a@g")) {
                adminClient.send(RequestCode.GET_CONSUMER_STATE.number(), requestFields("reader", id, Map.of()), "");

                assertThat(answerNextRequest(consumer, RequestCode.GET_CONSUMER_STATE.number())
                                .fields())
                        .containsEntry("consumerGroup", "g")
                        .doesNotContainKey("AccessKey");
                assertThat(adminClient.readFrame().body().toStringUtf8()).isEqualTo("done");
            }
            assertThat(adminClient
                            .call(RequestCode.GET_CONSUMER_STATE.number(), requestFields("reader", "b", Map.of()), "")
                            .code())
                    .isEqualTo(RemotingResponseCode.CONSUMER_NOT_ONLINE);
            assertThat(adminClient
                            .call(
                                    RequestCode.GET_CONSUMER_STATE.number(),
                                    requestFields("reader", "a", Map.of("jstackEnable", "true")),
                                    "")
                            .code())
                    .isEqualTo(RemotingResponseCode.NO_PERMISSION);
        }
    }

    /** Tools look the message up, and ask the host that it names. */
    @Test
    void operatorCanDeliverAQueriedMessageDirectlyToAConsumer() throws Exception {
        int storeHostAt = 64;
        long host = adminClient
                .call(12, Map.of("topic", "t", "key", "k"), "")
                .body()
                .asReadOnlyByteBuffer()
                .getLong(storeHostAt);
        assertThat((int) host).isEqualTo(adminClient.socket.getPort());
        String id = String.format(Locale.ROOT, "%016X%016X", host, 7);
        try (TestRemotingServer.Client consumer = consumer()) {
            adminClient.send(
                    REDELIVER_MESSAGE.number(), requestFields("manager", "a", Map.of("topic", "t", "msgId", id)), "");

            assertThat(answerNextRequest(consumer, REDELIVER_MESSAGE.number())
                            .body()
                            .toStringUtf8())
                    .contains("message 7");
            assertThat(adminClient.readFrame().body().toStringUtf8()).isEqualTo("done");
            assertThat(server.auditEvents)
                    .map(event -> event.user() + ' ' + event.action() + ' ' + event.resource())
                    .containsExactly("manager read messages topic:t", "manager redeliver messages to group g topic:t");
        }
    }

    @Test
    void directDeliveryRequiresBothOperatorAndConsumerPermissions() throws Exception {
        TestRemotingServer.Client consumer = consumer();
        try (consumer) {
            RemotingFrame ofReader = adminClient.call(
                    REDELIVER_MESSAGE.number(),
                    requestFields("reader", "a", Map.of("topic", "t", "msgId", OFFSET_ID)),
                    "");
            RemotingFrame ofPrivate = adminClient.call(
                    REDELIVER_MESSAGE.number(),
                    requestFields("manager", "a", Map.of("topic", "private", "msgId", OFFSET_ID)),
                    "");

            assertThat(ofReader.remark()).contains("manage group:g");
            assertThat(ofPrivate.remark()).contains("consumer's user", "subscribe topic:private");
        }
    }
}
