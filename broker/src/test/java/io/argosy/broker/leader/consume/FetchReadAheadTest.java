package io.argosy.broker.leader.consume;

import static org.assertj.core.api.Assertions.assertThat;

import io.argosy.broker.api.RecordReader.QueueRead;
import io.argosy.broker.state.command.DeleteTopic;
import io.argosy.broker.state.queue.IsolationLevel;
import io.argosy.broker.state.records.TestRecordBatch;
import io.argosy.raft.ReplicaId;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Queues 0 and 1 have the records "a" to "h" on disk, and a fetch takes one record of each queue. */
class FetchReadAheadTest {

    private static final String VALUES = "abcdefgh";
    private static final int BATCH_BYTES = TestRecordBatch.of("a").build().sizeBytes();

    private final RecordReadFixture broker = new RecordReadFixture();
    private final List<Long> logIndexes = new ArrayList<>();

    @BeforeEach
    void storeBacklog() {
        broker.readsAhead = true;
        broker.leader.raft.setCacheEnabled(false);
        publish(VALUES);
    }

    @AfterEach
    void closingReleasesAllCopies() {
        broker.session.close();
        broker.runTasks();
        assertThat(broker.copies).isEmpty();
    }

    @Test
    void thirdFetchOfABacklogGetsTheBatchesThatWereReadAhead() {
        assertThat(fetch(0)).isEqualTo("0a|0a");
        assertThat(readAhead()).isEmpty();
        assertThat(fetch(1)).isEqualTo("1b|1b");
        assertThat(readAhead()).containsExactly("2c", "2c");

        assertThat(fetch(2)).isEqualTo("2c|2c");
        assertThat(broker.usedCopyCount).isEqualTo(2);
        assertThat(readAhead()).containsExactly("3d", "3d");
    }

    @Test
    void readAheadFollowsTheRotationOfALimitedResponse() {
        broker.responseBytesMax = BATCH_BYTES + 1;
        broker.spareMemoryBytes = 2L * broker.responseBytesMax - 1;
        assertThat(fetch(0, 0)).isEqualTo("0a|");
        assertThat(fetch(1, 0)).isEqualTo("|0a");

        assertThat(readAhead()).containsExactly("1b");
        assertThat(fetch(1, 1)).isEqualTo("1b|");
        assertThat(broker.usedCopyCount).isOne();
    }

    @Test
    void twoResponsesAreReadAheadIfThereIsMemoryForBoth() {
        broker.responseBytesMax = BATCH_BYTES + 1;
        broker.spareMemoryBytes = 2L * broker.responseBytesMax;
        assertThat(fetch(0, 4)).isEqualTo("0a|");
        assertThat(fetch(1, 4)).isEqualTo("|4e");
        assertThat(readAhead()).containsExactly("1b", "5f");

        assertThat(fetch(1, 5)).isEqualTo("1b|");
        assertThat(readAhead()).containsExactly("5f", "2c");

        assertThat(fetch(2, 5)).isEqualTo("|5f");
        assertThat(broker.usedCopyCount).isEqualTo(2);
    }

    @Test
    void fetchThatArrivesDuringAReadUsesItsResult() {
        fetch(0);
        List<RecordReadFixture.FetchCall> early = new ArrayList<>();
        broker.onCopy = () -> {
            broker.onCopy = () -> {};
            early.add(broker.fetch(queueAt(0, 2), queueAt(1, 2)));
        };
        fetch(1);

        assertThat(early.get(0).outcome()).isEqualTo("2c|2c");
        assertThat(broker.usedCopyCount).isOne();
    }

    @Test
    void seekAndRemovedQueueReleaseTheirBatches() {
        readAheadAtOffset2();

        assertThat(broker.fetch(queueAt(0, 5)).outcome()).isEqualTo("5f");
        assertThat(readAhead()).containsExactly("6g");
    }

    @Test
    void endOfAQueueIsNotReadAhead() {
        fetch(5);
        fetch(6);

        assertThat(readAhead()).isEmpty();
    }

    @Test
    void batchesExpireAndASlowClientGetsNoMore() {
        readAheadAtOffset2();

        broker.advance(Duration.ofNanos(FetchReadAhead.EXPIRY_NANOS));

        assertThat(readAhead()).isEmpty();
        assertThat(fetch(2)).isEqualTo("2c|2c");
        assertThat(readAhead()).isEmpty();
    }

    /** Such batches can keep a deleted file open, and their verification becomes outdated. */
    @Test
    void batchesThatAPromptClientNeverReachesAreReleased() {
        Runnable fetchOnlyQueue0 = () -> assertThat(broker.fetch(1, BATCH_BYTES, queueAt(0, 0), queueAt(1, 4))
                        .outcome())
                .isEqualTo("0a|");
        fetchOnlyQueue0.run();
        fetchOnlyQueue0.run();
        RecordReadFixture.Copy unreached = broker.copies.get(0);
        assertThat(unreached.records).isEqualTo("4e");

        for (int i = 0; i < 6; i++) {
            assertThat(broker.copies).contains(unreached);
            broker.advance(Duration.ofMillis(500));
            fetchOnlyQueue0.run();
        }

        assertThat(broker.copies).doesNotContain(unreached);
    }

