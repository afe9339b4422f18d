package io.argosy.broker;

import static io.argosy.broker.RpcAuthorizationMatrixTest.TestUser.STRANGER;
import static io.argosy.broker.RpcAuthorizationMatrixTest.TestUser.SUPERUSER;
import static io.argosy.broker.RpcAuthorizationMatrixTest.TestUser.WITHOUT_RIGHTS;
import static io.argosy.broker.TestProtos.grant;
import static io.argosy.server.remoting.RemotingSocket.HEARTBEAT_CODE;
import static io.argosy.server.remoting.RemotingSocket.PULL_CODE;
import static io.argosy.server.remoting.RemotingSocket.REPLY_CODE;
import static io.argosy.server.remoting.RemotingSocket.SEND_CODE;
import static io.argosy.server.remoting.RemotingSocket.properties;
import static io.argosy.server.remoting.RemotingSocket.sendRequestFields;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnknownFieldSet;
import io.argosy.broker.RpcAuthorizationMatrixTest.TestUser;
import io.argosy.broker.leader.publish.CompactBatches;
import io.argosy.proto.v1.BulkGrpc;
import io.argosy.proto.v1.ClusterSettings;
import io.argosy.proto.v1.FetchRequest;
import io.argosy.proto.v1.GrantedAction;
import io.argosy.proto.v1.ProduceRequest;
import io.argosy.proto.v1.User;
import io.argosy.proto.v2.AckMessageEntry;
import io.argosy.proto.v2.AckMessageRequest;
import io.argosy.proto.v2.Code;
import io.argosy.proto.v2.Message;
import io.argosy.proto.v2.MessagingServiceGrpc;
import io.argosy.proto.v2.PullMessageRequest;
import io.argosy.proto.v2.PullMessageResponse;
import io.argosy.proto.v2.SendMessageRequest;
import io.argosy.proto.v2.SubscriptionEntry;
import io.argosy.proto.v2.TelemetryCommand;
import io.argosy.server.remoting.RemotingSocket;
import io.argosy.server.remoting.RemotingSocket.ReceivedFrame;
import io.argosy.wire.auth.ClusterSecret;
import io.argosy.wire.batch.BodyCompressionCodec;
import io.argosy.wire.batch.CompactBatchBuilder;
import io.argosy.wire.grpc.ProtobufFieldLimit;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientInterceptors;
import io.grpc.ManagedChannel;
import io.grpc.ManagedChannelBuilder;
import io.grpc.MethodDescriptor;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.ClientCalls;
import io.grpc.stub.MetadataUtils;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Requests that are small on the wire and expensive to unpack, and sends of remoting clients, with access control on. */
class TenantLimitsTest {

    private static final int RETRYABLE_ERROR = 1;
    private static final int SYSTEM_BUSY = 2;
    private static final int MESSAGE_ILLEGAL = 13;
    private static final int NO_PERMISSION = 16;

    /** This user can publish to every topic, at one byte per second. */
    private static final TestUser THROTTLED_USER = TestUser.WRITER;

    @TempDir
    private static Path directory;

    private static LocalCluster cluster;
    private static ManagedChannel channel;

    @BeforeAll
    static void start() throws Exception {
        cluster = LocalCluster.start(directory, 1);
        ClusterSettings.Builder settings = AccessSettings.withUsers(
                        ClusterSecret.load(cluster.secretFile),
                        RpcAuthorizationMatrixTest.SECRET,
                        List.of(
                                User.newBuilder().setName(SUPERUSER.name()).setSuperuser(true),
                                User.newBuilder().setName(WITHOUT_RIGHTS.name()),
                                User.newBuilder().setName(THROTTLED_USER.name()).setBytesIn(1)))
                .addGrants(grant(THROTTLED_USER.name(), GrantedAction.GRANTED_ACTION_PUBLISH, "topic:*"));
        new ClusterSettingsFixture(cluster).replace(settings.build());
        channel = ManagedChannelBuilder.forTarget(
                        cluster.broker(1).clientAddress().toString())
                .usePlaintext()
                .build();
    }

