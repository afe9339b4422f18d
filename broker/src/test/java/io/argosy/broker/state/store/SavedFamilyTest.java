package io.argosy.broker.state.store;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.argosy.broker.state.store.StateStore.Family;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Random;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.rocksdb.Options;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;

/** The column family of saved messages, which earlier versions cannot open. */
class SavedFamilyTest {

    private static final long MEMORY_BYTES = 16 << 20;
    private static final byte[] KEY = {1};
    private static final byte[] VALUE = {2};

    @TempDir
    private Path directory;

    private RocksStateStore open(String name) {
        return RocksStateStore.open(directory.resolve(name), MEMORY_BYTES);
    }

    private static void put(StateStore store, Family family, byte[] key, byte[] value) {
        try (StateStore.Batch batch = store.newBatch()) {
            batch.put(family, key, value);
            store.write(batch, store.appliedIndex() + 1);
        }
    }

    private List<String> columnFamilyNames(String name) throws RocksDBException {
        try (Options options = new Options()) {
            return RocksDB.listColumnFamilies(options, directory.resolve(name).toString()).stream()
                    .map(bytes -> new String(bytes, UTF_8))
                    .toList();
        }
    }

    @Test
    void columnFamilyIsAbsentFromStoreAndSnapshotsUntilItsFirstWrite() throws Exception {
        try (RocksStateStore store = open("state")) {
            put(store, Family.META, KEY, VALUE);
            assertThat(store.get(Family.SAVED, KEY)).isEmpty();
            store.snapshot(directory.resolve("snapshot"));
        }

        assertThat(columnFamilyNames("state")).contains("meta").doesNotContain("saved");
        assertThat(columnFamilyNames("snapshot")).contains("meta").doesNotContain("saved");
    }

    @Test
    void restoringASnapshotAddsOrRemovesTheColumnFamily() throws Exception {
        try (RocksStateStore source = open("source")) {
            put(source, Family.META, KEY, VALUE);
            source.snapshot(directory.resolve("without"));
            put(source, Family.SAVED, KEY, VALUE);
            source.snapshot(directory.resolve("with"));
        }

        try (RocksStateStore store = open("state")) {
            store.restore(directory.resolve("with"));
            assertThat(store.get(Family.SAVED, KEY)).contains(VALUE);
            store.restore(directory.resolve("without"));
            assertThat(store.get(Family.SAVED, KEY)).isEmpty();
            put(store, Family.SAVED, VALUE, KEY);
            store.flush();
        }
        try (RocksStateStore store = open("state")) {
            assertThat(store.get(Family.SAVED, VALUE)).contains(KEY);
        }
    }

    /** A backup uploads only the files that its previous checkpoint does not have. */
    @Test
    void laterSnapshotsShareUnchangedFilesOfMessagesSavedFromRetention() throws Exception {
        Random random = new Random(1);
        try (RocksStateStore store = open("state")) {
            for (int i = 0; i < 2; i++) {
                byte[] value = new byte[1 << 20];
                random.nextBytes(value);
                put(store, Family.SAVED, ByteBuffer.allocate(4).putInt(i).array(), value);
            }
            store.snapshot(directory.resolve("first"));
            for (int i = 0; i < 10; i++) {
                put(store, Family.META, KEY, VALUE);
                store.flush();
            }
            store.snapshot(directory.resolve("second"));
        }

        assertThat(largeFiles("second")).isNotEmpty().isEqualTo(largeFiles("first"));
    }

    private List<Path> largeFiles(String name) throws IOException {
        try (Stream<Path> files = Files.list(directory.resolve(name))) {
            return files.filter(file ->
                            file.toString().endsWith(".sst") && file.toFile().length() > 1 << 19)
                    .map(Path::getFileName)
                    .sorted()
                    .toList();
        }
    }
}
