package io.argosy.broker.leader.retention;

/** The log size limit {@code raft.maxBytes}, which can be changed at runtime. Callable from any thread. */
public final class LogSizeLimit implements LogCapacity {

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

    @Override
    public boolean isFixed() {
        return capacityWith(maxBytes).isFixed();
    }

    @Override
    public long diskBytesMax(long logBytes, long spareBytes) {
        return diskCapacity.logBytesMax(logBytes, spareBytes);
    }
}
