package io.argosy.broker;

import static io.argosy.broker.ClientRequests.GROUP;
import static io.argosy.broker.ClientRequests.QUEUE;
import static io.argosy.broker.ClientRequests.TOPIC;
import static io.argosy.broker.TestProtos.assertOk;
import static io.argosy.broker.TestProtos.grant;
import static io.argosy.broker.TestProtos.propertiesWithId;
import static io.argosy.broker.TestProtos.resource;
import static io.argosy.broker.TestProtos.seconds;
import static io.argosy.broker.TestProtos.sendRequest;
import static io.argosy.broker.TestProtos.textMessage;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.MessageLite;
import com.google.protobuf.TextFormat;
import io.argosy.broker.leader.timer.TransactionCheckScheduler;
import io.argosy.proto.v1.AdminGrpc;
import io.argosy.proto.v1.BulkGrpc;
import io.argosy.proto.v1.CallsGrpc;
import io.argosy.proto.v1.ClientEnd;
import io.argosy.proto.v1.ClientInfo;
import io.argosy.proto.v1.ClusterGrpc;
import io.argosy.proto.v1.ClusterSettings;
import io.argosy.proto.v1.GrantedAction;
import io.argosy.proto.v1.ListClientsRequest;
import io.argosy.proto.v1.ProduceRequest;
import io.argosy.proto.v1.RedriveRequest;
import io.argosy.proto.v1.RedriveResponse;
import io.argosy.proto.v1.User;
import io.argosy.proto.v2.ClientType;
import io.argosy.proto.v2.FilterExpression;
import io.argosy.proto.v2.ForwardMessageToDeadLetterQueueRequest;
import io.argosy.proto.v2.Message;
import io.argosy.proto.v2.MessageType;
import io.argosy.proto.v2.MessagingServiceGrpc;
import io.argosy.proto.v2.NotifyClientTerminationRequest;
import io.argosy.proto.v2.Publishing;
import io.argosy.proto.v2.ReceiveMessageRequest;
import io.argosy.proto.v2.ReceiveMessageResponse;
import io.argosy.proto.v2.Resource;
import io.argosy.proto.v2.Settings;
import io.argosy.proto.v2.SystemProperties;
import io.argosy.proto.v2.TelemetryCommand;
import io.argosy.server.config.HostPort;
import io.argosy.wire.auth.ClusterSecret;
import io.argosy.wire.grpc.PeerEndpoints;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServiceDescriptor;
import io.grpc.stub.MetadataUtils;
import io.grpc.stub.StreamObserver;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import javax.crypto.Mac;
import javax.crypto.spec.SecretKeySpec;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * A user with permissions only on its own resources calls every client RPC with the client IDs of the user "shop", for
 * the resources of both. It must neither read nor disrupt the shop's traffic.
 */
class TwoUsersTest {

    private static final Duration TIMEOUT = Duration.ofSeconds(60);
    private static final String SECRET = "0123456789abcdef";
    private static final String SHOP_USER = "shop";
    private static final String NEIGHBOUR_USER = "neighbour";

    /** It may send to the shop's topic, and not read it. */
    private static final String SEND_ONLY_USER = "partner";

    /** It manages a consumer group that reads the shop's topic, and may not send to that topic. */
    private static final String READER = "reader";

    /** It works on a message all the time. */
    private static final String WORKER = "worker@1";

    /** It has a message, too, and leaves at the end. */
    private static final String CLOSING_CLIENT = "leaving@1";

    /** It is asked about a transaction. */
    private static final String PRODUCER = "producer@1";

    /** Name servers serve these RPCs themselves, and keep no state for them. */
    private static final Set<String> STATELESS_NAME_SERVER_RPCS = Set.of(
            "apache.rocketmq.v2.MessagingService/Telemetry",
            "apache.rocketmq.v2.MessagingService/Heartbeat",
            "apache.rocketmq.v2.MessagingService/NotifyClientTermination");

    /** These RPCs name their topic in a handle, and the neighbour has no handle of its own. */
    private static final Set<String> RPCS_WITH_TOPIC_IN_HANDLE = Set.of(
            "apache.rocketmq.v2.MessagingService/EndTransaction",
            "apache.rocketmq.v2.MessagingService/RecallMessage",
            "argosy.v1.Calls/EndTransactions");

