package io.argosy.broker.leader.history;

import static io.argosy.broker.leader.history.OffloadFixture.DOWNLOAD_TIME;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.argosy.archive.ArchiveKeys;
import io.argosy.archive.ObjectStore;
import io.argosy.broker.LeaderFixture;
import io.argosy.broker.leader.core.DownloadRetry;
import io.argosy.broker.log.HistoryDirectory;
import io.argosy.broker.log.HistoryFileName;
import io.argosy.broker.state.command.CreateTopic;
import io.argosy.broker.state.command.DeleteTopic;
import io.argosy.broker.state.command.PublishRecords;
import io.argosy.broker.state.history.AddHistoryFile;
import io.argosy.broker.state.history.DropHistoryFile;
import io.argosy.broker.state.history.FileNotCachedException;
import io.argosy.broker.state.history.HistoryExtent;
import io.argosy.broker.state.history.HistoryFile;
import io.argosy.broker.state.history.MissingObjectException;
import io.argosy.broker.state.records.TestRecordBatch;
import io.argosy.broker.state.store.InMemoryStateStore;
import java.io.IOException;
import java.net.SocketTimeoutException;
import java.nio.ByteBuffer;
import java.nio.file.AccessDeniedException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

class HistoryCacheTest {

    private static final int TOPIC = 1;
    private static final int OTHER_TOPIC = 2;

    private final LeaderFixture leader = new LeaderFixture(new InMemoryStateStore());
    private final OffloadFixture offload = new OffloadFixture(leader);
    private final HistoryCache cache = offload.cache;
    private final List<HistoryFile> files = new ArrayList<>();

    HistoryCacheTest() throws IOException {}

    private void offloadFiles(int count) throws IOException {
        leader.commit(new CreateTopic(1, "orders", 1, Duration.ofDays(365)));
        for (int i = 0; i < count; i++) {
            leader.commit(new PublishRecords(
                    leader.clock.millis(),
                    TOPIC,
                    0,
                    0,
                    0,
                    TestRecordBatch.of("x").build()));
            files.add(offload.offloadLog());
        }
    }

    private HistoryFileName name(int file) {
        return files.get(file).name();
    }

    private ByteBuffer read(int file, int topicId) {
        return cache.read(files.get(file), topicId, directory -> directory.read(name(file), 0, 1));
    }

    /** Reads once, and never returns for the file. */
    private CompletableFuture<Boolean> request(int file, int topicId) {
        try {
            read(file, topicId);
            return CompletableFuture.completedFuture(true);
        } catch (FileNotCachedException e) {
            return e.download();
        }
    }

    /** Reads again after each attempt to download, as a waiting consumer does. */
    private CompletableFuture<?> readWhenCached(int file, int topicId) {
        return DownloadRetry.supply(() -> read(file, topicId), offload::execute);
    }

    @Test
    void sixtyFourReadersAtDifferentOffsetsAllProgressWithinTheLimit() throws IOException {
        offloadFiles(66);
        long limitBytes = offload.limitToFiles(4);
        List<CompletableFuture<?>> firstReads = new ArrayList<>();
        List<CompletableFuture<?>> lastReads = new ArrayList<>();

        for (int i = 0; i < 64; i++) {
            int start = i;
            firstReads.add(readWhenCached(start, TOPIC));
            lastReads.add(firstReads
                    .get(i)
                    .thenCompose(done -> readWhenCached(start + 1, TOPIC))
                    .thenCompose(done -> readWhenCached(start + 2, TOPIC)));
        }

        offload.advance(Duration.ofSeconds(15));
        assertThat(firstReads).allSatisfy(read -> assertThat(read).isCompleted());
        offload.advance(Duration.ofSeconds(30));
        assertThat(lastReads).allSatisfy(read -> assertThat(read).isCompleted());
        assertThat(offload.peakBytes()).isLessThanOrEqualTo(limitBytes);
        assertThat(offload.downloads).hasSizeLessThanOrEqualTo(3 * 64);
    }

