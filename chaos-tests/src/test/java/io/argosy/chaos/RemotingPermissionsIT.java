package io.argosy.chaos;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.ObjectMapper;
import io.argosy.wire.testing.LongRun;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** Classic clients and {@code mqadmin} with access keys, on a cluster with users. */
@ExtendWith(SharedCluster.class)
class RemotingPermissionsIT {

    private static TestCluster cluster;
    private static String admin;
    private static String shop;

    @BeforeAll
    static void switchOn(TestCluster shared) throws IOException {
        cluster = shared;
        admin = secretOfNew("classic-admin", "--superuser");
        shop = secretOfNew("classic-shop");
        cluster.argosy("acl", "grant", "classic-shop", "publish", "topic:rights*");
        cluster.argosy("acl", "grant", "classic-shop", "subscribe", "topic:rights*");
        cluster.argosy("acl", "grant", "classic-shop", "subscribe", "group:rights-first");
        cluster.argosy("cluster", "access", "log");
        cluster.argosy("cluster", "access", "on", "--yes");
    }

    @AfterAll
    static void switchOff() {
        cluster.argosy("cluster", "access", "off");
    }

    private static String secretOfNew(String user, String... more) throws IOException {
        List<String> command = new ArrayList<>(List.of("user", "create", user, "-o", "json"));
        command.addAll(List.of(more));
        return new ObjectMapper()
                .readTree(cluster.argosy(command.toArray(String[]::new)))
                .get("secret")
                .asText();
    }

    /** And the group without a right reads everything once it has it. */
    @Test
    void oneRefusedGroupDoesNotDisturbTheOthersOfItsProcess() {
        cluster.argosy("topic", "create", "rights", "--queues", "2");
        try (ClassicClient client = ClassicClient.start(
                        "4.9.8", cluster.endpoints(), "accessKey=classic-shop", "secretKey=" + shop);
                ClassicClient stranger = ClassicClient.start("5.3.3", cluster.endpoints());
                ClassicClient liar = ClassicClient.start(
                        "5.3.3", cluster.replicaAddress(1), "accessKey=classic-shop", "secretKey=wrong")) {
            client.ask("consuming", "consume", "rights-second", "rights");
            client.ask("consuming", "consume", "rights-first", "rights");

            for (int i = 0; i < 4; i++) {
                client.ask("sent", "send", "p", "rights", "a", "k", "m" + i);
            }
            awaitGot(client, "rights-first", 4);
            for (ClassicClient refused : List.of(stranger, liar)) {
                refused.tell("send", "p", "rights", "a", "k", "refused");
                assertThat(refused.await("failed").toString()).contains("No route info of this topic");
            }

            cluster.argosy("acl", "grant", "classic-shop", "subscribe", "group:rights-second");

            awaitGot(client, "rights-second", 4);
        }
    }

    private static void awaitGot(ClassicClient client, String group, int count) {
        await().until(() -> client.lines("got", group).size() == count);
    }

    private static String mqadmin(String... arguments) {
        return ClassicClient.mqadmin(cluster.endpoints(), "classic-admin", admin, arguments);
    }

    @Test
    void anOperatorCreatesATopicWithMqadmin() {
        assertThat(mqadmin("updateTopic", "-c", "argosy", "-t", "rights-created", "-r", "3", "-w", "3"))
                .contains("success");

        assertThat(cluster.argosy("topic", "describe", "rights-created")).containsPattern("g1 +3 ");
    }

    @Test
    @LongRun
    void operatorsFindMessagesAndChangeTopicsAndGroupsWithMqadmin() {
        assertThat(ClassicClient.mqadmin(
                        cluster.endpoints(), "classic-shop", shop, "updateTopic", "-c", "argosy", "-t", "not-granted"))
                .contains("permission");
        assertThat(mqadmin("updateTopic", "-c", "argosy", "-t", "rights-tools", "-r", "2", "-w", "2"))
                .contains("success");
        assertThat(mqadmin("updateTopic", "-c", "argosy", "-t", "rights-tools", "-r", "4", "-w", "4"))
                .contains("success");
        assertThat(cluster.argosy("topic", "describe", "rights-tools")).containsPattern("g1 +4 ");
        assertThat(mqadmin("updateSubGroup", "-c", "argosy", "-g", "rights-first", "-r", "3"))
                .contains("success");
        assertThat(cluster.argosy("group", "describe", "rights-first")).contains("4 attempts");

        try (ClassicClient client =
                ClassicClient.start("4.9.8", cluster.endpoints(), "accessKey=classic-shop", "secretKey=" + shop)) {
            client.ask("consuming", "consume", "rights-first", "rights-tools");
            List<String> sent = client.ask("sent", "send", "p", "rights-tools", "tag", "order-7", "find me");
            awaitGot(client, "rights-first", 1);
            String id = sent.get(2);
            for (String either : List.of(id, sent.get(6))) {
                assertThat(client.ask("seen", "view", "p", "rights-tools", either))
                        .containsExactly("seen", "find me", "order-7");
            }
            assertThat(mqadmin("queryMsgByKey", "-t", "rights-tools", "-k", "order-7"))
                    .contains(id);
            assertThat(mqadmin("queryMsgByUniqueKey", "-t", "rights-tools", "-i", id))
                    .contains("order-7");

            assertThat(mqadmin("resetOffsetByTime", "-g", "rights-first", "-t", "rights-tools", "-s", "0"))
                    .contains("rollback consumer offset");

            awaitGot(client, "rights-first", 2);

            cluster.argosy("group", "seek", "rights-first", "rights-tools", "--to-earliest");
            awaitGot(client, "rights-first", 3);
        }
        mqadmin("updateSubGroup", "-c", "argosy", "-g", "rights-unused", "-s", "false");
        assertThat(cluster.argosy("group", "describe", "rights-unused")).contains("paused until");
        assertThat(mqadmin("deleteSubGroup", "-c", "argosy", "-g", "rights-unused"))
                .contains("success")
                .doesNotContain("failed");
        assertThat(mqadmin("deleteTopic", "-c", "argosy", "-t", "rights-tools")).contains("success");
        assertThat(cluster.argosyResult("topic", "describe", "rights-tools").exitCode())
                .isNotZero();
    }
}