    @TempDir
    private Path directory;

    private final List<ManagedChannel> channels = new ArrayList<>();
    private LocalCluster cluster;
    private ManagedChannel broker;
    private ManagedChannel nameServer;

    @BeforeEach
    void start() throws Exception {
        cluster = LocalCluster.start(directory, 1);
        List<User.Builder> users = Stream.of("admin", SHOP_USER, NEIGHBOUR_USER, SEND_ONLY_USER, READER)
                .map(name -> User.newBuilder().setName(name).setSuperuser(name.equals("admin")))
                .toList();
        ClusterSettings.Builder settings =
                AccessSettings.withUsers(ClusterSecret.load(cluster.secretFile), SECRET, users);
        grantPublishAndSubscribe(settings, SHOP_USER, "orders", "billing");
        grantPublishAndSubscribe(settings, NEIGHBOUR_USER, "own", "own");
        settings.addGrants(grant(SEND_ONLY_USER, GrantedAction.GRANTED_ACTION_PUBLISH, "topic:orders"))
                .addGrants(grant(READER, GrantedAction.GRANTED_ACTION_SUBSCRIBE, "topic:orders"))
                .addGrants(grant(READER, GrantedAction.GRANTED_ACTION_SUBSCRIBE, "group:readers"))
                .addGrants(grant(READER, GrantedAction.GRANTED_ACTION_MANAGE, "group:readers"));
        new ClusterSettingsFixture(cluster).replace(settings.build());
        broker = channel(cluster.broker(1).clientAddress());
        nameServer = channel(cluster.namesrv().clientAddress());
    }

    private static void grantPublishAndSubscribe(
            ClusterSettings.Builder settings, String user, String topic, String group) {
        settings.addGrants(grant(user, GrantedAction.GRANTED_ACTION_PUBLISH, "topic:" + topic))
                .addGrants(grant(user, GrantedAction.GRANTED_ACTION_SUBSCRIBE, "topic:" + topic))
                .addGrants(grant(user, GrantedAction.GRANTED_ACTION_SUBSCRIBE, "group:" + group));
    }

    private ManagedChannel channel(HostPort address) {
        ManagedChannel channel = PeerEndpoints.channelBuilder(
                        InetSocketAddress.createUnresolved(address.host(), address.port()), 1 << 20)
                .build();
        channels.add(channel);
        return channel;
    }

    @AfterEach
    void stop() {
        channels.forEach(ManagedChannel::shutdownNow);
        cluster.close();
    }

    private static Metadata headers(String user, String clientId) throws GeneralSecurityException {
        String date = DateTimeFormatter.ofPattern("yyyyMMdd'T'HHmmss'Z'", Locale.ROOT)
                .withZone(ZoneOffset.UTC)
                .format(Instant.now());
        Mac mac = Mac.getInstance("HmacSHA1");
        mac.init(new SecretKeySpec(SECRET.getBytes(StandardCharsets.UTF_8), "HmacSHA1"));
        String signature = HexFormat.of().formatHex(mac.doFinal(date.getBytes(StandardCharsets.UTF_8)));
        Metadata headers = new Metadata();
        headers.put(headerKey("x-mq-client-id"), clientId);
        headers.put(headerKey("x-mq-language"), "JAVA");
        headers.put(headerKey("x-mq-date-time"), date);
        headers.put(
                headerKey("authorization"),
                "MQv2-HMAC-SHA1 Credential=" + user + ", SignedHeaders=x-mq-date-time, Signature=" + signature);
        return headers;
    }

    private static Metadata.Key<String> headerKey(String name) {
        return Metadata.Key.of(name, Metadata.ASCII_STRING_MARSHALLER);
    }

    private MessagingServiceGrpc.MessagingServiceBlockingStub stub(String clientId) throws GeneralSecurityException {
        return stub(SHOP_USER, clientId);
    }

