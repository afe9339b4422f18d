package io.argosy.broker.leader.publish;

import static io.argosy.broker.TestProtos.propertiesWithId;
import static org.assertj.core.api.Assertions.assertThat;

import io.argosy.broker.api.ErrorCode;
import io.argosy.broker.state.command.ConditionalEnqueue;
import io.argosy.broker.state.command.MarkRestored;
import io.argosy.broker.state.command.MessagePayload;
import io.argosy.broker.state.command.PublishBatch;
import io.argosy.broker.state.command.ReleasePendingBatch;
import io.argosy.broker.state.command.SaveMessages;
import io.argosy.broker.state.command.StorePendingBatch;
import io.argosy.broker.state.command.StorePendingMessages;
import io.argosy.broker.state.command.TopicType;
import io.argosy.broker.state.command.TrimLog;
import io.argosy.broker.state.feature.Feature;
import io.argosy.broker.state.message.TtlPropertyReader;
import io.argosy.broker.state.pending.PendingMessage;
import io.argosy.broker.state.queue.ConsecutiveMessageRange;
import io.argosy.proto.v2.Code;
import io.argosy.proto.v2.SendMessageRequest;
import io.argosy.proto.v2.SystemProperties;
import io.argosy.wire.batch.CompactBatch;
import io.argosy.wire.batch.CompactBatchBuilder;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

final class TimeToLiveSendTest extends SendFixture {

    private static final long NEVER = ConsecutiveMessageRange.NO_DEADLINE;

    TimeToLiveSendTest() {
        super(TopicType.NORMAL);
    }

    private static SendMessageRequest.Builder withTtl(SystemProperties.Builder system, String ttl) {
        SendMessageRequest.Builder request = request(system);
        request.getMessagesBuilder(0).putUserProperties("other", "1").putUserProperties("ARGOSY_TTL_MS", ttl);
        return request;
    }

    /** An empty text stands for a message without a time to live. */
    private static CompactBatchBuilder builder(String... ttls) {
        CompactBatchBuilder batch = new CompactBatchBuilder(new byte[8], "");
        for (String ttl : ttls) {
            batch.add(
                    ByteBuffer.allocate(1),
                    Optional.of("tag" + ttl),
                    List.of(),
                    ttl.isEmpty() ? Map.of() : Map.of("ARGOSY_TTL_MS", ttl));
        }
        return batch;
    }

    private static byte[] batch(String... ttls) {
        return CompactBatches.sealToBytes(builder(ttls), 0, 0, 1);
    }

    private List<Long> deadlinesFrom(long offset) {
        return leader.queues.locate(TOPIC_ID, 0, offset, 100).stream()
                .flatMap(range -> IntStream.range(0, range.count()).mapToObj(range::deadlineMillis))
                .toList();
    }

    private ByteBuffer lastPayload() {
        return leader.raft.entries().get(leader.raft.entries().size() - 1).payload();
    }

    @Test
    void eachMessageHasItsOwnDeadlineAlsoAfterARestart() {
        codeOf(request(propertiesWithId("a")));
        assertThat(leader.queues.hasExpiringMessages(TOPIC_ID)).isFalse();

        codeOf(withTtl(propertiesWithId("b"), "31622400000"));
        publish(batch("9", "", "1"), batch("5", "5"), batch(""));
        long bytes = leader.queues.cumulativeQueueBytes(TOPIC_ID, 0);
        restart();

        assertThat(leader.queues.hasExpiringMessages(TOPIC_ID)).isTrue();
        assertThat(leader.queues.cumulativeQueueBytes(TOPIC_ID, 0)).isEqualTo(bytes);
        assertThat(deadlinesFrom(0)).startsWith(NEVER, now() + 31_622_400_000L, now() + 9);
        assertThat(deadlinesFrom(3)).containsExactly(NEVER, now() + 1, now() + 5, now() + 5, NEVER);
    }

