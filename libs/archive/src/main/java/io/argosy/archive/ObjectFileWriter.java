package io.argosy.archive;

import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.OpenOption;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicBoolean;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Writes an object to a new file. A large object bypasses the page cache ({@code O_DIRECT}), because the broker does
 * not read it again, and it would displace the log there. If a direct write fails for any reason, the whole object is
 * written again through the page cache. If that succeeds, so are all later objects. Thread-safe.
 */
final class ObjectFileWriter {

    private static final Logger log = LoggerFactory.getLogger(ObjectFileWriter.class);

    /** The size of one direct write, and of the smallest object that is written directly. */
    static final int DIRECT_WRITE_BYTES = 1 << 20;

    /** Direct writes must be aligned to the file system's blocks. This value suits all block sizes up to 64 KiB. */
    static final int ALIGNMENT_BYTES = 64 << 10;

    /** Empty on a Java runtime without the module {@code jdk.unsupported}. */
    private static final Optional<OpenOption> DIRECT_OPTION = findDirectOption();

    /** Opens an existing file for writing with direct I/O. */
    interface DirectOpener {
        FileChannel open(Path file) throws IOException;
    }

    private final DirectOpener opener;

    private final AtomicBoolean directIoSupported = new AtomicBoolean(true);

    /** Holds as many buffers as there have been concurrent writes. */
    private final Queue<ByteBuffer> idleBuffers = new ConcurrentLinkedQueue<>();

    ObjectFileWriter() {
        this(ObjectFileWriter::openDirect);
    }

    ObjectFileWriter(DirectOpener opener) {
        this.opener = opener;
    }

    private static Optional<OpenOption> findDirectOption() {
        // A reference in the source would cause a compiler warning that cannot be suppressed.
        try {
            Class<?> options = Class.forName("com.sun.nio.file.ExtendedOpenOption");
            return Optional.of((OpenOption) options.getField("DIRECT").get(null));
        } catch (ReflectiveOperationException _) {
            return Optional.empty();
        }
    }

    private static FileChannel openDirect(Path file) throws IOException {
        OpenOption direct = DIRECT_OPTION.orElseThrow(() -> new IOException("the Java runtime has no direct I/O"));
        try {
            return FileChannel.open(file, StandardOpenOption.WRITE, direct);
        } catch (UnsupportedOperationException e) {
            throw new IOException("the file system has no direct I/O", e);
        }
    }

    /** Creates the file, writes the content and fsyncs it. */
    void create(Path file, ObjectContent content) throws IOException {
        try (FileChannel channel = FileChannel.open(file, StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE)) {
            if (content.sizeBytes() < DIRECT_WRITE_BYTES || !directIoSupported.get()) {
                LocalFiles.write(channel, content);
            } else {
                writeDirectOrBuffered(file, channel, content);
            }
            channel.force(true);
        }
    }

    private void writeDirectOrBuffered(Path file, FileChannel buffered, ObjectContent content) throws IOException {
        try {
            writeDirect(file, content);
        } catch (IOException | OutOfMemoryError e) {
            // A cause that is not specific to direct I/O, such as a full disk, also fails this write.
            LocalFiles.write(buffered, content);
            if (directIoSupported.getAndSet(false)) {
                log.info(
                        "the backup is written through the page cache, because direct I/O failed cause={}",
                        e.toString());
            }
        }
        // Remove the padding of the last direct write.
        buffered.truncate(content.sizeBytes());
    }

    private void writeDirect(Path file, ObjectContent content) throws IOException {
        ByteBuffer buffer = Optional.ofNullable(idleBuffers.poll())
                .orElseGet(() -> ByteBuffer.allocateDirect(DIRECT_WRITE_BYTES + ALIGNMENT_BYTES)
                        .alignedSlice(ALIGNMENT_BYTES)
                        .slice(0, DIRECT_WRITE_BYTES));
        try (FileChannel direct = opener.open(file)) {
            InputStream stream = content.open();
            byte[] block = new byte[ALIGNMENT_BYTES];
            long readBytes = 0;
            for (long position = 0; position < content.sizeBytes(); ) {
                buffer.clear();
                while (buffer.hasRemaining() && position + buffer.position() < content.sizeBytes()) {
                    readBytes += stream.readNBytes(block, 0, block.length);
                    buffer.put(block);
                }
                for (buffer.flip(); buffer.hasRemaining(); ) {
                    position += direct.write(buffer, position);
                }
            }
            if (readBytes != content.sizeBytes()) {
                throw new IllegalStateException(
                        "an object has " + readBytes + " bytes instead of " + content.sizeBytes());
            }
        } finally {
            idleBuffers.add(buffer);
        }
    }
}
