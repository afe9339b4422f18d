package io.argosy.broker.state.store;

import io.argosy.raft.StateMachine.CheckedFile;
import io.argosy.raft.StateMachine.NoSpaceException;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Optional;
import java.util.function.BiPredicate;

/**
 * A sorted key-value store for the replicated state. Each batch of changes is written atomically together with the
 * index of the last applied Raft entry. Production uses RocksDB, and the test simulator uses an in-memory map. One
 * thread writes; readers on any thread see only whole batches.
 *
 * <p>Any thread may close the store at any time. Calls that need the data then throw {@link StoreClosedException}.
 */
public interface StateStore extends AutoCloseable {

    /** A column family. {@link KeyRange} lists its keys. */
    enum Family {
        META("meta"),
        TOPICS("topics"),
        GROUPS("groups"),
        QUEUE_INDEX("queue-index"),
        PROGRESS("progress"),
        /** The message IDs for deduplication, and Kafka's idempotent producers and transactions. */
        RECENT_IDS("recent-ids"),
        /** The sequence number and offset of each producer's latest batch per queue, for deduplication. */
        PRODUCERS("producers"),
        /**
         * Unread messages that were copied from the log before a trim. This family is created by its first write,
         * because versions before feature level 16 cannot open a store that has it.
         */
        SAVED("saved"),
        /** The history files and their extents. This family is also created by its first write. */
        HISTORY("history");

        private final String label;

        Family(String label) {
            this.label = label;
        }

        public String label() {
            return label;
        }
    }

    Optional<byte[]> get(Family family, byte[] key);

    /** Returns the value of a range that consists of one key. */
    default Optional<byte[]> get(KeyRange singleKey) {
        return get(singleKey.family(), singleKey.start());
    }

    /**
     * Visits the keys in [from, to) in unsigned byte order, until the visitor returns false.
     *
     * @param visitor receives each key and value, and may keep or modify the arrays
     */
    void scan(Family family, byte[] from, byte[] to, BiPredicate<byte[], byte[]> visitor);

    /** Visits all keys of a range. */
    default void scan(KeyRange range, BiPredicate<byte[], byte[]> visitor) {
        scan(range.family(), range.start(), range.end(), visitor);
    }

    /** Visits keys as {@link #scan} does, but in descending order from the greatest key below {@code to}. */
    void scanBackwards(Family family, byte[] from, byte[] to, BiPredicate<byte[], byte[]> visitor);

    Batch newBatch();

    /**
     * Writes the batch and the applied index atomically. They are visible on return, and durable after {@link #flush}
     * (R40).
     *
     * @throws NoSpaceException if the disk is full; nothing has changed, and the same batch may be written later
     */
    void write(Batch batch, long appliedIndex);

    /**
     * Makes all writes so far durable, with all column families at the same applied index.
     *
     * @throws NoSpaceException if the disk is full; the writes stay readable, and may be flushed later
     */
    void flush();

    /** Returns the index of the last log entry written to this store, whether or not it is flushed. */
    long appliedIndex();

    /** Returns the applied index of the state that would survive a crash now. */
    long durableAppliedIndex();

    /**
     * Writes a consistent snapshot into a directory that does not exist yet. Other threads can keep using the store.
     *
     * @return the applied index of the snapshot
     */
    long snapshot(Path directory) throws IOException;

    /**
     * Durably replaces the whole state with the snapshot in the given directory, which is left unchanged. Only the
     * writer thread may call this, and readers wait meanwhile. A scan in progress pauses, and then continues with the
     * next key in the new state. A failure leaves the store closed, unless the snapshot was rejected before anything
     * changed.
     */
    void restore(Path directory) throws IOException;

    /** Returns the approximate size of the files that hold the durable state. */
    default long durableBytes() {
        return 0;
    }

    /**
     * Verifies the checksums of the store file whose name sorts next after the given one, so that repeated calls cover
     * all files. See {@link io.argosy.raft.StateMachine#verifyNextStateFile}. Any thread may call it.
     */
    default Optional<CheckedFile> verifyNextFileChecksums(String name) {
        return Optional.empty();
    }

    /** Closes the store. Running scans abort at their next row, and other running calls finish first. */
    @Override
    void close();

    /** Changes collected for one {@link #write}; not thread-safe. */
    interface Batch extends AutoCloseable {

        void put(Family family, byte[] key, byte[] value);

        /** Sets the value of a range that consists of one key. */
        default void put(KeyRange singleKey, byte[] value) {
            put(singleKey.family(), singleKey.start(), value);
        }

        void delete(Family family, byte[] key);

        void deleteRange(Family family, byte[] from, byte[] to);

        @Override
        void close();
    }
}
