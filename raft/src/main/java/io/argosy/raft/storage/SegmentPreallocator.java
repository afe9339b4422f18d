package io.argosy.raft.storage;

import java.io.Closeable;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.nio.ByteBuffer;

/**
 * Preallocates the active segment by writing zeros ahead of the writer, so that a small fsync updates neither the file
 * size nor the block map (D13; this halves the measured latency). It stays well ahead of the write position, and skips
 * ranges that a fast writer has overtaken. It has its own file handle, so that its fsync does not consume an I/O error
 * that the writer must see. A reused file ({@link SpareSegmentPool}) needs no preallocation.
 *
 * <p>The monitor guards the chunk that is being zeroed. A writer that reaches that chunk must wait for it, which a
 * queue could not express.
 */
final class SegmentPreallocator implements Closeable {

    private static final int CHUNK_BYTES_MIN = 4 << 10;
    private static final int CHUNK_BYTES_MAX = 1 << 20;
    /** The minimum distance from the write position at which zeros are written, in chunks: 4 MiB for 1 GiB segments. */
    private static final int LEAD_CHUNKS = 4;
    /** How far ahead of the write position the file is preallocated, in chunks. */
    private static final int AHEAD_CHUNKS = 32;
    /**
     * The bytes written between two preallocation steps above which preallocation pauses, because it does not help a
     * fast writer. This equals 10 MiB/s.
     */
    private static final int FAST_BYTES = 1 << 20;
    /**
     * The number of preallocation steps, half a second in total, for which the write rate must stay low before
     * preallocation resumes.
     */
    private static final int REST_STEPS = 5;
    /** The free space below which preallocation stops, so that the remaining space is left for entries. */
    private static final long USABLE_BYTES_MIN = 512L << 20;

    private final Disk.DiskFile file;
    private final long limit;
    private final long chunkBytes;
    private long zeroedTo;
    private long writtenTo;
    private long seenAt;
    private int restSteps;
    private long claimFrom = -1;
    private boolean closed;

    /**
     * Creates a preallocator for one segment.
     *
     * @param file a second handle of the segment, which {@link #close} closes
     */
    SegmentPreallocator(Disk.DiskFile file, long writtenTo, long zeroedTo, long limit) {
        this.file = file;
        this.writtenTo = writtenTo;
        this.seenAt = writtenTo;
        this.zeroedTo = Math.max(writtenTo, zeroedTo);
        this.limit = limit;
        this.chunkBytes = chunkBytes(limit);
    }

    /** Announces a write up to the position, and waits if that range is being zeroed. */
    synchronized void beforeWrite(long to) throws IOException {
        awaitClaim(to);
        writtenTo = Math.max(writtenTo, to);
        zeroedTo = Math.max(zeroedTo, to);
    }

    /**
     * Runs a direct I/O write while no zeros are being written, because doing both at once can cause an I/O error. The
     * page cache may manage adjacent pages as one unit. After a direct write, the kernel must drop that unit, and it
     * reports an error if the zeros have made the unit dirty.
     */
    synchronized void writeDirect(Disk.DiskFile writersFile, ByteBuffer blocks, long position) throws IOException {
        awaitClaim(Long.MAX_VALUE);
        writersFile.writeDirect(blocks, position);
    }

    /** Returns whether the file is already allocated up to the position. */
    synchronized boolean reaches(long position) {
        return position <= zeroedTo;
    }

    /** Announces that the file will be truncated at the position, and waits for any chunk being zeroed. */
    synchronized void beforeTruncate(long to) throws IOException {
        awaitClaim(Long.MAX_VALUE);
        writtenTo = to;
        zeroedTo = to;
    }

    /**
     * Zeroes one chunk if more space is needed and the writer is slow. A fast writer's large fsyncs gain little from
     * preallocation, and every byte would be written twice.
     *
     * @return false if there is nothing to do until the writer advances
     */
    boolean step(ByteBuffer zeros, long usableBytes) throws IOException {
        long from;
        synchronized (this) {
            restSteps = writtenTo - seenAt > FAST_BYTES ? REST_STEPS : Math.max(0, restSteps - 1);
            seenAt = writtenTo;
            if (restSteps > 0) {
                return true;
            }
            from = zeroedTo > writtenTo ? zeroedTo : align(writtenTo + LEAD_CHUNKS * chunkBytes);
            if (closed
                    || from - writtenTo >= AHEAD_CHUNKS * chunkBytes
                    || from + chunkBytes > limit
                    || usableBytes < USABLE_BYTES_MIN) {
                return false;
            }
            if (from - writtenTo < LEAD_CHUNKS * chunkBytes) {
                from = align(writtenTo + LEAD_CHUNKS * chunkBytes);
            }
            claimFrom = from;
        }
        try {
            file.write(new ByteBuffer[] {zeros.duplicate().clear().limit((int) chunkBytes)}, 1, from);
            file.force();
        } finally {
            synchronized (this) {
                zeroedTo = Math.max(zeroedTo, from + chunkBytes);
                claimFrom = -1;
                notifyAll();
            }
        }
        return true;
    }

    static ByteBuffer zeros(long segmentBytes) {
        return ByteBuffer.allocateDirect(chunkBytes(segmentBytes));
    }

    private static int chunkBytes(long segmentBytes) {
        return (int) Math.max(CHUNK_BYTES_MIN, Math.min(CHUNK_BYTES_MAX, segmentBytes >> 10));
    }

    private long align(long position) {
        return (position + chunkBytes - 1) / chunkBytes * chunkBytes;
    }

    /** Waits until no chunk before the position is being zeroed. */
    private synchronized void awaitClaim(long to) throws IOException {
        while (claimFrom >= 0 && to > claimFrom) {
            try {
                wait();
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
                throw new InterruptedIOException("interrupted while a segment was being prepared");
            }
        }
    }

    @Override
    public void close() throws IOException {
        synchronized (this) {
            awaitClaim(Long.MAX_VALUE);
            closed = true;
        }
        file.close();
    }
}
