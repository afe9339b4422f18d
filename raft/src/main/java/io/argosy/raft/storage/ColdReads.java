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

/**
 * Reads of a file that go past the page cache where it does not hold the file. For a reader in order the kernel reads
 * ahead, up to megabytes at a time: a sync of the log then has to wait, and other pages are evicted
 * ({@code docs/adr/0008-old-messages-are-read-past-the-page-cache.md}).
 *
 * <p>It is decided for parts of a file. One that lies in memory is read from there. One that was read once over has
 * more than one reader: the next ones go through the page cache, and leave it there for others.
 */
final class ColdReads implements Disk.Source, Closeable {

    static final long PART_BYTES = 16 << 20;

    /** The part once over, and a quarter more: pieces that one reader reads in turn overlap. */
    private static final long COLD_BYTES = PART_BYTES + PART_BYTES / 4;

    /** Smaller reads are not worth a look, though the kernel reads ahead of them as well if they go on in order. */
    static final int READ_BYTES_MIN = 32 << 10;

    /** Reads past the page cache begin and end at a multiple of this; larger blocks of a file system are refused. */
    private static final int BLOCK_BYTES = 4096;

    private static final Path THREAD_IO = Path.of("/proc/thread-self/io");
    private static final String FROM_DISKS = "read_bytes:";

    /** Tells whether the page at a position of the file lies in memory. */
    interface Residence {
        boolean holds(long position) throws IOException;
    }

    /** Room for one read of up to {@code bytes}, one for each thread. */
    static ThreadLocal<ByteBuffer> rooms(int bytes) {
        return ThreadLocal.withInitial(
                () -> ByteBuffer.allocateDirect(bytes + 3 * BLOCK_BYTES).alignedSlice(BLOCK_BYTES));
    }

    private final ThreadLocal<ByteBuffer> rooms;
    private final Residence pageCache;
    private final Optional<ReadChannel> direct;

    /** By part: bytes to read past the page cache, or if below 0, through it, before it is looked at again. */
    private final Map<Long, Long> budgets = new HashMap<>();

    ColdReads(Path file, ThreadLocal<ByteBuffer> rooms, Residence pageCache) throws IOException {
        this.rooms = rooms;
        this.pageCache = pageCache;
        this.direct = pastPageCache(file, rooms.get().clear().limit(BLOCK_BYTES));
    }

    /**
     * Empty if the system or the file system has no such reads. Also if the file was deleted while it is read, or there
     * are no descriptors left: the page cache serves as well.
     */
    private static Optional<ReadChannel> pastPageCache(Path file, ByteBuffer block) throws IOException {
        if (DirectIo.OPTION.isEmpty()) {
            return Optional.empty();
        }
        ReadChannel channel;
        try {
            channel = new ReadChannel(file, StandardOpenOption.READ, DirectIo.OPTION.get());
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
     * Reads a byte and looks whether it came from a disk: nothing is read ahead of one that stands alone. What is
     * beyond the end of the file does not lie in memory.
     */
    static Residence pageCacheOf(ReadChannel file) {
        return position -> {
            long before = bytesFromDisks();
            return file.read(ByteBuffer.allocate(1), position) > 0 && bytesFromDisks() == before;
        };
    }

    /** Of this thread so far. Always 0 where the system does not tell: everything passes for lying in memory then. */
    private static long bytesFromDisks() throws IOException {
        if (!Files.isReadable(THREAD_IO)) {
            return 0;
        }
        return Files.readAllLines(THREAD_IO).stream()
                .filter(line -> line.startsWith(FROM_DISKS))
                .mapToLong(line ->
                        Long.parseLong(line.substring(FROM_DISKS.length()).strip()))
                .sum();
    }

    /**
     * Whether the next read is to go past the page cache; counts it. A lock, because readers share the budgets; a look
     * at the disk under it is one for all of them.
     */
    synchronized boolean takes(long position, int bytes) throws IOException {
        if (direct.isEmpty()) {
            return false;
        }
        long part = position / PART_BYTES;
        long budget = budgets.getOrDefault(part, 0L);
        if (budget == 0) {
            // The last byte: what the kernel read ahead of the part before does not reach it.
            budget = pageCache.holds((part + 1) * PART_BYTES - 1) ? -PART_BYTES : COLD_BYTES;
        }
        if (budget < 0) {
            budgets.put(part, Math.min(0, budget + bytes));
            return false;
        }
        budgets.put(part, budget > bytes ? budget - bytes : -PART_BYTES);
        return true;
    }

    @Override
    public int read(ByteBuffer target, long position) throws IOException {
        int skipped = (int) (position % BLOCK_BYTES);
        ByteBuffer room = rooms.get().clear();
        int wanted = Math.min(target.remaining(), room.capacity() - 2 * BLOCK_BYTES);
        room.limit((skipped + wanted + BLOCK_BYTES - 1) / BLOCK_BYTES * BLOCK_BYTES);
        int count = Math.min(direct.orElseThrow().read(room, position - skipped) - skipped, wanted);
        if (count <= 0) {
            return -1;
        }
        target.put(room.limit(skipped + count).position(skipped));
        return count;
    }

    @Override
    public void close() throws IOException {
        if (direct.isPresent()) {
            direct.get().close();
        }
    }
}
