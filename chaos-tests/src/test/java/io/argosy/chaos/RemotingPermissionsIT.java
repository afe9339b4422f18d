package io.argosy.chaos;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.argosy.wire.testing.LongRun;
import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** Classic clients and {@code runMqadmin} with access keys, on a cluster with users. */
@ExtendWith(SharedCluster.class)
class RemotingPermissionsIT {

    private static TestCluster cluster;
    private static String adminSecret;
    private static String shopUserSecret;

    @BeforeAll
    static void enableAccessControl(TestCluster shared) throws IOException {
        cluster = shared;
        adminSecret = cluster.createUser("classic-admin", "--superuser");
        shopUserSecret = cluster.createUser("classic-shop");
        cluster.runCli("acl", "grant", "classic-shop", "publish", "topic:rights*");
        cluster.runCli("acl", "grant", "classic-shop", "subscribe", "topic:rights*");
        cluster.runCli("acl", "grant", "classic-shop", "subscribe", "group:rights-first");
        cluster.runCli("cluster", "access", "log");
        cluster.runCli("cluster", "access", "on", "--yes");
    }

    @AfterAll
    static void disableAccessControl() {
        cluster.runCli("cluster", "access", "off");
    }

    /** The unauthorized group receives all messages once it gets the permission. */
    @Test
    void unauthorizedGroupDoesNotAffectOtherGroupsInTheSameProcess() {
        cluster.runCli("topic", "create", "rights", "--queues", "2");
        try (RemotingClientProcess client = cluster.reusedRemotingClient("4.9.8");
                RemotingClientProcess rejected = cluster.reusedRemotingClient("5.3.3")) {
            for (String group : List.of("rights-first", "rights-second", "rights-producer")) {
                client.configure(group, "accessKey=classic-shop", "secretKey=" + shopUserSecret);
            }
            rejected.configure(
                    "wrong-secret",
                    "servers=" + cluster.replicaAddress(1),
                    "accessKey=classic-shop",
                    "secretKey=wrong");
            client.request("consuming", "consume", "rights-second", "rights");
            client.request("consuming", "consume", "rights-first", "rights");

            for (int i = 0; i < 4; i++) {
                client.request("sent", "send", "rights-producer", "rights", "a", "k", "m" + i);
            }
            awaitReceived(client, "rights-first", 4);
            for (String group : List.of("anonymous", "wrong-secret")) {
                rejected.sendCommand("send", group, "rights", "a", "k", "refused");
                assertThat(rejected.awaitResponse("failed").toString()).contains("No route info of this topic");
            }

            cluster.runCli("acl", "grant", "classic-shop", "subscribe", "group:rights-second");

            awaitReceived(client, "rights-second", 4);
        }
    }

    private static void awaitReceived(RemotingClientProcess client, String group, int count) {
        await().until(() -> client.linesStartingWith("got", group).size() == count);
    }

    private static String runMqadmin(String... arguments) {
        return RemotingClientProcess.runMqadmin(cluster.endpoints(), "classic-admin", adminSecret, arguments);
    }

    @Test
    @LongRun
    void operatorCreatesATopicWithMqadmin() {
        assertThat(runMqadmin("updateTopic", "-c", "argosy", "-t", "rights-created", "-r", "3", "-w", "3"))
                .contains("success");

        assertThat(cluster.runCli("topic", "describe", "rights-created")).containsPattern("g1 +3 ");
    }

    @Test
    @LongRun
    void operatorsFindMessagesAndChangeTopicsAndGroupsWithMqadmin() {
        String[] forbidden = {"updateTopic", "-c", "argosy", "-t", "not-granted"};
        assertThat(RemotingClientProcess.runMqadmin(cluster.endpoints(), "classic-shop", shopUserSecret, forbidden))
                .contains("permission");
        assertThat(runMqadmin("updateTopic", "-c", "argosy", "-t", "rights-tools", "-r", "2", "-w", "2"))
                .contains("success");
        assertThat(runMqadmin("updateTopic", "-c", "argosy", "-t", "rights-tools", "-r", "4", "-w", "4"))
                .contains("success");
        assertThat(cluster.runCli("topic", "describe", "rights-tools")).containsPattern("g1 +4 ");
        assertThat(runMqadmin("updateSubGroup", "-c", "argosy", "-g", "rights-first", "-r", "3"))
                .contains("success");
        assertThat(cluster.runCli("group", "describe", "rights-first")).contains("4 attempts");

        try (RemotingClientProcess client =
                cluster.remotingClient("4.9.8", "accessKey=classic-shop", "secretKey=" + shopUserSecret)) {
            client.request("consuming", "consume", "rights-first", "rights-tools");
            List<String> sent = client.request("sent", "send", "p", "rights-tools", "tag", "order-7", "find me");
            awaitReceived(client, "rights-first", 1);
            String id = sent.get(2);
            for (String either : List.of(id, sent.get(6))) {
                assertThat(client.request("seen", "view", "p", "rights-tools", either))
                        .containsExactly("seen", "find me", "order-7");
            }
            assertThat(runMqadmin("queryMsgByKey", "-t", "rights-tools", "-k", "order-7"))
                    .contains(id);
            assertThat(runMqadmin("queryMsgByUniqueKey", "-t", "rights-tools", "-i", id))
                    .contains("order-7");

            assertThat(runMqadmin("resetOffsetByTime", "-g", "rights-first", "-t", "rights-tools", "-s", "0"))
                    .contains("rollback consumer offset");

            awaitReceived(client, "rights-first", 2);

            cluster.runCli("group", "seek", "rights-first", "rights-tools", "--to-earliest");
            awaitReceived(client, "rights-first", 3);
        }
        runMqadmin("updateSubGroup", "-c", "argosy", "-g", "rights-unused", "-s", "false");
        assertThat(cluster.runCli("group", "describe", "rights-unused")).contains("paused until");
        assertThat(runMqadmin("deleteSubGroup", "-c", "argosy", "-g", "rights-unused"))
                .contains("success")
                .doesNotContain("failed");
        assertThat(runMqadmin("deleteTopic", "-c", "argosy", "-t", "rights-tools"))
                .contains("success");
        assertThat(cluster.cliResult("topic", "describe", "rights-tools").exitCode())
                .isNotZero();
    }
}