    private MessagingServiceGrpc.MessagingServiceBlockingStub stub(String user, String clientId)
            throws GeneralSecurityException {
        return MessagingServiceGrpc.newBlockingStub(broker)
                .withInterceptors(MetadataUtils.newAttachHeadersInterceptor(headers(user, clientId)))
                .withDeadlineAfter(TIMEOUT.toSeconds(), TimeUnit.SECONDS);
    }

    /** A Telemetry stream that has said what its client does. */
    private static final class TelemetrySession implements StreamObserver<TelemetryCommand> {

        private final List<TelemetryCommand> received = new CopyOnWriteArrayList<>();
        private volatile boolean closed;

        static TelemetrySession openSession(ManagedChannel server, String user, String clientId, Settings settings)
                throws GeneralSecurityException {
            TelemetrySession conversation = new TelemetrySession();
            StreamObserver<TelemetryCommand> toServer = MessagingServiceGrpc.newStub(server)
                    .withInterceptors(MetadataUtils.newAttachHeadersInterceptor(headers(user, clientId)))
                    .telemetry(conversation);
            toServer.onNext(TelemetryCommand.newBuilder().setSettings(settings).build());
            await().until(() -> !conversation.received.isEmpty());
            assertThat(conversation.received.get(0).hasSettings()).isTrue();
            return conversation;
        }

        private boolean hasReceivedTransactionCheck() {
            return received.stream().anyMatch(TelemetryCommand::hasRecoverOrphanedTransactionCommand);
        }

        @Override
        public void onNext(TelemetryCommand command) {
            received.add(command);
        }

        @Override
        public void onError(Throwable failure) {
            closed = true;
        }

        @Override
        public void onCompleted() {
            closed = true;
        }
    }

    private static Settings producerSettings(Resource topic) {
        return Settings.newBuilder()
                .setClientType(ClientType.PRODUCER)
                .setPublishing(Publishing.newBuilder().addTopics(topic))
                .build();
    }

    private void send(String body, MessageType type) throws GeneralSecurityException {
        send(SHOP_USER, body, "id-of-" + body, type);
    }

    private void send(String user, String body, String id, MessageType type) throws GeneralSecurityException {
        var properties = propertiesWithId(id).setMessageType(type).setBornHost("test");
        var request = sendRequest(textMessage(properties, body).setTopic(TOPIC));
        assertOk(stub(user, "sender@1").sendMessage(request).getStatus());
    }

    /** Receives as a push consumer, and returns the body. */
    private String receive(String clientId) throws GeneralSecurityException {
        var request = ReceiveMessageRequest.newBuilder()
                .setGroup(GROUP)
                .setAutoRenew(true)
                .setAttemptId(clientId);
        return receiveOne(SHOP_USER, clientId, request).getBody().toStringUtf8();
    }

    private Message receiveOne(String user, String clientId, ReceiveMessageRequest.Builder request)
            throws GeneralSecurityException {
        request.setMessageQueue(QUEUE.toBuilder().setId(-1))
                .setFilterExpression(FilterExpression.newBuilder().setExpression("*"))
                .setBatchSize(1)
                .setLongPollingTimeout(seconds(30));
        List<ReceiveMessageResponse> responses = new ArrayList<>();
        stub(user, clientId).receiveMessage(request.build()).forEachRemaining(responses::add);
        responses.removeIf(response -> !response.hasMessage());
        assertThat(responses).hasSize(1);
        return responses.get(0).getMessage();
    }

