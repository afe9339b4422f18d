package io.argosy.broker;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.awaitility.Awaitility.await;

import io.argosy.broker.state.command.ConfigureTopic;
import io.argosy.broker.state.command.CreateTopic;
import io.argosy.broker.state.command.RetentionSizeLimit;
import io.argosy.broker.state.group.CommittedOffset;
import io.argosy.broker.state.group.GroupQueueKey;
import io.argosy.broker.state.group.ProgressChange;
import io.argosy.broker.state.group.UpdateConsumerProgress;
import io.argosy.broker.state.history.DeleteBefore;
import io.argosy.broker.state.topic.TopicLimits;
import io.argosy.client.ArgosyClient;
import io.argosy.client.Message;
import io.argosy.client.Producer;
import io.argosy.raft.EntryType;
import io.argosy.raft.RaftNode;
import io.argosy.wire.batch.CompactBatch;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;

/**
 * Stores an example of each feature of level 21, for {@link GoldenWriter}: a consumer group with a Kafka name, whose only progress is
 * an offset reset, a commit with an epoch, and a truncated topic with the retention settings. The leader itself moves the saved
 * messages of the earlier examples to a history file.
 */
record GoldenLevel21Features(GoldenWriter writer, LocalCluster cluster) {
    static final String GROUP = "shop/订单:reset";
    static final GroupQueueKey COMMITTED_QUEUE = new GroupQueueKey("shop.epoch", GoldenLevel19Features.TOPIC_ID, 0);
    static final CommittedOffset COMMIT = new CommittedOffset(1, "", 1);
    static final String TOPIC = "chronicle";
    static final RetentionSizeLimit SIZE_LIMIT = RetentionSizeLimit.of(1L << 30);
    static final long STORAGE_LIMIT_BYTES = 1L << 32;

    void writeSampleData() throws Exception {
        writeTruncatedTopic();
        var reset = new UpdateConsumerProgress.QueueChange(
                new GroupQueueKey(GROUP, GoldenLevel19Features.TOPIC_ID, 0), new ProgressChange.OffsetReset(1, 1));
        var commit = new UpdateConsumerProgress.QueueChange(COMMITTED_QUEUE, COMMIT);
        writer.commit(new UpdateConsumerProgress(
                GoldenWriter.now(), List.of(GROUP, COMMITTED_QUEUE.group()), List.of(reset, commit)));
    }

    private void writeTruncatedTopic() throws Exception {
        writer.commit(new CreateTopic(GoldenWriter.now(), TOPIC, 1, TopicLimits.RETENTION_FOREVER));
        var settings = BrokerFixtures.retentionSettings(Optional.empty(), Optional.empty());
        writer.commit(new ConfigureTopic(GoldenWriter.now(), TOPIC, settings.withSizeLimit(Optional.of(SIZE_LIMIT))));
        RaftNode node = cluster.broker(cluster.awaitLeader()).node();
        long from = node.status().appliedIndex() + 1;
        try (ArgosyClient client = cluster.client();
                Producer producer = client.producer().build()) {
            for (int i = 0; i < 3; i++) {
                producer.send(Message.of(TOPIC, ("year " + i).getBytes(UTF_8)));
            }
        }
        int topicId = node.log().readBlocking(from, 1 << 20).stream()
                .filter(entry ->
                        entry.type() == EntryType.COMMAND && entry.payload().get() == CompactBatch.TYPE_BYTE)
                .map(entry -> CompactBatch.of(entry.payload()).topicId())
                .findFirst()
                .orElseThrow();
        writer.commit(new DeleteBefore(GoldenWriter.now(), List.of(new DeleteBefore.StartOffset(topicId, 0, 1))));
        await().until(() -> IntStream.rangeClosed(1, 3).allMatch(writer::hasHistoryFile));
    }
}
