package io.argosy.broker.state.records;

import static org.assertj.core.api.Assertions.assertThat;

import io.argosy.broker.state.records.RecordBatchOutcome.Status;
import io.argosy.broker.state.store.InMemoryStateStore;
import io.argosy.broker.state.store.StateStore;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class IdempotentProducerTableTest {
    private static final int ROWS_MAX = 4;
    private static final long MINUTE = 60_000;
    private static final long RETENTION = IdempotentProducerTable.RETENTION.toMillis();

    private final Replica replica = new Replica();
    private long nowMillis;
    private boolean sharesEnabled = true;
    private long user;

    private final class Replica {
        final InMemoryStateStore store = new InMemoryStateStore();
        IdempotentProducerTable table = new IdempotentProducerTable(store, ROWS_MAX, () -> sharesEnabled);
        long logIndex;
        long nextOffset;

        RecordBatchOutcome apply(long producer, int epoch, int sequence, int count) {
            RecordBatch header = RecordBatch.of(TestRecordBatch.of()
                    .producer(producer, epoch, sequence)
                    .bytes()
                    .putInt(RecordBatch.COUNT_POSITION, count));
            table.deleteOldRows(nowMillis, 1);
            var key = new IdempotentProducerTable.Key(1, 0, 0, user, producer);
            RecordBatchOutcome outcome = table.admit(key, header, false, nextOffset, ++logIndex, nowMillis);
            nextOffset += outcome.status() == Status.STORED ? count : 0;
            if (table.mustWrite()) {
                write();
            }
            return outcome;
        }

        void write() {
            try (StateStore.Batch batch = store.newBatch()) {
                table.writeTo(batch);
                store.write(batch, logIndex);
            }
        }

        List<String> rows() {
            write();
            List<String> rows = new ArrayList<>();
            store.scan(
                    StateStore.Family.RECENT_IDS,
                    new byte[0],
                    new byte[] {-1},
                    (key, value) -> rows.add(
                            HexFormat.of().formatHex(key) + "=" + HexFormat.of().formatHex(value)));
            return rows;
        }
    }

    private Status send(long producer, int epoch, int sequence) {
        return replica.apply(producer, epoch, sequence, 1).status();
    }

    @Test
    void secondBatchIsNeverStoredBeforeTheFirst() {
        assertThat(send(1, 0, 1)).isEqualTo(Status.UNKNOWN_PRODUCER);
        assertThat(send(1, 0, 0)).isEqualTo(Status.STORED);
        assertThat(send(1, 0, 2)).isEqualTo(Status.OUT_OF_SEQUENCE);
        assertThat(send(1, 0, 1)).isEqualTo(Status.STORED);
    }

    @Test
    void retriesOfTheLastFiveBatchesGetTheirOriginalOffsets() {
        send(2, 0, 0);
        for (int sequence = 0; sequence < 12; sequence += 2) {
            replica.apply(1, 0, sequence, 2);
        }
        for (int sequence = 2; sequence < 12; sequence += 2) {
            assertThat(replica.apply(1, 0, sequence, 2))
                    .isEqualTo(new RecordBatchOutcome(Status.DUPLICATE, sequence + 1));
        }
        assertThat(replica.apply(1, 0, 0, 2).status()).isEqualTo(Status.OUT_OF_SEQUENCE);
        assertThat(replica.apply(1, 0, 10, 3).status()).isEqualTo(Status.OUT_OF_SEQUENCE);
    }

    @Test
    void higherEpochRestartsAtZeroAndFencesTheLowerOne() {
        send(1, 3, 0);
        send(1, 3, 1);
        send(1, 3, 2);
        assertThat(send(1, 4, 3)).isEqualTo(Status.OUT_OF_SEQUENCE);
        assertThat(send(1, 4, 0)).isEqualTo(Status.STORED);
        assertThat(send(1, 4, 2)).isEqualTo(Status.OUT_OF_SEQUENCE);
        assertThat(send(1, 3, 0)).isEqualTo(Status.STALE_EPOCH);
    }

    @Test
    void sequenceNumbersWrapInsideABatch() {
        long sent = 0;
        for (; sent <= Integer.MAX_VALUE; sent += RecordBatch.RECORDS_MAX) {
            replica.apply(1, 0, (int) sent, RecordBatch.RECORDS_MAX);
        }
        assertThat(replica.apply(1, 0, (int) (sent - (1L << 31)), 1))
                .isEqualTo(new RecordBatchOutcome(Status.STORED, sent));
    }

    @Test
    void idleProducerIsKnownForSevenDaysAndCanThenStartAgain() {
        send(1, 0, 0);
        send(2, 0, 0);
        nowMillis += MINUTE - 1;
        send(1, 0, 1);
        nowMillis += RETENTION;
        assertThat(send(1, 0, 2)).isEqualTo(Status.STORED);
        nowMillis += RETENTION + MINUTE + 1;
        assertThat(send(1, 0, 3)).isEqualTo(Status.UNKNOWN_PRODUCER);
        assertThat(replica.rows()).containsExactly("85=00000000");
        assertThat(send(1, 1, 0)).isEqualTo(Status.STORED);
    }

    @Test
    void fullTableForgetsIdleProducersAndKeepsActiveOnes() {
        for (int i = 0; i < 3 * ROWS_MAX; i++) {
            nowMillis += MINUTE;
            assertThat(send(1, 0, i)).isEqualTo(Status.STORED);
            assertThat(send(100 + i, 0, 0)).isEqualTo(Status.STORED);
        }
        assertThat(replica.rows())
                .as("three rows per producer, the total and the count of the user")
                .hasSize(3 * ROWS_MAX + 2);
        assertThat(send(100, 0, 1)).isEqualTo(Status.UNKNOWN_PRODUCER);
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void userWithManyProducersDisplacesOnlyItsOwn(boolean firstRowHasShare) {
        sharesEnabled = firstRowHasShare;
        send(1, 0, 0);
        sharesEnabled = true;
        user = -1;
        for (int i = 0; i < 3 * ROWS_MAX; i++) {
            send(100 + i, 0, 0);
        }
        assertThat(send(100, 0, 1)).isEqualTo(Status.UNKNOWN_PRODUCER);
        user = 0;
        assertThat(send(1, 0, 1)).isEqualTo(Status.STORED);
    }

    @Test
    void tableThatWasFullBeforeTheUpgradeMakesRoomForUsers() {
        sharesEnabled = false;
        for (int i = 0; i < ROWS_MAX; i++) {
            send(100 + i, 0, 0);
        }
        sharesEnabled = true;
        send(1, 0, 0);
        assertThat(send(1, 0, 1)).isEqualTo(Status.STORED);
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 1000})
    void restartsAndTheBatchingOfEntriesChangeNothing(int upgradeAt) {
        Replica restarting = new Replica();
        Random random = new Random(1);
        for (int i = 0; i < 2000; i++) {
            nowMillis += random.nextLong(random.nextInt(10) == 0 ? RETENTION : MINUTE / 4);
            int producer = random.nextInt(ROWS_MAX + 1);
            user = producer % 3 - 1L;
            sharesEnabled = i >= upgradeAt;
            int epoch = random.nextInt(5) / 4;
            int sequence = random.nextInt(3);
            assertThat(restarting.apply(producer, epoch, sequence, 1))
                    .isEqualTo(replica.apply(producer, epoch, sequence, 1));
            restarting.write();
            restarting.table = new IdempotentProducerTable(restarting.store, ROWS_MAX, () -> sharesEnabled);
        }
        assertThat(restarting.rows()).isEqualTo(replica.rows());
        nowMillis += 2 * RETENTION;
        send(1, 0, 1);
        assertThat(replica.rows()).containsExactly("85=00000000");
    }
}
