package io.argosy.broker;

import static com.google.protobuf.ByteString.copyFromUtf8;
import static io.argosy.broker.AdminCalls.replaceSettings;
import static io.argosy.server.remoting.RemotingSocket.HEARTBEAT_CODE;
import static io.argosy.server.remoting.RemotingSocket.PULL_CODE;
import static io.argosy.server.remoting.RemotingSocket.REPLY_CODE;
import static io.argosy.server.remoting.RemotingSocket.SEND_CODE;
import static io.argosy.server.remoting.RemotingSocket.properties;
import static io.argosy.server.remoting.RemotingSocket.sendRequestFields;
import static org.assertj.core.api.Assertions.assertThat;

import io.argosy.proto.v1.AdminCode;
import io.argosy.proto.v1.AdminStatus;
import io.argosy.proto.v1.ClusterSettings;
import io.argosy.proto.v1.User;
import io.argosy.server.remoting.RemotingSocket;
import io.argosy.wire.auth.ClusterSecret;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Access control in a broker group that is held at feature level 10, because it can still have older replicas. */
class AccessDuringUpgradeTest {

    private static final String SECRET = "s3cret";

    @TempDir
    private static Path directory;

    private static LocalCluster cluster;

    @BeforeAll
    static void start() throws Exception {
        cluster = LocalCluster.startAtFeatureLevel(directory, 10);
        assertThat(storeUser(User.newBuilder(), 1).getCode()).isEqualTo(AdminCode.ADMIN_CODE_OK);
    }

    @AfterAll
    static void stop() {
        cluster.close();
    }

    private static AdminStatus storeUser(User.Builder user, long version) throws Exception {
        ClusterSettings settings = AccessSettings.withUsers(
                        ClusterSecret.load(cluster.secretFile),
                        SECRET,
                        List.of(user.setName("bank").setSuperuser(true)))
                .build();
        return replaceSettings(cluster.admin(1), settings, version);
    }

    private static RemotingSocket connect() throws IOException {
        return new RemotingSocket(cluster.broker(1).clientAddress().port(), "bank", SECRET);
    }

    @Test
    void brokerRejectsUserSettingsThatOlderReplicasWouldIgnore() throws Exception {
        for (User.Builder user : List.of(
                User.newBuilder().setRemotingAdminDisabled(true),
                User.newBuilder().setTopics(5),
                User.newBuilder().setGroups(5))) {
            AdminStatus status = storeUser(user, 2);

            assertThat(status.getCode()).isEqualTo(AdminCode.ADMIN_CODE_FAILED_PRECONDITION);
            assertThat(status.getMessage()).contains("feature level 13");
        }
        assertThat(storeUser(User.newBuilder().setQueues(5), 2).getMessage()).contains("feature level 17");
        assertThat(storeUser(User.newBuilder().setConnections(50), 2).getCode()).isEqualTo(AdminCode.ADMIN_CODE_OK);
    }

    @Test
    void replyAddressFormatStaysCompatibleWithOlderReplicas() throws Exception {
        String address = "argosy-user=bank;host@7";
        try (RemotingSocket requester = connect();
                RemotingSocket replier = connect()) {
            requester.call(HEARTBEAT_CODE, Map.of(), "{\"clientID\":\"host@7\"}");
            String request = properties(Map.of("REPLY_TO_CLIENT", "host@7", "CORRELATION_ID", "c1"));
            requester.call(SEND_CODE, sendRequestFields("questions", "properties", request), "why");
            Map<String, String> pull =
                    Map.of("consumerGroup", "g", "topic", "questions", "queueId", "0", "queueOffset", "0");

            assertThat(replier.call(PULL_CODE, pull, "").body().toStringUtf8()).contains("REPLY_TO_CLIENT\1" + address);

            replier.send(REPLY_CODE, Map.of("properties", request.replace("host@7", address)), copyFromUtf8("because"));
            assertThat(requester.nextFrame().body().toStringUtf8()).isEqualTo("because");
        }
    }
}
