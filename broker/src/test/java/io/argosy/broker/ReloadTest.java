package io.argosy.broker;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import io.argosy.proto.v1.AdminCode;
import io.argosy.proto.v1.DescribeReplicaRequest;
import io.argosy.proto.v1.ReloadRequest;
import io.argosy.proto.v1.ReloadResponse;
import io.argosy.proto.v2.Code;
import io.argosy.proto.v2.MessagingServiceGrpc;
import io.argosy.proto.v2.SendMessageRequest;
import io.grpc.ManagedChannel;
import io.grpc.stub.MetadataUtils;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class ReloadTest {

    private int sent;

    @Test
    void fullLogAcceptsMessagesAfterItsConfiguredLimitIsRaised(@TempDir Path folder) throws Exception {
        try (FileConfiguredBroker one = new FileConfiguredBroker(folder, "raft.maxBytes: 1MiB")) {
            ManagedChannel port = one.channel(one.broker.clientAddress());
            await().atMost(FileConfiguredBroker.PATIENCE).ignoreExceptions().until(() -> send(port) == Code.OK);
            await().atMost(FileConfiguredBroker.PATIENCE)
                    .pollInterval(Duration.ofMillis(1))
                    .until(() -> send(port) != Code.OK);
            assertThat(keys(reload(one, false))).isEmpty();

            one.write("raft.maxBytes: 64MiB", "raft.heartbeat: soon");
            assertThat(reload(one, false).getStatus().getMessage()).contains("nothing was changed", "raft.heartbeat");
            assertThat(limit(one)).isEqualTo(1 << 20);
            assertThat(send(port)).isNotEqualTo(Code.OK);

            one.write("raft.maxBytes: 64MiB", "topic.queues: 4");
            assertThat(keys(reload(one, false)))
                    .containsExactly("raft.maxBytes 1MiB 64MiB", "topic.queues 8 4 restart");
            await().atMost(FileConfiguredBroker.PATIENCE).until(() -> send(port) == Code.OK);

            one.write("raft.maxBytes: 1MiB");
            assertThat(reload(one, false).getWouldDelete()).contains("the oldest messages would be deleted");
            assertThat(limit(one)).isEqualTo(64 << 20);
            assertThat(keys(reload(one, true))).containsExactly("raft.maxBytes 64MiB 1MiB");
            assertThat(limit(one)).isEqualTo(1 << 20);
        }
    }

    private static ReloadResponse reload(FileConfiguredBroker one, boolean mayDelete) {
        return one.admin()
                .reload(ReloadRequest.newBuilder().setMayDelete(mayDelete).build());
    }

    static List<String> keys(ReloadResponse answer) {
        assertThat(answer.getStatus().getCode()).isEqualTo(AdminCode.ADMIN_CODE_OK);
        return answer.getKeysList().stream()
                .map(key -> key.getName() + " " + key.getBefore() + " " + key.getNow()
                        + (key.getNeedsRestart() ? " restart" : ""))
                .toList();
    }

    private static long limit(FileConfiguredBroker one) {
        return one.admin()
                .describeReplica(DescribeReplicaRequest.getDefaultInstance())
                .getLogMaxBytes();
    }

    private Code send(ManagedChannel port) {
        SendMessageRequest.Builder request =
                ((SendMessageRequest) Objects.requireNonNull(ClientRequests.OF_TOPICS.get("SendMessage"))).toBuilder();
        request.getMessagesBuilder(0)
                .setBody(ByteString.copyFrom(new byte[100_000]))
                .getSystemPropertiesBuilder()
                .setMessageId(String.format(Locale.ROOT, "%032X", ++sent));
        return MessagingServiceGrpc.newBlockingStub(port)
                .withInterceptors(MetadataUtils.newAttachHeadersInterceptor(
                        RpcAuthorizationMatrixTest.headers(RpcAuthorizationMatrixTest.Who.STRANGER)))
                .sendMessage(request.build())
                .getStatus()
                .getCode();
    }
}
