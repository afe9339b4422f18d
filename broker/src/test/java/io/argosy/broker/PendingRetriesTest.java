package io.argosy.broker;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.argosy.proto.v1.AdminCode;
import io.argosy.proto.v1.AdminStatus;
import io.argosy.proto.v1.DeleteGroupRequest;
import io.argosy.proto.v1.DescribeGroupRequest;
import io.argosy.proto.v1.DescribeGroupResponse;
import io.argosy.proto.v1.DescribeTopicRequest;
import io.argosy.proto.v1.ForgetTopicRequest;
import io.argosy.proto.v1.ListDeletedRequest;
import io.argosy.proto.v1.PendingRetries;
import io.argosy.proto.v1.SeekGroupRequest;
import io.argosy.proto.v1.UndeleteRequest;
import io.argosy.server.remoting.RemotingSocket;
import io.argosy.server.remoting.RemotingSocket.ReceivedFrame;
import io.argosy.server.remoting.RemotingSocket.Stored;
import io.argosy.wire.testing.LongRun;
import java.io.IOException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.Callable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The count and the deletion of the messages that a remoting consumer has returned for a retry. */
@LongRun
final class PendingRetriesTest {

    private static final int SEND_MESSAGE = 10;
    private static final int PULL_MESSAGE = 11;
    private static final int COMMIT_OFFSET = 15;
    private static final int SEND_BACK = 36;
    private static final String ONE_SECOND_DELAY_LEVEL = "1";
    private static final String TWO_HOURS_DELAY_LEVEL = "18";

    @TempDir
    private Path directory;

    @Test
    void countOfUnacknowledgedRetriesSurvivesFailoverAndRestart() throws Exception {
        try (LocalCluster cluster = LocalCluster.start(directory, 3)) {
            produceAndSendBackForRetry(cluster, ONE_SECOND_DELAY_LEVEL, TWO_HOURS_DELAY_LEVEL, TWO_HOURS_DELAY_LEVEL);
            awaitRetryCounts(cluster, 2, 1);

            int first = cluster.awaitLeader();
            cluster.stopBroker(first);
            awaitRetryCounts(cluster, 2, 1);

            cluster.startBroker(first);
            cluster.transferLeadership(first);
            awaitRetryCounts(cluster, 2, 1);

            request(cluster, COMMIT_OFFSET, Map.of("topic", "%RETRY%billing", "commitOffset", "1"));
            awaitRetryCounts(cluster, 2, 0);
        }
    }

    @Test
    void countIsUnknownBelowFeatureLevel17() throws Exception {
        try (LocalCluster cluster = LocalCluster.startAtFeatureLevel(directory, 16)) {
            produceAndSendBackForRetry(cluster, TWO_HOURS_DELAY_LEVEL);

            assertThat(describeGroup(cluster).getName()).isEqualTo("billing");
            assertThat(describeGroup(cluster).hasPendingRetries()).isFalse();
        }
    }

    @Test
    void retriesAreDeletedAndRestoredWithTheirConsumerGroup() throws Exception {
        try (LocalCluster cluster = LocalCluster.start(directory, 1)) {
            produceAndSendBackForRetry(cluster, ONE_SECOND_DELAY_LEVEL, TWO_HOURS_DELAY_LEVEL);
            awaitRetryCounts(cluster, 1, 1);
            request(cluster, COMMIT_OFFSET, Map.of("topic", "%RETRY%billing", "commitOffset", "1"));
            awaitRetryCounts(cluster, 1, 0);
            var admin = cluster.admin(cluster.awaitLeader());
            var deletion = DeleteGroupRequest.newBuilder().setName("billing").build();

            awaitOk(() -> admin.deleteGroup(deletion).getStatus());
            assertThat(hasRetryTopic(cluster)).isFalse();

            int id = admin.listDeleted(
                            ListDeletedRequest.newBuilder().setGroups(true).build())
                    .getDeleted(0)
                    .getId();
            awaitOk(() -> admin.undeleteGroup(UndeleteRequest.newBuilder()
                            .setName("billing")
                            .setId(id)
                            .build())
                    .getStatus());
            awaitRetryCounts(cluster, 1, 0);

            awaitOk(() -> admin.deleteGroup(
                            deletion.toBuilder().setForGood(true).build())
                    .getStatus());
            request(cluster, COMMIT_OFFSET, Map.of("commitOffset", "2"));
            await().untilAsserted(
                            () -> assertThat(describeGroup(cluster).getName()).isEqualTo("billing"));
            assertThat(describeGroup(cluster).getPendingRetries()).isEqualTo(PendingRetries.getDefaultInstance());
        }
    }

    @Test
    void retryTopicIsDeletedWhereItsConsumerGroupHasNoOffsets() throws Exception {
        try (LocalCluster cluster = LocalCluster.start(directory, 1)) {
            request(cluster, SEND_MESSAGE, Map.of("producerGroup", "p", "topic", "%RETRY%billing"));
            var deletion = DeleteGroupRequest.newBuilder().setName("billing").build();

            awaitOk(() ->
                    cluster.admin(cluster.awaitLeader()).deleteGroup(deletion).getStatus());

            assertThat(hasRetryTopic(cluster)).isFalse();
        }
    }

