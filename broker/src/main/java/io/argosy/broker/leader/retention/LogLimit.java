package io.argosy.broker.leader.retention;

/** {@code raft.maxBytes}, which may change while the replica runs. Any thread. */
public final class LogLimit implements LogRoom {

    private final LogRoom freeSpace;
    private volatile long maxBytes;

    /** @param freeSpace counts while the limit is 0 */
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

    /** What there would be with that limit. */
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
