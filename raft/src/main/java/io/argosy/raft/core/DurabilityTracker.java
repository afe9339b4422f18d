package io.argosy.raft.core;

import java.util.ArrayDeque;

/**
 * Tracks which log entries, and which term and vote, are on stable storage. Each write request remembers the log's last
 * index at the time when it was issued. When the request completes, the log is durable up to that index, unless it was
 * truncated in the meantime.
 */
final class DurabilityTracker {

    private final ArrayDeque<PendingWrite> pendingWrites = new ArrayDeque<>();
    private long lastWriteSequence;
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
    long recordWrite(HardState hardState, long lastIndex) {
        lastWriteSequence++;
        pendingWrites.add(new PendingWrite(lastWriteSequence, hardState, lastIndex));
        return lastWriteSequence;
    }

    /**
     * Records a log truncation, so that writes still in progress do not mark the replacement entries as durable. For
     * example, a finished write of entries 5 to 7 of term 2 must not count for entries 5 to 7 of term 3, which are
     * still only in memory (R39).
     */
    void onTruncated(long fromIndex) {
        durableIndex = Math.min(durableIndex, fromIndex - 1);
        for (PendingWrite request : pendingWrites) {
            request.lastIndex = Math.min(request.lastIndex, fromIndex - 1);
        }
    }

    /**
     * Records that all write requests up to the given sequence number are durable.
     *
     * @param currentTerm the current Raft term. Requests from older terms do not advance the durable index (R39). Their
     *     entries count as durable only once a request from the current term completes
     */
    void onPersisted(long sequence, long currentTerm) {
        if (sequence > lastWriteSequence) {
            throw new InvariantViolation("persisted " + sequence + " but only " + lastWriteSequence + " were issued");
        }
        while (!pendingWrites.isEmpty() && pendingWrites.getFirst().sequence <= sequence) {
            PendingWrite done = pendingWrites.removeFirst();
            durableHardState = done.hardState;
            if (done.hardState.term() == currentTerm) {
                durableIndex = Math.max(durableIndex, done.lastIndex);
            }
        }
    }

    /**
     * Records that the log on disk was emptied and now starts after the given index. Writes that were issued earlier
     * can no longer advance the durable index beyond that index.
     */
    void resetAfter(long index) {
        durableIndex = index;
        for (PendingWrite request : pendingWrites) {
            request.lastIndex = Math.min(request.lastIndex, index);
        }
    }

    void onBootstrapped() {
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
