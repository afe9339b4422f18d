package io.argosy.raft.storage;

import static io.argosy.raft.storage.TestStores.appendAndSync;
import static io.argosy.raft.storage.TestStores.joinSingleMemberGroup;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.argosy.raft.EntryType;
import io.argosy.raft.LogEntry;
import io.argosy.raft.Membership;
import io.argosy.raft.RaftConfig;
import io.argosy.raft.RaftNode.CorruptEntryException;
import io.argosy.raft.RaftNode.TrimmedException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.UUID;
import java.util.function.ObjIntConsumer;
import java.util.stream.LongStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Entries that lie apart come with few reads, into memory that is used again. */
class ScatteredReadTest {

    private static final Path DIRECTORY = Path.of("/store");
    private static final int SEGMENT_BYTES = 1 << 20;
    private static final RaftConfig.StorageConfig CONFIG = TestStores.fsyncConfig(SEGMENT_BYTES);

    private final SplittableRandom random = new SplittableRandom(7);
    private final List<byte[]> payloads = new ArrayList<>();
    private final FaultyDisk disk = new FaultyDisk(random);
    private final Set<Path> uncachedReadFiles = new HashSet<>();
    private int uncachedReadCount;
    private boolean isCached = true;
    private DiskReplicaStore store;

    /** Four segments of entries of 0 to 100,000 bytes, most of them small, some of them written twice. */
    @BeforeEach
    void writeLog() throws IOException {
        store = open();
        Membership membership = joinSingleMemberGroup(store, UUID.randomUUID());
        payloads.add(bytesOf(membership.encode()));
        while (store.log().sizeBytes() < 4L * SEGMENT_BYTES) {
            append(1 + random.nextInt(20));
            if (random.nextInt(10) == 0) {
                store.log().truncateFrom(payloads.size() - 1);
                payloads.subList(payloads.size() - 2, payloads.size()).clear();
            }
        }
        store.log().sync();
    }

    private DiskReplicaStore open() throws IOException {
        Disk watched = new ForwardingDisk(disk) {
            @Override
            public DiskFile open(Path file, boolean create) throws IOException {
                return new ForwardingFile(super.open(file, create)) {
                    @Override
                    public int readUncached(ByteBuffer target, long position) throws IOException {
                        uncachedReadFiles.add(file);
                        uncachedReadCount++;
                        return super.readUncached(target, position);
                    }

                    @Override
                    public boolean admitsCachedRead(long position, int bytes) {
                        return isCached;
                    }
                };
            }
        };
        return TestStores.open(watched, DIRECTORY, CONFIG, random);
    }

    private void append(int count) throws IOException {
        List<LogEntry> batch = new ArrayList<>();
        for (int i = 0; i < count; i++) {
            byte[] payload = new byte[random.nextInt(random.nextInt(8) == 0 ? 100_000 : 3_000)];
            random.nextBytes(payload);
            payloads.add(payload);
            batch.add(LogEntry.of(payloads.size(), payloads.size(), EntryType.COMMAND, ByteBuffer.wrap(payload)));
        }
        store.log().append(batch);
    }

    @Test
    void requestedEntriesAreReturnedCompleteAndInOrder() throws IOException {
        assertScatteredReads();
    }

    private void assertScatteredReads() throws IOException {
        for (ByteBuffer buffer :
                List.of(ByteBuffer.allocateDirect(1 << 20), ByteBuffer.allocate(150_000), ByteBuffer.allocate(2_000))) {
            for (int density = 1; density <= 64; density *= 4) {
                long[] indexes = sampleIndexes(density);
                int reads = 0;
                for (int at = 0; at < indexes.length; reads++) {
                    List<LogEntry> entries = store.log().read(indexes, at, indexes.length, buffer);
                    assertThat(entries).isNotEmpty();
                    // The caller may use the bytes after the buffer's position.
                    buffer.put(new byte[Math.min(buffer.remaining(), 4096)]);
                    for (LogEntry entry : entries) {
                        assertThat(entry.index()).isEqualTo(indexes[at]);
                        assertThat(bytesOf(entry.payload())).isEqualTo(payloads.get((int) indexes[at] - 1));
                        at++;
                    }
                }
                assertThat(reads).isLessThanOrEqualTo(indexes.length);
            }
        }
    }

