package io.argosy.broker;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import io.argosy.broker.state.command.CleanupPolicy;
import io.argosy.broker.state.command.CompactionPolicy;
import io.argosy.broker.state.command.ConfigureTopic;
import io.argosy.broker.state.command.CreateTopic;
import io.argosy.broker.state.command.PublishRecords;
import io.argosy.broker.state.command.RetentionSizeLimit;
import io.argosy.broker.state.group.CommittedOffset;
import io.argosy.broker.state.group.GroupGeneration;
import io.argosy.broker.state.group.GroupQueueKey;
import io.argosy.broker.state.group.MemberState;
import io.argosy.broker.state.group.ProgressChange;
import io.argosy.broker.state.group.StoreGeneration;
import io.argosy.broker.state.group.StoreMembers;
import io.argosy.broker.state.group.UpdateConsumerProgress;
import io.argosy.broker.state.history.DeleteBefore;
import io.argosy.broker.state.records.RecordBatch;
import io.argosy.broker.state.records.TestRecordBatch;
import io.argosy.broker.state.topic.TopicLimits;
import io.argosy.broker.state.transaction.TransactionCommand;
import io.argosy.client.ArgosyClient;
import io.argosy.client.Message;
import io.argosy.client.Producer;
import io.argosy.raft.EntryType;
import io.argosy.raft.RaftNode;
import io.argosy.wire.batch.CompactBatch;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.stream.IntStream;

/**
 * Stores an example of each feature of level 21, for {@link GoldenWriter}: a consumer group with a Kafka name, whose only progress is
 * an offset reset, a commit with an epoch, a member of the consumer protocol, a truncated topic with the retention settings, and transactions in a compacted topic. The leader itself moves the saved
 * messages of the earlier examples to a history file.
 */
record GoldenLevel21Features(GoldenWriter writer, LocalCluster cluster) {
    static final String GROUP = "shop/订单:reset";
    static final GroupQueueKey COMMITTED_QUEUE = new GroupQueueKey("shop.epoch", GoldenLevel19Features.TOPIC_ID, 0);
    static final CommittedOffset COMMIT = new CommittedOffset(1, "", 1);
    static final String TOPIC = "chronicle";
    static final RetentionSizeLimit SIZE_LIMIT = RetentionSizeLimit.of(1L << 30);
    static final String COMPACTED_TOPIC = "balances";
    static final CompactionPolicy COMPACTION = CompactionPolicy.of(CleanupPolicy.COMPACT, 1000, 2000, 1L << 50, 0.25);
    static final String TRANSACTIONAL_ID = "账本-1";
    static final GroupQueueKey TRANSACTION_QUEUE =
            new GroupQueueKey("shop.transactions", GoldenLevel19Features.TOPIC_ID, 0);
    static final String ASSIGNED_GROUP = "shop.assigned";
    static final GroupGeneration ASSIGNED_GENERATION = assignedGeneration();

    static final long STORAGE_LIMIT_BYTES = 1L << 32;

    void writeSampleData() throws Exception {
        writeTruncatedTopic();
        writeTransactions();
        Broker leader = cluster.broker(cluster.awaitLeader());
        new GoldenKafkaTopics(Map.of("bootstrap.servers", leader.clientAddress().toString())).writeSampleData(leader);
        long term = leader.node().status().term();
        writer.commit(new StoreMembers(
                new StoreGeneration(
                        GoldenWriter.now(), term, ASSIGNED_GROUP, ASSIGNED_GENERATION, GoldenLevel20Features.EPOCH),
                List.of("former")));
        var reset = new UpdateConsumerProgress.QueueChange(
                new GroupQueueKey(GROUP, GoldenLevel19Features.TOPIC_ID, 0), new ProgressChange.OffsetReset(1, 1));
        var commit = new UpdateConsumerProgress.QueueChange(COMMITTED_QUEUE, COMMIT);
        writer.commit(new UpdateConsumerProgress(
                GoldenWriter.now(), List.of(GROUP, COMMITTED_QUEUE.group()), List.of(reset, commit)));
    }

