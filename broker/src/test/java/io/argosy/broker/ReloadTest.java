package io.argosy.broker;

import static io.argosy.broker.TestProtos.assertOk;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import io.argosy.broker.state.ReplicatedState;
import io.argosy.broker.state.topic.TopicView;
import io.argosy.proto.v1.AlterTopicRequest;
import io.argosy.proto.v1.DeleteTopicRequest;
import io.argosy.proto.v1.DescribeReplicaRequest;
import io.argosy.proto.v1.ReloadRequest;
import io.argosy.proto.v1.ReloadResponse;
import io.argosy.proto.v2.Code;
import io.argosy.proto.v2.MessagingServiceGrpc;
import io.argosy.proto.v2.SendMessageRequest;
import io.argosy.wire.protocol.TopicRetention;
import io.grpc.ManagedChannel;
import io.grpc.stub.MetadataUtils;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;

final class ReloadTest {

    private int sentCount;

    @Test
    @Execution(ExecutionMode.CONCURRENT)
    void sendsPassThroughALimitOfOneMebibyteSeveralTimes(@TempDir Path directory) throws Exception {
        try (FileConfiguredBroker server = new FileConfiguredBroker(directory, "raft.maxBytes: 1MiB")) {
            ManagedChannel port = server.channel(server.broker.clientAddress());
            await().ignoreExceptions().until(() -> send(port) == Code.OK);

            for (int i = 0; i < 30; i++) {
                await().pollDelay(Duration.ZERO).until(() -> send(port) == Code.OK);
            }
        }
    }

    @Test
    @Execution(ExecutionMode.CONCURRENT)
    void fullLogAcceptsMessagesAfterItsConfiguredLimitIsRaised(@TempDir Path directory) throws Exception {
        try (FileConfiguredBroker server = new FileConfiguredBroker(directory, "raft.maxBytes: 1MiB")) {
            ManagedChannel port = server.channel(server.broker.clientAddress());
            await().ignoreExceptions().until(() -> send(port) == Code.OK);
            assertOk(server.adminChannel()
                    .alterTopic(AlterTopicRequest.newBuilder()
                            .setName(ClientRequests.TOPIC.getName())
                            .setRetentionMillis(TopicRetention.FOREVER.toMillis())
                            .build())
                    .getStatus());
            await().pollInterval(Duration.ofMillis(1)).until(() -> send(port) != Code.OK);
            assertThat(describeChangedKeys(reload(server, false))).isEmpty();

            server.writeConfig("raft.maxBytes: 64MiB", "raft.heartbeat: soon");
            assertThat(reload(server, false).getStatus().getMessage())
                    .contains("nothing was changed", "raft.heartbeat");
            assertThat(logBytesMax(server)).isEqualTo(1 << 20);
            assertThat(send(port)).isNotEqualTo(Code.OK);

            server.writeConfig("raft.maxBytes: 64MiB", "topic.queues: 4");
            assertThat(describeChangedKeys(reload(server, false)))
                    .containsExactly("raft.maxBytes 1MiB 64MiB", "topic.queues 8 4 restart");
            for (int i = 0; i < 3; i++) {
                await().until(() -> send(port) == Code.OK);
            }

            server.writeConfig("raft.maxBytes: 1MiB");
            assertThat(reload(server, false).getWouldDelete()).contains("must not be deleted", "for an hour");
            assertThat(logBytesMax(server)).isEqualTo(64 << 20);
            assertThat(describeChangedKeys(reload(server, true))).containsExactly("raft.maxBytes 64MiB 1MiB");
            assertThat(logBytesMax(server)).isEqualTo(1 << 20);
        }
    }

    @Test
    @Execution(ExecutionMode.CONCURRENT)
    void lowerLimitNeedsARestartOnlyBelowEightSegments(@TempDir Path directory) throws Exception {
        try (FileConfiguredBroker server = new FileConfiguredBroker(directory, "raft.maxBytes: 64MiB")) {
            server.writeConfig("raft.maxBytes: 16MiB");
            assertThat(describeChangedKeys(reload(server, false))).containsExactly("raft.maxBytes 64MiB 16MiB");

            server.writeConfig("raft.maxBytes: 15MiB");
            assertThat(describeChangedKeys(reload(server, false))).containsExactly("raft.maxBytes 16MiB 15MiB restart");
        }
    }

