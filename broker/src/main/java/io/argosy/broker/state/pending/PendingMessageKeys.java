package io.argosy.broker.state.pending;

import java.nio.ByteBuffer;
import java.util.Arrays;

/** Builds the state store keys of pending messages. The package documentation specifies their layout. */
final class PendingMessageKeys {

    // The key prefixes of the two time indexes: by due time, and by arrival time of half messages.
    static final byte TIME = 2;
    static final byte HALF = 4;

    private static final byte MESSAGE = 1;
    private static final byte TOTALS = 3;
    private static final byte ENTRY = 5;
    private static final byte IN_LOG = 6;

    private static final int IN_INDEX_BYTES = 17;

    private PendingMessageKeys() {}

    static byte[] totals() {
        return new byte[] {TOTALS};
    }

    static byte[] ofMessage(long ticket) {
        return ByteBuffer.allocate(9).put(MESSAGE).putLong(ticket).array();
    }

    static byte[] ofEntry(long logIndex) {
        return ByteBuffer.allocate(9).put(ENTRY).putLong(logIndex).array();
    }

    /** Returns the key that marks a log entry as still holding a pending message. */
    static byte[] inLog(long logIndex) {
        return ByteBuffer.allocate(9).put(IN_LOG).putLong(logIndex).array();
    }

    /** Extracts the number from a key: the ID (ticket) of a pending message, or the log index of an entry. */
    static long numberOf(byte[] key) {
        return ByteBuffer.wrap(key).getLong(1);
    }

    static byte[] inIndex(byte index, long timeMillis, long ticket) {
        return ByteBuffer.allocate(IN_INDEX_BYTES)
                .put(index)
                .putLong(Math.max(0, timeMillis))
                .putLong(ticket)
                .array();
    }

    /**
     * Returns the time index key of a log entry. It has an extra byte, so that it cannot collide with the key of the
     * entry's first message, which may be indexed separately with the same time.
     */
    static byte[] entryInIndex(byte index, long timeMillis, long logIndex) {
        return Arrays.copyOf(inIndex(index, timeMillis, PendingMessage.ticket(logIndex, 0)), IN_INDEX_BYTES + 1);
    }

    static boolean isEntryInIndex(byte[] key) {
        return key.length > IN_INDEX_BYTES;
    }
}