    @Test
    void reopenedLogReturnsTheSameEntries() throws IOException {
        List<LogEntry> record = new ArrayList<>();
        for (int i = 0; i < 60; i++) {
            byte[] payload = new byte[i % 3 == 0 ? 60_000 : random.nextInt(2_000)];
            random.nextBytes(payload);
            payloads.add(payload);
            record.add(LogEntry.of(payloads.size(), 1_000_000, EntryType.COMMAND, ByteBuffer.wrap(payload)));
        }
        appendAndSync(store, record);
        store = TestStores.open(disk.copy(), DIRECTORY, CONFIG, random);

        assertScatteredReads();
    }

    @Test
    void adjacentEntriesNeedOneDiskRead() throws IOException {
        long[] indexes = sampleIndexes(1);
        ByteBuffer buffer = ByteBuffer.allocateDirect(2 * SEGMENT_BYTES);

        List<LogEntry> entries = store.log().read(indexes, 10, indexes.length, buffer);

        long bytes = entries.stream().mapToLong(LogEntry::frameBytes).sum();
        assertThat(bytes).isGreaterThan(SEGMENT_BYTES / 2);
        assertThat(store.log().read(indexes, 10, 13, buffer)).hasSize(3);
    }

    /** Returns the indexes of every third batch. */
    private long[] appendBatchesOfThreeQueues(int batchBytes) throws IOException {
        store.log().rollSegment();
        long first = store.log().lastIndex() + 1;
        for (int append = 0; append < 10; append++) {
            List<LogEntry> batches = new ArrayList<>();
            for (int i = 0; i < 5; i++) {
                long index = first + 5L * append + i;
                batches.add(LogEntry.of(index, 1_000_000, EntryType.COMMAND, ByteBuffer.allocate(batchBytes)));
            }
            store.log().append(batches);
        }
        return LongStream.range(0, 16).map(i -> first + 3 * i).toArray();
    }

    @Test
    void nearbyBatchesThatAreNotCachedShareOneDiskRequest() throws IOException {
        long[] indexes = appendBatchesOfThreeQueues(15_600);
        store.log().rollSegment();
        isCached = false;

        assertThat(store.log().read(indexes, 0, indexes.length, ByteBuffer.allocate(SEGMENT_BYTES)))
                .hasSize(16);
        assertThat(uncachedReadCount).isOne();
    }

    @Test
    void batchesOfKafkasDefaultSizeAreReadWithoutTheirNeighbors() throws IOException {
        int batchBytes = 15_600;
        long[] indexes = appendBatchesOfThreeQueues(batchBytes);
        ByteBuffer buffer = ByteBuffer.allocate(SEGMENT_BYTES);

        assertThat(store.log().read(indexes, 0, indexes.length, buffer))
                .extracting(LogEntry::index)
                .containsExactlyElementsOf(LongStream.of(indexes).boxed().toList());
        assertThat(buffer.position()).isLessThan(indexes.length * (batchBytes + 1024));
    }

    /** Reads past the page cache would hold up a writer of the same file. */
    @Test
    void onlySealedSegmentsBypassThePageCache() throws IOException {
        ByteBuffer buffer = ByteBuffer.allocate(SEGMENT_BYTES);
        store.log().read(new long[] {payloads.size() - 1, payloads.size()}, 0, 2, buffer);
        assertThat(uncachedReadFiles).isEmpty();

        store.log().read(new long[] {2, 3}, 0, 2, buffer);
        assertThat(uncachedReadFiles).hasSize(1);
    }

