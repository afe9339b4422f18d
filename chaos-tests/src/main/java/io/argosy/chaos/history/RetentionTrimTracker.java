package io.argosy.chaos.history;

import io.argosy.chaos.history.MessageHistoryTable.Block;
import java.util.HashMap;
import java.util.Map;

/** Tracks which messages retention may have deleted, so that the checker does not report them as lost. */
final class RetentionTrimTracker {

    /** The upper bound on the duration of a send. */
    private static final int SEND_MILLIS_MAX = 300_000;

    /** The first retained offset of each queue that was trimmed. */
    private final Map<Integer, Long> begins = new HashMap<>();
    /** The latest send time that a deleted message can have. */
    private int newestMillis;

    void begins(int place, long offset) {
        if (offset > 0) {
            begins.put(place, offset);
        }
    }

    /**
     * Updates the latest send time that a message deleted by retention can have. Does so only if the given message is
     * the oldest remaining one in a queue from which retention has deleted messages.
     */
    void found(int place, long offset, Block block, int i) {
        if (begins.getOrDefault(place, -1L) == offset) {
            int there = block.ended[i] != 0 ? block.ended[i] : block.began[i] + SEND_MILLIS_MAX;
            newestMillis = Math.max(newestMillis, there);
        }
    }

    /** Returns the first retained offset of a queue. */
    long begin(int place) {
        return begins.getOrDefault(place, 0L);
    }

    /** Returns whether retention may have deleted the message. */
    boolean mayBeTrimmed(Block block, int i) {
        if (begins.isEmpty()) {
            return false;
        }
        return block.places[i] == 0 ? block.began[i] <= newestMillis : block.offsets[i] < begin(block.places[i] - 1);
    }
}
