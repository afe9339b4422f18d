package io.argosy.broker.protocol.remoting;

import java.util.concurrent.TimeUnit;

/**
 * Decodes the IDs that remoting clients give their messages. An ID is the hex form of: address (4 or 16 bytes), process
 * (2), class loader (4), milliseconds since the start of the month in the client's time zone (4), counter (2).
 */
final class RemotingMessageIdDecoder {

    private static final int IPV4_ID_CHARS = 2 * (4 + 12);
    private static final int IPV6_ID_CHARS = 2 * (16 + 12);
    private static final int TIME_CHARS = 8;
    private static final int COUNTER_CHARS = 4;

    /**
     * A send can be a client's automatic retry only if its message ID is at most this old, because clients stop
     * retrying within this time. The value is below 6 s, the age at which the broker first asks a producer about an
     * open transaction.
     */
    private static final long RECENT_MILLIS = TimeUnit.SECONDS.toMillis(5);

    /** Every UTC offset is a multiple of this. Times are compared modulo it, as the client's zone is unknown. */
    private static final long TIME_ZONE_STEP_MILLIS = TimeUnit.MINUTES.toMillis(15);

    private RemotingMessageIdDecoder() {}

    /** Returns whether the ID was created at most 5 s earlier. Retries keep the ID of the first attempt. */
    static boolean isRecent(String id, long atMillis) {
        if (id.length() != IPV4_ID_CHARS && id.length() != IPV6_ID_CHARS) {
            return false;
        }
        int end = id.length() - COUNTER_CHARS;
        long madeMillis;
        try {
            madeMillis = Long.parseLong(id, end - TIME_CHARS, end, 16);
        } catch (NumberFormatException e) {
            return false;
        }
        return Math.floorMod(atMillis - madeMillis, TIME_ZONE_STEP_MILLIS) <= RECENT_MILLIS;
    }
}
