package io.argosy.broker.state.pending;

import io.argosy.broker.state.store.KeyRange;
import java.nio.ByteBuffer;
import java.util.Arrays;

/**
 * Builds the state store keys for delayed and transactional messages. The package documentation specifies their layout.
 */
final class PendingMessageKeys {

    // The index TIME holds delayed messages, by delivery time. It also holds the
    // records of committed or canceled messages, by expiry time. The index HALF holds uncommitted transactional
    // messages, by arrival time.
    static final KeyRange TIME_INDEX = KeyRange.PENDING_TIME_INDEX;
    static final KeyRange HALF_MESSAGE_INDEX = KeyRange.HALF_MESSAGE_INDEX;

    private static final int INDEX_KEY_BYTES = 17;

    private PendingMessageKeys() {}

    static byte[] totalsKey() {
        return KeyRange.PENDING_TOTALS.start();
    }

    static byte[] totalsKeyOf(int topicId) {
        return KeyRange.PENDING_TOTALS.newKey(4).putInt(topicId).array();
    }

    static byte[] ofMessage(long ticket) {
        return KeyRange.PENDING_MESSAGES.newKey(8).putLong(ticket).array();
    }

    static byte[] ofEntry(long logIndex) {
        return KeyRange.PENDING_ENTRIES.newKey(8).putLong(logIndex).array();
    }

    /** Returns the key that marks a log entry as holding a pending message. Such an entry must not be trimmed. */
    static byte[] pinnedLogEntryKey(long logIndex) {
        return KeyRange.PINNED_LOG_ENTRIES.newKey(8).putLong(logIndex).array();
    }

    /** Returns the 8-byte number that follows the key's prefix. */
    static long ticketOrLogIndexOf(byte[] key) {
        return ByteBuffer.wrap(key).getLong(1);
    }

    static byte[] indexKey(KeyRange index, long timeMillis, long ticket) {
        return index.newKey(2 * Long.BYTES)
                .putLong(Math.max(0, timeMillis))
                .putLong(ticket)
                .array();
    }

    /** Returns a whole entry's time index key. An extra byte keeps it distinct from its first message's key. */
    static byte[] entryIndexKey(KeyRange index, long timeMillis, long logIndex) {
        return Arrays.copyOf(indexKey(index, timeMillis, PendingMessage.ticket(logIndex, 0)), INDEX_KEY_BYTES + 1);
    }

    static boolean isEntryIndexKey(byte[] key) {
        return key.length > INDEX_KEY_BYTES;
    }
}
