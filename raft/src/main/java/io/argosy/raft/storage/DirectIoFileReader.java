package io.argosy.raft.storage;

import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reads uncached parts of a file with direct I/O. Otherwise the kernel would read ahead by megabytes for a sequential
 * reader, which delays log fsyncs and evicts other pages
 * ({@code docs/adr/0008-old-reads-bypass-the-page-cache.md}).
 *
 * <p>The choice between direct I/O and the page cache is made for each 16 MiB region of the file. A region that is
 * already cached is read from the page cache. If an uncached region is read more than once, it has several readers, so
 * further reads of it go through the page cache and populate it.
 */
final class DirectIoFileReader implements Disk.PositionalReader, Closeable {

    private static final Logger log = LoggerFactory.getLogger(DirectIoFileReader.class);

    static final long REGION_BYTES = 16 << 20;

    /**
     * Once this many bytes of one 16 MiB region of the file were read with direct I/O, the region is read through the
     * page cache instead. Reading more than the region's size implies several readers, which benefit from caching. The
     * threshold is 25 % above that size, because a single reader's reads can overlap.
     */
    private static final long DIRECT_BYTES_PER_REGION_MAX = REGION_BYTES + REGION_BYTES / 4;

    /**
     * Reads below this size always use the page cache, because checking whether their data is cached costs too much.
     * Sequential small reads can therefore still trigger the kernel's readahead.
     */
    static final int READ_BYTES_MIN = 32 << 10;

    /**
     * The alignment of direct I/O reads. On a file system with larger blocks, direct reads fail and the page cache is
     * used instead.
     */
    private static final int BLOCK_BYTES = 4096;

    private static final Path THREAD_IO_STATS = Path.of("/proc/thread-self/io");
    private static final String PROC_IO_READ_BYTES_PREFIX = "read_bytes:";

    /** Checks whether the page at a file position is in the page cache. */
    interface PageCacheProbe {
        boolean isCached(long position) throws IOException;
    }

    /** Returns a thread-local aligned buffer for direct reads of up to {@code bytes}. */
    static ThreadLocal<ByteBuffer> buffers(int bytes) {
        return ThreadLocal.withInitial(
                () -> ByteBuffer.allocateDirect(bytes + 3 * BLOCK_BYTES).alignedSlice(BLOCK_BYTES));
    }

    private final ThreadLocal<ByteBuffer> buffers;
    private final PageCacheProbe pageCache;
    private final Optional<ReopeningReadChannel> directChannel;

    /**
     * For each 16 MiB region of the file, the number of bytes left to read before choosing again between direct I/O and
     * the page cache. The sign gives the current choice: positive for direct I/O, negative for the page cache.
     */
    private final Map<Long, Long> bytesUntilCacheCheckByRegion = new HashMap<>();

    DirectIoFileReader(Path file, ThreadLocal<ByteBuffer> buffers, PageCacheProbe pageCache) throws IOException {
        this.buffers = buffers;
        this.pageCache = pageCache;
        this.directChannel = openDirect(file, buffers.get().clear().limit(BLOCK_BYTES));
    }

    /**
     * Opens the file for direct reads. Returns empty, so that the page cache is used, if direct I/O is unsupported, the
     * file was deleted, or no file descriptor is available.
     */
    private static Optional<ReopeningReadChannel> openDirect(Path file, ByteBuffer block) throws IOException {
        if (DirectIo.OPTION.isEmpty()) {
            return Optional.empty();
        }
        ReopeningReadChannel channel;
        try {
            channel = new ReopeningReadChannel(file, StandardOpenOption.READ, DirectIo.OPTION.get());
        } catch (UnsupportedOperationException | IOException e) {
            return Optional.empty();
        }
        try {
            channel.read(block, 0);
            return Optional.of(channel);
        } catch (IOException e) {
            channel.close();
            return Optional.empty();
        }
    }

