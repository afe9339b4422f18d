package io.argosy.raft.core;

/**
 * The unacknowledged append requests to one peer, oldest first, with their total size for flow control. A response
 * removes all requests up to its index, and a reset removes every request. A lost response therefore cannot leave bytes
 * counted as in flight forever (R28).
 */
final class InflightAppends {

    /**
     * The maximum number of unacknowledged append requests to one peer. Further entries wait and are later sent as one
     * batch, which is more efficient.
     */
    static final int MESSAGES_MAX = 64;

    private final long[] lastIndexes = new long[MESSAGES_MAX];
    private final long[] sizes = new long[MESSAGES_MAX];
    private int head;
    private int count;
    private long bytes;

    boolean hasCapacity(long windowBytes) {
        return count < MESSAGES_MAX && bytes < windowBytes;
    }

    void add(long lastIndex, long sizeBytes) {
        int slot = (head + count) % MESSAGES_MAX;
        lastIndexes[slot] = lastIndex;
        sizes[slot] = sizeBytes;
        count++;
        bytes += sizeBytes;
    }

    void freeUpTo(long index) {
        while (count > 0 && lastIndexes[head] <= index) {
            bytes -= sizes[head];
            head = (head + 1) % MESSAGES_MAX;
            count--;
        }
    }

    void clear() {
        count = 0;
        bytes = 0;
    }

    boolean isEmpty() {
        return count == 0;
    }

    long bytes() {
        return bytes;
    }
}