    @Test
    void scanOfMoreFilesThanTheCacheHoldsDownloadsEachOnce() throws IOException {
        offloadFiles(6);
        offload.limitToFiles(2);
        var scanner = new MessageScanner(leader.state, leader.messageLog);
        long[] nextOffsets = {0};
        List<Long> visited = new ArrayList<>();

        for (int attempt = 0; attempt < 20; attempt++) {
            try {
                scanner.scan(
                        leader.topics.topic(TOPIC).orElseThrow(),
                        nextOffsets,
                        (queueId, offset, message) -> visited.add(offset));
            } catch (FileNotCachedException _) {
                offload.advance(Duration.ofSeconds(2));
            }
        }

        assertThat(visited).containsExactly(0L, 1L, 2L, 3L, 4L, 5L);
        assertThat(offload.downloads).doesNotHaveDuplicates();
    }

    @Test
    void readersOfOneFileShareItsDownload() throws IOException {
        offloadFiles(1);
        offload.limitToFiles(4);

        cache.readAhead(files.get(0), TOPIC);
        var reads = List.of(readWhenCached(0, TOPIC), readWhenCached(0, OTHER_TOPIC));
        offload.advance(DOWNLOAD_TIME);
        cache.readAhead(files.get(0), TOPIC);
        offload.advance(DOWNLOAD_TIME);

        assertThat(reads).allSatisfy(read -> assertThat(read).isCompleted());
        assertThat(offload.downloads).containsExactly(name(0));
    }

    @Test
    void topicsTakeTurns() throws IOException {
        offloadFiles(40);
        offload.limitToFiles(40);
        for (int i = 1; i < 40; i++) {
            var _ = readWhenCached(i, TOPIC);
        }

        var other = readWhenCached(0, OTHER_TOPIC);
        offload.advance(DOWNLOAD_TIME.multipliedBy(2));

        assertThat(other).isCompleted();
    }

    @Test
    void fileLargerThanTheCacheIsServed() throws IOException {
        offloadFiles(2);
        cache.setLimitBytes(1);

        var reads = List.of(readWhenCached(0, TOPIC), readWhenCached(1, TOPIC));
        offload.advance(Duration.ofSeconds(2));

        assertThat(reads).allSatisfy(read -> assertThat(read).isCompleted());
        assertThat(offload.cachedFiles.names()).hasSize(1);
    }

    @Test
    void fileIsNotEvictedBetweenItsArrivalAndTheEndOfItsDownload() throws IOException {
        offloadFiles(3);
        offload.limitToFiles(2);
        offload.completionDelay = Duration.ofMillis(120);

        var reads = List.of(readWhenCached(0, TOPIC), readWhenCached(1, TOPIC), readWhenCached(2, TOPIC));
        offload.advance(Duration.ofSeconds(5));

        assertThat(offload.downloads).containsExactly(name(0), name(1), name(2));
        assertThat(reads).allSatisfy(read -> assertThat(read).isCompleted());
    }

    @Test
    void requestsOfAReaderThatHasLeftDelayOthersOnlyOnce() throws IOException {
        offloadFiles(41);
        offload.limitToFiles(4);
        for (int i = 1; i <= 40; i++) {
            var _ = request(i, TOPIC);
        }

        var read = readWhenCached(0, TOPIC);
        offload.advance(Duration.ofSeconds(31));

        assertThat(read).isCompleted();
        assertThat(offload.downloads).hasSize(5);
        assertThat(cache.awaitedFileCount()).isZero();
    }

    @Test
    void readerThatKeepsReadingOneFileYieldsItToAWaitingReader() throws IOException {
        offloadFiles(2);
        offload.limitToFiles(1);
        var unused = readWhenCached(0, TOPIC);

        var waiting = readWhenCached(1, TOPIC);
        for (int i = 0; i < 110; i++) {
            offload.advance(Duration.ofMillis(100));
            unused = request(0, TOPIC);
        }

        assertThat(waiting).isCompleted();
    }

    @Test
    void stagedFileIsNotEvicted() throws IOException {
        offloadFiles(2);
        HistoryFileName staged;
        try (HistoryDirectory.Draft draft = offload.cachedFiles.newDraft()) {
            draft.append(ByteBuffer.allocate(100));
            List<HistoryExtent> extents = leader.state.history().extentsOf(name(0).id());
            staged = leader.commit(
                    new AddHistoryFile(leader.clock.millis(), 100, draft.checksum(), 0, extents, true),
                    HistoryFileName.class);
            draft.publish(staged);
        }

        cache.setLimitBytes(0);
        var reads = List.of(readWhenCached(0, TOPIC), readWhenCached(1, TOPIC));
        offload.advance(Duration.ofMinutes(1));
        cache.setLimitBytes(0);
        offload.advance(Duration.ZERO);

        assertThat(reads).allSatisfy(read -> assertThat(read).isCompleted());
        assertThat(offload.cachedFiles.names()).containsExactly(staged);
    }

