package io.argosy.broker.state.store;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.argosy.broker.state.store.StateStore.Family;
import io.argosy.raft.StateMachine.NoSpaceException;
import io.argosy.raft.storage.DiskFullException;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * The state on a disk that really is full, and mounted {@code noexec}. Only RocksDB itself can show what it makes of
 * that, so the test mounts a small file system for a process of its own; it is skipped where that is not allowed.
 */
class SmallDiskTest {

    private static final String MOUNT_COMMAND = "mount -t tmpfs -o size=48m,noexec tmpfs \"$1\"";

    private static Process startInMountNamespace(String script, Path directory, String... more) throws IOException {
        List<String> command = new ArrayList<>(
                List.of("unshare", "--map-root-user", "--mount", "sh", "-c", script, "sh", directory.toString()));
        command.addAll(List.of(more));
        return new ProcessBuilder(command).redirectErrorStream(true).start();
    }

    private static boolean mayMount(Path directory) throws InterruptedException {
        try {
            return startInMountNamespace(MOUNT_COMMAND, directory).waitFor() == 0;
        } catch (IOException e) {
            return false; // no such command
        }
    }

    @Test
    void fullDiskBlocksOnlyWritesUntilSpaceIsFreed(@TempDir Path directory, @TempDir Path elsewhere) throws Exception {
        assumeTrue(mayMount(directory), "needs Linux with user namespaces, to mount a tmpfs");

        Process process = startInMountNamespace(
                MOUNT_COMMAND + " && shift && exec \"$@\"",
                directory,
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-XX:TieredStopAtLevel=1",
                "-XX:+UseSerialGC",
                "-XX:+UnlockDiagnosticVMOptions",
                "-XX:-BytecodeVerificationRemote",
                "-cp",
                System.getProperty("java.class.path"),
                SmallDiskTest.class.getName(),
                directory.toString(),
                elsewhere.toString());
        String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);

        assertThat(process.waitFor()).as(output).isZero();
        assertThat(output).contains("all is written");
    }

    /** In the process that has the small disk. */
    public static void main(String[] args) throws IOException {
        Path disk = Path.of(args[0]);
        try (RocksStateStore store = RocksStateStore.open(disk.resolve("state"), 8 << 20)) {
            write(store, 1);
            store.flush();
            write(store, 2);
            Path filler = fillDisk(disk);

            assertThatThrownBy(store::flush).isInstanceOf(NoSpaceException.class);
            assertThatThrownBy(() -> write(store, 3)).isInstanceOf(NoSpaceException.class);
            assertThatThrownBy(() -> store.snapshot(disk.resolve("copy"))).isInstanceOf(DiskFullException.class);
            assertThat(store.get(Family.TOPICS, key(2))).isPresent();
            assertThat(store.appliedIndex()).isEqualTo(2);

            Files.delete(filler);
            await().atMost(Duration.ofMinutes(1)).ignoreExceptions().until(() -> {
                write(store, 3);
                return true;
            });
            store.flush();
            assertThat(store.durableAppliedIndex()).isEqualTo(3);
            for (int index = 1; index <= 3; index++) {
                assertThat(store.get(Family.TOPICS, key(index))).isPresent();
            }

            // Where files cannot be linked to, they are copied.
            Path copy = Path.of(args[1]).resolve("copy");
            store.snapshot(copy);
            write(store, 4);
            store.restore(copy);
            assertThat(store.appliedIndex()).isEqualTo(3);
            assertThat(store.get(Family.TOPICS, key(3))).isPresent();
            System.out.println("all is written");
        }
    }

    private static byte[] key(long index) {
        return ("key " + index).getBytes(StandardCharsets.UTF_8);
    }

    private static void write(StateStore store, long index) {
        try (StateStore.Batch batch = store.newBatch()) {
            batch.put(Family.TOPICS, key(index), new byte[100_000]);
            store.write(batch, index);
        }
    }

    private static Path fillDisk(Path disk) throws IOException {
        Path filler = disk.resolve("filler");
        byte[] block = new byte[4096];
        try (var out = Files.newOutputStream(filler)) {
            while (true) {
                out.write(block);
            }
        } catch (IOException e) {
            return filler; // it is full
        }
    }
}