    @Test
    void spoofedClientIdsCannotReadOrDisruptAnotherUsersTraffic() throws Exception {
        send("first", MessageType.NORMAL);
        send("second", MessageType.NORMAL);
        List<TelemetrySession> ofShop = List.of(
                TelemetrySession.openSession(broker, SHOP_USER, WORKER, ClientRequests.CONSUMER_SETTINGS),
                TelemetrySession.openSession(broker, SHOP_USER, CLOSING_CLIENT, ClientRequests.CONSUMER_SETTINGS),
                TelemetrySession.openSession(broker, SHOP_USER, PRODUCER, producerSettings(TOPIC)));
        List<TelemetrySession> ofPartner = new ArrayList<>();
        for (int i = 0; i < 4; i++) {
            ofPartner.add(
                    TelemetrySession.openSession(broker, SEND_ONLY_USER, "partner@" + i, producerSettings(TOPIC)));
        }
        List<String> held = List.of(receive(WORKER), receive(CLOSING_CLIENT));
        assertThat(held).containsExactlyInAnyOrder("first", "second");
        send("half", MessageType.TRANSACTION);

        TelemetrySession ofNeighbour =
                TelemetrySession.openSession(broker, NEIGHBOUR_USER, PRODUCER, producerSettings(resource("own")));
        assertThat(unexpectedResponses()).isEmpty();

        // Only the shop receives the transaction check.
        cluster.advanceTime(Duration.ofMillis(TransactionCheckScheduler.FIRST_CHECK_MILLIS));
        await().until(ofShop.get(2)::hasReceivedTransactionCheck);
        assertThat(ofNeighbour.hasReceivedTransactionCheck()).isFalse();
        assertThat(ofPartner)
                .as("a transaction check contains the message, which they may not read")
                .noneMatch(TelemetrySession::hasReceivedTransactionCheck);
        assertThat(ofShop).noneMatch(conversation -> conversation.closed);
        assertThat(cluster.admin(1)
                        .listClients(ListClientsRequest.newBuilder()
                                .setGroup(GROUP.getName())
                                .build())
                        .getClientsList())
                .filteredOn(client -> client.getEnd() == ClientEnd.CLIENT_END_NONE)
                .extracting(ClientInfo::getClientId)
                .contains(WORKER, CLOSING_CLIENT);
        // Only this client's message is redelivered. The spoofed termination of the worker had no effect.
        assertOk(stub(CLOSING_CLIENT)
                .notifyClientTermination(NotifyClientTerminationRequest.newBuilder()
                        .setGroup(GROUP)
                        .build())
                .getStatus());
        assertThat(receive("heir@1")).isEqualTo(held.get(1));
    }

    /** Message IDs reveal the producer ID, and those of RocketMQ gRPC clients are predictable. */
    @Test
    void secondUserOnTheSameTopicCannotSuppressMessages() throws Exception {
        send(SEND_ONLY_USER, "of partner", "id-of-next", MessageType.NORMAL);
        send(SHOP_USER, "of shop", "id-of-next", MessageType.NORMAL);
        assertThat(List.of(receive(WORKER), receive(CLOSING_CLIENT)))
                .containsExactlyInAnyOrder("of partner", "of shop");

        assertThat(produce(SHOP_USER, 7, 1)).isEqualTo("LET IN");
        assertThat(produce(SEND_ONLY_USER, 7, Long.MAX_VALUE)).isEqualTo("FORBIDDEN");
        assertThat(produce(SEND_ONLY_USER, 8, 1)).isEqualTo("LET IN");
        assertThat(produce(SHOP_USER, 7, 2)).isEqualTo("LET IN");
    }

    /** A redrive delivers the messages to all consumer groups of the topic again. */
    @Test
    void consumerCannotPublishThroughItsDeadLetters() throws Exception {
        send("first", MessageType.NORMAL);
        Resource readers = GROUP.toBuilder().setName("readers").build();
        var request = ReceiveMessageRequest.newBuilder().setGroup(readers).setInvisibleDuration(seconds(60));
        SystemProperties message = receiveOne(READER, "reader@1", request).getSystemProperties();
        assertOk(stub(READER, "reader@1")
                .forwardMessageToDeadLetterQueue(ForwardMessageToDeadLetterQueueRequest.newBuilder()
                        .setGroup(readers)
                        .setTopic(TOPIC)
                        .setReceiptHandle(message.getReceiptHandle())
                        .setMessageId(message.getMessageId())
                        .setDeliveryAttempt(1)
                        .setMaxDeliveryAttempts(1)
                        .build())
                .getStatus());

        RedriveResponse rejected = AdminGrpc.newBlockingStub(broker)
                .withInterceptors(MetadataUtils.newAttachHeadersInterceptor(headers(READER, "reader@1")))
                .redrive(RedriveRequest.newBuilder().setGroup("readers").build());

        assertThat(rejected.getMoved()).isZero();
        assertThat(rejected.getStatus().getMessage())
                .contains("user 'reader' lacks the permission to publish topic:orders");
        assertThat(cluster.admin(1)
                        .redrive(RedriveRequest.newBuilder().setGroup("readers").build())
                        .getMoved())
                .as("with the cluster secret")
                .isEqualTo(1);
    }

