package io.argosy.broker.protocol.remoting;

import java.util.concurrent.TimeUnit;

/**
 * Ids that classic clients give their messages: address (4 or 16 bytes), process (2), class loader (4), milliseconds
 * since the month began where the client is (4), a counter (2); all in hex.
 */
final class MessageIds {

    private static final int OF_IPV4 = 2 * (4 + 12);
    private static final int OF_IPV6 = 2 * (16 + 12);
    private static final int TIME_CHARS = 8;
    private static final int COUNTER_CHARS = 4;

    /** A client sends no longer, and the first question to its group comes after 6 s. */
    private static final long YOUNG_MILLIS = TimeUnit.SECONDS.toMillis(5);

    /** Everywhere midnight is a multiple of it. */
    private static final long ZONES_MILLIS = TimeUnit.MINUTES.toMillis(15);

    private MessageIds() {}

    /**
     * Whether the id was made at most 5 s before that time. A client makes it when it sends a message for the first
     * time, and keeps it with each further attempt.
     */
    static boolean isYoung(String id, long atMillis) {
        if (id.length() != OF_IPV4 && id.length() != OF_IPV6) {
            return false;
        }
        int end = id.length() - COUNTER_CHARS;
        long madeMillis;
        try {
            madeMillis = Long.parseLong(id, end - TIME_CHARS, end, 16);
        } catch (NumberFormatException e) {
            return false;
        }
        return Math.floorMod(atMillis - madeMillis, ZONES_MILLIS) <= YOUNG_MILLIS;
    }
}
