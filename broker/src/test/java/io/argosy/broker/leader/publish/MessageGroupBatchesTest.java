package io.argosy.broker.leader.publish;

import static io.argosy.broker.BrokerFixtures.anonymousContext;
import static io.argosy.broker.TestProtos.propertiesWithId;
import static io.argosy.broker.TestProtos.sendRequest;
import static io.argosy.broker.TestProtos.textMessage;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.argosy.broker.BatchWrites;
import io.argosy.broker.LeaderFixture;
import io.argosy.broker.TestSettings;
import io.argosy.broker.api.ErrorCode;
import io.argosy.broker.leader.core.CommandProposer.Outcome;
import io.argosy.broker.state.command.ConfigureTopic;
import io.argosy.broker.state.command.CreateTopic;
import io.argosy.broker.state.command.FullLogPolicy;
import io.argosy.broker.state.command.TopicType;
import io.argosy.broker.state.feature.Feature;
import io.argosy.broker.state.queue.ConsecutiveMessageRange;
import io.argosy.broker.state.store.InMemoryStateStore;
import io.argosy.proto.v2.Message;
import io.argosy.proto.v2.MessageType;
import io.argosy.proto.v2.SendMessageResponse;
import io.argosy.proto.v2.SystemProperties;
import io.argosy.wire.batch.BytesHash;
import io.argosy.wire.batch.CompactBatchBuilder;
import io.argosy.wire.batch.MessageGroupPartitioner;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Compact batches with message groups, and what clients are told so that they can make them. */
final class MessageGroupBatchesTest {

    private static final int TOPIC_ID = 1;

    /** In queue 1 of two, and in queue 3 of four. */
    private static final List<String> GROUPS = IntStream.range(0, 100)
            .mapToObj(number -> "order-" + number)
            .filter(group -> MessageGroupPartitioner.queueOf(BytesHash.ofTag(group), 4) == 3)
            .toList();

    private static final String GROUP = GROUPS.get(0);

    private LeaderFixture leader = leaderAtFeatureLevel(Feature.LEVEL_SUPPORTED);

    @Test
    void batchedMessagesKeepTheirMessageGroups() throws Exception {
        sendUnbatched(GROUP);

        assertThat(publish(batch(1, 1, GROUP, GROUPS.get(1)))).isEqualTo(new Outcome.Done<>(1L));

        SystemProperties last =
                Message.parseFrom(leader.messages(TOPIC_ID, 1).get(2).bytes()).getSystemProperties();
        assertThat(last.getMessageGroup()).isEqualTo(GROUPS.get(1));
        assertThat(last.getMessageType()).isEqualTo(MessageType.FIFO);
        assertThat(last.getTag()).isEqualTo("tag");
        List<ConsecutiveMessageRange> ranges = leader.queues.locate(TOPIC_ID, 1, 0, 3);
        assertThat(ranges.get(1).messageGroupHash(0)).isEqualTo(ranges.get(0).messageGroupHash(0));
        assertThat(ranges.get(1).messageGroupHash(1)).isEqualTo(BytesHash.ofTag(GROUPS.get(1)));
        assertThat(ranges.get(1).tagHash(1)).isEqualTo(BytesHash.ofTag("tag"));
    }

    @Test
    void messageGroupsAreNotRemappedToAddedQueues() {
        alterTopic(TopicType.FIFO, 4);

        assertThat(MessageGroupPartitioner.fifoQueueCountOf(sendUnbatched(GROUP)))
                .isEqualTo(2);
        assertThat(errorCodeOf(publish(batch(3, 1, GROUP)))).isEqualTo(ErrorCode.ILLEGAL_MESSAGE_GROUP);
        assertThat(publish(batch(1, 2, GROUP))).isEqualTo(new Outcome.Done<>(1L));
    }

    @Test
    void batchIsRejectedIfAMessageGroupMapsToAnotherQueue() {
        String other = IntStream.range(0, 100)
                .mapToObj(number -> "order-" + number)
                .filter(group -> MessageGroupPartitioner.queueOf(BytesHash.ofTag(group), 2) == 0)
                .findFirst()
                .orElseThrow();

        assertThat(errorCodeOf(publish(batch(1, 1, GROUP, other)))).isEqualTo(ErrorCode.ILLEGAL_MESSAGE_GROUP);
        assertThat(errorCodeOf(publish(batch(7, 2, GROUP)))).isEqualTo(ErrorCode.ILLEGAL_MESSAGE_GROUP);
        assertThat(leader.messages(TOPIC_ID, 1)).isEmpty();
    }

