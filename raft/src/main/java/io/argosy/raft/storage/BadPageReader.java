package io.argosy.raft.storage;

import java.io.IOException;
import java.nio.ByteBuffer;

/** Retries a failed read page by page, so that a bad sector loses only the data in its own page. */
final class BadPageReader {

    private static final int PAGE_BYTES = 4096;

    private BadPageReader() {}

    /**
     * Fills the buffer after a failed read. Unreadable pages, and bytes beyond the end of the file, become zeros, which
     * fail every checksum.
     *
     * @return the number of unreadable pages
     * @throws IOException if the file cannot be read at all, or the original failure if the thread was interrupted
     */
    static int readSkippingBadPages(Disk.PositionalReader file, ByteBuffer target, long position, IOException failure)
            throws IOException {
        if (Thread.currentThread().isInterrupted()) {
            throw failure;
        }
        requireReadable(file);
        int end = target.limit();
        int lost = 0;
        for (int from = 0; from < end; ) {
            int to = (int) Math.min(end, from + PAGE_BYTES - (position + from) % PAGE_BYTES);
            target.limit(to).position(from);
            try {
                file.readFully(target, position + from);
            } catch (IOException e) {
                lost++;
            }
            while (target.hasRemaining()) {
                target.put((byte) 0);
            }
            from = to;
        }
        return lost;
    }

    /** Throws if neither of the first two pages is readable, which indicates a failed disk rather than bad sectors. */
    private static void requireReadable(Disk.PositionalReader file) throws IOException {
        try {
            file.readFully(ByteBuffer.allocate(PAGE_BYTES), 0);
        } catch (IOException e) {
            file.readFully(ByteBuffer.allocate(PAGE_BYTES), PAGE_BYTES);
        }
    }
}
