package io.argosy.broker.state.pending;

import java.nio.ByteBuffer;
import java.util.Arrays;

/**
 * Builds the state store keys for delayed and transactional messages. The package documentation specifies their layout.
 */
final class PendingMessageKeys {

    // The key prefixes of two indexes. The index TIME holds delayed messages, by delivery time. It also holds the
    // records of committed or canceled messages, by expiry time. The index HALF holds uncommitted transactional
    // messages, by arrival time.
    static final byte TIME_INDEX_PREFIX = 2;
    static final byte HALF_MESSAGE_INDEX = 4;

    private static final byte MESSAGE_PREFIX = 1;
    private static final byte TOTALS_PREFIX = 3;
    private static final byte ENTRY_PREFIX = 5;
    private static final byte PINNED_LOG_ENTRY_PREFIX = 6;

    private static final int INDEX_KEY_BYTES = 17;

    private PendingMessageKeys() {}

    static byte[] totalsKey() {
        return new byte[] {TOTALS_PREFIX};
    }

    static byte[] totalsKeyOf(int topicId) {
        return ByteBuffer.allocate(5).put(TOTALS_PREFIX).putInt(topicId).array();
    }

    static byte[] ofMessage(long ticket) {
        return ByteBuffer.allocate(9).put(MESSAGE_PREFIX).putLong(ticket).array();
    }

    static byte[] ofEntry(long logIndex) {
        return ByteBuffer.allocate(9).put(ENTRY_PREFIX).putLong(logIndex).array();
    }

    /** Returns the key that marks a log entry as holding a pending message. Such an entry must not be trimmed. */
    static byte[] pinnedLogEntryKey(long logIndex) {
        return ByteBuffer.allocate(9)
                .put(PINNED_LOG_ENTRY_PREFIX)
                .putLong(logIndex)
                .array();
    }

    /** Returns the 8-byte number that follows the key's prefix. */
    static long ticketOrLogIndexOf(byte[] key) {
        return ByteBuffer.wrap(key).getLong(1);
    }

    static byte[] indexKey(byte index, long timeMillis, long ticket) {
        return ByteBuffer.allocate(INDEX_KEY_BYTES)
                .put(index)
                .putLong(Math.max(0, timeMillis))
                .putLong(ticket)
                .array();
    }

    /** Returns a whole entry's time index key. An extra byte keeps it distinct from its first message's key. */
    static byte[] entryIndexKey(byte index, long timeMillis, long logIndex) {
        return Arrays.copyOf(indexKey(index, timeMillis, PendingMessage.ticket(logIndex, 0)), INDEX_KEY_BYTES + 1);
    }

    static boolean isEntryIndexKey(byte[] key) {
        return key.length > INDEX_KEY_BYTES;
    }
}