    @Test
    void forgettingTheRetryTopicLeavesProcessedRetriesRead() throws Exception {
        try (LocalCluster cluster = LocalCluster.start(directory, 1)) {
            produceAndSendBackForRetry(cluster, ONE_SECOND_DELAY_LEVEL);
            awaitRetryCounts(cluster, 0, 1);
            request(cluster, COMMIT_OFFSET, Map.of("topic", "%RETRY%billing", "commitOffset", "1"));
            awaitRetryCounts(cluster, 0, 0);
            var admin = cluster.admin(cluster.awaitLeader());

            awaitOk(() -> admin.forgetTopic(ForgetTopicRequest.newBuilder()
                            .setGroup("billing")
                            .setTopic("%RETRY%billing")
                            .build())
                    .getStatus());
            assertThat(describeGroup(cluster).getPendingRetries().getDue()).isZero();

            int id = admin.listDeleted(ListDeletedRequest.getDefaultInstance())
                    .getDeleted(0)
                    .getId();
            awaitOk(() -> admin.undeleteTopic(UndeleteRequest.newBuilder()
                            .setName("%RETRY%billing")
                            .setId(id)
                            .build())
                    .getStatus());
            awaitRetryCounts(cluster, 0, 0);
        }
    }

    @Test
    void seekToTheEndOfTheRetryTopicReleasesRetriesThatWereNeverPulled() throws Exception {
        try (LocalCluster cluster = LocalCluster.start(directory, 1)) {
            produceAndSendBackForRetry(cluster, ONE_SECOND_DELAY_LEVEL);
            awaitRetryCounts(cluster, 0, 1);
            var seek = SeekGroupRequest.newBuilder()
                    .setGroup("billing")
                    .setTopic("%RETRY%billing")
                    .setEarliest(false)
                    .build();

            awaitOk(() -> cluster.admin(cluster.awaitLeader()).seekGroup(seek).getStatus());

            awaitRetryCounts(cluster, 0, 0);
        }
    }

    /** A new leader rejects changes of a consumer group until its consumers have had time to reconnect. */
    private static void awaitOk(Callable<AdminStatus> change) {
        await().untilAsserted(() -> {
            AdminStatus status = change.call();
            assertThat(status.getCode()).as(status.getMessage()).isEqualTo(AdminCode.ADMIN_CODE_OK);
        });
    }

    private static boolean hasRetryTopic(LocalCluster cluster) throws Exception {
        return cluster.admin(cluster.awaitLeader())
                .describeTopic(DescribeTopicRequest.newBuilder()
                        .setName("%RETRY%billing")
                        .build())
                .hasTopic();
    }

    private static void produceAndSendBackForRetry(LocalCluster cluster, String... delayLevels) throws IOException {
        for (int offset = 0; offset < delayLevels.length; offset++) {
            request(cluster, SEND_MESSAGE, Map.of("producerGroup", "p"));
            Stored message = request(cluster, PULL_MESSAGE, Map.of("queueOffset", Integer.toString(offset)))
                    .messages()
                    .get(0);
            String position = Long.toString(message.commitLogOffset());
            request(
                    cluster,
                    SEND_BACK,
                    Map.of("group", "billing", "offset", position, "delayLevel", delayLevels[offset]));
        }
        request(cluster, COMMIT_OFFSET, Map.of("commitOffset", Integer.toString(delayLevels.length)));
    }

    private static ReceivedFrame request(LocalCluster cluster, int code, Map<String, String> fields)
            throws IOException {
        Map<String, String> all = new HashMap<>(Map.of("consumerGroup", "billing", "topic", "orders", "queueId", "0"));
        all.putAll(fields);
        int port = cluster.config(cluster.awaitLeader()).listen().client().port();
        try (RemotingSocket client = new RemotingSocket(port, "app", "unchecked")) {
            ReceivedFrame reply = client.call(code, all, code == SEND_MESSAGE ? "order" : "");
            assertThat(reply.code()).as(reply.remark()).isZero();
            return reply;
        }
    }

    private static DescribeGroupResponse describeGroup(LocalCluster cluster) throws Exception {
        return cluster.admin(cluster.awaitLeader())
                .describeGroup(
                        DescribeGroupRequest.newBuilder().setName("billing").build());
    }

    private static void awaitRetryCounts(LocalCluster cluster, long waiting, long due) {
        await().untilAsserted(() -> {
            assertThat(describeGroup(cluster).getPendingRetries())
                    .isEqualTo(PendingRetries.newBuilder()
                            .setWaiting(waiting)
                            .setDue(due)
                            .build());
            assertThat(ServedMetrics.scrape(
                            cluster.broker(cluster.awaitLeader()).opsAddress()))
                    .contains(
                            "argosy_group_pending_retries{group=\"billing\"} " + (waiting + due) + ".0",
                            "argosy_group_retries_total{group=\"billing\"} 1.0");
        });
    }
}
