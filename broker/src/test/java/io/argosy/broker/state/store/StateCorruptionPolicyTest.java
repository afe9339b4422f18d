package io.argosy.broker.state.store;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.argosy.broker.state.store.StateStore.Family;
import io.argosy.raft.storage.TestFiles;
import io.argosy.wire.testing.LongRun;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Corrupt state is quarantined and rebuilt, or rejected. It is never served. */
final class StateCorruptionPolicyTest {

    private static final long MEMORY_BYTES = 8 << 20;

    @TempDir
    private Path temp;

    private final List<StateStoreException> reportedErrors = new ArrayList<>();
    private Instant now = Instant.parse("2026-01-02T03:04:05Z");

    private StateCorruptionPolicy rebuildingPolicy() {
        return new StateCorruptionPolicy(() -> true, () -> now, reportedErrors::add);
    }

    private static byte[] bytes(String text) {
        return text.getBytes(UTF_8);
    }

    private static void write(StateStore store, long index) {
        try (StateStore.Batch batch = store.newBatch()) {
            for (int i = 0; i < 50; i++) {
                batch.put(Family.TOPICS, bytes("key" + i), bytes("value" + i));
                batch.put(Family.QUEUE_INDEX, bytes("run" + i), bytes("long".repeat(100)));
            }
            store.write(batch, index);
        }
        store.flush();
    }

    private static String read(StateStore store) {
        return store.get(Family.TOPICS, bytes("key7"))
                .map(value -> new String(value, UTF_8))
                .orElse("nothing");
    }

    private static void copy(Path from, Path to) throws IOException {
        Files.createDirectories(to);
        for (Path file : TestFiles.list(from)) {
            Files.copy(file, to.resolve(StateDirectory.name(file)));
        }
    }

    private static void corruptSstFiles(Path directory) throws IOException {
        for (Path file : TestFiles.list(directory)) {
            if (StateDirectory.name(file).endsWith(".sst")) {
                for (long at = 0; at < Files.size(file); at += 64) {
                    TestFiles.flipByte(file, at);
                }
            }
        }
    }

    private static List<String> quarantinedDirectories(Path state) throws IOException {
        return TestFiles.list(state.resolveSibling("")).stream()
                .map(StateDirectory::name)
                .filter(name -> name.startsWith("state.damaged-"))
                .toList();
    }

    private Path createStateDirectory(String name) {
        Path directory = temp.resolve(name).resolve("state");
        try (RocksStateStore store = RocksStateStore.open(directory, MEMORY_BYTES)) {
            write(store, 7);
        }
        return directory;
    }

    /** It is not damaged, and neither is what it was to replace. */
    @Test
    void stateOfANewerVersionIsRejectedAndNothingIsChanged() throws IOException {
        Path directory = createStateDirectory("newer");
        Path copy = temp.resolve("copy");
        try (RocksStateStore store = RocksStateStore.open(directory, MEMORY_BYTES);
                StateStore.Batch batch = store.newBatch()) {
            batch.put(Family.META, StateLayoutVersion.key(), new byte[] {0, 0, 0, StateLayoutVersion.SUPPORTED + 1});
            store.write(batch, 8);
            store.snapshot(copy);
        }
        List<Path> before = sstFiles(directory);

        assertThatThrownBy(() -> RocksStateStore.open(directory, MEMORY_BYTES, rebuildingPolicy()))
                .isInstanceOf(StateStoreException.class)
                .hasMessageContaining("has layout " + (StateLayoutVersion.SUPPORTED + 1))
                .hasMessageContaining("start the version that wrote it");
        assertThat(sstFiles(directory)).isNotEmpty().isEqualTo(before);
        assertThat(quarantinedDirectories(directory)).isEmpty();

        try (RocksStateStore older = RocksStateStore.open(createStateDirectory("older"), MEMORY_BYTES)) {
            assertThatThrownBy(() -> older.restore(copy))
                    .isInstanceOf(IOException.class)
                    .hasMessageContaining("has layout " + (StateLayoutVersion.SUPPORTED + 1));
            assertThat(read(older)).isEqualTo("value7");
            assertThat(older.appliedIndex()).isEqualTo(7);
        }
    }

    private static List<Path> sstFiles(Path directory) throws IOException {
        return TestFiles.list(directory).stream()
                .filter(file -> StateDirectory.name(file).endsWith(".sst"))
                .toList();
    }

