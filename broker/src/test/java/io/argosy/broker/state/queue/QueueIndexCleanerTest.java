package io.argosy.broker.state.queue;

import static org.assertj.core.api.Assertions.assertThat;

import io.argosy.broker.state.store.InMemoryStateStore;
import io.argosy.broker.state.store.StateStore;
import io.argosy.broker.state.store.StateStore.Family;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class QueueIndexCleanerTest {

    private final InMemoryStateStore store = new InMemoryStateStore();
    private long trimIndex;
    private final QueueIndexCleaner cleaner =
            new QueueIndexCleaner((topicId, queueId, range) -> range.logIndex() <= trimIndex);
    private long appliedIndex;

    /** Runs of one message each; the log index of each is its offset + 1. */
    private void fillQueue(int topicId, int queueId, int messages) {
        try (StateStore.Batch batch = store.newBatch()) {
            for (int offset = 0; offset < messages; offset++) {
                batch.put(
                        Family.QUEUE_INDEX,
                        QueueIndex.key(topicId, queueId, offset),
                        ConsecutiveMessageRange.encode(offset + 1, 0, 1, 0, TagHashes.NONE, TagHashes.NONE, 0, 0));
            }
            store.write(batch, ++appliedIndex);
        }
    }

    private void runCleaner(int times) {
        runCleaner(times, 0);
    }

    private void runCleaner(int times, int appendedQueues) {
        for (int i = 0; i < times; i++) {
            try (StateStore.Batch batch = store.newBatch()) {
                cleaner.run(store, batch, appendedQueues);
                store.write(batch, ++appliedIndex);
            }
        }
    }

    /** Offsets by queue, "topic/queue". */
    private Map<String, List<Long>> remainingOffsets() {
        Map<String, List<Long>> left = new TreeMap<>();
        store.scan(Family.QUEUE_INDEX, new byte[16], new byte[] {127}, (bytes, value) -> {
            ByteBuffer key = ByteBuffer.wrap(bytes);
            left.merge(
                    key.getInt() + "/" + key.getInt(),
                    List.of(key.getLong()),
                    (some, more) -> java.util.stream.Stream.concat(some.stream(), more.stream())
                            .toList());
            return true;
        });
        return left;
    }

    @Test
    void largerApplyBatchCleansMoreQueues() {
        IntStream.range(0, 100).forEach(queueId -> fillQueue(1, queueId, 2));
        trimIndex = 1;

        cleaner.scheduleCleanup();
        runCleaner(1, 3_200);

        assertThat(remainingOffsets().values()).containsOnly(List.of(1L));
    }

    @Test
    void removesTrimmedKeysExceptTheLastOfAQueue() {
        fillQueue(1, 0, 5);
        fillQueue(1, 7, 13);
        fillQueue(2, 0, 1);
        fillQueue(2, 65_535, 9);
        fillQueue(3, 0, 12);
        trimIndex = 10;

        cleaner.scheduleCleanup();
        runCleaner(1);

        assertThat(remainingOffsets())
                .containsOnly(
                        Map.entry("1/0", List.of(4L)),
                        Map.entry("1/7", List.of(10L, 11L, 12L)),
                        Map.entry("2/0", List.of(0L)),
                        Map.entry("2/65535", List.of(8L)),
                        Map.entry("3/0", List.of(10L, 11L)));
    }

    @Test
    void queueWithManyKeysTakesSeveralPasses() {
        fillQueue(1, 0, 5000);
        fillQueue(1, 1, 3);
        trimIndex = 4990;

        cleaner.scheduleCleanup();
        runCleaner(1);
        assertThat(remainingOffsets().get("1/0")).hasSizeBetween(3000, 4500);
        runCleaner(9);

        assertThat(remainingOffsets().get("1/0"))
                .isEqualTo(IntStream.range(4990, 5000).mapToObj(Long::valueOf).toList());
        assertThat(remainingOffsets().get("1/1")).containsExactly(2L);
    }

    @Test
    void frequentTrimsDoNotStarveTheLastQueue() {
        for (int queue = 0; queue < 100; queue++) {
            fillQueue(1, queue, 30);
        }

        for (trimIndex = 1; trimIndex <= 30; trimIndex++) {
            cleaner.scheduleCleanup();
            runCleaner(1);
        }
        assertThat(remainingOffsets().get("1/99")).hasSizeLessThan(30);

        runCleaner(30);
        assertThat(remainingOffsets().values())
                .allSatisfy(offsets -> assertThat(offsets).containsExactly(29L));
    }

    @Test
    void passLeavesNoGapInTheStoreOfASnapshot() {
        fillQueue(1, 0, 5000);
        trimIndex = 4000;
        cleaner.scheduleCleanup();
        runCleaner(1);

        fillQueue(1, 0, 5000);
        cleaner.restart();
        runCleaner(1);

        assertThat(remainingOffsets().get("1/0")).doesNotContain(0L).contains(3000L);
    }
}