    @AfterAll
    static void stop() {
        channel.shutdownNow();
        cluster.close();
    }

    private static RemotingSocket connect(TestUser who) throws IOException {
        return new RemotingSocket(
                cluster.broker(1).clientAddress().port(), who.name(), RpcAuthorizationMatrixTest.SECRET);
    }

    private static Channel channelAs(TestUser who) {
        return ClientInterceptors.intercept(
                channel, MetadataUtils.newAttachHeadersInterceptor(RpcAuthorizationMatrixTest.headers(who)));
    }

    /** Sends one message on a stream and returns the first response. */
    private static <Q, A> A firstResponse(TestUser who, MethodDescriptor<Q, A> method, Q request) {
        return ClientCalls.blockingServerStreamingCall(channelAs(who), method, CallOptions.DEFAULT, request)
                .next();
    }

    private static String pullFirstMessage(RemotingSocket client, String topic) throws IOException {
        return client.call(
                        PULL_CODE, Map.of("consumerGroup", "g", "topic", topic, "queueId", "0", "queueOffset", "0"), "")
                .body()
                .toStringUtf8();
    }

    /** The bodies are malformed, which the broker would report if it unpacked them. */
    @Test
    void remotingSendIsAuthorizedBeforeItIsUnpacked() throws Exception {
        try (RemotingSocket client = connect(WITHOUT_RIGHTS)) {
            for (Map<String, String> fields : List.of(
                    sendRequestFields("orders", "sysFlag", "1"), sendRequestFields("orders", "batch", "true"))) {
                ReceivedFrame rejection = client.call(SEND_CODE, fields, "malformed");

                assertThat(rejection.code()).isEqualTo(NO_PERMISSION);
                assertThat(rejection.remark()).contains("lacks the permission to publish");
            }
        }
    }

    @Test
    void replyMessageRequiresAValidReplyAddressAndCountsTowardTheSendQuota() throws Exception {
        try (RemotingSocket requester = connect(SUPERUSER);
                RemotingSocket replier = connect(THROTTLED_USER)) {
            requester.call(HEARTBEAT_CODE, Map.of(), "{\"clientID\":\"host@7\"}");
            String request = properties(Map.of("REPLY_TO_CLIENT", "host@7", "CORRELATION_ID", "c1"));
            requester.call(SEND_CODE, sendRequestFields("questions", "properties", request), "why");
            Matcher address =
                    Pattern.compile("REPLY_TO_CLIENT\1([^\2]+)").matcher(pullFirstMessage(requester, "questions"));
            assertThat(address.find()).isTrue();
            Map<String, String> reply = Map.of("properties", request.replace("host@7", address.group(1)));
            Map<String, String> forged =
                    Map.of("properties", request.replace("host@7", "argosy-user=SUPERUSER;host@7"));

            assertThat(replier.call(REPLY_CODE, forged, "forged").code()).isEqualTo(NO_PERMISSION);
            replier.send(REPLY_CODE, reply, ByteString.copyFromUtf8("because"));
            assertThat(requester.nextFrame().body().toStringUtf8()).isEqualTo("because");

            assertThat(List.of(
                            replier.call(REPLY_CODE, reply, "again"),
                            replier.call(SEND_CODE, sendRequestFields("questions", "sysFlag", "1"), "not unpacked")))
                    .allSatisfy(rejection -> {
                        assertThat(rejection.code()).isEqualTo(SYSTEM_BUSY);
                        assertThat(rejection.remark()).contains("quota bytes-in");
                    });
        }
    }

    @Test
    void remotingSendToAQueueThatDoesNotExistIsRejected() throws Exception {
        try (RemotingSocket client = connect(SUPERUSER)) {
            assertThat(client.call(SEND_CODE, sendRequestFields("eight", "queueId", "7"), "last")
                            .fields())
                    .containsEntry("queueId", "7");

            assertThat(List.of(
                            client.call(SEND_CODE, sendRequestFields("eight", "queueId", "8"), "beyond"),
                            client.call(
                                    SEND_CODE,
                                    sendRequestFields("eight", "queueId", "100", "batch", "true"),
                                    RemotingSocket.batchOf(2))))
                    .allSatisfy(rejection -> {
                        assertThat(rejection.code()).isEqualTo(RETRYABLE_ERROR);
                        assertThat(rejection.remark()).contains("its queues are 0 to 7");
                    });
        }
    }

