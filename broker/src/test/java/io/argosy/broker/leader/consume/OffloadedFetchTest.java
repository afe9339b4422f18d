package io.argosy.broker.leader.consume;

import static io.argosy.broker.leader.consume.RecordReadFixture.queueAt;
import static io.argosy.broker.leader.history.OffloadFixture.DOWNLOAD_TIME;
import static org.assertj.core.api.Assertions.assertThat;

import io.argosy.broker.api.RecordReader.QueueRead;
import io.argosy.broker.api.RecordReader.Target;
import io.argosy.broker.leader.history.OffloadFixture;
import io.argosy.broker.state.history.DeleteBefore;
import io.argosy.broker.state.records.TestRecordBatch;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Kafka fetches and lookups of offloaded records. */
class OffloadedFetchTest {

    private static final Duration STEP = Duration.ofMillis(50);

    private final RecordReadFixture broker = new RecordReadFixture();
    private final OffloadFixture offload = new OffloadFixture(broker.leader);

    OffloadedFetchTest() throws IOException {}

    private void offloadRecord(String value, int queueId) throws IOException {
        broker.publish(TestRecordBatch.of(value), queueId);
        offload.offloadLog();
    }

    /** Lets time pass until the call ends. */
    private String outcomeOf(RecordReadFixture.Call<?> call) {
        for (int i = 0; i < 1200 && call.outcome().equals("waiting"); i++) {
            offload.advance(STEP);
            broker.advance(STEP);
        }
        return call.outcome();
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 4})
    void wideFetchProgressesInEveryPartitionWithASmallCache(int cachedFiles) throws IOException {
        int partitions = 50;
        int records = 2 * partitions;
        for (int i = 0; i < records; i++) {
            offloadRecord("a", i % partitions);
        }
        long limitBytes = offload.limitToFiles(cachedFiles);
        long[] offsets = new long[partitions];

        for (int i = 0; i < records && LongStream.of(offsets).sum() < records; i++) {
            QueueRead[] reads = IntStream.range(0, partitions)
                    .mapToObj(queue -> queueAt(queue, offsets[queue]))
                    .toArray(QueueRead[]::new);
            String[] results = outcomeOf(broker.fetch(reads)).split("\\|", -1);
            for (int queue = 0; queue < partitions; queue++) {
                assertThat(results[queue]).isIn("", offsets[queue] + "a", "0a 1a");
                offsets[queue] += results[queue].chars().filter(c -> c == 'a').count();
            }
        }

        assertThat(offsets).containsOnly(2);
        assertThat(offload.peakBytes()).isLessThanOrEqualTo(limitBytes);
        assertThat(offload.downloads).hasSizeLessThanOrEqualTo(records * 3 / 2);
    }

    /** The highest time belongs to a deleted record, so the search reads each batch that may have the wanted time. */
    @Test
    void lookupByTimeContinuesAfterEachDownload() throws IOException {
        int files = 6;
        for (int file = 0; file < files; file++) {
            broker.publish(
                    TestRecordBatch.of().add(file == 0 ? 99 : file, null, null).add(file, null, null), 0);
            offload.offloadLog();
        }
        broker.leader.commit(new DeleteBefore(1, List.of(new DeleteBefore.StartOffset(1, 0, 1))));
        offload.limitToFiles(1);

        assertThat(outcomeOf(broker.find(Target.TIME, files - 1))).isEqualTo("10@5");

        assertThat(offload.downloads).doesNotHaveDuplicates();
    }

    @Test
    void firstFetchWaitsForTheDownloadInsteadOfFailing() throws IOException {
        offloadRecord("a", 0);
        offload.limitToFiles(4);

        var fetch = broker.fetch(queueAt(0, 0));
        assertThat(fetch.outcome()).isEqualTo("waiting");
        offload.advance(DOWNLOAD_TIME);

        assertThat(fetch.outcome()).isEqualTo("0a");
    }

    @Test
    void tailIsServedAtOnceWhileTheStoreIsDown() throws IOException {
        offloadRecord("a", 0);
        offload.limitToFiles(4);
        offload.store.downloadFailure = new IOException("timed out");

        var fetch = broker.fetch(queueAt(0, 0), queueAt(1, 0));
        offload.advance(Duration.ofSeconds(1));
        assertThat(fetch.outcome()).isEqualTo("waiting");
        broker.publish(TestRecordBatch.of("b"), 1);

        assertThat(fetch.outcome()).isEqualTo("|0b");
        assertThat(outcomeOf(broker.fetch(queueAt(0, 0)))).isEmpty();
    }

    @Test
    void offloadedAndLocalRecordsShareTheSizeLimitOfAResponse() throws IOException {
        String value = "a".repeat(1000);
        offloadRecord(value, 0);
        broker.publish(TestRecordBatch.of(value), 1);
        offload.limitToFiles(4);
        assertThat(outcomeOf(broker.fetch(queueAt(0, 0)))).isEqualTo("0a");

        assertThat(outcomeOf(broker.fetch(1, 1500, queueAt(0, 0), queueAt(1, 0))))
                .isEqualTo("0a|");
        assertThat(outcomeOf(broker.fetch(1, 1500, queueAt(1, 0), queueAt(0, 0))))
                .isEqualTo("0a|");
    }

    @Test
    void fetchReportsADeletionDuringItsDownload() throws IOException {
        offloadRecord("a", 0);
        offload.limitToFiles(4);
        var fetch = broker.fetch(queueAt(0, 0));

        broker.leader.commit(new DeleteBefore(
                broker.nowMillis, List.of(new DeleteBefore.StartOffset(RecordReadFixture.TOPIC_ID, 0, 1))));

        assertThat(outcomeOf(fetch)).isEqualTo("OFFSET_NOT_FOUND");
    }
}
