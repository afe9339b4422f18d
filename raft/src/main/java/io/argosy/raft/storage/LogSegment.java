package io.argosy.raft.storage;

import java.io.IOException;
import java.nio.file.Path;
import java.util.Locale;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/**
 * One reference-counted segment file of the log. Readers and the writer must acquire it before use, because an unused
 * segment may have its file closed. It is closed permanently once the log has dropped it and the last reader has
 * released it.
 */
final class LogSegment {

    static final String SUFFIX = ".log";
    static final String INDEX_SUFFIX = ".index";

    final Path path;
    private final Disk disk;
    final SegmentHeader header;
    final SegmentIndex index;

    /** The position after the last record. Updated by the writer thread. */
    volatile long endPosition;
    /** The highest index in the segment. Updated by the writer thread. */
    volatile long lastIndex;
    /** The checksum of the last record header. Writer thread only. */
    int chain;

    /**
     * The number of truncation records in this segment and the lowest index that they removed. Updated by the writer
     * thread.
     */
    volatile SegmentRecordHeader.TruncationSummary cuts = SegmentRecordHeader.TruncationSummary.NONE;

    /**
     * The amount that the log's own reference adds to the reference count. It exceeds any possible number of readers,
     * so the count shows whether the log still uses the segment.
     */
    private static final int LOG = 1 << 24;

    /** The reference count: the current users, plus {@link #LOG} until the log drops the segment. */
    private final AtomicInteger users = new AtomicInteger(LOG);

    /** The value of the reference count while the file is being opened or closed. */
    private static final int BUSY = -1;

    /** The open file, or null. Only the thread that set {@link #BUSY} replaces it. */
    private volatile Disk.@Nullable DiskFile file;

    /** The logical time of the last read, as counted by {@link OpenSegmentLimiter}. */
    volatile long usedAt = OpenSegmentLimiter.NEVER;

    /** Creates a segment whose file is opened when it is first acquired. */
    LogSegment(Disk disk, Path path, SegmentHeader header, SegmentIndex index) {
        this.disk = disk;
        this.path = path;
        this.header = header;
        this.index = index;
    }

    static String name(long firstIndex) {
        return String.format(Locale.ROOT, "%020d", firstIndex);
    }

    /** Parses the first index from a segment's file name. Returns empty for other files. */
    static Optional<Long> firstIndex(String fileName) {
        if (fileName.length() != 20 + SUFFIX.length() || !fileName.endsWith(SUFFIX)) {
            return Optional.empty();
        }
        try {
            return Optional.of(Long.parseLong(fileName.substring(0, 20)));
        } catch (NumberFormatException e) {
            return Optional.empty();
        }
    }

    long firstIndex() {
        return header.firstIndex();
    }

    /** Returns the description of this segment for the next segment's header. */
    SegmentHeader.PreviousSegment asPredecessor() {
        return new SegmentHeader.PreviousSegment(header.epoch(), chain, cuts);
    }

    String fileName() {
        return String.valueOf(path.getFileName());
    }

    String indexFileName() {
        return name(firstIndex()) + INDEX_SUFFIX;
    }

    /** Returns the open file. The segment must be acquired. */
    Disk.DiskFile file() {
        Disk.DiskFile current = file;
        if (current == null) {
            throw new IllegalStateException("not acquired: " + path);
        }
        return current;
    }

    /** Returns whether the segment currently uses file descriptors. */
    boolean isOpen() {
        return file != null;
    }

    /** Takes a reference and opens the file if necessary. Returns false if the segment or its file is gone. */
    boolean acquire() throws IOException {
        while (true) {
            int count = users.get();
            if (count == 0) {
                return false;
            }
            if (count == BUSY) {
                Thread.onSpinWait();
            } else if (file != null) {
                if (users.compareAndSet(count, count + 1)) {
                    if (file != null) {
                        return true;
                    }
                    release(); // The file was closed concurrently, so retry.
                }
            } else if (users.compareAndSet(count, BUSY)) {
                return open(count);
            }
        }
    }

    private boolean open(int count) throws IOException {
        int after = count;
        try {
            file = disk.open(path, false);
            after = count + 1;
            return true;
        } catch (IOException e) {
            if (disk.exists(path)) {
                throw e;
            }
            return false;
        } finally {
            users.set(after);
        }
    }

    /** Closes the file until the segment is acquired again. Does nothing if the segment is in use. */
    void closeIfIdle() throws IOException {
        if (!users.compareAndSet(LOG, BUSY)) {
            return;
        }
        try {
            closeFile();
        } finally {
            users.set(LOG);
        }
    }

    private void closeFile() throws IOException {
        Disk.DiskFile current = file;
        usedAt = OpenSegmentLimiter.NEVER;
        file = null;
        if (current != null) {
            current.close();
        }
    }

    /** Returns whether the log has dropped the segment and all readers have released it. */
    boolean isClosed() {
        return users.get() == 0;
    }

    void release() throws IOException {
        leave(1);
    }

    /** Releases the log's own reference. */
    void drop() throws IOException {
        leave(LOG);
    }

    private void leave(int share) throws IOException {
        while (true) {
            int count = users.get();
            if (count == BUSY) {
                Thread.onSpinWait();
            } else if (users.compareAndSet(count, count - share)) {
                if (count == share) {
                    closeFile();
                }
                return;
            }
        }
    }
}
