package io.argosy.raft.storage;

import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.UUID;

/**
 * The disk as the log needs it, so that a simulator can break it. Paths are absolute. Nothing is durable but what
 * {@link DiskFile#force} and {@link #syncFolder} made so: a created, renamed or deleted name survives a crash only
 * after its folder was synced.
 */
public interface Disk {

    void createFolders(Path folder) throws IOException;

    /** Names of the files in the folder, sorted; empty if it doesn't exist. */
    List<String> list(Path folder) throws IOException;

    boolean exists(Path file) throws IOException;

    /** Opens for reading and writing; creates the file if asked to, and fails if it is not there otherwise. */
    DiskFile open(Path file, boolean create) throws IOException;

    /** Atomic; replaces the target. */
    void rename(Path from, Path to) throws IOException;

    void delete(Path file) throws IOException;

    void syncFolder(Path folder) throws IOException;

    /**
     * Locks the folder exclusively for this process until closed.
     *
     * @throws StoreLockedException if another process or store holds it
     */
    Closeable lock(Path folder) throws IOException;

    /** Bytes that can still be written to the file system that holds the folder. */
    long usableBytes(Path folder) throws IOException;

    /**
     * A name for the time since the machine started: as long as it is the same, what was written and not synced is
     * still there. Empty if the system has none.
     */
    Optional<UUID> bootId() throws IOException;

    /** Bytes by their position. */
    interface Source {

        /** Reads at most {@code target.remaining()} bytes at the position; -1 at the end of the file. */
        int read(ByteBuffer target, long position) throws IOException;

        /** Fills the buffer from the position on as far as the file reaches; returns the number of bytes read. */
        default int readFully(ByteBuffer target, long position) throws IOException {
            int start = target.position();
            for (int count = 0; target.hasRemaining() && count >= 0; ) {
                count = read(target, position + target.position() - start);
            }
            return target.position() - start;
        }
    }

    /** One open file. One thread writes; reads may come from any thread. */
    interface DiskFile extends Source, Closeable {

        long sizeBytes() throws IOException;

        /** As {@link #read}, for what few will want again soon: it need not stay in memory. */
        default int readOnce(ByteBuffer target, long position) throws IOException {
            return read(target, position);
        }

        /** Writes all bytes of all buffers at the position, in one gathering write where the platform has it. */
        void write(ByteBuffer[] sources, int count, long position) throws IOException;

        /**
         * Announces an append, and asks whether it should bypass the page cache. The writer calls it once per append.
         *
         * @return the block size for {@link #writeDirect}, a power of two; empty if {@link #write} is to be used
         */
        default OptionalInt directBlockBytes(long appendBytes) {
            return OptionalInt.empty();
        }

        /**
         * As {@link #write}, but bypasses the page cache if possible. The bytes are durable only after {@link #force}.
         * The position, the length and the address of the direct buffer must be multiples of {@link #directBlockBytes}.
         * No other thread may write to the file meanwhile.
         */
        default void writeDirect(ByteBuffer blocks, long position) throws IOException {
            write(new ByteBuffer[] {blocks}, 1, position);
        }

        /** Makes everything written before durable, size included. A failure is final: never retried (R30). */
        void force() throws IOException;

        void truncate(long sizeBytes) throws IOException;

        @Override
        void close() throws IOException;
    }

    /** Another process uses the folder. */
    final class StoreLockedException extends IOException {
        private static final long serialVersionUID = 1L;

        public StoreLockedException(String message) {
            super(message);
        }
    }
}
