package io.argosy.raft.storage;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.argosy.raft.EntryType;
import io.argosy.raft.LogEntry;
import io.argosy.raft.RaftConfig;
import io.argosy.raft.RaftNode.CorruptEntryException;
import io.argosy.raft.RaftNode.TrimmedException;
import io.argosy.wire.testing.LongRun;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.SplittableRandom;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

/** A log of more segments than a process may have open. */
class OpenSegmentLimiterTest {

    private static final Path DIRECTORY = Path.of("/store");
    private static final int SEGMENT_BYTES = 10 << 10;

    /** Beside the segments: tail mark, memberships and the like. */
    private static final int NON_SEGMENT_FILES = 10;

    private final Random random = new Random(11);
    private final FaultyDisk disk = new FaultyDisk(random);
    private final AtomicInteger openFiles = new AtomicInteger();
    private final AtomicInteger peakOpenFiles = new AtomicInteger();

    private DiskReplicaStore open() throws IOException {
        Disk counted = new ForwardingDisk(disk) {
            @Override
            public DiskFile open(Path file, boolean create) throws IOException {
                DiskFile opened = super.open(file, create);
                peakOpenFiles.accumulateAndGet(openFiles.incrementAndGet(), Math::max);
                return new ForwardingFile(opened) {
                    @Override
                    public void close() throws IOException {
                        openFiles.decrementAndGet();
                        super.close();
                    }
                };
            }
        };
        RaftConfig.StorageConfig config = TestStores.fsyncConfig(SEGMENT_BYTES);
        return TestStores.open(counted, DIRECTORY, config, random);
    }

    private static void append(DiskReplicaStore store, int count) throws IOException {
        for (int i = 0; i < count; i++) {
            long index = store.log().lastIndex() + 1;
            store.log().append(List.of(LogEntry.of(index, 1, EntryType.COMMAND, payload(index))));
        }
        store.log().sync();
    }

    private static ByteBuffer payload(long index) {
        byte[] payload = new byte[4000];
        new SplittableRandom(index).nextBytes(payload);
        return ByteBuffer.wrap(payload);
    }

    private static void assertReadable(DiskReplicaStore store, long index) throws IOException {
        assertThat(store.log().read(index, 1).get(0).payload()).isEqualTo(payload(index));
    }

    @Test
    void openFileCountIsBoundedRegardlessOfSegmentCount() throws IOException {
        DiskReplicaStore store = open();
        append(store, 600);
        for (int i = 0; i < 1000; i++) {
            assertReadable(store, 1 + random.nextInt(600));
        }
        store.log().truncateFrom(101);
        append(store, 400);
        for (long index = 1; index <= 500; index++) {
            assertReadable(store, index);
        }
        store.close();
        assertThat(openFiles).hasValue(0);

        store = open();
        for (long index = 1; index <= 500; index++) {
            assertReadable(store, index);
        }
        store.close();
        assertThat(peakOpenFiles.get())
                .isBetween(OpenSegmentLimiter.FILES_MAX, OpenSegmentLimiter.FILES_MAX + NON_SEGMENT_FILES);
        assertThat(openFiles).hasValue(0);
    }

    /** A consumer that reads just before the end of the log reads each segment while it is written. */
    @Test
    void segmentsReadWhileActiveCountTowardsTheLimit() throws IOException {
        DiskReplicaStore store = open();
        for (int i = 0; i < 400; i++) {
            append(store, 1);
            assertReadable(store, store.log().lastIndex());
        }
        for (long index = 1; index <= 400; index++) {
            assertReadable(store, index);
        }
        store.close();
        assertThat(peakOpenFiles.get()).isLessThanOrEqualTo(OpenSegmentLimiter.FILES_MAX + NON_SEGMENT_FILES);
    }

    @Test
    void readsSucceedWhileOtherSegmentsAreClosedAndOpened() throws Exception {
        DiskReplicaStore store = open();
        append(store, 400);
        ExecutorService threads = Executors.newFixedThreadPool(3);
        try {
            List<Future<Void>> readers = new ArrayList<>();
            for (int reader = 0; reader < 3; reader++) {
                Random own = new Random(reader);
                Callable<Void> reads = () -> {
                    for (int i = 0; i < (LongRun.ENABLED ? 3000 : 500); i++) {
                        long first = store.log().firstIndex();
                        long index = first + own.nextInt((int) (store.log().lastIndex() - first + 1));
                        try {
                            assertReadable(store, index);
                        } catch (TrimmedException e) {
                            assertThat(store.log().firstIndex()).isGreaterThan(index);
                        }
                    }
                    return null;
                };
                readers.add(threads.submit(reads));
            }
            while (!readers.stream().allMatch(Future::isDone)) {
                append(store, 5);
                store.log().trim(store.log().lastIndex() - 390);
            }
            for (Future<Void> reader : readers) {
                reader.get();
            }
            assertThat(store.log().corruptRanges()).isEmpty();
        } finally {
            threads.shutdownNow();
        }
        store.close();
        assertThat(openFiles).hasValue(0);
    }

    /** A reader that has acquired a segment before it was dropped can still read it. */
    @Test
    void readerOfADroppedSegmentKeepsItsFileOpen() throws IOException {
        DiskReplicaStore store = open();
        append(store, 30);
        LogSegment dropped = new LogSegment(
                disk,
                DIRECTORY.resolve(LogSegment.baseFileName(1) + LogSegment.SUFFIX),
                new SegmentHeader(1, 1, 0, SegmentHeader.PreviousSegment.NONE, Optional.empty()),
                new SegmentIndex());
        assertThat(dropped.acquire()).isTrue();
        dropped.releaseLogReference();
        dropped.closeIfIdle();
        assertThat(dropped.file().sizeBytes()).isPositive();
        dropped.release();
        assertThat(dropped.isClosed()).isTrue();
        assertThat(dropped.acquire()).isFalse();
        store.close();
    }

    @Test
    void deletedFileMarksOnlyItsSegmentAsCorrupt() throws IOException {
        DiskReplicaStore store = open();
        append(store, 300);
        disk.delete(DIRECTORY.resolve(LogSegment.baseFileName(1) + LogSegment.SUFFIX));

        assertThatThrownBy(() -> store.log().read(1, 1)).isInstanceOf(CorruptEntryException.class);

        assertThat(store.log().corruptRanges()).singleElement().satisfies(damage -> {
            assertThat(damage.fromIndex()).isEqualTo(1);
            assertThat(damage.detail()).contains("missing");
        });
        assertReadable(store, store.log().corruptRanges().get(0).toIndex() + 1);
        assertThat(store.log().rangesToRepair()).hasSize(1);
        store.close();
    }
}
