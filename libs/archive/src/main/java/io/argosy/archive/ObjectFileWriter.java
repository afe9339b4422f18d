package io.argosy.archive;

import com.sun.nio.file.ExtendedOpenOption;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;

/**
 * Writes an object to a new file. A large object bypasses the page cache ({@code O_DIRECT}), because the broker does
 * not read it again, and it would displace the log there. If a direct write fails for any reason, the whole object is
 * written again through the page cache. Thread-safe.
 */
final class ObjectFileWriter {

    /** The size of one direct write, and of the smallest object that is written directly. */
    static final int DIRECT_BYTES = 1 << 20;

    /** Direct writes must be aligned to the file system's blocks. This value suits all block sizes up to 64 KiB. */
    static final int ALIGNMENT_BYTES = 64 << 10;

    /** Opens an existing file for writing with direct I/O. */
    interface DirectOpener {
        FileChannel open(Path file) throws IOException;
    }

    private final DirectOpener opener;

    /** Holds as many buffers as there have been concurrent writes. */
    private final Queue<ByteBuffer> idleBuffers = new ConcurrentLinkedQueue<>();

    ObjectFileWriter() {
        this(ObjectFileWriter::openDirect);
    }

    ObjectFileWriter(DirectOpener opener) {
        this.opener = opener;
    }

    private static FileChannel openDirect(Path file) throws IOException {
        try {
            return FileChannel.open(file, StandardOpenOption.WRITE, ExtendedOpenOption.DIRECT);
        } catch (UnsupportedOperationException | NoClassDefFoundError e) {
            throw new IOException("the file system or the Java runtime has no direct I/O", e);
        }
    }

    /** Creates the file, writes the content and fsyncs it. */
    void create(Path file, ObjectContent content) throws IOException {
        try (FileChannel channel = FileChannel.open(file, StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE)) {
            if (content.sizeBytes() < DIRECT_BYTES || !tryWriteDirect(file, content)) {
                LocalFiles.write(channel, content);
            }
            // Remove the padding of the last direct write.
            channel.truncate(content.sizeBytes());
            channel.force(true);
        }
    }

    private boolean tryWriteDirect(Path file, ObjectContent content) {
        ByteBuffer idle = idleBuffers.poll();
        ByteBuffer buffer = idle != null
                ? idle
                : ByteBuffer.allocateDirect(DIRECT_BYTES + ALIGNMENT_BYTES)
                        .alignedSlice(ALIGNMENT_BYTES)
                        .slice(0, DIRECT_BYTES);
        try (FileChannel direct = opener.open(file)) {
            InputStream stream = content.open();
            byte[] block = new byte[ALIGNMENT_BYTES];
            for (long position = 0; position < content.sizeBytes(); ) {
                buffer.clear();
                while (buffer.hasRemaining() && stream.readNBytes(block, 0, block.length) > 0) {
                    buffer.put(block);
                }
                if (!buffer.flip().hasRemaining()) {
                    throw new IllegalStateException("an object is shorter than its stated size");
                }
                while (buffer.hasRemaining()) {
                    position += direct.write(buffer, position);
                }
            }
            return true;
        } catch (IOException e) {
            // A cause that is not specific to direct I/O, such as a full disk, also fails the buffered write.
            return false;
        } finally {
            idleBuffers.add(buffer);
        }
    }
}
