package io.argosy.raft.storage;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.stream.Stream;

/**
 * A pool of trimmed segment files that are reused for new segments. An fsync of previously written blocks is faster,
 * because it updates neither the file size nor the block map (D13). A file's old records cannot pass for new ones,
 * because checksums are seeded with a random ID per segment ({@code docs/adr/0007-segments-reuse-trimmed-files.md}).
 *
 * <p>Surplus files are shrunk gradually, because a file system mounted with {@code discard} stalls all writes while it
 * frees blocks (0.4 s for 1 GiB). A background thread does the shrinking, so the methods are synchronized.
 *
 * <p>A file that was passed to {@code sendfile} is <em>discarded</em> instead: the background thread deletes it whole. A
 * socket may still refer to its pages, and would deliver new contents or zeros if it were reused or shrunk (ADR 122).
 */
final class SpareSegmentPool {

    static final String SUFFIX = ".spare";
    static final String DISCARDED_SUFFIX = ".discarded";

    /**
     * The lower bound for the pool's capacity, in files. The capacity is otherwise the number of segments in the log,
     * because a busy log may trim half of its segments at once and then need as many new files.
     */
    private static final int FILES_MIN = 2;

    /**
     * The bytes by which a surplus file is shrunk at a time. The step is small because freeing even 16 MiB stalls all
     * writes to the disk for 5 to 10 ms.
     */
    static final long SHRINK_STEP_BYTES = 4 << 20;

    private final Disk disk;
    private final Path directory;
    private final long segmentBytes;
    private final Deque<SpareFile> files = new ArrayDeque<>();
    private final Deque<SpareFile> discarded = new ArrayDeque<>();
    private volatile long sizeBytes;
    private volatile long bytesMax = Long.MAX_VALUE;

    private record SpareFile(Path path, long sizeBytes) {}

    /** Creates the pool from the spare files that are already in the directory. */
    SpareSegmentPool(Disk disk, Path directory, long segmentBytes) throws IOException {
        this.disk = disk;
        this.directory = directory;
        this.segmentBytes = segmentBytes;
        for (String name : disk.list(directory)) {
            if (name.endsWith(SUFFIX)) {
                files.add(existingFile(disk, directory.resolve(name)));
            } else if (name.endsWith(DISCARDED_SUFFIX)) {
                discarded.add(existingFile(disk, directory.resolve(name)));
            }
        }
        recomputeSizeBytes();
    }

    private static SpareFile existingFile(Disk disk, Path path) throws IOException {
        try (Disk.DiskFile file = disk.open(path, false)) {
            return new SpareFile(path, file.sizeBytes());
        }
    }

    private List<SpareFile> allFiles() {
        return Stream.concat(files.stream(), discarded.stream()).toList();
    }

    private void recomputeSizeBytes() {
        sizeBytes = allFiles().stream().mapToLong(SpareFile::sizeBytes).sum();
    }

    /** Sets the total size above which files are surplus. Thread-safe. */
    void setBytesMax(long bytes) {
        bytesMax = bytes;
    }

    /** Returns the total size of the spare and the discarded files. Thread-safe. */
    long sizeBytes() {
        return sizeBytes;
    }

    /**
     * Adds the files of trimmed segments to the pool, by renaming them durably. Skips a segment that is still being
     * read, because its readers would see different entries once the file is reused.
     */
    synchronized void recycle(List<LogSegment> dropped) throws IOException {
        List<SpareFile> kept = new ArrayList<>();
        for (LogSegment segment : dropped) {
            if (segment.isClosed()) {
                disk.delete(directory.resolve(segment.indexFileName()));
                if (segment.wasSent()) {
                    discarded.add(rename(segment, DISCARDED_SUFFIX));
                } else {
                    kept.add(rename(segment, SUFFIX));
                }
            }
        }
        disk.syncDirectory(directory);
        files.addAll(kept);
        recomputeSizeBytes();
    }

    private SpareFile rename(LogSegment segment, String suffix) throws IOException {
        Path target = directory.resolve(LogSegment.baseFileName(segment.firstIndex()) + suffix);
        disk.rename(segment.path, target);
        return new SpareFile(target, segment.endPosition);
    }

    /**
     * Deletes one discarded file, and returns false if there is none. It holds no lock meanwhile, because the log writer
     * must not wait for the deletion of a large file.
     */
    boolean deleteDiscardedFile() throws IOException {
        SpareFile oldest;
        synchronized (this) {
            oldest = discarded.peek();
        }
        if (oldest == null) {
            return false;
        }
        disk.delete(oldest.path);
        synchronized (this) {
            discarded.remove(oldest);
            recomputeSizeBytes();
        }
        return true;
    }

    /**
     * Gradually deletes a file that the pool does not need, by shrinking it one step. While the disk is low on space,
     * the pool keeps no files.
     *
     * @param segments the number of segments in the log
     * @param logBytes the size of the log
     * @param usableBytes the free space on the disk
     * @return false if there is no file to delete
     */
    synchronized boolean shrinkSurplusFile(int segments, long logBytes, long usableBytes) throws IOException {
        boolean scarce = usableBytes < Math.max(logBytes / 4, segmentBytes);
        int wanted = scarce ? 0 : Math.max(FILES_MIN, segments);
        if (files.isEmpty() || (files.size() <= wanted && sizeBytes <= bytesMax)) {
            return false;
        }
        SpareFile surplus = files.removeLast();
        long left = surplus.sizeBytes - SHRINK_STEP_BYTES;
        if (left <= 0) {
            disk.delete(surplus.path);
        } else if (disk.exists(surplus.path)) {
            try (Disk.DiskFile file = disk.open(surplus.path, false)) {
                file.truncate(left);
            }
            files.addLast(new SpareFile(surplus.path, left));
        }
        recomputeSizeBytes();
        return true;
    }

    /**
     * Turns a spare file into a segment. The file is renamed only after its new header is durable.
     *
     * @return false if the pool is empty
     */
    synchronized boolean reuseSpare(String segmentName, ByteBuffer header) throws IOException {
        while (!files.isEmpty() && !disk.exists(files.element().path)) {
            files.remove(); // An operator deleted the file to free space.
        }
        if (files.isEmpty()) {
            return false;
        }
        Path spare = files.element().path;
        try (Disk.DiskFile file = disk.open(spare, false)) {
            file.write(new ByteBuffer[] {header.duplicate()}, 1, 0);
            file.force();
        }
        disk.rename(spare, directory.resolve(segmentName));
        disk.syncDirectory(directory);
        files.remove();
        recomputeSizeBytes();
        return true;
    }

    /** Deletes all spare and discarded files. Returns false if there were none. */
    synchronized boolean deleteAll() throws IOException {
        List<SpareFile> all = allFiles();
        if (all.isEmpty()) {
            return false;
        }
        for (SpareFile spare : all) {
            disk.delete(spare.path);
        }
        disk.syncDirectory(directory); // The space may be freed only once the deletion is durable.
        files.clear();
        discarded.clear();
        recomputeSizeBytes();
        return true;
    }
}
