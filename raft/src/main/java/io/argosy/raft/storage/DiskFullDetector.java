package io.argosy.raft.storage;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Optional;

/**
 * Distinguishes a full disk from other I/O errors. Java reports only a localized error text, not the error number. So
 * this class learns the text for a full disk by writing to /dev/full.
 *
 * <p>A quota or another operating system may produce a different text. For an unknown text, this class writes a test
 * file to the same disk. The disk counts as full if that write fails with the same text.
 */
final class DiskFullDetector {

    private static final Path DEV_FULL_PATH = Path.of("/dev/full");
    private static final int BLOCK_BYTES = 4096;

    /**
     * The name of the temporary file that is written to test whether the disk is full. If the process dies during the
     * test, the next startup deletes the file.
     */
    private static final String PROBE_FILE = "trial" + LogSegment.SUFFIX + AtomicFile.TEMP_SUFFIX;

    private final Optional<String> diskFullMessage;

    DiskFullDetector(Optional<String> diskFullMessage) {
        this.diskFullMessage = diskFullMessage;
    }

    static DiskFullDetector ofThisSystem() {
        return new DiskFullDetector(
                Files.isWritable(DEV_FULL_PATH) ? probeWriteError(DEV_FULL_PATH) : Optional.empty());
    }

    /**
     * Returns whether the failure means that the disk is full.
     *
     * @param directory a writable directory on the file system that failed
     */
    boolean isDiskFull(IOException failure, Path directory) {
        if (failure instanceof DiskFullException) {
            return true;
        }
        Optional<String> text = errorMessageOf(failure);
        return text.isPresent() && (text.equals(diskFullMessage) || text.equals(probeWriteErrorInDirectory(directory)));
    }

    /**
     * Creates a test file in the directory and writes one block to it. Returns the error text if only the write fails,
     * which indicates a full disk, and otherwise empty.
     */
    private static Optional<String> probeWriteErrorInDirectory(Path directory) {
        Path trial = directory.resolve(PROBE_FILE);
        try {
            Files.deleteIfExists(trial);
            Files.createFile(trial);
            try {
                return probeWriteError(trial);
            } finally {
                Files.delete(trial);
            }
        } catch (IOException e) {
            return Optional.empty();
        }
    }

    private static Optional<String> probeWriteError(Path file) {
        try (FileChannel channel = FileChannel.open(file, StandardOpenOption.WRITE)) {
            channel.write(ByteBuffer.allocate(BLOCK_BYTES));
            return Optional.empty();
        } catch (IOException e) {
            return errorMessageOf(e);
        }
    }

    private static Optional<String> errorMessageOf(IOException failure) {
        return Optional.ofNullable(
                failure instanceof FileSystemException named ? named.getReason() : failure.getMessage());
    }
}
