package io.argosy.raft.storage;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.argosy.raft.EntryType;
import io.argosy.raft.LogEntry;
import io.argosy.raft.OpenFileRange;
import io.argosy.raft.RaftNode.CorruptEntryException;
import io.argosy.raft.VerifiedBytes;
import io.argosy.raft.core.IndexRange;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.SplittableRandom;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A socket refers to a file's pages until its reader has read them, so the log must not change what it has sent. */
@Tag("R33")
class SentSegmentTest {

    private static final int PAYLOAD_BYTES = 32 << 10;

    /** The first step of shrinking such a segment cuts it within its first entry. */
    private static final long SEGMENT_BYTES = SpareSegmentPool.SHRINK_STEP_BYTES + (48 << 10);

    private static final int ENTRIES_PER_SEGMENT = 127;
    private static final String FIRST_SEGMENT = LogSegment.baseFileName(1) + LogSegment.SUFFIX;

    private final Disk disk = new FileSystemDisk();
    private final SplittableRandom random = new SplittableRandom(1);
    private final ByteBuffer scratch = ByteBuffer.allocateDirect(10_000);

    @TempDir
    private Path directory;

    private DiskReplicaStore store;
    private SocketChannel sender;
    private SocketChannel slowReader;

    @BeforeEach
    void start() throws IOException {
        open();
        append(ENTRIES_PER_SEGMENT + 1, 1);
        assertThat(store.log().segments()).hasSize(2);
        try (ServerSocketChannel server = ServerSocketChannel.open()) {
            server.bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0));
            slowReader = SocketChannel.open(server.getLocalAddress());
            sender = server.accept();
        }
    }

    @AfterEach
    void stop() throws IOException {
        sender.close();
        slowReader.close();
        store.close();
    }

    private void open() throws IOException {
        store = TestStores.open(disk, directory, TestStores.fsyncConfig(SEGMENT_BYTES), random);
        store.log().allowDirectIo(false);
    }

    private static byte[] payloadOf(long index, long term) {
        byte[] payload = new byte[PAYLOAD_BYTES];
        new SplittableRandom(index * 100 + term).nextBytes(payload);
        return payload;
    }

    private static LogEntry entry(long index, long term) {
        return LogEntry.of(index, term, EntryType.COMMAND, ByteBuffer.wrap(payloadOf(index, term)));
    }

    private void append(int count, long term) throws IOException {
        for (int i = 0; i < count; i++) {
            store.log().append(List.of(entry(store.log().lastIndex() + 1, term)));
        }
        store.log().sync();
    }

    private VerifiedBytes verify(long index) {
        return store.log().verifyPayload(index, scratch).orElseThrow();
    }

    /** Sends the range and releases it, so that only the socket refers to it. */
    private void send(OpenFileRange range) throws IOException {
        for (long done = 0; done < range.sizeBytes(); ) {
            done += range.channel().transferTo(range.position() + done, range.sizeBytes() - done, sender);
        }
        range.release();
    }

    private VerifiedBytes sendFirstEntry() throws IOException {
        VerifiedBytes bytes = verify(1);
        send(bytes.open(0).orElseThrow());
        return bytes;
    }

    private void assertReaderGets(byte[] expected) throws IOException {
        byte[] received = slowReader.socket().getInputStream().readNBytes(expected.length);
        assertThat(Arrays.mismatch(received, expected)).as("first wrong byte").isNegative();
    }

    private void trimFirstSegment() throws IOException {
        store.log().trim(ENTRIES_PER_SEGMENT);
        assertThat(store.log().firstIndex()).isEqualTo(ENTRIES_PER_SEGMENT + 1);
    }

    private List<String> filesOfFirstSegment() throws IOException {
        return disk.list(directory).stream()
                .filter(name -> name.startsWith(LogSegment.baseFileName(1)))
                .toList();
    }

    private void restart() throws IOException {
        store.close();
        open();
    }

    @Test
    void slowReaderGetsTheSentBytesAfterATrimAndNewSegments() throws IOException {
        VerifiedBytes bytes = sendFirstEntry();

        trimFirstSegment();
        append(ENTRIES_PER_SEGMENT + 1, 1);

        assertReaderGets(payloadOf(1, 1));
        assertThat(bytes.open(0)).isEmpty();
    }

    @Test
    void slowReaderGetsTheSentBytesAfterSpareSpaceIsReleased() throws IOException {
        sendFirstEntry();

        trimFirstSegment();
        assertThat(store.log().spareSegmentBytes()).isGreaterThan(SpareSegmentPool.SHRINK_STEP_BYTES);
        store.log().limitSpareSegments(0);
        store.runMaintenance();

        assertReaderGets(payloadOf(1, 1));
        assertThat(filesOfFirstSegment()).isEmpty();
        assertThat(store.log().spareSegmentBytes()).isZero();
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void slowReaderGetsTheSentBytesAfterARestart(boolean trimsFirst) throws IOException {
        sendFirstEntry();

        if (trimsFirst) {
            trimFirstSegment();
        }
        restart();
        trimFirstSegment();
        append(ENTRIES_PER_SEGMENT + 1, 1);

        assertReaderGets(payloadOf(1, 1));
        assertThat(store.log().deleteSpareSegments()).isTrue();
        assertThat(filesOfFirstSegment()).isEmpty();
    }

    @Test
    void slowReaderGetsTheSentBytesAfterATruncation() throws IOException {
        sendFirstEntry();
        VerifiedBytes replaced = verify(2);

        store.log().truncateFrom(2);
        append(3, 2);
        restart();

        assertReaderGets(payloadOf(1, 1));
        assertThat(replaced.open(0)).isEmpty();
        send(verify(2).open(0).orElseThrow());
        assertReaderGets(payloadOf(2, 2));
    }

    @Test
    void bytesThatWereVerifiedBeforeATruncationAreNotSent() throws IOException {
        VerifiedBytes replaced = verify(2);

        store.log().truncateFrom(2);
        append(3, 2);

        assertThat(replaced.open(0)).isEmpty();
    }

    @Test
    void slowReaderGetsTheSentBytesAfterASnapshotReplacesTheLog() throws IOException {
        VerifiedBytes bytes = sendFirstEntry();

        ((SegmentedLog) store.log()).resetAfter(1000, 2, Optional.empty());
        append(3, 2);

        assertReaderGets(payloadOf(1, 1));
        assertThat(bytes.open(0)).isEmpty();
    }

    @Test
    void corruptEntryIsNotSentAndItsRepairChangesNoSentBytes() throws IOException {
        sendFirstEntry();
        VerifiedBytes verifiedEarlier = verify(2);
        try (FileChannel file = FileChannel.open(directory.resolve(FIRST_SEGMENT), StandardOpenOption.WRITE)) {
            file.write(ByteBuffer.allocate(100), SegmentHeader.BYTES + 2 * PAYLOAD_BYTES - 1000);
        }

        assertThat(store.log().verifyPayload(2, scratch)).isEmpty();
        assertThatThrownBy(() -> store.log().read(2, 1)).isInstanceOf(CorruptEntryException.class);
        assertThat(verifiedEarlier.open(0)).isEmpty();

        IndexRange range = store.log().rangesToRepair().get(0);
        try (ReplacementSegment replacement = store.beginReplacementSegment(range, 0)) {
            while (!replacement.isComplete()) {
                replacement.add(List.of(entry(replacement.nextIndex(), 1)));
            }
            replacement.seal();
            assertThat(store.insertSegment(replacement)).isTrue();
        }

        assertReaderGets(payloadOf(1, 1));
        assertThat(verifiedEarlier.open(0)).isEmpty();
        send(verify(2).open(0).orElseThrow());
        assertReaderGets(payloadOf(2, 1));
    }

    @Test
    void openRangeOutlivesATrimAndItsLastReleaseClosesTheFile() throws IOException {
        OpenFileRange range = verify(1).open(0).orElseThrow();
        range.retain();
        range.release();

        trimFirstSegment();
        append(ENTRIES_PER_SEGMENT + 1, 1);
        send(range);

        assertReaderGets(payloadOf(1, 1));
        assertThat(range.channel().isOpen()).isFalse();
        assertThat(filesOfFirstSegment()).isEmpty();
    }

    @Test
    void segmentThatWasOnlyVerifiedIsReused() throws IOException {
        verify(1);

        trimFirstSegment();

        assertThat(filesOfFirstSegment()).containsExactly(LogSegment.baseFileName(1) + SpareSegmentPool.SUFFIX);
    }

    @Test
    void entryIsFoundWithinARecordAlsoAfterARestart() throws IOException {
        long first = store.log().lastIndex() + 1;
        List<LogEntry> record = new ArrayList<>();
        for (long index = first; index < first + 6; index += 2) {
            record.add(LogEntry.of(index, 1, EntryType.COMMAND, ByteBuffer.allocate(100)));
            record.add(entry(index + 1, 1));
        }
        TestStores.appendAndSync(store, record);

        for (int run = 0; run < 2; run++) {
            for (long index = first + 1; index < first + 6; index += 2) {
                byte[] payload = payloadOf(index, 1);
                VerifiedBytes bytes = verify(index);
                assertThat(bytes.head()).isEqualTo(ByteBuffer.wrap(payload, 0, VerifiedBytes.HEAD_BYTES));
                send(bytes.open(50).orElseThrow());
                assertReaderGets(Arrays.copyOfRange(payload, 50, PAYLOAD_BYTES));
            }
            assertThat(store.log().verifyPayload(first + 6, scratch)).isEmpty();
            restart();
        }
    }
}
