package io.argosy.cli.topics;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.argosy.broker.Broker;
import io.argosy.broker.BrokerInternals;
import io.argosy.broker.state.group.GroupQueueKey;
import io.argosy.broker.state.group.ProgressChange;
import io.argosy.broker.state.group.UpdateConsumerProgress;
import io.argosy.broker.state.group.UpdateConsumerProgress.QueueChange;
import io.argosy.broker.state.history.DeleteBefore;
import io.argosy.cli.ClusterPerClass;
import io.argosy.cli.Run;
import io.argosy.cli.TestClusters;
import io.argosy.embedded.DevCluster;
import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Runs {@code argosy topic truncate} in a cluster with two broker groups. */
final class TruncateTopicTest extends ClusterPerClass {

    @Override
    protected DevCluster newCluster() {
        return TestClusters.start(
                directory.resolve("data"), ports -> ports.alone().withGroups(2));
    }

    private void send(String topic, int count) {
        for (int i = 0; i < count; i++) {
            runOk("produce " + topic + " -m m" + i);
        }
    }

    private long deleted(String arguments) throws IOException {
        return runOk("topic truncate --yes -o json " + arguments).number("messages");
    }

    @Test
    void suggestedConfirmationDeletesOnlyTheMessagesThatWereShown() throws IOException {
        runOk("topic create shown --queues 1");
        send("shown", 3);
        runOk("consume shown --group billing --count 1");
        Run asked = run("topic truncate shown");
        asked.assertFailed(2, "permanently deletes 3 messages (", "unread: 2 by consumer group billing");
        String time = asked.err().replaceFirst("(?s).*--before (\\S+) --yes.*", "$1");
        send("shown", 1);

        assertThat(deleted("shown --before " + time)).isEqualTo(3);
        runOk("consume shown --group billing --count 1").assertOutContains("m0");
        runOk("audit list").assertOutContains("truncate topic");
    }

    @Test
    void gapsOfAFullStorageCountNeitherAsBytesNorAsExactMessages() throws IOException {
        runOk("namespace create small --storage 4MiB");
        runOk("topic create small%jobs --queues 1 --broker-group g1");
        Broker leader = cluster.replicas().broker(cluster.replicas().leader());
        var state = BrokerInternals.stateOf(leader);
        int topicId = state.topics().topic("small%jobs").orElseThrow().topicId();
        var queue = new GroupQueueKey("small%workers", topicId, 0);
        BrokerInternals.commit(
                leader,
                new UpdateConsumerProgress(
                        1, List.of(queue.group()), List.of(new QueueChange(queue, new ProgressChange.Opened(0)))));
        for (int first = 0; first < 80; first += 20) {
            runOk("produce jobs --namespace small --count 20 --size 65536");
            var acked = new QueueChange(queue, new ProgressChange.Acked(first + 1, 19));
            BrokerInternals.commit(leader, new UpdateConsumerProgress(1, List.of(queue.group()), List.of(acked)));
        }
        await().until(() ->
                state.queues().hadAcknowledgedGaps(topicId) && state.queues().hasGaps(topicId));

        runOk("topic list").assertErrContains("upper bound");
        runOk("topic describe small%jobs").assertErrContains("upper bound");
        runOk("topic describe small%jobs -o json").assertOutContains("hasGaps");
        run("topic delete small%jobs").assertErrContains("at most 80 messages");
        run("topic truncate small%jobs").assertFailed(2, "deletes at most 80 messages (about ");
        assertThat(runOk("topic truncate small%jobs --yes -o json").number("bytes"))
                .isBetween(4L << 16, 64L << 16);
        assertThat(runOk("topic describe small%jobs").err()).doesNotContain("upper bound");
    }

    @Test
    void readingFromADeletedOffsetReportsTheMissingOffsets() throws IOException {
        runOk("topic create resumed --queues 1");
        send("resumed", 4);
        assertThat(deleted("resumed --before 3")).isEqualTo(3);

        runOk("consume resumed --from 1 --count 1").assertErrContains("offsets 1 to 2 of queue 0 were deleted");
        assertThat(runOk("consume resumed --from 3 --count 1").err()).doesNotContain("deleted");
        assertThat(runOk("consume resumed --count 1").err()).doesNotContain("deleted");
    }

