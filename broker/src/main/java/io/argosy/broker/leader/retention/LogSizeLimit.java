package io.argosy.broker.leader.retention;

/** The log size limit {@code raft.maxBytes}, which can be changed at runtime. Callable from any thread. */
public final class LogSizeLimit implements LogCapacity {

    /** Bounds the size of the state store, and so of snapshots. */
    private static final long BYTES_BEYOND_RESERVES_MAX = 64L << 30;

    private final LogCapacity diskCapacity;
    private volatile long maxBytes;

    /**
     * Creates the limit.
     *
     * @param diskCapacity the capacity derived from the free disk space, which applies while {@code maxBytes} is 0
     */
    public LogSizeLimit(long maxBytes, LogCapacity diskCapacity) {
        this.maxBytes = maxBytes;
        this.diskCapacity = diskCapacity;
    }

    public long maxBytes() {
        return maxBytes;
    }

    public void set(long otherMaxBytes) {
        maxBytes = otherMaxBytes;
    }

    /** Returns the capacity that the log would have with the given limit. */
    public LogCapacity capacityWith(long otherMaxBytes) {
        return otherMaxBytes > 0 ? LogCapacity.fixed(otherMaxBytes) : diskCapacity;
    }

    @Override
    public long logBytesMax(long logBytes, long spareBytes) {
        return capacityWith(maxBytes).logBytesMax(logBytes, spareBytes);
    }

    /**
     * Returns half of the disk space that is unclaimed, up to the log's limit. A configured limit claims one and a
     * half times its size, which includes the reserve pool and the pending messages.
     */
    @Override
    public long spareBytesBeyondReserves(long logBytes, long spareBytes) {
        long limit = maxBytes;
        long disk = diskCapacity.logBytesMax(logBytes, spareBytes);
        long half = Math.max(0, Math.max(0, disk - limit) - limit / 2) / 2;
        return Math.min(BYTES_BEYOND_RESERVES_MAX, limit > 0 ? Math.min(limit, half) : half);
    }

    @Override
    public boolean isFixed() {
        return capacityWith(maxBytes).isFixed();
    }

    @Override
    public String describeLimit() {
        return capacityWith(maxBytes).describeLimit();
    }
}
