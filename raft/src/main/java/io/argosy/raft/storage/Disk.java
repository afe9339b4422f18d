package io.argosy.raft.storage;

import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.UUID;

/**
 * The file system operations that the log needs, as an interface so that the simulator can inject faults. Paths are
 * absolute. Data is durable only after {@link DiskFile#force}. A file creation, rename or deletion is durable only
 * after {@link #syncDirectory}.
 */
public interface Disk {

    void createDirectories(Path directory) throws IOException;

    /** Returns the sorted file names in the directory, or an empty list if it does not exist. */
    List<String> list(Path directory) throws IOException;

    boolean exists(Path file) throws IOException;

    /** Opens a file for reading and writing. Fails if it does not exist, unless {@code create} is set. */
    DiskFile open(Path file, boolean create) throws IOException;

    /** Renames a file atomically, replacing the target. */
    void rename(Path from, Path to) throws IOException;

    void delete(Path file) throws IOException;

    void syncDirectory(Path directory) throws IOException;

    /**
     * Locks the directory exclusively until the result is closed.
     *
     * @throws StoreLockedException if another process or store holds the lock
     */
    Closeable lock(Path directory) throws IOException;

    /** Returns the free space of the file system that contains the directory. */
    long usableBytes(Path directory) throws IOException;

    /**
     * Returns the operating system's boot ID, which changes when the machine restarts, or empty if the system has none.
     * While the ID is unchanged, writes that were not fsynced are still in the page cache.
     */
    Optional<UUID> bootId() throws IOException;

    /** A source of bytes that supports reads at any position. */
    interface PositionalReader {

        /**
         * Reads up to {@code target.remaining()} bytes at the position. Returns the count, or -1 at the end of the
         * file.
         */
        int read(ByteBuffer target, long position) throws IOException;

        /** Reads until the buffer is full or the file ends, and returns the number of bytes read. */
        default int readFully(ByteBuffer target, long position) throws IOException {
            int start = target.position();
            for (int count = 0; target.hasRemaining() && count >= 0; ) {
                count = read(target, position + target.position() - start);
            }
            return target.position() - start;
        }
    }

    /** An open file. One thread writes, and any thread may read. */
    interface DiskFile extends PositionalReader, Closeable {

        long sizeBytes() throws IOException;

        /** Like {@link #read}, for data that is unlikely to be read again soon and need not be cached. */
        default int readUncached(ByteBuffer target, long position) throws IOException {
            return read(target, position);
        }

        /**
         * Returns whether {@link #readUncached} would read these bytes through the page cache. If so, the caller is
         * expected to {@link #read} them.
         */
        default boolean admitsCachedRead(long position, int bytes) throws IOException {
            return true;
        }

        /**
         * Returns a read-only channel for {@code sendfile}, which stays open until this file is closed. Empty if the bytes
         * are not in a real file. A socket can refer to the pages that it was given for any time, so after a transfer
         * these bytes must never be overwritten or truncated. Deleting the file is safe.
         */
        default Optional<FileChannel> transferChannel() throws IOException {
            return Optional.empty();
        }

        /**
         * Writes the remaining bytes of the first {@code count} buffers at the file position, with a single system call
         * if the platform supports gathering writes.
         */
        void write(ByteBuffer[] sources, int count, long position) throws IOException;

        /**
         * Returns whether an upcoming append of this size should bypass the page cache. The log writer must call this
         * once per append, because the calls are used to measure the write rate.
         *
         * @return the block size for {@link #writeDirect}, a power of two; empty if {@link #write} is to be used
         */
        default OptionalInt directIoBlockBytes(long appendBytes) {
            return OptionalInt.empty();
        }

        /**
         * As {@link #write}, but bypasses the page cache if possible. The bytes are durable only after {@link #force}.
         * The position, the length and the address of the direct buffer must be multiples of {@link #directIoBlockBytes}.
         * No other thread may write to the file meanwhile.
         */
        default void writeDirect(ByteBuffer blocks, long position) throws IOException {
            write(new ByteBuffer[] {blocks}, 1, position);
        }

        /** Fsyncs all previous writes and the file size. A failure is fatal and must never be retried (R30). */
        void force() throws IOException;

        void truncate(long sizeBytes) throws IOException;

        @Override
        void close() throws IOException;
    }

    /** Thrown when another process is using the data directory. */
    final class StoreLockedException extends IOException {
        private static final long serialVersionUID = 1L;

        public StoreLockedException(String message) {
            super(message);
        }
    }
}