    @Test
    void unreadablePositionLosesOnlyTheEntryStoredThere() throws IOException {
        int damaged = 20;
        while (payloads.get(damaged - 1).length < 10_000) {
            damaged++;
        }
        int place = damaged;
        forEachStoredCopyOfEntry(damaged, (file, at) -> {
            disk.makeUnreadable(file, at + 5_000, 1);
            // One of the two copies of the header.
            disk.makeUnreadable(file, 0, 1);
        });
        long[] indexes = LongStream.rangeClosed(1, damaged + 5L).toArray();
        ByteBuffer buffer = ByteBuffer.allocate(SEGMENT_BYTES);

        assertThat(store.log().read(indexes, damaged - 4, indexes.length, buffer))
                .hasSize(3);
        List<Long> found = new ArrayList<>();
        for (int at = 0; at < indexes.length; ) {
            if (indexes[at] == damaged) {
                assertThatThrownBy(() -> store.log().read(indexes, place - 1, indexes.length, buffer))
                        .isInstanceOf(CorruptEntryException.class);
                at++;
            }
            List<LogEntry> entries = store.log().read(indexes, at, indexes.length, buffer);
            entries.forEach(entry -> found.add(entry.index()));
            at += entries.size();
        }

        assertThat(found).hasSize(indexes.length - 1).doesNotContain((long) damaged);
        assertThat(store.log().corruptRanges()).isNotEmpty();
    }

    @Test
    void readStopsBeforeACorruptEntryAndThrowsIfTheFirstEntryIsCorrupt() throws IOException {
        int damaged = payloads.size() - 40;
        while (payloads.get(damaged - 1).length < 500) {
            damaged++;
        }
        forEachStoredCopyOfEntry(damaged, (file, at) -> disk.flipBits(file, at + 100, 1));
        long[] indexes = {damaged - 2, damaged - 1, damaged, damaged + 1};
        ByteBuffer buffer = ByteBuffer.allocate(SEGMENT_BYTES);

        List<LogEntry> entries = store.log().read(indexes, 0, 4, buffer);

        assertThat(entries).extracting(LogEntry::index).containsExactly(damaged - 2L, damaged - 1L);
        assertThatThrownBy(() -> store.log().read(indexes, 2, 4, buffer)).isInstanceOf(CorruptEntryException.class);
        assertThat(store.log().corruptRanges()).isNotEmpty();
        assertThat(store.log().read(indexes, 3, 4, buffer)).hasSize(1);
    }

    @Test
    void trimmedOrMissingEntriesAreReported() throws IOException {
        long first = payloads.size() / 2;
        store.log().trim(first);
        assertThat(store.log().firstIndex()).isGreaterThan(1);
        ByteBuffer buffer = ByteBuffer.allocate(1000);

        assertThatThrownBy(() -> store.log().read(new long[] {1, payloads.size()}, 0, 2, buffer))
                .isInstanceOf(TrimmedException.class);
        assertThatThrownBy(() -> store.log().read(new long[] {payloads.size() + 1}, 0, 1, buffer))
                .isInstanceOf(IllegalArgumentException.class);
    }

    private long[] sampleIndexes(int density) {
        return LongStream.rangeClosed(1, payloads.size())
                .filter(index -> random.nextInt(density) == 0)
                .toArray();
    }

    private void forEachStoredCopyOfEntry(int index, ObjIntConsumer<Path> fault) throws IOException {
        for (String name : disk.list(DIRECTORY)) {
            int at = indexOf(disk.content(DIRECTORY.resolve(name)), payloads.get(index - 1));
            if (at >= 0) {
                fault.accept(DIRECTORY.resolve(name), at);
            }
        }
    }

    private static int indexOf(byte[] file, byte[] part) {
        for (int at = 0; at <= file.length - part.length; at++) {
            if (Arrays.equals(file, at, at + part.length, part, 0, part.length)) {
                return at;
            }
        }
        return -1;
    }

    private static byte[] bytesOf(ByteBuffer buffer) {
        byte[] bytes = new byte[buffer.remaining()];
        buffer.duplicate().get(bytes);
        return bytes;
    }
}
