package io.argosy.raft.core;

import java.util.ArrayDeque;

/**
 * Tracks which entries and hard state are on stable storage. Write requests are recorded in order. Each completion
 * confirms the log as it was when the request was issued, minus any entries truncated since.
 */
final class DurabilityTracker {

    private final ArrayDeque<PendingWrite> requests = new ArrayDeque<>();
    private long lastSequence;
    private long durableIndex;
    private HardState durableHardState;

    DurabilityTracker(HardState hardState, long lastIndex) {
        this.durableHardState = hardState;
        this.durableIndex = lastIndex;
    }

    /** Returns the highest locally durable index, which never exceeds the last index. */
    long durableIndex() {
        return durableIndex;
    }

    HardState durableHardState() {
        return durableHardState;
    }

    /** Records a write request and returns its sequence number. */
    long issue(HardState hardState, long lastIndex) {
        lastSequence++;
        requests.add(new PendingWrite(lastSequence, hardState, lastIndex));
        return lastSequence;
    }

    /**
     * Caps the pending requests at a truncation, so that their completions do not count for the replacement entries.
     * Otherwise, the completion for entries 5 to 7 of term 2 would mark entries 5 to 7 of term 3 as durable while they
     * are still in memory (R39).
     */
    void truncated(long fromIndex) {
        durableIndex = Math.min(durableIndex, fromIndex - 1);
        for (PendingWrite request : requests) {
            request.lastIndex = Math.min(request.lastIndex, fromIndex - 1);
        }
    }

    /**
     * Completes all write requests up to the sequence number.
     *
     * @param currentTerm the current term. Requests of older terms never advance the durable index (R39); the request
     *     that carried the new term confirms the same entries again
     */
    void persisted(long sequence, long currentTerm) {
        if (sequence > lastSequence) {
            throw new InvariantViolation("persisted " + sequence + " but only " + lastSequence + " were issued");
        }
        while (!requests.isEmpty() && requests.getFirst().sequence <= sequence) {
            PendingWrite done = requests.removeFirst();
            durableHardState = done.hardState;
            if (done.hardState.term() == currentTerm) {
                durableIndex = Math.max(durableIndex, done.lastIndex);
            }
        }
    }

    /** Records that the log was durably reset to start after the index, discarding all earlier writes. */
    void resetAfter(long index) {
        durableIndex = index;
        for (PendingWrite request : requests) {
            request.lastIndex = Math.min(request.lastIndex, index);
        }
    }

    void bootstrapped() {
        durableIndex = 1;
    }

    private static final class PendingWrite {
        private final long sequence;
        private final HardState hardState;
        private long lastIndex;

        PendingWrite(long sequence, HardState hardState, long lastIndex) {
            this.sequence = sequence;
            this.hardState = hardState;
            this.lastIndex = lastIndex;
        }
    }
}
