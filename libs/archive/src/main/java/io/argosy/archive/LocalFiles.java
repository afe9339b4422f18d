package io.argosy.archive;

import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Path;

/** Reads and writes byte ranges of local files. */
final class LocalFiles {

    /**
     * The maximum size of one read or write call. The JDK copies a heap buffer through a direct buffer of the same size
     * and caches that buffer per thread, so large calls would tie up native memory.
     */
    private static final int TRANSFER_BYTES_MAX = 256 << 10;

    private LocalFiles() {}

    static byte[] read(FileChannel channel, long position, int length) throws IOException {
        byte[] bytes = new byte[length];
        for (int done = 0; done < length; ) {
            int read = channel.read(
                    ByteBuffer.wrap(bytes, done, Math.min(TRANSFER_BYTES_MAX, length - done)), position + done);
            if (read < 0) {
                throw new EOFException("a file became shorter while it was being read");
            }
            done += read;
        }
        return bytes;
    }

    static void write(FileChannel channel, long position, ByteBuffer bytes) throws IOException {
        for (int done = 0; done < bytes.remaining(); ) {
            int length = Math.min(TRANSFER_BYTES_MAX, bytes.remaining() - done);
            done += channel.write(bytes.slice(bytes.position() + done, length), position + done);
        }
    }

    static void write(FileChannel channel, ObjectContent content) throws IOException {
        InputStream stream = content.open();
        byte[] buffer = new byte[Math.min(TRANSFER_BYTES_MAX, content.sizeBytes())];
        long position = 0;
        int length;
        while ((length = stream.readNBytes(buffer, 0, buffer.length)) > 0) {
            write(channel, position, ByteBuffer.wrap(buffer, 0, length));
            position += length;
        }
    }

    static boolean canOpenDirectories(Path path) {
        return path.getFileSystem().supportedFileAttributeViews().contains("posix");
    }

    /** Makes the names in a directory durable, if the file system can open a directory. */
    static void syncDirectory(Path directory) throws IOException {
        if (canOpenDirectories(directory)) {
            try (FileChannel channel = FileChannel.open(directory)) {
                channel.force(true);
            }
        }
    }
}
