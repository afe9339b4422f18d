package io.argosy.raft.storage;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.abort;

import io.argosy.raft.storage.Disk.DiskFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Arrays;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class FileSystemDiskTest {

    private final byte[] content = new byte[3 << 20];

    private DiskFile writeFile(Path directory) throws IOException {
        new SplittableRandom(1).nextBytes(content);
        return new FileSystemDisk().open(Files.write(directory.resolve("file"), content), false);
    }

    /** Written past the page cache, so that none of it is there. */
    private Path uncachedFile(Path directory) throws IOException {
        new SplittableRandom(1).nextBytes(content);
        Path file = directory.resolve("file");
        try (FileChannel channel = FileChannel.open(
                file, StandardOpenOption.CREATE, StandardOpenOption.WRITE, DirectIo.OPTION.orElseThrow())) {
            channel.write(DirectIoFileReader.buffers(content.length)
                    .get()
                    .limit(content.length)
                    .put(0, content));
        } catch (UnsupportedOperationException | IOException e) {
            abort("the file system writes through the page cache only: " + e);
        }
        return file;
    }

    @Test
    void interruptedReaderDoesNotCloseTheFileForOthers(@TempDir Path directory) throws IOException {
        try (DiskFile file = writeFile(directory)) {
            Thread.currentThread().interrupt();
            assertThatThrownBy(() -> file.read(ByteBuffer.allocate(8), 0)).isInstanceOf(IOException.class);
            assertThat(Thread.interrupted()).isTrue();

            ByteBuffer target = ByteBuffer.allocate(8);
            assertThat(file.read(target, 5)).isEqualTo(8);
            assertThat(target.array()).isEqualTo(Arrays.copyOfRange(content, 5, 13));
        }
    }

    @Test
    void oneTimeReadReturnsTheFileContentWithoutFillingThePageCache(@TempDir Path directory) throws IOException {
        Path path = uncachedFile(directory);
        try (DiskFile file = new FileSystemDisk().open(path, false);
                ReopeningReadChannel channel = new ReopeningReadChannel(path, StandardOpenOption.READ)) {
            assertThat(readOnce(file)).isEqualTo(ByteBuffer.wrap(content));

            DirectIoFileReader.PageCacheProbe pageCache = DirectIoFileReader.pageCacheProbeOf(channel);
            assertThat(pageCache.isCached(content.length / 2)).isFalse();
            assertThat(pageCache.isCached(content.length / 2)).isTrue();
        }
    }

    /** A log that is trimmed lets its readers finish. */
    @Test
    void deletedFileStaysReadableWhileOpen(@TempDir Path directory) throws IOException {
        try (DiskFile file = writeFile(directory)) {
            Files.delete(directory.resolve("file"));

            assertThat(readOnce(file)).isEqualTo(ByteBuffer.wrap(content));
        }
    }

    private ByteBuffer readOnce(DiskFile file) throws IOException {
        ByteBuffer target = ByteBuffer.allocateDirect(content.length);
        Disk.PositionalReader once = file::readUncached;
        once.readFully(target, 0);
        return target.flip();
    }
}