    /** Returns a member that must release one partition before it gets another. */
    private static GroupGeneration assignedGeneration() {
        var topic = new MemberState.Topic(TOPIC, new UUID(1, 2));
        var kept = new MemberState.Partition(topic, 0);
        var state = new MemberState(
                new MemberState.Subscription(List.of(TOPIC), "chron.*", "range", "rack"),
                3,
                2,
                Map.of(kept, 1),
                Map.of(new MemberState.Partition(topic, 1), 2),
                Set.of(kept, new MemberState.Partition(topic, 2)));
        var profile =
                new GroupGeneration.Profile("", "app", "127.0.0.1:1", 45_000, 3_600_000, List.of(), List.of(TOPIC));
        var member = new GroupGeneration.Member("m", "instance", profile, ByteString.EMPTY, Optional.of(state));
        return new GroupGeneration(
                4, GroupGeneration.Phase.STABLE, "consumer", "range", GroupGeneration.BROKER_ASSIGNOR, List.of(member));
    }

    /** Leaves a committed, an aborted and an open transaction in a compacted topic. */
    private void writeTransactions() throws Exception {
        writer.commit(BrokerFixtures.compactedTopic(GoldenWriter.now(), COMPACTED_TOPIC, 1, COMPACTION));
        int topicId = sendThreeMessages(COMPACTED_TOPIC);
        var claim = new TransactionCommand.Claim(TRANSACTIONAL_ID, 21, (short) 0);
        writer.commit(TransactionCommand.init(
                GoldenWriter.now(),
                new TransactionCommand.Claim(TRANSACTIONAL_ID, -1, (short) -1),
                claim.producerId(),
                3_600_000,
                0));
        for (int sequence = 0; sequence < 3; sequence++) {
            writer.commit(TransactionCommand.begin(GoldenWriter.now(), claim));
            ByteBuffer batch = TestRecordBatch.of()
                    .producer(claim.producerId(), 0, sequence)
                    .add(1, new byte[] {(byte) sequence}, null)
                    .bytes()
                    .putShort(RecordBatch.ATTRIBUTES_POSITION, (short) RecordBatch.TRANSACTIONAL_FLAG);
            writer.commit(new PublishRecords(
                    GoldenWriter.now(), topicId, 0, 0, sequence, RecordBatch.of(TestRecordBatch.withChecksum(batch))));
            writer.commit(TransactionCommand.stageOffsets(
                    GoldenWriter.now(), claim, false, Map.of(TRANSACTION_QUEUE, new CommittedOffset(sequence, "m"))));
            if (sequence < 2) {
                writer.commit(TransactionCommand.end(GoldenWriter.now(), claim, sequence == 0, false, 0));
            }
        }
    }

    private void writeTruncatedTopic() throws Exception {
        writer.commit(new CreateTopic(GoldenWriter.now(), TOPIC, 1, TopicLimits.RETENTION_FOREVER));
        var settings = BrokerFixtures.retentionSettings(Optional.empty(), Optional.empty());
        writer.commit(new ConfigureTopic(GoldenWriter.now(), TOPIC, settings.withSizeLimit(Optional.of(SIZE_LIMIT))));
        int topicId = sendThreeMessages(TOPIC);
        writer.commit(new DeleteBefore(GoldenWriter.now(), List.of(new DeleteBefore.StartOffset(topicId, 0, 1))));
        await().until(() -> IntStream.rangeClosed(1, 3).allMatch(writer::hasHistoryFile));
    }

    /** Returns the ID of the topic. */
    private int sendThreeMessages(String topic) {
        RaftNode node = cluster.broker(cluster.awaitLeader()).node();
        long from = node.status().appliedIndex() + 1;
        try (ArgosyClient client = cluster.client();
                Producer producer = client.producer().build()) {
            for (int i = 0; i < 3; i++) {
                producer.send(Message.builder(topic, ("year " + i).getBytes(UTF_8))
                        .keys("year")
                        .build());
            }
        }
        return node.log().readBlocking(from, 1 << 20).stream()
                .filter(entry ->
                        entry.type() == EntryType.COMMAND && entry.payload().get() == CompactBatch.TYPE_BYTE)
                .map(entry -> CompactBatch.of(entry.payload()).topicId())
                .findFirst()
                .orElseThrow();
    }
}
