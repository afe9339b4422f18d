package io.argosy.raft.storage;

import static io.argosy.raft.storage.TestStores.appendAndSync;
import static org.assertj.core.api.Assertions.assertThat;

import io.argosy.raft.EntryType;
import io.argosy.raft.LogEntry;
import io.argosy.raft.RaftConfig;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.UUID;
import org.junit.jupiter.api.Test;

class SegmentDumpTest {

    private static final Path DIRECTORY = Path.of("/store");
    private static final Path FILE = DIRECTORY.resolve(LogSegment.baseFileName(1) + LogSegment.SUFFIX);

    private final FaultyDisk disk = new FaultyDisk(new Random(3));

    private List<SegmentDump.DumpItem> dump() throws IOException {
        List<SegmentDump.DumpItem> items = new ArrayList<>();
        SegmentDump.read(disk, FILE, items::add);
        return items;
    }

    private void writeSegment() throws IOException {
        RaftConfig.StorageConfig config = TestStores.fsyncConfig(1 << 20);
        DiskReplicaStore store =
                DiskReplicaStore.openWithoutMaintenanceThread(disk, DIRECTORY, config, UUID::randomUUID);
        ByteBuffer payload = ByteBuffer.wrap(new byte[600]);
        appendAndSync(
                store,
                List.of(
                        LogEntry.of(1, 1, EntryType.NOOP, ByteBuffer.allocate(0)),
                        LogEntry.of(2, 1, EntryType.COMMAND, payload)));
        store.log().truncateFrom(2);
        appendAndSync(store, List.of(LogEntry.of(2, 2, EntryType.COMMAND, payload)));
        store.runMaintenance();
        store.close();
    }

    @Test
    void listsAllItemsInFileOrder() throws IOException {
        writeSegment();

        List<SegmentDump.DumpItem> items = dump();

        assertThat(items)
                .extracting(i -> (Object) i.getClass().getSimpleName())
                .containsExactly(
                        "FileHeader",
                        "RecordHead",
                        "IntactEntry",
                        "IntactEntry",
                        "Truncation",
                        "RecordHead",
                        "IntactEntry");
        assertThat(((SegmentDump.IntactEntry) items.get(6)).entry().term()).isEqualTo(2);
        assertThat(items).isSortedAccordingTo((a, b) -> Long.compare(a.position(), b.position()));
    }

    @Test
    void bytesAfterTheLastRecordAreNotCorruption() throws IOException {
        writeSegment();
        int end = disk.content(FILE).length;
        try (Disk.DiskFile file = disk.open(FILE, false)) {
            file.write(new ByteBuffer[] {ByteBuffer.wrap(new byte[] {1, 2, 3})}, 1, end + 5_000L);
        }

        List<SegmentDump.DumpItem> items = dump();

        assertThat(items).filteredOn(SegmentDump.CorruptData.class::isInstance).isEmpty();
        assertThat(items.get(items.size() - 1)).isInstanceOf(SegmentDump.TrailingData.class);
    }

    @Test
    void reportsCorruptionAndContinuesAfterIt() throws IOException {
        writeSegment();
        disk.flipBits(FILE, SegmentHeader.BYTES + 300, 1);
        disk.flipBits(FILE, SegmentHeader.BYTES + 1024 + 3, 1);

        List<SegmentDump.DumpItem> items = dump();

        assertThat(items)
                .extracting(i -> (Object) i.getClass().getSimpleName())
                .containsExactly(
                        "FileHeader",
                        "RecordHead",
                        "IntactEntry",
                        "CorruptData",
                        "CorruptData",
                        "RecordHead",
                        "IntactEntry");
    }
}