    @Test
    void remotingAttributesBeyondTheGrpcLimitsReachConsumersOfBothProtocols() throws Exception {
        Map<String, String> sent = new HashMap<>(Map.of("TAGS", "paid||sent", "KEYS", "a\tb c\nd"));
        for (int i = 0; i < 200; i++) {
            sent.put("p" + i, "x".repeat(140));
        }
        try (RemotingSocket client = connect(SUPERUSER)) {
            assertThat(client.call(SEND_CODE, sendRequestFields("wide", "properties", properties(sent)), "body")
                            .remark())
                    .isEmpty();
            assertThat(client.call(SEND_CODE, sendRequestFields("wide", "properties", "TAGS\1 \2"), "body")
                            .remark())
                    .isEmpty();

            String pulled = pullFirstMessage(client, "wide");
            sent.forEach((name, value) -> assertThat(pulled).contains(name + '\1' + value + '\2'));
            PullMessageRequest.Builder pull = PullMessageRequest.newBuilder().setBatchSize(1);
            pull.getGroupBuilder().setName("g");
            pull.getMessageQueueBuilder().getTopicBuilder().setName("wide");
            List<PullMessageResponse> responses = new ArrayList<>();
            MessagingServiceGrpc.newBlockingStub(channelAs(SUPERUSER))
                    .pullMessage(pull.build())
                    .forEachRemaining(responses::add);
            assertThat(responses)
                    .filteredOn(PullMessageResponse::hasMessage)
                    .singleElement()
                    .extracting(PullMessageResponse::getMessage)
                    .returns(200, Message::getUserPropertiesCount)
                    .returns(
                            "paid||sent",
                            message -> message.getSystemProperties().getTag());

            for (String rejected : List.of("TAGS\1a\33b\2", "large\1" + "é".repeat(16_000))) {
                assertThat(client.call(SEND_CODE, sendRequestFields("wide", "properties", rejected), "body")
                                .code())
                        .isEqualTo(MESSAGE_ILLEGAL);
            }
        }
    }

    @Test
    void messageCountPerGrpcSendIsLimited() {
        SendMessageRequest request = SendMessageRequest.newBuilder()
                .addAllMessages(Collections.nCopies(200_000, Message.getDefaultInstance()))
                .build();

        assertThat(MessagingServiceGrpc.newBlockingStub(channelAs(WITHOUT_RIGHTS))
                        .sendMessage(request)
                        .getStatus()
                        .getMessage())
                .contains("more than 65535 messages");
    }

    @Test
    void protobufFieldCountIsLimitedInCallsAndStreams() {
        int tooMany = ProtobufFieldLimit.FIELDS_MAX + 1;
        AckMessageRequest ack = AckMessageRequest.newBuilder()
                .addAllEntries(Collections.nCopies(tooMany, AckMessageEntry.getDefaultInstance()))
                .build();
        TelemetryCommand.Builder telemetry = TelemetryCommand.newBuilder();
        telemetry
                .getSettingsBuilder()
                .getSubscriptionBuilder()
                .addAllSubscriptions(Collections.nCopies(tooMany, SubscriptionEntry.getDefaultInstance()));
        UnknownFieldSet.Field.Builder unknown = UnknownFieldSet.Field.newBuilder();
        for (int i = 0; i < tooMany / 4; i++) {
            unknown.addVarint(1);
        }
        FetchRequest fetch = FetchRequest.newBuilder()
                .setUnknownFields(UnknownFieldSet.newBuilder()
                        .addField(99, unknown.build())
                        .build())
                .build();

        assertThat(MessagingServiceGrpc.newBlockingStub(channelAs(WITHOUT_RIGHTS))
                        .ackMessage(ack)
                        .getStatus()
                        .getCode())
                .isEqualTo(Code.PAYLOAD_TOO_LARGE);
        assertThatThrownBy(() ->
                        firstResponse(WITHOUT_RIGHTS, MessagingServiceGrpc.getTelemetryMethod(), telemetry.build()))
                .hasMessageContaining(ProtobufFieldLimit.LIMIT_EXCEEDED_TEXT);
        assertThatThrownBy(() -> firstResponse(WITHOUT_RIGHTS, BulkGrpc.getFetchMethod(), fetch))
                .isInstanceOf(StatusRuntimeException.class);
    }