    /**
     * Returns a test of whether a file position is in the page cache. The test reads one byte and checks whether that
     * caused disk I/O; such an isolated read triggers no readahead. For a position beyond the end of the file, it tests
     * the block before the last one, because the last block is cached even after a direct write.
     */
    static PageCacheProbe pageCacheProbeOf(ReopeningReadChannel file) {
        return position -> {
            long tested = Math.max(0, Math.min(position, file.sizeBytes() - 1 - BLOCK_BYTES));
            long before = threadDiskReadBytes();
            return file.read(ByteBuffer.allocate(1), tested) > 0 && threadDiskReadBytes() == before;
        };
    }

    /**
     * Returns the number of bytes that this thread has read from disks, according to Linux's I/O statistics. Returns 0
     * if those are unavailable, in which case all data appears to be in the page cache.
     */
    static long threadDiskReadBytes() throws IOException {
        if (!Files.isReadable(THREAD_IO_STATS)) {
            return 0;
        }
        return Files.readAllLines(THREAD_IO_STATS).stream()
                .filter(line -> line.startsWith(PROC_IO_READ_BYTES_PREFIX))
                .mapToLong(line -> Long.parseLong(
                        line.substring(PROC_IO_READ_BYTES_PREFIX.length()).strip()))
                .sum();
    }

    /**
     * Returns whether this read should use direct I/O instead of the page cache. The choice is made per 16 MiB region
     * of the file, based on how much all readers together have read from it. This read is added to that count.
     */
    synchronized boolean shouldBypassCache(long position, int bytes) {
        if (directChannel.isEmpty()) {
            return false;
        }
        long part = position / REGION_BYTES;
        long budget = budgetOf(part);
        if (budget < 0) {
            bytesUntilCacheCheckByRegion.put(part, Math.min(0, budget + bytes));
            return false;
        }
        bytesUntilCacheCheckByRegion.put(part, budget > bytes ? budget - bytes : -REGION_BYTES);
        return true;
    }

    /** Returns the opposite of {@link #shouldBypassCache}, but counts the read only if it uses the page cache. */
    synchronized boolean admitsCachedRead(long position, int bytes) {
        if (directChannel.isPresent() && budgetOf(position / REGION_BYTES) > 0) {
            return false;
        }
        return !shouldBypassCache(position, bytes);
    }

    private long budgetOf(long part) {
        long budget = bytesUntilCacheCheckByRegion.getOrDefault(part, 0L);
        if (budget == 0) {
            budget = prefersPageCache(part) ? -REGION_BYTES : DIRECT_BYTES_PER_REGION_MAX;
            bytesUntilCacheCheckByRegion.put(part, budget);
        }
        return budget;
    }

    /**
     * Tests whether the region's last byte is cached. Its first bytes may be cached only because of readahead from the
     * previous region. A bad sector at the tested byte must not fail the reads of other entries.
     */
    private boolean prefersPageCache(long part) {
        try {
            return pageCache.isCached((part + 1) * REGION_BYTES - 1);
        } catch (IOException e) {
            log.debug("cannot test whether a part of a file is cached; it is read through the page cache", e);
            return true;
        }
    }

    @Override
    public int read(ByteBuffer target, long position) throws IOException {
        int skipped = (int) (position % BLOCK_BYTES);
        ByteBuffer room = buffers.get().clear();
        int wanted = Math.min(target.remaining(), room.capacity() - 2 * BLOCK_BYTES);
        room.limit((skipped + wanted + BLOCK_BYTES - 1) / BLOCK_BYTES * BLOCK_BYTES);
        int count = Math.min(directChannel.orElseThrow().read(room, position - skipped) - skipped, wanted);
        if (count <= 0) {
            return -1;
        }
        target.put(room.limit(skipped + count).position(skipped));
        return count;
    }

    @Override
    public void close() throws IOException {
        if (directChannel.isPresent()) {
            directChannel.get().close();
        }
    }
}
