package io.argosy.chaos.faulty;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.argosy.raft.storage.Disk;
import io.argosy.raft.storage.Disk.DiskFile;
import io.argosy.raft.storage.DiskFullException;
import io.argosy.raft.storage.FileSystemDisk;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Random;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class FaultyDiskTest {

    @TempDir
    private Path directory;

    private Path file;
    private FaultControlFile faults;

    @BeforeEach
    void setUpFiles() {
        file = directory.resolve("log");
        faults = new FaultControlFile(directory.resolve("broker-1.yaml"));
    }

    private static void write(DiskFile to, byte[] bytes, long position) throws IOException {
        to.write(new ByteBuffer[] {ByteBuffer.wrap(bytes)}, 1, position);
    }

    private static byte[] read(DiskFile from) throws IOException {
        ByteBuffer all = ByteBuffer.allocate((int) from.sizeBytes());
        assertThat(from.readFully(all, 0)).isEqualTo(all.capacity());
        return all.array();
    }

    /**
     * A program that reads through it sees all that was written; what is on the disk is what was synced, and perhaps
     * some more.
     */
    @Test
    void powerLossDropsUnsyncedWrites() throws IOException {
        int losses = 0;
        for (int seed = 1; seed <= 50; seed++) {
            Random random = new Random(seed);
            Files.deleteIfExists(file);
            Disk disk = new PowerLossDisk(new FileSystemDisk(), random);
            byte[] expected = new byte[0];
            byte[] synced = new byte[0];
            try (DiskFile writer = disk.open(file, true);
                    DiskFile reader = disk.open(file, false)) {
                for (int i = 0; i < 20; i++) {
                    byte[] bytes = new byte[1 + random.nextInt(50)];
                    random.nextBytes(bytes);
                    int position = random.nextInt(expected.length + 1);
                    write(writer, bytes, position);
                    expected = Arrays.copyOf(expected, Math.max(expected.length, position + bytes.length));
                    System.arraycopy(bytes, 0, expected, position, bytes.length);
                    if (random.nextInt(5) == 0) {
                        writer.force();
                        synced = expected.clone();
                        assertThat(Files.readAllBytes(file)).isEqualTo(synced);
                    }
                    assertThat(read(reader)).as("seed %d", seed).isEqualTo(expected);
                }
                // The power is lost here.
                losses += Arrays.equals(Files.readAllBytes(file), expected) ? 0 : 1;
                assertThat(Files.size(file)).isGreaterThanOrEqualTo(synced.length);
            }
        }
        assertThat(losses).isGreaterThan(25);
    }

    @Test
    void fullDiskAcceptsWritesThatNeedNoSpace() throws IOException {
        Disk disk = new FaultyDisk(new FileSystemDisk(), faults);
        try (DiskFile log = disk.open(file, true)) {
            write(log, new byte[100], 0);
            faults.activate(FaultControlFile.FaultKind.FULL);

            write(log, new byte[50], 50);
            assertThatThrownBy(() -> write(log, new byte[50], 51)).isInstanceOf(DiskFullException.class);
            log.truncate(10);

            assertThat(disk.usableBytes(directory)).isZero();
            assertThat(faults.deactivate()).as("was felt").isTrue();
            write(log, new byte[100], 0);
        }
    }

    @Test
    void brokenDiskFailsFsyncAndReadOnlyDiskFailsWrites() throws IOException {
        Disk disk = new FaultyDisk(new FileSystemDisk(), faults);
        try (DiskFile log = disk.open(file, true)) {
            faults.activate(FaultControlFile.FaultKind.ERROR);
            write(log, new byte[100], 0);
            assertThatThrownBy(log::force).isInstanceOf(IOException.class);
            faults.activate(FaultControlFile.FaultKind.READ_ONLY);
            assertThatThrownBy(() -> write(log, new byte[1], 0)).isInstanceOf(IOException.class);
            assertThatThrownBy(() -> disk.delete(file)).isInstanceOf(IOException.class);
            assertThat(faults.deactivate()).isTrue();
            log.force();
            assertThat(faults.deactivate()).as("was felt again").isFalse();
        }
    }

    @Test
    void clockIsAheadWhileTheFaultIsActive() {
        ShiftedClock clock = new ShiftedClock(faults);
        long before = System.currentTimeMillis();
        assertThat(clock.millis()).isBetween(before, System.currentTimeMillis());
        faults.activate(FaultControlFile.FaultKind.CLOCK, 3_600_000);
        await().until(() -> clock.millis() > System.currentTimeMillis() + 3_000_000);
        faults.deactivate();
        await().until(() -> clock.millis() < System.currentTimeMillis() + 3_000);
    }
}