    @Test
    void retriedBatchGetsTheOriginalResponseAfterQueueRemappingAndRestart() {
        assertThat(publish(batch(1, 1, GROUP))).isEqualTo(new Outcome.Done<>(0L));
        assertThat(errorCodeOf(publish(batch(3, 2, GROUP)))).isEqualTo(ErrorCode.ILLEGAL_MESSAGE_GROUP);
        alterTopic(TopicType.NORMAL, 4);
        assertThat(publish(batch(1, 1, GROUP))).isEqualTo(new Outcome.Done<>(0L));
        alterTopic(TopicType.FIFO, 4);

        leader.store.flush();
        leader = new LeaderFixture(((InMemoryStateStore) leader.store).crashAndReopen(), leader.raft.entries());

        assertThat(publish(batch(1, 1, GROUP))).isEqualTo(new Outcome.Done<>(0L));
        assertThat(errorCodeOf(publish(batch(3, 2, GROUP)))).isEqualTo(ErrorCode.ILLEGAL_MESSAGE_GROUP);
        assertThat(publish(batch(3, 3, GROUP))).isEqualTo(new Outcome.Done<>(0L));
    }

    @Test
    void nonFifoTopicRejectsMessageGroups() {
        alterTopic(TopicType.NORMAL, 2);

        assertThat(errorCodeOf(publish(batch(1, 1, GROUP)))).isEqualTo(ErrorCode.ILLEGAL_MESSAGE_GROUP);
        assertThat(MessageGroupPartitioner.fifoQueueCountOf(sendUnbatched(GROUP)))
                .isZero();
    }

    @Test
    void messageGroupBatchesAreDisabledBelowTheFeatureLevel() {
        leader = leaderAtFeatureLevel(Feature.BATCH_VERSION_2.level() - 1);

        assertThat(MessageGroupPartitioner.fifoQueueCountOf(sendUnbatched(GROUP)))
                .isZero();
        assertThat(publish(batch(1, 1, GROUP)).error()).isPresent();
        assertThat(leader.raft.entries()).hasSize(2);
    }

    @Test
    void brokenBatchesDoNotEnterTheLog() {
        byte[] unflagged = batch(1, 1, GROUP);
        unflagged[1] = 1;
        unflagged[54] &= ~8;
        CompactBatches.fixChecksum(unflagged);
        String[] many = new String[20_000];
        Arrays.fill(many, GROUP);

        assertThat(errorCodeOf(publish(unflagged))).isEqualTo(ErrorCode.MESSAGE_CORRUPTED);
        assertThat(errorCodeOf(publish(batch(1, 1, GROUP, "")))).isEqualTo(ErrorCode.MESSAGE_CORRUPTED);
        assertThat(errorCodeOf(publish(batch(1, 1, "g".repeat(64))))).isEqualTo(ErrorCode.ILLEGAL_MESSAGE_GROUP);
        assertThat(errorCodeOf(publish(batch(1, 1, many)))).isEqualTo(ErrorCode.PAYLOAD_TOO_LARGE);
        assertThat(leader.raft.entries()).hasSize(1);
    }

    private static LeaderFixture leaderAtFeatureLevel(int level) {
        LeaderFixture leader = new LeaderFixture(new InMemoryStateStore());
        leader.startAtLevel(level);
        leader.commit(new CreateTopic(1, "steps", 2, Duration.ofHours(1), FullLogPolicy.DELETE_OLDEST, TopicType.FIFO));
        return leader;
    }

    private void alterTopic(TopicType type, int queues) {
        leader.commit(new ConfigureTopic(
                2, "steps", TestSettings.topic(Optional.of(type), Optional.empty(), OptionalInt.of(queues))));
    }

    private static byte[] batch(int queueId, long sequence, String... groups) {
        CompactBatchBuilder batch = new CompactBatchBuilder(new byte[64], "there");
        for (String group : groups) {
            batch.add(
                    ByteBuffer.wrap("step".getBytes(UTF_8)),
                    Optional.of("tag"),
                    List.of(),
                    Map.of(),
                    Optional.of(group));
        }
        return CompactBatches.sealToBytes(batch, 1, queueId, sequence);
    }

    private Outcome<Long> publish(byte[] batch) {
        List<Outcome<Long>> results = new ArrayList<>();
        BatchWrites.publish(
                leader.batchPublisher(), anonymousContext("c", "", "", "", "", 0), "steps", batch, results::add);
        return results.get(0);
    }

    private SendMessageResponse sendUnbatched(String group) {
        return leader.send(
                sendRequest(textMessage("steps", propertiesWithId("id").setMessageGroup(group), "step")));
    }

    private static ErrorCode errorCodeOf(Outcome<Long> result) {
        return result.error().orElseThrow().code();
    }
}
