package io.argosy.raft.core;

import io.argosy.raft.core.RaftOutput.ReadReady;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.List;

/**
 * The reads that wait for a confirmation of leadership (ReadIndex, Raft dissertation, 6.4). Reads from one event loop
 * iteration share a heartbeat round. Each round has a unique number, and only responses to that round or a later one
 * confirm it (R44).
 */
final class ReadIndexQueue {

    /** Maximum number of queued reads. Further reads fail immediately. */
    static final int WAITING_MAX = 1 << 16;
    /** Maximum number of rounds in flight. Later reads share the next round. */
    private static final int OPEN_MAX = 4;

    private final ArrayDeque<HeartbeatRound> open = new ArrayDeque<>();
    private long[] waiting = new long[16];
    private int waitingCount;
    private long lastRound;

    /** Returns the number of the latest round started. */
    long lastRound() {
        return lastRound;
    }

    /** Queues a read. Returns false if the queue is full. */
    boolean add(long context) {
        if (waitingCount == WAITING_MAX) {
            return false;
        }
        if (waitingCount == waiting.length) {
            waiting = Arrays.copyOf(waiting, waitingCount * 2);
        }
        waiting[waitingCount++] = context;
        return true;
    }

    boolean canBegin() {
        return waitingCount > 0 && open.size() < OPEN_MAX;
    }

    /** Starts a round for all queued reads. */
    void begin(long readIndex) {
        lastRound++;
        open.add(new HeartbeatRound(lastRound, readIndex, Arrays.copyOf(waiting, waitingCount)));
        waitingCount = 0;
    }

    /** Completes all rounds up to the given one, which a majority has acknowledged. */
    void confirm(long round, List<ReadReady> ready) {
        while (!open.isEmpty() && open.getFirst().number <= round) {
            HeartbeatRound confirmed = open.removeFirst();
            for (long context : confirmed.contexts) {
                ready.add(new ReadReady(context, confirmed.index));
            }
        }
    }

    boolean hasOpen() {
        return !open.isEmpty();
    }

    /** Fails all pending reads, because this replica has lost leadership. */
    void failAll(List<Long> failed) {
        for (HeartbeatRound round : open) {
            for (long context : round.contexts) {
                failed.add(context);
            }
        }
        open.clear();
        for (int i = 0; i < waitingCount; i++) {
            failed.add(waiting[i]);
        }
        waitingCount = 0;
    }

    private static final class HeartbeatRound {
        private final long number;
        private final long index;
        private final long[] contexts;

        HeartbeatRound(long number, long index, long[] contexts) {
            this.number = number;
            this.index = index;
            this.contexts = contexts;
        }
    }
}