    private String produce(String user, long producer, long sequence) throws GeneralSecurityException {
        var request = ProduceRequest.newBuilder()
                .setTopic(TOPIC.getName())
                .addBatches(RpcAuthorizationMatrixTest.batch(producer, sequence));
        return RpcAuthorizationMatrixTest.authorizationOutcome(
                broker, BulkGrpc.getProduceMethod(), request.build(), headers(user, "producer@1"));
    }

    /** Each method, for the shop's names and for the neighbour's own, with each client id of the shop. */
    private List<String> unexpectedResponses() throws Exception {
        Map<String, RpcAuthorizationMatrixTest.Row> rows = RpcAuthorizationMatrixTest.rows();
        List<String> wrong = new ArrayList<>();
        for (ServiceDescriptor service : List.of(
                MessagingServiceGrpc.getServiceDescriptor(),
                CallsGrpc.getServiceDescriptor(),
                BulkGrpc.getServiceDescriptor(),
                ClusterGrpc.getServiceDescriptor())) {
            for (MethodDescriptor<?, ?> method : service.getMethods()) {
                String name = method.getFullMethodName();
                RpcAuthorizationMatrixTest.Row row = rows.get(name);
                if (row == null) {
                    wrong.add("no row for " + name);
                    continue;
                }
                boolean isForAll = row.requirement() == RpcAuthorizationMatrixTest.Requirement.NOTHING;
                boolean isBrokers = service.equals(CallsGrpc.getServiceDescriptor())
                        || service.equals(BulkGrpc.getServiceDescriptor());
                for (String clientId : List.of(WORKER, PRODUCER)) {
                    Metadata headers = headers(NEIGHBOUR_USER, clientId);
                    checkCallOutcome(isForAll ? "LET IN" : "FORBIDDEN", broker, method, row.request(), headers, wrong);
                    String forOwn = RPCS_WITH_TOPIC_IN_HANDLE.contains(name) ? "FORBIDDEN" : "LET IN";
                    checkCallOutcome(
                            forOwn, broker, method, requestForNeighbourResources(row.request()), headers, wrong);
                    String ifServed = isForAll || STATELESS_NAME_SERVER_RPCS.contains(name) ? "LET IN" : "FORBIDDEN";
                    checkCallOutcome(
                            isBrokers ? "UNIMPLEMENTED" : ifServed, nameServer, method, row.request(), headers, wrong);
                }
            }
        }
        return wrong;
    }

    private static void checkCallOutcome(
            String expected,
            ManagedChannel server,
            MethodDescriptor<?, ?> method,
            MessageLite request,
            Metadata headers,
            List<String> wrong) {
        String response = RpcAuthorizationMatrixTest.authorizationOutcome(server, method, request, headers);
        if (!response.equals(expected)) {
            wrong.add(method.getFullMethodName() + " at " + server.authority() + " "
                    + TextFormat.printer().printToString((com.google.protobuf.Message) request) + ": " + response
                    + " instead of " + expected);
        }
    }

    /** The same request for the neighbour's topic and consumer group. */
    private static MessageLite requestForNeighbourResources(MessageLite request) {
        return (MessageLite) withResourceNamesReplaced(request);
    }

    private static void replaceResourceNames(com.google.protobuf.Message.Builder request) {
        request.getAllFields().forEach((field, value) -> {
            if (!field.isRepeated()) {
                request.setField(field, withResourceNamesReplaced(value));
                return;
            }
            for (int i = 0; i < request.getRepeatedFieldCount(field); i++) {
                request.setRepeatedField(field, i, withResourceNamesReplaced(request.getRepeatedField(field, i)));
            }
        });
    }

    private static Object withResourceNamesReplaced(Object value) {
        if (value instanceof com.google.protobuf.Message inner) {
            com.google.protobuf.Message.Builder builder = inner.toBuilder();
            replaceResourceNames(builder);
            return builder.build();
        }
        return value.equals(TOPIC.getName()) || value.equals(GROUP.getName()) ? "own" : value;
    }
}