    @Test
    void topicDefaultAppliesOnlyToNewMessagesWithoutTheirOwnTime() {
        publish(batch(""));
        setPolicy(Duration.ofSeconds(1), Duration.ZERO);
        publish(batch("", "2000"), CompactBatches.batch(0, 0, 1, "plain"));
        codeOf(request(propertiesWithId("a")));
        setPolicy(Duration.ZERO, Duration.ZERO);
        publish(batch(""));

        assertThat(deadlinesFrom(0))
                .containsExactly(NEVER, now() + 1000, now() + 2000, now() + 1000, now() + 1000, NEVER);
    }

    @Test
    void timeOfADelayedOrTransactionalMessageCountsFromItsRelease() {
        codeOf(withTtl(delayed("a"), "5"));
        var due = new ConditionalEnqueue.PendingDue(List.of(PendingMessage.ticket(2, 0)));
        PublishBatch single = StorePendingMessages.decode(lastPayload()).messages();
        CompactBatchBuilder halves = builder("7", "");
        halves.setDueTime(CompactBatch.HALF_MESSAGE_DUE_TIME);
        halves.setDueTime(CompactBatch.HALF_MESSAGE_DUE_TIME);
        publish(CompactBatches.sealToBytes(halves, 1, 0, 1));
        CompactBatch compact = StorePendingBatch.decode(lastPayload()).batch();

        leader.nowMillis.addAndGet(60_000);
        setPolicy(Duration.ofSeconds(1), Duration.ZERO);
        leader.commit(new ConditionalEnqueue(now(), due, single));
        leader.commit(new ReleasePendingBatch(now(), PendingMessage.ticket(3, 0), compact));

        assertThat(deadlinesFrom(0)).containsExactly(now() + 5, now() + 7, now() + 1000);
    }

    @Test
    void deadlineOfASavedMessageSurvivesATrimAndARestore() {
        leader.startAtLevel(Feature.HISTORY_FILES.level() - 1);
        codeOf(withTtl(propertiesWithId("a"), "5"));
        var row = new SaveMessages.Row(1, new MessagePayload(lastPayload(), 0));
        long index = leader.commit(
                new SaveMessages(now() + 1, List.of(new SaveMessages.QueuePart(TOPIC_ID, 0, 0, 2, 3, List.of(row)))));
        leader.commit(new TrimLog(now() + 2, index));
        leader.commit(new MarkRestored(now() + 3, 1000, Optional.empty()));
        restart();

        assertThat(leader.queues.firstOffsetInLog(TOPIC_ID, 0)).isEqualTo(1);
        assertThat(deadlinesFrom(0)).containsExactly(now() + 5);
    }

    @Test
    void invalidTimesAreRejected() {
        for (String ttl : List.of("0", "-1", "1.5", "30s", " ", "31622400001", "18446744073709551617")) {
            assertThat(codeOf(withTtl(propertiesWithId("a"), ttl))).isEqualTo(Code.ILLEGAL_MESSAGE_PROPERTY_KEY);
            assertThat(errorOf(batch(ttl))).isEqualTo(ErrorCode.ILLEGAL_MESSAGE_PROPERTY_KEY);
        }
    }

    @Test
    void lowerFeatureLevelRejectsATimeAndIgnoresOneThatAnOlderLeaderAccepted() {
        codeOf(withTtl(propertiesWithId("a"), "5"));
        PublishBatch accepted = PublishBatch.of(lastPayload());
        leader = leaderAt(17, TopicType.NORMAL);

        assertThat(codeOf(withTtl(propertiesWithId("a"), "5"))).isEqualTo(Code.UNSUPPORTED);
        assertThat(errorOf(batch("5"))).isEqualTo(ErrorCode.UNSUPPORTED);
        leader.commit(accepted);
        assertThat(deadlinesFrom(0)).containsExactly(NEVER);
    }

    @Test
    void arbitraryBytesHaveNoTimeToLive() {
        Random random = new Random(1);
        for (int i = 0; i < 20_000; i++) {
            byte[] bytes = new byte[random.nextInt(200)];
            random.nextBytes(bytes);
            assertThat(TtlPropertyReader.ttlMillisOf(ByteBuffer.wrap(bytes), 0, bytes.length))
                    .isZero();
        }
    }
}
