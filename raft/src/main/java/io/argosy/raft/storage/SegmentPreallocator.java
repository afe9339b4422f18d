package io.argosy.raft.storage;

import java.io.Closeable;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.nio.ByteBuffer;

/**
 * Preallocates the active segment file by writing zeros ahead of the log writer. A small fsync then updates neither the
 * file size nor the block map, which halves the measured latency (D13). The zeros stay well ahead of the write
 * position, and ranges that a fast writer has already reached are skipped. A reused file ({@link SpareSegmentPool})
 * needs no preallocation.
 *
 * <p>This class has its own file handle, so that its fsync does not consume an I/O error that the log writer must see.
 * It uses a monitor rather than a queue, because the log writer must block when it reaches the chunk that is being
 * zeroed.
 */
final class SegmentPreallocator implements Closeable {

    private static final int CHUNK_BYTES_MIN = 4 << 10;
    private static final int CHUNK_BYTES_MAX = 1 << 20;
    /**
     * Zeros are written at least this many chunks ahead of the log's write position. A chunk is the amount zeroed in
     * one step, 1 MiB with the default segment size.
     */
    private static final int CHUNKS_AHEAD_OF_WRITER_MIN = 4;
    /**
     * How far ahead of the write position the file is preallocated, in chunks. A chunk is 1 MiB with the default
     * segment size.
     */
    private static final int CHUNKS_AHEAD_OF_WRITER = 32;
    /**
     * Preallocation pauses if the log grows by more than this many bytes between two preallocation steps. Steps are 100
     * ms apart, so that is 10 MiB/s. A writer that fast does not benefit from preallocation.
     */
    private static final int WRITE_BURST_THRESHOLD_BYTES = 1 << 20;
    /** After a burst, preallocation resumes once the write rate has been low for this many steps of 100 ms. */
    private static final int COOLDOWN_STEPS = 5;
    /** Preallocation stops when the free disk space falls below this, to leave the remaining space for log entries. */
    private static final long USABLE_BYTES_MIN = 512L << 20;

    private final Disk.DiskFile file;
    private final long fileBytesMax;
    private final long chunkBytes;
    private long zeroedPosition;
    private long writtenPosition;
    private long writtenPositionAtLastStep;
    private int cooldownSteps;
    private long zeroingStartPosition = -1;
    private boolean closed;

    /**
     * Creates a preallocator for one segment.
     *
     * @param file a second handle of the segment, which {@link #close} closes
     */
    SegmentPreallocator(Disk.DiskFile file, long writtenPosition, long zeroedPosition, long fileBytesMax) {
        this.file = file;
        this.writtenPosition = writtenPosition;
        this.writtenPositionAtLastStep = writtenPosition;
        this.zeroedPosition = Math.max(writtenPosition, zeroedPosition);
        this.fileBytesMax = fileBytesMax;
        this.chunkBytes = chunkBytes(fileBytesMax);
    }

    /**
     * Must be called before the log writer writes up to file position {@code to}. Blocks while zeros are being written
     * before that position.
     */
    synchronized void beforeWrite(long to) throws IOException {
        awaitZeroing(to);
        writtenPosition = Math.max(writtenPosition, to);
        zeroedPosition = Math.max(zeroedPosition, to);
    }

    /**
     * Runs a direct I/O write once no preallocation is in progress, because doing both at once can cause an I/O error.
     * After a direct write, the kernel evicts the surrounding pages from the page cache. That fails if preallocation
     * has just made one of them dirty.
     */
    synchronized void writeDirect(Disk.DiskFile writersFile, ByteBuffer blocks, long position) throws IOException {
        awaitZeroing(Long.MAX_VALUE);
        writersFile.writeDirect(blocks, position);
    }

    /** Returns whether the file is already allocated up to the position. */
    synchronized boolean isAllocatedTo(long position) {
        return position <= zeroedPosition;
    }

    /**
     * Must be called before the segment file is truncated to {@code to} bytes. Blocks while zeros are being written.
     */
    synchronized void beforeTruncate(long to) throws IOException {
        awaitZeroing(Long.MAX_VALUE);
        writtenPosition = to;
        zeroedPosition = to;
    }

    /**
     * Preallocates one more chunk of the file by writing zeros, if the log writer will need it soon. Does nothing while
     * the write rate is high, because large fsyncs gain little from preallocation and every byte would be written
     * twice.
     *
     * @return false if there is nothing to do until the log writer advances
     */
    boolean preallocateNextChunk(ByteBuffer zeros, long usableBytes) throws IOException {
        long from;
        synchronized (this) {
            cooldownSteps = writtenPosition - writtenPositionAtLastStep > WRITE_BURST_THRESHOLD_BYTES
                    ? COOLDOWN_STEPS
                    : Math.max(0, cooldownSteps - 1);
            writtenPositionAtLastStep = writtenPosition;
            if (cooldownSteps > 0) {
                return true;
            }
            from = zeroedPosition > writtenPosition
                    ? zeroedPosition
                    : align(writtenPosition + CHUNKS_AHEAD_OF_WRITER_MIN * chunkBytes);
            if (closed
                    || from - writtenPosition >= CHUNKS_AHEAD_OF_WRITER * chunkBytes
                    || from + chunkBytes > fileBytesMax
                    || usableBytes < USABLE_BYTES_MIN) {
                return false;
            }
            if (from - writtenPosition < CHUNKS_AHEAD_OF_WRITER_MIN * chunkBytes) {
                from = align(writtenPosition + CHUNKS_AHEAD_OF_WRITER_MIN * chunkBytes);
            }
            zeroingStartPosition = from;
        }
        try {
            file.write(new ByteBuffer[] {zeros.duplicate().clear().limit((int) chunkBytes)}, 1, from);
            file.force();
        } finally {
            synchronized (this) {
                zeroedPosition = Math.max(zeroedPosition, from + chunkBytes);
                zeroingStartPosition = -1;
                notifyAll();
            }
        }
        return true;
    }

    static ByteBuffer newZeroBuffer(long segmentBytes) {
        return ByteBuffer.allocateDirect(chunkBytes(segmentBytes));
    }

    private static int chunkBytes(long segmentBytes) {
        return (int) Math.max(CHUNK_BYTES_MIN, Math.min(CHUNK_BYTES_MAX, segmentBytes >> 10));
    }

    private long align(long position) {
        return (position + chunkBytes - 1) / chunkBytes * chunkBytes;
    }

    /** Waits until no zeros are being written before file position {@code to}. */
    private synchronized void awaitZeroing(long to) throws IOException {
        while (zeroingStartPosition >= 0 && to > zeroingStartPosition) {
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
            awaitZeroing(Long.MAX_VALUE);
            closed = true;
        }
        file.close();
    }
}
