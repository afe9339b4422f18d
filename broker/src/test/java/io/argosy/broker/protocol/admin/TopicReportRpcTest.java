package io.argosy.broker.protocol.admin;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static org.assertj.core.api.Assertions.assertThat;

import io.argosy.proto.v1.DescribeTopicResponse;
import io.argosy.proto.v1.QueueInfo;
import io.argosy.proto.v1.TopicInfo;
import org.junit.jupiter.api.Test;

/** The peer responds as one of feature level 22 does: its report has no queues, and its description has no plans. */
class TopicReportRpcTest {

    @Test
    void orderedTopicIsUsedOnceItHasAStoredOrPendingMessage() {
        var empty = DescribeTopicResponse.newBuilder()
                .addQueues(QueueInfo.getDefaultInstance())
                .build();
        var truncated = QueueInfo.newBuilder().setMinOffset(5).setMaxOffset(5);

        assertThat(isUsed(empty.toBuilder())).isFalse();
        assertThat(isUsed(empty.toBuilder().addQueues(truncated))).isTrue();
        assertThat(isUsed(empty.toBuilder().setWaitingMessages(1))).isTrue();
        assertThat(isUsed(empty.toBuilder().setOpenTransactions(1))).isTrue();
    }

    private static boolean isUsed(DescribeTopicResponse.Builder description) {
        var topic = TopicInfo.newBuilder()
                .setName("orders")
                .setQueueCount(2)
                .setRetentionMillis(60_000)
                .setOrdered(true);
        var report = DescribeTopicResponse.newBuilder().setTopic(topic).build();
        return TopicReportRpc.ask(
                        "orders", request -> completedFuture(request.getWithPlans() ? report : description.build()))
                .join()
                .isUsed();
    }
}
