package io.argosy.raft.storage;

import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.OpenOption;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;

/** A file that is open for writes which bypass the page cache. */
record DirectIoWriteChannel(FileChannel channel, int blockBytes) implements Closeable {

    /**
     * The minimum alignment of direct writes, which is one memory page. A smaller file system block size is rounded up
     * to it, so that direct and buffered writes never share a page.
     */
    private static final int BLOCK_BYTES_MIN = 4096;

    /**
     * The largest file system block size for which direct I/O is used. Only whole blocks can be written directly, so
     * with larger blocks, as on ZFS, most of an append would go through the page cache anyway.
     */
    private static final int BLOCK_BYTES_MAX = 64 << 10;

    /** Opens an existing file for writing with direct I/O. */
    interface Opener {
        /**
         * Opens the file for writes that bypass the page cache.
         *
         * @throws IOException if the runtime or the file system has no usable direct I/O
         */
        DirectIoWriteChannel open(Path file) throws IOException;
    }

    /** Opens an existing file for direct I/O; see {@link Opener#open}. */
    static DirectIoWriteChannel open(Path file) throws IOException {
        OpenOption direct =
                DirectIo.OPTION.orElseThrow(() -> new IOException("the Java runtime lacks the module jdk.unsupported"));
        try {
            int blockBytes = alignmentFor(Files.getFileStore(file).getBlockSize());
            return new DirectIoWriteChannel(FileChannel.open(file, StandardOpenOption.WRITE, direct), blockBytes);
        } catch (UnsupportedOperationException e) {
            throw new IOException("the file system has no direct I/O", e);
        }
    }

    static int alignmentFor(long fileSystemBlockBytes) throws IOException {
        if (Long.bitCount(fileSystemBlockBytes) != 1 || fileSystemBlockBytes > BLOCK_BYTES_MAX) {
            throw new IOException("the file system has blocks of " + fileSystemBlockBytes + " bytes");
        }
        return (int) Math.max(BLOCK_BYTES_MIN, fileSystemBlockBytes);
    }

    /** Writes all remaining bytes, and leaves the buffer's position unchanged. */
    void write(ByteBuffer blocks, long position) throws IOException {
        ByteBuffer left = blocks.duplicate();
        for (long at = position; left.hasRemaining(); ) {
            at += channel.write(left, at);
        }
    }

    @Override
    public void close() throws IOException {
        channel.close();
    }
}
