package io.argosy.broker.protocol.remoting;

import java.util.HashSet;
import java.util.List;
import java.util.Set;

/**
 * Assigns a sender ID to each send request of RocketMQ's remoting protocol. The leader drops a message as a duplicate
 * if both its message ID and its sender ID repeat. Thread-safe.
 *
 * <p>An application may deliberately send one message object twice. Both sends have the same message ID, but both must
 * be stored, so the second request gets a new sender ID. All other requests share a sender ID, because only then can
 * they be batched into one log entry.
 */
final class DedupSenderIdAllocator {

    private static final int MESSAGE_IDS_PER_SENDER_MAX = 4096;

    private long lastId;
    private long currentSenderId;

    /** For the current sender ID. A hash collision is harmless: it only starts a new sender ID. */
    private final Set<Integer> sentMessageIdHashes = new HashSet<>();

    /** The {@code first} sender ID is random, so that different broker processes use different IDs. */
    DedupSenderIdAllocator(long first) {
        lastId = first;
        currentSenderId = first;
    }

    /** Returns a sender ID that has not been used before. */
    synchronized long newId() {
        return ++lastId;
    }

    synchronized long senderIdOf(List<String> messageIds) {
        if (sentMessageIdHashes.size() >= MESSAGE_IDS_PER_SENDER_MAX || hasSentAny(messageIds)) {
            currentSenderId = newId();
            sentMessageIdHashes.clear();
        }
        messageIds.forEach(id -> sentMessageIdHashes.add(id.hashCode()));
        return currentSenderId;
    }

    private boolean hasSentAny(List<String> messageIds) {
        for (String id : messageIds) {
            if (sentMessageIdHashes.contains(id.hashCode())) {
                return true;
            }
        }
        return false;
    }
}