    @Test
    void readingAheadTakesNoDownloadFromWaitingReaders() throws IOException {
        offloadFiles(12);
        offload.limitToFiles(12);
        files.subList(4, 12).forEach(file -> cache.readAhead(file, TOPIC));
        offload.advance(Duration.ofMillis(1));

        var reads =
                IntStream.range(0, 4).mapToObj(i -> readWhenCached(i, TOPIC)).toList();
        offload.advance(DOWNLOAD_TIME);

        assertThat(reads).allSatisfy(read -> assertThat(read).isCompleted());
    }

    @Test
    void readingAheadTakesNoSpaceFromAWaitingReader() throws IOException {
        offloadFiles(5);
        offload.limitToFiles(4);
        IntStream.range(0, 3).forEach(i -> {
            var _ = request(i, TOPIC);
        });
        offload.advance(DOWNLOAD_TIME);
        cache.readAhead(files.get(3), TOPIC);
        offload.advance(Duration.ofMillis(1));

        var read = readWhenCached(4, TOPIC);
        offload.advance(DOWNLOAD_TIME);

        assertThat(read).isCompleted();
    }

    /** Reads the first files in order, and returns the future of the last read. */
    private CompletableFuture<?> replay(int fileCount) {
        CompletableFuture<?> replay = CompletableFuture.completedFuture(null);
        for (int i = 0; i < fileCount; i++) {
            int offset = i;
            replay = replay.thenCompose(_ -> readMessageWhenCached(offset));
        }
        return replay;
    }

    private CompletableFuture<?> readMessageWhenCached(int offset) {
        return DownloadRetry.supply(
                () -> leader.queues.historyReader().read(TOPIC, 0, offset, offset + 1, 0), offload::execute);
    }

    @Test
    void fastReplayOverlapsItsDownloadsAndRepeatsNoneInASmallCache() throws IOException {
        offloadFiles(100);
        long limitBytes = offload.limitToFiles(20);

        var replay = replay(100);
        offload.advance(DOWNLOAD_TIME.multipliedBy(20));

        assertThat(replay).isCompleted();
        assertThat(offload.downloads).doesNotHaveDuplicates();
        assertThat(offload.peakBytes()).isLessThanOrEqualTo(limitBytes);
    }

    @Test
    void slowReaderGetsOnlyOneFileAhead() throws IOException {
        offloadFiles(20);
        offload.limitToFiles(20);

        for (int offset = 0; offset < 5; offset++) {
            var read = readMessageWhenCached(offset);
            offload.advance(Duration.ofSeconds(5));
            assertThat(read).isCompleted();
        }

        assertThat(offload.downloads).hasSize(6);
    }

    @Test
    void filesThatAreReadAheadTakeHalfOfTheCacheAndDoNotDisplaceEachOther() throws IOException {
        offloadFiles(20);
        offload.limitToFiles(8);

        for (HistoryFile file : files) {
            cache.readAhead(file, TOPIC);
            offload.advance(DOWNLOAD_TIME);
        }

        assertThat(offload.downloads).containsExactly(name(0), name(1), name(2), name(3));
    }

    enum Failure {
        TIMEOUT,
        DENIAL,
        /** The object is under another key, as during a key rotation. */
        FAILED_LISTING,
        UNKNOWN_KEY
    }

