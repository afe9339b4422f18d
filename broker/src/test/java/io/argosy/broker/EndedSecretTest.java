package io.argosy.broker;

import static io.argosy.broker.AdminCalls.replaceSettings;
import static io.argosy.broker.RpcAuthorizationMatrixTest.SECRET;
import static io.argosy.broker.RpcAuthorizationMatrixTest.TestUser.READER;
import static io.argosy.broker.TestProtos.assertOk;
import static io.argosy.broker.TestProtos.resource;
import static io.argosy.server.remoting.RemotingSocket.PULL_CODE;
import static io.argosy.server.remoting.RemotingSocket.SEND_CODE;
import static io.argosy.server.remoting.RemotingSocket.sendRequestFields;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import com.google.protobuf.Duration;
import io.argosy.proto.v1.User;
import io.argosy.proto.v2.Code;
import io.argosy.proto.v2.MessagingServiceGrpc;
import io.argosy.proto.v2.QueryRouteRequest;
import io.argosy.proto.v2.ReceiveMessageRequest;
import io.argosy.proto.v2.ReceiveMessageResponse;
import io.argosy.server.remoting.RemotingSocket;
import io.grpc.stub.MetadataUtils;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A request that waits for messages gets none after its user's secret has ended, although the user keeps its permissions. */
final class EndedSecretTest {

    private static final String NEW_SECRET = "the secret after the rotation";

    @TempDir
    private Path directory;

    private FileConfiguredBroker server;

    @BeforeEach
    void start() throws Exception {
        server = new FileConfiguredBroker(directory);
        setSecret(SECRET, 1);
        await().until(() -> send(SECRET, 1) == 0);
    }

    @AfterEach
    void stop() {
        server.close();
    }

    private void setSecret(String secret, long version) {
        var user = User.newBuilder().setName(READER.name()).setSuperuser(true);
        var settings = AccessSettings.withUsers(server.secret, secret, List.of(user));
        assertOk(replaceSettings(server.adminChannel(), settings.build(), version));
    }

    private RemotingSocket connect(String secret) throws IOException {
        return new RemotingSocket(server.broker.clientAddress().port(), READER.name(), secret);
    }

    private int send(String secret, int queueId) throws IOException {
        try (RemotingSocket socket = connect(secret)) {
            return socket.call(SEND_CODE, sendRequestFields("jobs", "queueId", Integer.toString(queueId)), "job")
                    .code();
        }
    }

    @Test
    void heldRemotingPullGetsNoMessage() throws IOException {
        Map<String, String> pull = Map.of(
                "consumerGroup",
                "g",
                "topic",
                "jobs",
                "queueId",
                "0",
                "queueOffset",
                "0",
                "sysFlag",
                "2",
                "suspendTimeoutMillis",
                "60000");
        try (RemotingSocket consumer = connect(SECRET)) {
            consumer.send(PULL_CODE, pull, ByteString.EMPTY);
            // The pull is authenticated once this later request has its response.
            assertThat(consumer.call(SEND_CODE, sendRequestFields("jobs", "queueId", "1"), "job")
                            .code())
                    .isZero();

            setSecret(NEW_SECRET, 2);
            assertThat(send(NEW_SECRET, 0)).isZero();

            assertThat(consumer.nextFrame().messages()).isEmpty();
        }
    }

    @Test
    void longPollEnds() {
        var stub = MessagingServiceGrpc.newBlockingStub(server.channel(server.broker.clientAddress()))
                .withInterceptors(
                        MetadataUtils.newAttachHeadersInterceptor(RpcAuthorizationMatrixTest.headers(READER)));
        var receive = ReceiveMessageRequest.newBuilder()
                .setGroup(resource("g"))
                .setBatchSize(1)
                .setInvisibleDuration(Duration.newBuilder().setSeconds(600))
                .setLongPollingTimeout(Duration.newBuilder().setSeconds(30));
        receive.getMessageQueueBuilder().setTopic(resource("jobs"));
        assertThat(stub.receiveMessage(receive.build())).toIterable().anyMatch(ReceiveMessageResponse::hasMessage);
        var longPoll = stub.receiveMessage(receive.build());
        // The connection has delivered the long poll once this later call has its response.
        assertOk(stub.queryRoute(QueryRouteRequest.newBuilder()
                        .setTopic(resource("jobs"))
                        .build())
                .getStatus());

        setSecret(NEW_SECRET, 2);

        var status = longPoll.next().getStatus();
        assertThat(status.getCode()).isEqualTo(Code.MESSAGE_NOT_FOUND);
        assertThat(status.getMessage()).endsWith("the credential is no longer valid");
    }
}
