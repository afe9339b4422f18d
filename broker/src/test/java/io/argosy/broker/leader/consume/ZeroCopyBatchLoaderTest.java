package io.argosy.broker.leader.consume;

import static org.assertj.core.api.Assertions.assertThat;

import io.argosy.broker.LeaderFixture;
import io.argosy.broker.log.MessageLog;
import io.argosy.broker.state.command.CreateTopic;
import io.argosy.broker.state.command.PublishRecords;
import io.argosy.broker.state.feature.Feature;
import io.argosy.broker.state.queue.FetchedRecordBatch;
import io.argosy.broker.state.records.TestRecordBatch;
import io.argosy.broker.state.store.InMemoryStateStore;
import io.argosy.raft.LogEntry;
import io.argosy.raft.OpenFileRange;
import io.argosy.raft.RaftNode.LogReader;
import io.argosy.raft.SegmentSummary;
import io.argosy.raft.VerifiedBytes;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ZeroCopyBatchLoaderTest {

    private static final int TOPIC_ID = 1;
    private static final int LEVEL = Feature.ZERO_COPY_FETCHES.level();
    private static final TestRecordBatch LARGE = TestRecordBatch.of("x".repeat(ZeroCopyBatchLoader.BATCH_BYTES_MIN));

    private FileChannel channel;
    private LeaderFixture leader;
    private ZeroCopyBatchLoader loader;
    private long nowNanos;
    private int verificationCount;
    private int replacementCount;
    private boolean inTailCache;

    @BeforeEach
    void start(@TempDir Path directory) throws IOException {
        channel = FileChannel.open(Files.createFile(directory.resolve("segment")));
        startAtLevel(LEVEL);
    }

    @AfterEach
    void closeChannel() throws IOException {
        channel.close();
    }

    private void startAtLevel(int level) {
        leader = new LeaderFixture(new InMemoryStateStore());
        leader.startAtLevel(level);
        leader.commit(new CreateTopic(1, "t", 2, Duration.ofDays(1)));
        LogReader log = new LogInFile();
        loader = new ZeroCopyBatchLoader(leader.state, new MessageLog(() -> log), () -> nowNanos);
    }

    /** Stores the batch in each of the queues, with one log entry. */
    private void publish(TestRecordBatch batch, int... queueIds) {
        leader.proposer.propose(
                PublishRecords.encodeAll(IntStream.of(queueIds)
                        .mapToObj(id -> new PublishRecords(1, TOPIC_ID, id, 0, 0, batch.build()))
                        .toList()),
                Object.class,
                outcome -> assertThat(outcome.isDone()).isTrue());
    }

    private Optional<FetchedRecordBatch> open(long offset) {
        var range = leader.queues.locate(TOPIC_ID, 0, offset, 1).get(0);
        return loader.open(TOPIC_ID, 0, range, ByteBuffer.allocate(4096));
    }

    @Test
    void batchIsVerifiedAgainAfterTheExpiryOrAReplacementOfItsFile() {
        publish(LARGE, 0);
        assertThat(open(0).orElseThrow().sizeBytes()).isEqualTo(LARGE.build().sizeBytes());

        nowNanos += ZeroCopyBatchLoader.VERIFICATION_EXPIRY_NANOS - 1;
        assertThat(open(0)).isPresent();
        assertThat(verificationCount).isOne();

        nowNanos++;
        assertThat(open(0)).isPresent();
        assertThat(verificationCount).isEqualTo(2);

        replacementCount++;
        assertThat(open(0)).isPresent();
        assertThat(verificationCount).isEqualTo(3);
    }

    @Test
    void smallSharedAndCachedBatchesAreCopied() {
        publish(TestRecordBatch.of("x".repeat(ZeroCopyBatchLoader.BATCH_BYTES_MIN / 2)), 0);
        publish(LARGE, 0, 1);
        publish(LARGE, 0);

        assertThat(open(0)).isEmpty();
        assertThat(open(1)).isEmpty();
        assertThat(open(2)).isPresent();
        inTailCache = true;
        assertThat(open(2)).isEmpty();
    }

    /** An older version would reuse a segment in spite of its marker. */
    @Test
    void batchesAreCopiedBelowTheFeatureLevel() {
        startAtLevel(LEVEL - 1);
        publish(LARGE, 0);

        assertThat(open(0)).isEmpty();
    }

    /** The fixture's log, as if its entries were in a file. */
    private final class LogInFile implements LogReader {

        @Override
        public Optional<VerifiedBytes> verifyPayload(long index, ByteBuffer scratch) {
            verificationCount++;
            int replacementsBefore = replacementCount;
            ByteBuffer payload = readBlocking(index, 1).get(0).payload().slice();
            int size = payload.remaining();
            return Optional.of(new VerifiedBytes(
                    payload.slice(0, VerifiedBytes.HEAD_BYTES),
                    size,
                    skipped -> replacementCount == replacementsBefore
                            ? Optional.of(new OpenFileRange(channel, skipped, size - skipped, channel))
                            : Optional.empty()));
        }

        @Override
        public Optional<LogEntry> cachedEntry(long index) {
            return inTailCache ? leader.messageLog.cachedEntry(index) : Optional.empty();
        }

        @Override
        public long firstIndex() {
            return leader.messageLog.firstIndex();
        }

        @Override
        public List<SegmentSummary> segments() {
            return leader.messageLog.segments();
        }

        @Override
        public CompletableFuture<List<LogEntry>> read(long fromIndex, int bytesMax) {
            return leader.messageLog.read(fromIndex, bytesMax);
        }

        @Override
        public List<LogEntry> readBlocking(long fromIndex, int bytesMax) {
            return leader.messageLog.readBlocking(fromIndex, bytesMax);
        }
    }
}
