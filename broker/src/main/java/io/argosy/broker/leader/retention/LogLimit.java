package io.argosy.broker.leader.retention;

/** The log size limit {@code raft.maxBytes}, which can be changed at runtime. Callable from any thread. */
public final class LogLimit implements LogRoom {

    private final LogRoom freeSpace;
    private volatile long maxBytes;

    /**
     * Creates the limit.
     *
     * @param freeSpace the capacity that applies while {@code maxBytes} is 0
     */
    public LogLimit(long maxBytes, LogRoom freeSpace) {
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
    public LogRoom roomWith(long otherMaxBytes) {
        return otherMaxBytes > 0 ? LogRoom.fixed(otherMaxBytes) : freeSpace;
    }

    @Override
    public long logBytesMax(long logBytes, long spareBytes) {
        return roomWith(maxBytes).logBytesMax(logBytes, spareBytes);
    }

    @Override
    public String limit() {
        return roomWith(maxBytes).limit();
    }
}