    @Test
    @Execution(ExecutionMode.CONCURRENT)
    void muchLowerLimitThatCutsUnreadMessagesIsConfirmedAndAppliesAnHourAfterTheRestart(@TempDir Path directory)
            throws Exception {
        try (FileConfiguredBroker server = new FileConfiguredBroker(directory, "raft.maxBytes: 64MiB")) {
            sendMegabytes(server, 24);
            await().until(() -> storedLimitBytes(server) == 64 << 20);
            server.writeConfig("raft.maxBytes: 4MiB");
            assertThat(reload(server, false).getWouldDelete()).contains("still needed would be deleted", "for an hour");

            server.restart();

            await().until(() -> server.broker.leader().retention().status().deferredLimitBytes() == 4 << 20);
            sendMegabytes(server, 1);
            assertThat(messageCount(server)).isGreaterThanOrEqualTo(250);

            server.broker.advanceTime(Duration.ofMinutes(62));

            await().until(() -> storedLimitBytes(server) == 4 << 20);
            await().until(() -> server.broker.node().status().logBytes() < 4 << 20);
            sendMegabytes(server, 1);
        }
    }

    @Test
    @Execution(ExecutionMode.CONCURRENT)
    void topicCanBeDeletedWhileTheLogIsFarAboveItsLimit(@TempDir Path directory) throws Exception {
        try (FileConfiguredBroker server = new FileConfiguredBroker(directory, "raft.maxBytes: 64MiB")) {
            sendMegabytes(server, 24);
            ManagedChannel port = server.channel(server.broker.clientAddress());
            await().until(() -> {
                server.broker.raftServer().setLogSizeLimit(1);
                return send(port) != Code.OK;
            });

            assertOk(server.adminChannel()
                    .deleteTopic(DeleteTopicRequest.newBuilder()
                            .setName(ClientRequests.TOPIC.getName())
                            .build())
                    .getStatus());
        }
    }

    private void sendMegabytes(FileConfiguredBroker server, int megabytes) {
        ManagedChannel port = server.channel(server.broker.clientAddress());
        for (int i = 0; i < 10 * megabytes; i++) {
            await().pollDelay(Duration.ZERO)
                    .pollInterval(Duration.ofMillis(5))
                    .ignoreExceptions()
                    .until(() -> send(port) == Code.OK);
        }
    }

    private static long storedLimitBytes(FileConfiguredBroker server) {
        return server.broker.leader().state().history().storageLimitBytes();
    }

    private static long messageCount(FileConfiguredBroker server) {
        ReplicatedState state = server.broker.leader().state();
        TopicView topic = state.topics().topic(ClientRequests.TOPIC.getName()).orElseThrow();
        return IntStream.range(0, topic.queueCount())
                .mapToLong(queue -> state.queues().maxOffset(topic.topicId(), queue)
                        - state.queues().minOffset(topic.topicId(), queue))
                .sum();
    }

    private static ReloadResponse reload(FileConfiguredBroker server, boolean mayDelete) {
        return server.adminChannel()
                .reload(ReloadRequest.newBuilder().setMayDelete(mayDelete).build());
    }

    static List<String> describeChangedKeys(ReloadResponse response) {
        assertOk(response.getStatus());
        return response.getKeysList().stream()
                .map(key -> key.getName() + " " + key.getBefore() + " " + key.getNow()
                        + (key.getNeedsRestart() ? " restart" : ""))
                .toList();
    }

    private static long logBytesMax(FileConfiguredBroker server) {
        return server.adminChannel()
                .describeReplica(DescribeReplicaRequest.getDefaultInstance())
                .getLogMaxBytes();
    }

    private Code send(ManagedChannel port) {
        SendMessageRequest.Builder request = ((SendMessageRequest)
                        Objects.requireNonNull(ClientRequests.TOPIC_REQUESTS.get("SendMessage")))
                .toBuilder();
        request.getMessagesBuilder(0)
                .setBody(ByteString.copyFrom(new byte[100_000]))
                .getSystemPropertiesBuilder()
                .setMessageId(String.format(Locale.ROOT, "%032X", ++sentCount));
        return MessagingServiceGrpc.newBlockingStub(port)
                .withInterceptors(MetadataUtils.newAttachHeadersInterceptor(
                        RpcAuthorizationMatrixTest.headers(RpcAuthorizationMatrixTest.TestUser.STRANGER)))
                .sendMessage(request.build())
                .getStatus()
                .getCode();
    }
}