    @Test
    void afterABitFlipInAnyFileTheStateIsIntactOrRebuilt() throws IOException {
        Path whole = createStateDirectory("whole");
        Map<String, Integer> begunAnew = new TreeMap<>();
        int run = 0;
        for (Path file : TestFiles.list(whole)) {
            String name = StateDirectory.name(file);
            String kind = name.contains(".sst") ? "sst" : name.replaceAll("-.*", "");
            long size = Files.size(file);
            for (long at = 0; at < size; at += Math.max(1, LongRun.ENABLED ? size / 5 : size / 2 + 1)) {
                Path hurt = temp.resolve("hurt" + run++).resolve("state");
                copy(whole, hurt);
                TestFiles.flipByte(hurt.resolve(name), at);
                reportedErrors.clear();

                String value = "";
                try (RocksStateStore store = RocksStateStore.open(hurt, MEMORY_BYTES, rebuildingPolicy())) {
                    value = read(store) + " at " + store.durableAppliedIndex();
                } catch (StateStoreException e) {
                    assertThat(reportedErrors).as("%s at %d", name, at).hasSize(1);
                    assertThat(hurt.resolveSibling("state.damage")).isNotEmptyFile();
                }
                // As the next start of the replica that stopped.
                try (RocksStateStore store = RocksStateStore.open(hurt, MEMORY_BYTES, rebuildingPolicy())) {
                    String next = read(store) + " at " + store.durableAppliedIndex();
                    assertThat(next).as("%s at %d", name, at).isIn("value7 at 7", "nothing at 0");
                    assertThat(value).isIn("", next);
                    assertThat(quarantinedDirectories(hurt)).hasSize(next.equals("nothing at 0") ? 1 : 0);
                    assertThat(hurt.resolveSibling("state.damage")).doesNotExist();
                    write(store, 9);
                    if (next.equals("nothing at 0")) {
                        begunAnew.merge(kind, 1, Integer::sum);
                    }
                }
            }
        }
        assertThat(begunAnew).containsOnlyKeys("CURRENT", "MANIFEST", "sst");
    }

    @Test
    void corruptionFoundByScrubStopsTheReplicaAndRestartRebuildsTheState() throws IOException {
        Path state = createStateDirectory("scrubbed");
        try (RocksStateStore store = RocksStateStore.open(state, MEMORY_BYTES, rebuildingPolicy())) {
            corruptSstFiles(state);

            assertThat(store.verifyNextFileChecksums(""))
                    .get()
                    .satisfies(file -> assertThat(file.problem()).isPresent());
            assertThat(reportedErrors).hasSize(1);
        }
        try (RocksStateStore store = RocksStateStore.open(state, MEMORY_BYTES, rebuildingPolicy())) {
            assertThat(store.appliedIndex()).isZero();
        }
    }

    @Test
    void corruptSstFilesAreNotSentInSnapshots() throws IOException {
        Path state = createStateDirectory("source");
        try (RocksStateStore store = RocksStateStore.open(state, MEMORY_BYTES, rebuildingPolicy())) {
            corruptSstFiles(state);

            assertThatThrownBy(() -> store.snapshot(temp.resolve("copy"))).isInstanceOf(IOException.class);
            assertThat(reportedErrors).hasSize(1);
        }
    }

    @Test
    void corruptionFoundByCompactionStopsTheReplica() throws IOException {
        Path state = createStateDirectory("compacted");
        try (RocksStateStore store = RocksStateStore.open(state, MEMORY_BYTES, rebuildingPolicy())) {
            corruptSstFiles(state);

            // Enough table files that RocksDB must read the old ones to merge them.
            assertThatThrownBy(() -> {
                        for (int i = 8; i < 200; i++) {
                            write(store, i);
                        }
                        read(store);
                    })
                    .isInstanceOf(StateStoreException.class);
            assertThat(reportedErrors).hasSize(1);
        }
    }

    @Test
    void onlyTheNewestQuarantinedStateIsKept() throws IOException {
        Path state = createStateDirectory("often");
        for (int i = 0; i < 3; i++) {
            Files.writeString(state.resolve("CURRENT"), "MANIFEST-999999\n");
            now = now.plusSeconds(60);
            try (RocksStateStore store = RocksStateStore.open(state, MEMORY_BYTES, rebuildingPolicy())) {
                write(store, 7);
            }
        }

        assertThat(quarantinedDirectories(state)).containsExactly("state.damaged-20260102T030705Z");
    }

    @Test
    void stateThatCannotBeRebuiltIsRejectedAndLeftUnchanged() throws IOException {
        Path state = createStateDirectory("alone");
        Files.writeString(state.resolve("CURRENT"), "MANIFEST-999999\n");
        StateCorruptionPolicy alone = new StateCorruptionPolicy(() -> false, () -> now, reportedErrors::add);

        assertThatThrownBy(() -> RocksStateStore.open(state, MEMORY_BYTES, alone))
                .isInstanceOf(StateStoreException.class)
                .hasMessageContaining("restore the data directory from a backup");

        assertThat(quarantinedDirectories(state)).isEmpty();
        assertThat(state.resolve("CURRENT")).exists();
    }

    @Test
    void quarantineInterruptedByACrashIsRetriedOnRestart() throws IOException {
        for (String step : List.of("set aside", "begun anew")) {
            Path state = createStateDirectory("dies " + step);
            Files.writeString(state.resolveSibling("state.damage"), "seen");
            StateDirectory dying = new StateDirectory(state, done -> {
                if (done.equals(step)) {
                    throw new IOException("died");
                }
            });
            assertThatThrownBy(() -> RocksStateStore.open(dying, MEMORY_BYTES, rebuildingPolicy()))
                    .hasMessageContaining("died");

            try (RocksStateStore store = RocksStateStore.open(state, MEMORY_BYTES, rebuildingPolicy())) {
                assertThat(store.appliedIndex()).isZero();
            }
            // The corrupt files are kept for diagnosis.
            List<String> aside = quarantinedDirectories(state);
            assertThat(aside).hasSize(1);
            assertThat(TestFiles.list(state.resolveSibling(aside.get(0)))).isNotEmpty();
        }
    }
}
