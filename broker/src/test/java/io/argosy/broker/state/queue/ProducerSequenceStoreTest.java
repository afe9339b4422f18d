package io.argosy.broker.state.queue;

import static org.assertj.core.api.Assertions.assertThat;

import io.argosy.broker.leader.publish.CompactBatches;
import io.argosy.broker.state.store.InMemoryStateStore;
import io.argosy.broker.state.store.StateStore;
import io.argosy.broker.state.store.StateStore.Family;
import io.argosy.wire.batch.CompactBatch;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ProducerSequenceStoreTest {

    private static final long WINDOW_MILLIS = 100;
    private static final int ROWS_MAX = 12;

    private final StateStore store = new InMemoryStateStore();

    private ProducerSequenceStore load(int entryRowsMax) {
        return new ProducerSequenceStore(store, new ProducerSequenceTable(WINDOW_MILLIS, ROWS_MAX), entryRowsMax);
    }

    private void write(ProducerSequenceStore rows, long logIndex) {
        try (StateStore.Batch batch = store.newBatch()) {
            rows.writeTo(batch);
            store.write(batch, logIndex);
        }
    }

    private static CompactBatch batch(Random random, long sequence) {
        byte[] batch = CompactBatches.batch(1 + random.nextInt(2), random.nextInt(9), sequence, "m");
        return CompactBatch.of(CompactBatches.command(batch, 1, 1));
    }

    /** Oldest first. */
    private static List<String> trackedBatches(ProducerSequenceStore rows) {
        ProducerSequenceTable all = rows.sequences();
        return Arrays.stream(all.rowsOf(1))
                .mapToObj(row -> all.producerId(row) + "/" + all.queueId(row) + " " + all.sequence(row) + " "
                        + all.messageIdCounter(row) + " " + all.baseOffset(row) + " " + all.entryRowLogIndex(row))
                .toList();
    }

    @ParameterizedTest
    @CsvSource({"1, 12", "2, 12", "3, 12", "4, 1", "5, 3"})
    void sequencesSurviveARestartAndRowsExpireWithTheWindow(long seed, int entryRowsMax) {
        Random random = new Random(seed);
        ProducerSequenceStore rows = load(entryRowsMax);
        long nowMillis = 0;
        for (long logIndex = 1; logIndex <= 500; logIndex++) {
            nowMillis += random.nextInt(20);
            if (random.nextInt(3) == 0) {
                rows.recordBatch(logIndex, batch(random, logIndex), random.nextInt(), random.nextLong(), nowMillis);
            } else {
                for (int left = 1 + random.nextInt(5); left > 0; left--) {
                    rows.recordMultiQueueBatch(
                            logIndex, batch(random, logIndex), random.nextInt(), random.nextLong(), nowMillis);
                }
                rows.finishLogEntry(logIndex, nowMillis);
            }
            write(rows, logIndex);

            ProducerSequenceStore restarted = load(entryRowsMax);
            assertThat(trackedBatches(restarted))
                    .isEqualTo(trackedBatches(rows))
                    .hasSizeBetween(1, ROWS_MAX);
            assertThat(Arrays.stream(rows.sequences().rowsOf(1))
                            .mapToLong(rows.sequences()::entryRowLogIndex)
                            .filter(entry -> entry != ProducerSequenceTable.NO_ENTRY_ROW)
                            .distinct())
                    .hasSizeLessThanOrEqualTo(entryRowsMax);
            rows = random.nextInt(10) == 0 ? restarted : rows;
        }

        rows.evictOldRows(nowMillis + WINDOW_MILLIS);
        write(rows, 501);
        store.scan(Family.PRODUCERS, new byte[0], HexFormat.of().parseHex("ff".repeat(30)), (key, value) -> {
            throw new AssertionError("a row is left: " + HexFormat.of().formatHex(key));
        });
    }
}
