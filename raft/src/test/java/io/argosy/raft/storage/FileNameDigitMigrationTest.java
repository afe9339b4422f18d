package io.argosy.raft.storage;

import static io.argosy.raft.storage.TestStores.appendAndSync;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.argosy.raft.EntryType;
import io.argosy.raft.LogEntry;
import io.argosy.raft.RaftConfig;
import io.argosy.raft.storage.FaultyDisk.PowerLostException;
import io.argosy.raft.storage.SegmentedLog.LogDirectory;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Log files that older programs named where the language of the system has other digits. */
class FileNameDigitMigrationTest {

    private static final Path DIRECTORY = Path.of("/store");
    private static final RaftConfig.StorageConfig CONFIG = TestStores.fsyncConfig(16 << 10);
    private static final char PERSIAN_ZERO = '\u06F0';
    private static final char ARABIC_ZERO = '\u0660';
    private static final int ENTRIES = 40;

    private FaultyDisk disk = new FaultyDisk(new Random(3));

    private static DiskReplicaStore open(Disk disk, Path directory) throws IOException {
        Random random = new Random(4);
        return TestStores.open(disk, directory, CONFIG, random);
    }

    private static void writeLog(Disk disk, Path directory) throws IOException {
        try (DiskReplicaStore store = open(disk, directory)) {
            for (long i = 1; i <= ENTRIES; i++) {
                appendAndSync(store, List.of(entry(i)));
            }
        }
    }

    private static LogEntry entry(long index) {
        return LogEntry.of(
                index,
                1 + index / 10,
                EntryType.COMMAND,
                ByteBuffer.allocate(1500).putLong(0, index));
    }

    /** The first files of the log, and what belongs to them. */
    private static void localizeFileNames(Disk disk, Path directory, char zero, long lastIndex) throws IOException {
        for (String name : disk.list(directory)) {
            if (name.matches("\\d{20}\\..*") && Long.parseLong(name.substring(0, 20)) <= lastIndex) {
                disk.rename(directory.resolve(name), directory.resolve(localizeDigits(name, zero)));
            }
        }
        disk.syncDirectory(directory);
    }

    private static String localizeDigits(String name, char zero) {
        StringBuilder result = new StringBuilder();
        name.chars().forEach(one -> result.append((char) (one >= '0' && one <= '9' ? one - '0' + zero : one)));
        return result.toString();
    }

    private static void assertLogIntact(Disk disk, Path directory) throws IOException {
        try (DiskReplicaStore store = open(disk, directory)) {
            assertThat(store.log().corruptRanges()).isEmpty();
            assertThat(store.log().firstIndex()).isEqualTo(1);
            assertThat(store.log().lastIndex()).isEqualTo(ENTRIES);
            assertThat(LongStream.rangeClosed(1, ENTRIES).mapToObj(i -> read(store, i)))
                    .allSatisfy(entry -> assertThat(entry.payload())
                            .isEqualTo(entry(entry.index()).payload()));
        }
        assertThat(disk.list(directory)).allMatch(name -> name.matches("\\p{ASCII}+"));
    }

    private static LogEntry read(DiskReplicaStore store, long index) {
        try {
            return store.log().read(index, 1).get(0);
        } catch (IOException e) {
            throw new AssertionError(e);
        }
    }

    @ParameterizedTest
    @ValueSource(chars = {PERSIAN_ZERO, ARABIC_ZERO})
    void logWithLocalizedFileNamesIsFullyRead(char zero) throws IOException {
        writeLog(disk, DIRECTORY);
        localizeFileNames(disk, DIRECTORY, zero, ENTRIES);

        assertLogIntact(disk, DIRECTORY);
    }

    @ParameterizedTest
    @ValueSource(chars = {PERSIAN_ZERO, ARABIC_ZERO})
    void logIsFullyReadAfterALocaleChange(char zero) throws IOException {
        writeLog(disk, DIRECTORY);
        localizeFileNames(disk, DIRECTORY, zero, ENTRIES / 2);

        assertLogIntact(disk, DIRECTORY);
    }

    @Test
    void logIsFullyReadAfterAnOlderVersionFailedToStart() throws IOException {
        writeLog(disk, DIRECTORY);
        localizeFileNames(disk, DIRECTORY, PERSIAN_ZERO, ENTRIES / 2);
        LogDirectory files = new LogDirectory(
                disk,
                DIRECTORY,
                CONFIG.segmentBytes(),
                () -> 5,
                new SpareSegmentPool(disk, DIRECTORY, CONFIG.segmentBytes()));
        try (SegmentedLog mixed = SegmentedLog.open(files, Optional.empty())) {
            assertThat(mixed.corruptRanges()).isNotEmpty();
        }

        assertLogIntact(disk, DIRECTORY);
    }

    @Test
    void migrationSurvivesPowerLossDuringRenames() throws IOException {
        writeLog(disk, DIRECTORY);
        localizeFileNames(disk, DIRECTORY, PERSIAN_ZERO, ENTRIES / 2);
        FaultyDisk before = disk;
        boolean lost = true;
        for (int operation = 1; lost; operation++) {
            disk = before.copy();
            disk.losePowerAt(operation);
            try {
                FileNameDigitMigration.migrate(disk, DIRECTORY);
                lost = false;
            } catch (PowerLostException e) {
                assertLogIntact(disk.crash(), DIRECTORY);
            }
            assertThat(operation).isLessThan(100);
        }
    }

    @Test
    void twoFilesForTheSameIndexNeedManualRepair() throws IOException {
        writeLog(disk, DIRECTORY);
        String name = LogSegment.baseFileName(1) + LogSegment.SUFFIX;
        try (Disk.DiskFile file = disk.open(DIRECTORY.resolve(localizeDigits(name, PERSIAN_ZERO)), true)) {
            file.write(new ByteBuffer[] {ByteBuffer.wrap(disk.content(DIRECTORY.resolve(name)))}, 1, 0);
        }

        assertThatThrownBy(() -> open(disk, DIRECTORY))
                .isInstanceOf(CorruptStoreException.class)
                .hasMessageContaining(name + " exists twice");
    }

    /** Java cannot even write such names there. */
    @Test
    void filesAreFoundInAnAsciiOnlyLocale(@TempDir Path directory) throws Exception {
        FileSystemDisk real = new FileSystemDisk();
        writeLog(real, directory);
        localizeFileNames(real, directory, PERSIAN_ZERO, ENTRIES / 2);
        ProcessBuilder builder = new ProcessBuilder(
                        ProcessHandle.current().info().command().orElseThrow(),
                        "-XX:TieredStopAtLevel=1",
                        "-XX:+UseSerialGC",
                        "-cp",
                        System.getProperty("java.class.path"),
                        FileNameDigitMigrationTest.class.getName(),
                        directory.toString())
                .inheritIO();
        builder.environment().put("LC_ALL", "C");
        Process other = builder.start();

        assertThat(other.waitFor(60, TimeUnit.SECONDS)).isTrue();
        assertThat(other.exitValue()).isZero();
    }

    public static void main(String[] args) throws IOException {
        assertLogIntact(new FileSystemDisk(), Path.of(args[0]));
    }
}
