package io.argosy.raft.storage;

import java.io.IOException;
import java.nio.file.Path;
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

    /**
     * The suffix of an empty file that marks a segment as passed to {@code sendfile}. It is a file because sockets outlive
     * the process. It needs no fsync, because they do not outlive the operating system.
     */
    static final String SENT_MARKER_SUFFIX = ".sent";

    final Path path;
    private final Disk disk;
    final SegmentHeader header;
    final SegmentIndex index;

    /** The position after the last record. Updated by the writer thread. */
    volatile long endPosition;
    /** The highest index in the segment. Updated by the writer thread. */
    volatile long lastIndex;
    /**
     * The checksum of the header of this segment's last record. The next record stores it, which chains the records
     * together. Accessed only by the log writer thread.
     */
    int chainCrc;

    /**
     * A summary of the log truncations recorded in this segment: their number, and the lowest index that they removed.
     * Updated by the log writer thread.
     */
    volatile SegmentRecordHeader.TruncationSummary truncationSummary = SegmentRecordHeader.TruncationSummary.NONE;

    /**
     * The amount that the log's own reference adds to the reference count. It exceeds any possible number of readers,
     * so the count shows whether the log still uses the segment.
     */
    private static final int OWNER_REF_COUNT_WEIGHT = 1 << 24;

    /**
     * The reference count: the number of threads using the segment, plus the large constant {@link #OWNER_REF_COUNT_WEIGHT} for as long as
     * the segment is part of the log.
     */
    private final AtomicInteger refCount = new AtomicInteger(OWNER_REF_COUNT_WEIGHT);

    /** The special value of the reference count that locks the segment while one thread opens or closes its file. */
    private static final int REF_COUNT_LOCKED = -1;

    /**
     * The open segment file, or null while it is closed. It is replaced only by the thread that has locked the segment
     * by setting the reference count to {@link #REF_COUNT_LOCKED}.
     */
    private volatile Disk.@Nullable DiskFile file;

    /** Orders segments by last use, so that {@link OpenSegmentLimiter} can close the least recently used files. */
    volatile long lastAccessSequence = OpenSegmentLimiter.NEVER_USED;

    private volatile boolean sentMarkerCreated;

    /** Creates a segment whose file is opened when it is first acquired. */
    LogSegment(Disk disk, Path path, SegmentHeader header, SegmentIndex index) {
        this.disk = disk;
        this.path = path;
        this.header = header;
        this.index = index;
    }

    static String baseFileName(long firstIndex) {
        String digits = Long.toString(firstIndex);
        return "0".repeat(20 - digits.length()) + digits;
    }

    /** Parses the first index from a segment's file name. Returns empty for other files. */
    static Optional<Long> parseFirstIndex(String fileName) {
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

    /**
     * Returns the summary of this segment that is stored in the next segment's header, so that recovery can verify that
     * the two belong together.
     */
    SegmentHeader.PreviousSegment summaryForNextSegmentHeader() {
        return new SegmentHeader.PreviousSegment(header.epoch(), chainCrc, truncationSummary);
    }

    String fileName() {
        return String.valueOf(path.getFileName());
    }

    String indexFileName() {
        return baseFileName(firstIndex()) + INDEX_SUFFIX;
    }

    /** Prevents that the file is ever reused or shrunk. The caller must hold a reference from {@code acquire}. */
    void markSent() throws IOException {
        if (!sentMarkerCreated) {
            disk.open(sentMarkerPath(), true).close();
            sentMarkerCreated = true;
        }
    }

    /** Returns whether any process has called {@link #markSent}. The result is final once the segment is closed. */
    boolean wasSent() throws IOException {
        return disk.exists(sentMarkerPath());
    }

    private Path sentMarkerPath() {
        return path.resolveSibling(baseFileName(firstIndex()) + SENT_MARKER_SUFFIX);
    }

    /** Deletes the markers whose segments no longer exist. */
    static void deleteStaleSentMarkers(Disk disk, Path directory) throws IOException {
        for (String name : disk.list(directory)) {
            if (name.endsWith(SENT_MARKER_SUFFIX)
                    && !disk.exists(directory.resolve(name.replace(SENT_MARKER_SUFFIX, SUFFIX)))) {
                disk.delete(directory.resolve(name));
            }
        }
    }

    /** The caller must hold a reference from {@code acquire}, which keeps the file open. */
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
            int count = refCount.get();
            if (count == 0) {
                return false;
            }
            if (count == REF_COUNT_LOCKED) {
                Thread.onSpinWait();
            } else if (file != null) {
                if (refCount.compareAndSet(count, count + 1)) {
                    if (file != null) {
                        return true;
                    }
                    release(); // The file was closed concurrently, so retry.
                }
            } else if (refCount.compareAndSet(count, REF_COUNT_LOCKED)) {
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
            refCount.set(after);
        }
    }

    /** Frees the file's descriptors unless a thread is using it. The next {@code acquire} reopens the file. */
    void closeIfIdle() throws IOException {
        if (!refCount.compareAndSet(OWNER_REF_COUNT_WEIGHT, REF_COUNT_LOCKED)) {
            return;
        }
        try {
            closeFile();
        } finally {
            refCount.set(OWNER_REF_COUNT_WEIGHT);
        }
    }

    private void closeFile() throws IOException {
        Disk.DiskFile current = file;
        lastAccessSequence = OpenSegmentLimiter.NEVER_USED;
        file = null;
        if (current != null) {
            current.close();
        }
    }

    /** Returns whether the log has dropped the segment and all readers have released it. */
    boolean isClosed() {
        return refCount.get() == 0;
    }

    void release() throws IOException {
        decrementRefCount(1);
    }

    /**
     * Releases the reference that the log holds for as long as this segment is part of it. The file is closed once all
     * readers have released their references too.
     */
    void releaseLogReference() throws IOException {
        decrementRefCount(OWNER_REF_COUNT_WEIGHT);
    }

    private void decrementRefCount(int share) throws IOException {
        while (true) {
            int count = refCount.get();
            if (count == REF_COUNT_LOCKED) {
                Thread.onSpinWait();
            } else if (refCount.compareAndSet(count, count - share)) {
                if (count == share) {
                    closeFile();
                }
                return;
            }
        }
    }
}