    @ParameterizedTest
    @EnumSource
    void failureOfTheStoreIsNoMissingObject(Failure failure) throws IOException {
        offloadFiles(1);
        offload.limitToFiles(4);
        String key = ArchiveKeys.generate(new SplittableRandom(1));
        switch (failure) {
            case TIMEOUT -> offload.store.downloadFailure = new SocketTimeoutException("timed out");
            case DENIAL -> offload.store.downloadFailure = new AccessDeniedException("object");
            case FAILED_LISTING -> {
                offload.keys = ArchiveKeys.parse(key + "\nunencrypted", "keys");
                offload.store.listingFailure = new SocketTimeoutException("timed out");
            }
            case UNKNOWN_KEY -> offload.keys = ArchiveKeys.parse(key, "keys");
        }

        var failed = readWhenCached(0, TOPIC);
        offload.advance(Duration.ofSeconds(20));

        assertThat(failed).isCompletedExceptionally();
        assertThat(offload.downloads).as("attempts, with a backoff").hasSizeLessThan(8);
        assertThat(leader.state.localHistory().missingObjects().names()).isEmpty();
        assertThat(cache.problem()).isPresent();
        assertThatThrownBy(() -> read(0, TOPIC)).isInstanceOf(FileNotCachedException.class);

        offload.store.downloadFailure = null;
        offload.store.listingFailure = null;
        offload.keys = ArchiveKeys.NONE;
        var read = readWhenCached(0, TOPIC);
        offload.advance(Duration.ofSeconds(6));

        assertThat(read).isCompleted();
        assertThat(cache.problem()).isEmpty();
    }

    @Test
    void missingObjectBlocksNoOtherFileAndIsReadOnceItIsBack() throws IOException {
        offloadFiles(2);
        offload.limitToFiles(1);
        String key = offload.store.objects.keys().stream()
                .filter(each -> each.contains(name(0).toString()))
                .findFirst()
                .orElseThrow();
        byte[] object = offload.store.get(key, 0, ObjectStore.OBJECT_BYTES_MAX).orElseThrow();
        offload.store.delete(key);

        var missing = readWhenCached(0, TOPIC);
        var other = readWhenCached(1, TOPIC);
        offload.advance(Duration.ofSeconds(2));

        assertThat(other).isCompleted();
        assertThatThrownBy(missing::join).hasMessageContaining("topic orders, queue 0, offsets 0 to 0");
        assertThat(cache.problem()).as("the store works").isEmpty();

        offload.store.create(key, object);
        assertThatThrownBy(() -> read(0, TOPIC)).isInstanceOf(MissingObjectException.class);
        offload.advance(Duration.ofSeconds(6));

        assertThat(readWhenCached(0, TOPIC)).isCompleted();
        assertThat(leader.state.localHistory().missingObjects().names()).isEmpty();
    }

    @Test
    void restoredObjectIsNoticedWithoutAReader() throws IOException {
        offloadFiles(1);
        long limitBytes = offload.limitToFiles(4);
        // The object has been restored since a download found it missing.
        leader.state.localHistory().missingObjects().add(name(0), "is missing");

        offload.advance(Duration.ofMinutes(1));
        cache.setLimitBytes(limitBytes);
        offload.advance(DOWNLOAD_TIME.multipliedBy(2));

        assertThat(leader.state.localHistory().missingObjects().names()).isEmpty();
    }

    @Test
    void downloadThatDoesNotEndIsReportedAsAFailure() throws IOException {
        offloadFiles(1);
        long limitBytes = offload.limitToFiles(4);
        offload.completionDelay = Duration.ofMinutes(10);
        CompletableFuture<Boolean> download = request(0, TOPIC);

        offload.advance(Duration.ofMinutes(3));
        cache.setLimitBytes(limitBytes);
        offload.advance(DOWNLOAD_TIME);

        assertThat(download).isCompletedWithValue(false);
        assertThat(cache.problem()).get().asString().contains("has not supplied it in 2 minutes");
        offload.advance(Duration.ofMinutes(8));
        assertThat(cache.problem()).isEmpty();
    }

    @Test
    void missingObjectIsNoFailureOfTheStoreAfterItsFileIsDropped() throws IOException {
        offloadFiles(1);
        offload.deleteObjectOf(files.get(0));
        var _ = request(0, TOPIC);
        offload.advance(Duration.ofSeconds(1));

        leader.commit(new DeleteTopic(leader.clock.millis(), "orders"));
        leader.commit(new DropHistoryFile(leader.clock.millis(), name(0).id(), false));

        assertThat(leader.state.localHistory().missingObjects().names()).isEmpty();
        assertThat(cache.problem()).isEmpty();
    }
}
