package io.argosy.broker.state.queue;

import static org.assertj.core.api.Assertions.assertThat;

import io.argosy.broker.LeaderFixture;
import io.argosy.broker.state.command.CreateTopic;
import io.argosy.broker.state.command.PublishBatch;
import io.argosy.broker.state.command.PublishRecords;
import io.argosy.broker.state.records.TestRecordBatch;
import io.argosy.broker.state.store.InMemoryStateStore;
import io.argosy.broker.state.store.StateStore;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

class RecordTimesTest {
    @Test
    void recordTimesLeaveAllOtherFieldsOfARangeReadable() {
        byte[] plain = ConsecutiveMessageRange.encode(7, 0, 2, 1000, i -> i + 1, i -> i + 5, 70_000, 300);
        byte[] value =
                ConsecutiveMessageRange.withTtls(ConsecutiveMessageRange.withRecordTimes(plain, 40, 50), i -> i + 10);
        ConsecutiveMessageRange range = ConsecutiveMessageRange.decode(0, 0, value);

        assertThat(ConsecutiveMessageRange.encodedBytes(value, 0)).isEqualTo(value.length);
        assertThat(new long[] {
                    range.tagHash(1),
                    range.messageGroupHash(1),
                    range.deadlineMillis(1),
                    range.maxRecordTimeMillis(),
                    range.highestRecordTimeSoFarMillis(),
                    range.sizeBytes(),
                    range.cumulativeBytesAtStart()
                })
                .containsExactly(2, 6, 1011, 40, 50, 70_000, 300);
    }

    @Test
    void otherMessagesStoreRecordTimesOnlyWhileARecordIsAheadOfThem() {
        LeaderFixture leader = new LeaderFixture(new InMemoryStateStore());
        leader.commit(new CreateTopic(1, "orders", 1, Duration.ofDays(1)));
        leader.commit(messageAt(10));
        leader.commit(messageAt(10));
        leader.commit(new PublishRecords(
                10, 1, 0, 0, 0, TestRecordBatch.of().add(20, null, null).build()));
        leader.commit(messageAt(19));
        leader.commit(messageAt(20));

        assertThat(LongStream.of(1, 2, 3, 4)
                        .mapToObj(offset -> leader.store
                                .get(StateStore.Family.QUEUE_INDEX, QueueIndex.key(1, 0, offset))
                                .orElseThrow()
                                .length))
                .containsExactly(32, 48, 48, 32);
    }

    private static PublishBatch messageAt(long timeMillis) {
        var batch = new PublishBatch.Builder(1, 0, timeMillis, PublishBatch.ClientHash.NONE, 1, 2);
        batch.add(ByteBuffer.wrap(new byte[] {0x22, 0}), 0, 2, 0); // A message with an empty body.
        return batch.build();
    }
}
