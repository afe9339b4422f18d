package io.argosy.server.remoting;

/**
 * Estimates how long the sends of one remoting connection have waited in buffers before the server reads them. The
 * protocol has neither deadlines nor cancellations, but a send carries the time at which its client created it.
 *
 * <p>The fastest send so far gives the difference between the two clocks. Because clocks can be changed, the estimate
 * never exceeds the time for which every read has found a backlog of sends. Runs on the connection's thread.
 */
public final class SendDelayEstimator {

    /** The number of sends in one read above which the connection has a backlog. */
    private static final int BACKLOG_SENDS = 8;

    /** Limits what one pause of either side, or an idle period, adds to the duration of a backlog. */
    private static final long MILLIS_PER_READ_MAX = 500;

    private long clockOffsetMillis = Long.MAX_VALUE;
    private int sendsInCurrentRead;
    private long lastReadMillis;
    private long backlogMillis;

    SendDelayEstimator() {}

    /**
     * Records a send, and returns its delay in milliseconds.
     *
     * @param bornMillis the time of the send on the client's clock, or 0 if it is unknown
     */
    public long recordSend(long bornMillis, long nowMillis) {
        if (bornMillis <= 0) {
            return 0;
        }
        clockOffsetMillis = Math.min(clockOffsetMillis, nowMillis - bornMillis);
        if (++sendsInCurrentRead == 1) {
            backlogMillis += Math.max(0, Math.min(MILLIS_PER_READ_MAX, nowMillis - lastReadMillis));
            lastReadMillis = nowMillis;
        }
        return sendsInCurrentRead <= BACKLOG_SENDS
                ? 0
                : Math.min(backlogMillis, nowMillis - bornMillis - clockOffsetMillis);
    }

    void onReadComplete() {
        if (sendsInCurrentRead > 0 && sendsInCurrentRead <= BACKLOG_SENDS) {
            backlogMillis = 0;
        }
        sendsInCurrentRead = 0;
    }
}
