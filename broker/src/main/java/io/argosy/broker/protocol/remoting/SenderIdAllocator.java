package io.argosy.broker.protocol.remoting;

import java.util.HashSet;
import java.util.List;
import java.util.Set;

/**
 * Assigns the sender IDs of frames. The leader treats the same message ID with the same sender ID as a duplicate. A
 * message that an application sends twice keeps its ID but must be stored twice, so two frames with the same message ID
 * never get the same sender ID. Other frames share a sender ID, because only then can they share a log entry.
 * Thread-safe.
 */
final class SenderIdAllocator {

    private static final int IDS_MAX = 4096;

    private long newest;
    private long shared;

    /**
     * The hashes of the message IDs that were sent with the shared sender ID. A collision only causes a new sender ID.
     */
    private Set<Integer> ids = new HashSet<>();

    /** @param first a random initial sender ID, so that other processes use other sender IDs */
    SenderIdAllocator(long first) {
        newest = first;
        shared = first;
    }

    /** Returns a sender ID that has not been used before. */
    synchronized long fresh() {
        return ++newest;
    }

    /** Returns the sender ID for a frame with these message IDs. */
    synchronized long of(List<String> messageIds) {
        if (ids.size() >= IDS_MAX || messageIds.stream().anyMatch(id -> ids.contains(id.hashCode()))) {
            shared = fresh();
            ids = new HashSet<>();
        }
        messageIds.forEach(id -> ids.add(id.hashCode()));
        return shared;
    }
}
