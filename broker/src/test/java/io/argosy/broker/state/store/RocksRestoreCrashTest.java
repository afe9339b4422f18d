package io.argosy.broker.state.store;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.argosy.broker.state.store.StateStore.Family;
import io.argosy.raft.StateMachine.CheckedFile;
import io.argosy.raft.storage.TestFiles;
import io.argosy.wire.testing.LongRun;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * The state in RocksDB is replaced as a whole, wherever the process dies, and tells when a file of it rots (R24, R40).
 */
class RocksRestoreCrashTest {

    private static final long MEMORY_BYTES = 8 << 20;

    @TempDir
    private Path temp = Path.of(".");

    private static byte[] bytes(String text) {
        return text.getBytes(UTF_8);
    }

    private static void write(StateStore store, String value, long index) {
        try (StateStore.Batch batch = store.newBatch()) {
            for (int i = 0; i < 50; i++) {
                batch.put(Family.TOPICS, bytes("key" + i), bytes(value + i));
                batch.put(Family.QUEUE_INDEX, bytes("run" + i), bytes(value.repeat(100)));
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

    /** Ends like a process that dies: what is done stays, what comes later does not happen. */
    private static final class CrashInjector implements StateDirectory.StepListener {
        private final int crashAtStep;
        private int steps;

        CrashInjector(int crashAtStep) {
            this.crashAtStep = crashAtStep;
        }

        @Override
        public void onStep(String step) throws IOException {
            if (++steps == crashAtStep) {
                throw new IOException("died after " + step);
            }
        }
    }

    @Test
    void restoreCanBeRetriedAfterACrashAtAnyStep() throws IOException {
        Path snapshot = temp.resolve("snapshot");
        try (RocksStateStore other = RocksStateStore.open(temp.resolve("other"), MEMORY_BYTES)) {
            write(other, "new", 40);
            assertThat(other.snapshot(snapshot)).isEqualTo(40);
        }
        List<String> outcomes = new ArrayList<>();
        boolean finished = false;
        for (int crashAtStep = 1; !finished; crashAtStep++) {
            Path directory = temp.resolve("run" + crashAtStep).resolve("state");
            try (RocksStateStore store = RocksStateStore.open(directory, MEMORY_BYTES)) {
                write(store, "old", 7);
            }
            CrashInjector death = new CrashInjector(crashAtStep);
            try (RocksStateStore dying = RocksStateStore.open(new StateDirectory(directory, death), MEMORY_BYTES)) {
                dying.restore(snapshot);
                finished = true;
            } catch (IOException e) {
                outcomes.add(String.valueOf(e.getMessage()));
            }

            // The start may die as well.
            CrashInjector early = new CrashInjector(1 + crashAtStep % 3);
            try (RocksStateStore again = RocksStateStore.open(new StateDirectory(directory, early), MEMORY_BYTES)) {
                again.restore(snapshot);
            } catch (IOException | StateStoreException e) {
                outcomes.add("again: " + e.getMessage());
            }
            try (RocksStateStore last = RocksStateStore.open(directory, MEMORY_BYTES)) {
                // Whole or empty, never a mixture.
                assertThat(read(last)).as("died at step %d", crashAtStep).isIn("old7", "new7", "nothing");
                assertThat(last.durableAppliedIndex()).isIn(0L, 7L, 40L);
                last.restore(snapshot);
                assertThat(read(last)).isEqualTo("new7");
                assertThat(last.durableAppliedIndex()).isEqualTo(40);
            }
            try (RocksStateStore last = RocksStateStore.open(directory, MEMORY_BYTES)) {
                assertThat(read(last)).isEqualTo("new7");
                assertThat(last.appliedIndex()).isEqualTo(40);
            }
        }
        assertThat(outcomes).hasSizeGreaterThan(12).anyMatch(text -> text.contains("deleted MANIFEST"));
    }

    @Test
    void scrubChecksEveryFileAndReportsTheCorruptFile() throws IOException {
        Path directory = temp.resolve("state");
        try (RocksStateStore store = RocksStateStore.open(directory, MEMORY_BYTES)) {
            write(store, "old", 7);
            write(store, "new", 9);
            assertThat(store.durableBytes()).isPositive();
            List<CheckedFile> sound = scrubAllFiles(store);
            assertThat(sound)
                    .hasSizeGreaterThan(2)
                    .allMatch(file -> file.problem().isEmpty());

            Path hurt = directory.resolve(sound.get(sound.size() - 1).name());
            try (RandomAccessFile open = new RandomAccessFile(hurt.toFile(), "rw")) {
                open.seek(10);
                int old = open.read();
                open.seek(10);
                open.write(old ^ 0x10);
            }

            assertThat(scrubAllFiles(store))
                    .filteredOn(file -> file.problem().isPresent())
                    .singleElement()
                    .satisfies(
                            file -> assertThat(directory.resolve(file.name())).isEqualTo(hurt));
        }
    }

    private static List<CheckedFile> scrubAllFiles(RocksStateStore store) {
        List<CheckedFile> result = new ArrayList<>();
        Optional<CheckedFile> next = store.verifyNextFileChecksums("");
        while (next.isPresent()) {
            result.add(next.get());
            next = store.verifyNextFileChecksums(next.get().name());
        }
        return result;
    }

    /** Whatever is flipped: the value that was written, or an error, never another value. */
    @Test
    void flippedByteInAnyFileNeverYieldsACorruptValue() throws IOException {
        Path whole = temp.resolve("whole");
        try (RocksStateStore store = RocksStateStore.open(whole, MEMORY_BYTES)) {
            write(store, "old", 7);
        }
        int rejected = 0;
        int run = 0;
        for (Path file : TestFiles.list(whole)) {
            String name = StateDirectory.name(file);
            if (name.startsWith("LOG")
                    || name.equals("LOCK")
                    || name.equals("IDENTITY")
                    || name.startsWith("OPTIONS")) {
                continue;
            }
            long size = Files.size(file);
            for (long crashAtStep = 0;
                    crashAtStep < size;
                    crashAtStep += Math.max(1, size / (LongRun.ENABLED ? 12 : 3))) {
                Path hurt = temp.resolve("hurt" + run++).resolve("state");
                Files.createDirectories(hurt);
                for (Path path : TestFiles.list(whole)) {
                    Files.copy(path, hurt.resolve(StateDirectory.name(path)));
                }
                try (RandomAccessFile open =
                        new RandomAccessFile(hurt.resolve(name).toFile(), "rw")) {
                    open.seek(crashAtStep);
                    int old = open.read();
                    open.seek(crashAtStep);
                    open.write(old ^ 0x10);
                }
                try (RocksStateStore store = RocksStateStore.open(hurt, MEMORY_BYTES)) {
                    assertThat(read(store)).as("%s at %d", name, crashAtStep).isEqualTo("old7");
                    assertThat(store.durableAppliedIndex()).isEqualTo(7);
                } catch (StateStoreException e) {
                    rejected++;
                }
            }
        }
        assertThat(rejected).isPositive();
    }

    @Test
    void restoreFromAMissingSnapshotChangesNothing() throws IOException {
        Path directory = temp.resolve("state");
        try (RocksStateStore store = RocksStateStore.open(directory, MEMORY_BYTES)) {
            write(store, "old", 7);
            assertThatThrownBy(() -> store.restore(temp.resolve("nowhere"))).isInstanceOf(IOException.class);
        }
        try (RocksStateStore store = RocksStateStore.open(directory, MEMORY_BYTES)) {
            assertThat(read(store)).isEqualTo("old7");
            assertThat(store.durableAppliedIndex()).isEqualTo(7);
        }
    }
}