    @Test
    void seekToEarliestKeepsTheMessagesBetweenGapsOfAConsumerGroupThatOnceCommittedOffsets() {
        runOk("topic create switched --queues 1 --broker-group g1");
        send("switched", 4);
        Broker leader = cluster.replicas().broker(cluster.replicas().leader());
        var state = BrokerInternals.stateOf(leader);
        int topicId = state.topics().topic("switched").orElseThrow().topicId();
        var queue = new GroupQueueKey("migrated", topicId, 0);
        List<QueueChange> changes = List.of(
                new QueueChange(queue, new ProgressChange.PullCommitted(0)),
                new QueueChange(queue, new ProgressChange.Opened(0)),
                new QueueChange(queue, new ProgressChange.Acked(1, 2)));
        BrokerInternals.commit(leader, new UpdateConsumerProgress(1, List.of("migrated"), changes));
        var offsets = List.of(new DeleteBefore.StartOffset(topicId, 0, 3));
        BrokerInternals.commit(leader, new DeleteBefore(1, offsets, DeleteBefore.Cause.ACKNOWLEDGED));

        BrokerInternals.commit(
                leader,
                new UpdateConsumerProgress(
                        1, List.of("migrated"), List.of(new QueueChange(queue, new ProgressChange.Acked(3, 1)))));

        runOk("group skip migrated switched --older-than 1h").assertOutContains("receives 0 messages");
        runOk("group seek migrated switched --to-earliest").assertOutContains("1 message");

        var progress = state.consumerGroups().copyProgress(queue).orElseThrow();
        assertThat(List.of(0L, 1L, 2L, 3L))
                .as("the gaps stay acknowledged, so they are neither lag nor a loss")
                .map(progress::isAcked)
                .containsExactly(false, true, true, false);
    }

    @Test
    void exportThatOmitsUnacknowledgedMessagesBetweenGapsIsIncomplete() {
        runOk("topic create gaps --queues 1 --broker-group g1");
        send("gaps", 4);
        Broker leader = cluster.replicas().broker(cluster.replicas().leader());
        int topicId = BrokerInternals.stateOf(leader)
                .topics()
                .topic("gaps")
                .orElseThrow()
                .topicId();
        var offsets = List.of(new DeleteBefore.StartOffset(topicId, 0, 3));
        BrokerInternals.commit(leader, new DeleteBefore(1, offsets, DeleteBefore.Cause.ACKNOWLEDGED));

        run("consume gaps --until-end")
                .assertExitCode(5)
                .assertOutContains("m3")
                .assertErrContains("offsets 0 to 2 of queue 0 are omitted");
        assertThat(runOk("consume gaps --from 1 --count 1").err())
                .contains("offsets 1 to 2 of queue 0 are omitted")
                .doesNotContain("were deleted");
        runOk("consume gaps --from 3 --until-end");
    }

    @Test
    void truncationOfACompactedTopicSaysThatItDeletesCurrentValues() {
        runOk("topic create table --queues 1 --cleanup-policy compact");
        runOk("produce table --key k -m v");
        run("topic truncate table").assertFailed(2, "current values");
        runOk("topic truncate table --yes").assertOutContains("current values");
    }

    @Test
    void offsetMustNotBeBeyondTheEnd() throws IOException {
        runOk("topic create offsets --queues 1");
        send("offsets", 3);
        run("topic truncate offsets --before 4 --yes").assertErrContains("end of queue 0 of topic offsets, which is 3");
        run("topic truncate offsets --queue 1 --yes").assertErrContains("has queues 0 to 0");
        run("topic truncate offsets --before 2999-01-01 --yes").assertErrContains("in the future");
        run("topic truncate offsets --before= --yes").assertFailed(2, "use an offset, or a time");
        run("topic truncate unknown --yes").assertErrContains("no topic unknown");

        assertThat(deleted("offsets --before 1h")).isZero();
        assertThat(deleted("offsets --queue 0 --before 2")).isEqualTo(2);
        assertThat(deleted("offsets --before 1")).isZero();
        assertThat(deleted("offsets")).isOne();
    }

    @Test
    void allBrokerGroupsAreTruncated() throws IOException {
        runOk("topic create wide --queues 2 --groups 2");
        await().until(() -> {
            send("wide", 1);
            return runOk("topic list -o json").items().findParents("messages").stream()
                    .noneMatch(row -> row.path("name").asText().equals("wide")
                            && row.get("messages").asLong() == 0);
        });
        run("topic truncate wide --queue 0 --yes").assertFailed(2, "select one with --broker-group");

        assertThat(deleted("wide")).isGreaterThanOrEqualTo(2);
        assertThat(deleted("wide --broker-group g1")).isZero();
        assertThat(deleted("wide --broker-group g2")).isZero();
    }
}