    @Test
    void gzipRequestExpandsBeyond64KiBOnlyForAnAuthenticatedCaller() {
        assertThat(sendWithGzip(SUPERUSER, 1 << 20)).isEqualTo(Code.OK);
        assertThat(sendWithGzip(SUPERUSER, 6 << 20)).isEqualTo(Code.MESSAGE_BODY_TOO_LARGE);
        assertThat(sendWithGzip(STRANGER, 1_000)).isEqualTo(Code.UNAUTHORIZED);
        assertThatThrownBy(() -> sendWithGzip(STRANGER, 1 << 20)).isInstanceOf(StatusRuntimeException.class);
    }

    private static Code sendWithGzip(TestUser who, int bodyBytes) {
        Message.Builder message = Message.newBuilder().setBody(ByteString.copyFrom(new byte[bodyBytes]));
        message.getTopicBuilder().setName("gzip");
        message.getSystemPropertiesBuilder().setMessageId("id" + bodyBytes);
        var request = SendMessageRequest.newBuilder().addMessages(message);
        return MessagingServiceGrpc.newBlockingStub(channelAs(who))
                .withCompression("gzip")
                .sendMessage(request.build())
                .getStatus()
                .getCode();
    }

    /** An orderly consumer retries its message until the broker accepts this copy, which has more properties. */
    @Test
    void retryCopyOfAMessageAtThePropertyLimitIsAccepted() throws Exception {
        String copy = properties(Map.of("large", "x".repeat(31 << 10)));
        try (RemotingSocket client = connect(SUPERUSER)) {
            assertThat(client.call(SEND_CODE, sendRequestFields("wide", "properties", copy), "body")
                            .code())
                    .isEqualTo(MESSAGE_ILLEGAL);
            for (String attempts : List.of("1", "3")) {
                Map<String, String> fields = sendRequestFields(
                        "%RETRY%g", "properties", copy, "reconsumeTimes", attempts, "maxReconsumeTimes", "2");
                assertThat(client.call(SEND_CODE, fields, "body").code()).isZero();
            }
        }
    }

    @Test
    void compressedBatchIsAuthorizedAndLimitedBeforeItIsDecompressed() {
        CompactBatchBuilder builder = new CompactBatchBuilder(new byte[8], "host");
        builder.add(ByteBuffer.wrap(new byte[1 << 20]));
        byte[] corrupt = CompactBatches.sealToBytes(builder, BodyCompressionCodec.ZSTD, 0, 0, 1);
        Arrays.fill(corrupt, corrupt.length - 12, corrupt.length, (byte) -1);
        CompactBatches.fixChecksum(corrupt);

        assertThat(produce(SUPERUSER, corrupt, 1)).isEqualTo(Code.MESSAGE_CORRUPTED);
        assertThat(produce(WITHOUT_RIGHTS, corrupt, 1)).isEqualTo(Code.FORBIDDEN);
        assertThat(produce(SUPERUSER, corrupt, 17)).isEqualTo(Code.PAYLOAD_TOO_LARGE);
    }

    private static Code produce(TestUser who, byte[] batch, int copies) {
        ProduceRequest request = ProduceRequest.newBuilder()
                .setTopic("batches")
                .addAllBatches(Collections.nCopies(copies, ByteString.copyFrom(batch)))
                .build();
        return Code.forNumber(firstResponse(who, BulkGrpc.getProduceMethod(), request)
                .getOutcomes(0)
                .getCode());
    }
}
