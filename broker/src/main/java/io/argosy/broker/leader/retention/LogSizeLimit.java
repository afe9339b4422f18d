package io.argosy.broker.leader.retention;

/** The log size limit {@code raft.maxBytes}, which can be changed at runtime. Callable from any thread. */
public final class LogSizeLimit implements LogCapacity {

    private final LogCapacity freeSpace;
    private volatile long maxBytes;

    /**
     * Creates the limit.
     *
     * @param freeSpace the capacity derived from the free disk space, which applies while {@code maxBytes} is 0
     */
    public LogSizeLimit(long maxBytes, LogCapacity freeSpace) {
        this.maxBytes = maxBytes;
        this.freeSpace = freeSpace;
    }

    public long maxBytes() {
        return maxBytes;
    }

    public void set(long otherMaxBytes) {
        maxBytes = otherMaxBytes;
    }

    /** Returns the capacity that the log would have with the given limit. */
    public LogCapacity capacityWith(long otherMaxBytes) {
        return otherMaxBytes > 0 ? LogCapacity.fixed(otherMaxBytes) : freeSpace;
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
    public String limit() {
        return capacityWith(maxBytes).limit();
    }
}