    @Test
    void waitingFetchHoldsNoBatches() {
        readAheadAtOffset2();

        assertThat(fetch(VALUES.length())).isEqualTo("waiting");
        assertThat(readAhead()).isEmpty();
    }

    @Test
    void scarceMemoryPreventsReadingAhead() {
        broker.spareMemoryBytes = BATCH_BYTES - 1L;
        fetch(0);
        fetch(1);

        assertThat(readAhead()).isEmpty();
    }

    @Test
    void fetchWithoutMemoryWaitsAndReadsAgain() {
        readAheadAtOffset2();
        broker.freeMemoryBytes = 0;
        var fetch = broker.fetch(queueAt(0, 2), queueAt(1, 2));
        assertThat(fetch.outcome()).isEqualTo("waiting");

        broker.freeMemoryBytes = Long.MAX_VALUE;
        broker.advance(Duration.ofNanos(RecordFetch.MEMORY_RETRY_NANOS));

        assertThat(fetch.outcome()).isEqualTo("2c|2c");
    }

    @Test
    void revokedPermissionApplies() {
        readAheadAtOffset2();
        broker.authorized = false;

        assertThat(fetch(2)).isEqualTo("FORBIDDEN|FORBIDDEN");
        assertThat(readAhead()).isEmpty();
    }

    /** These batches can belong to an open or aborted transaction. */
    @Test
    void readCommittedFetchGetsNoBatchesOfAReadUncommittedOne() {
        broker.isolation = IsolationLevel.READ_UNCOMMITTED;
        readAheadAtOffset2();
        broker.isolation = IsolationLevel.READ_COMMITTED;

        assertThat(fetch(2)).isEqualTo("2c|2c");
        assertThat(broker.usedCopyCount).isZero();
    }

    @Test
    void trimmedBatchesAreNotServed() {
        readAheadAtOffset2();
        broker.trim(logIndexes.get(5));

        assertThat(fetch(2)).isEqualTo("OFFSET_NOT_FOUND|OFFSET_NOT_FOUND");
    }

    @Test
    void recreatedTopicDoesNotGetTheOldBatches() {
        readAheadAtOffset2();
        broker.leader.commit(new DeleteTopic(1, "orders"));
        broker.createTopic();
        publish("wxyz");

        assertThat(fetch(2)).isEqualTo("2y|2y");
    }

    @Test
    void followerServesNoBatches() {
        readAheadAtOffset2();
        broker.follow(Optional.of(new ReplicaId(2)));

        assertThat(fetch(2)).isEqualTo("not leader");
        assertThat(readAhead()).isEmpty();
    }

    @Test
    void corruptEntryIsReportedByTheFetchThatAsksForIt() {
        fetch(0);
        broker.onCopy = () -> broker.leader.raft.makeUnreadableUpTo(logIndexes.get(5));
        assertThat(fetch(1)).isEqualTo("1b|1b");

        assertThat(fetch(2)).isEqualTo("2c|HA_NOT_AVAILABLE");
    }

    @Test
    void batchThatIsCopiedWhileTheSessionClosesIsReleased() {
        fetch(0);
        broker.onCopy = broker.session::close;
        fetch(1);

        assertThat(readAhead()).isEmpty();
    }

    @Test
    void randomFetchesGetTheirOffsetsAndLeakNothing() {
        Random random = new Random(1);
        int[] offsets = new int[2];
        for (int i = 0; i < 2000; i++) {
            broker.readsAhead = random.nextInt(10) > 0;
            broker.advance(Duration.ofMillis(random.nextInt(1100)));
            assertThat(fetch(offsets[0], offsets[1])).isEqualTo(recordAt(offsets[0]) + "|" + recordAt(offsets[1]));
            assertThat(readAhead()).hasSizeLessThanOrEqualTo(2);
            for (int queue = 0; queue < 2; queue++) {
                offsets[queue] = (offsets[queue] + (random.nextInt(4) > 0 ? 1 : random.nextInt(8))) % VALUES.length();
            }
        }
        assertThat(broker.usedCopyCount).isGreaterThan(1000);
    }

    private static String recordAt(int offset) {
        return offset + VALUES.substring(offset, offset + 1);
    }

    private void publish(String values) {
        for (int i = 0; i < values.length(); i++) {
            logIndexes.add(broker.publish(TestRecordBatch.of(values.substring(i, i + 1)), 0));
            logIndexes.add(broker.publish(TestRecordBatch.of(values.substring(i, i + 1)), 1));
        }
    }

    private void readAheadAtOffset2() {
        fetch(0);
        fetch(1);
        assertThat(readAhead()).containsExactly("2c", "2c");
    }

    private List<String> readAhead() {
        broker.runTasks();
        return broker.copies.stream().map(copy -> copy.records).toList();
    }

    private String fetch(long offset) {
        return fetch(offset, offset);
    }

    private String fetch(long first, long second) {
        return broker.fetch(queueAt(0, first), queueAt(1, second)).outcome();
    }

    private static QueueRead queueAt(int queueId, long offset) {
        return RecordReadFixture.queueAt(queueId, offset, BATCH_BYTES);
    }
}
