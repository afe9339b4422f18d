package io.argosy.raft.core;

import io.argosy.raft.core.RaftOutput.ReadReady;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.List;

/**
 * The linearizable reads that wait for a majority to confirm that this replica is still the leader (ReadIndex, Raft
 * dissertation, 6.4). The reads from one event loop iteration share one round of heartbeats. Each round has an
 * increasing number, and only responses to that round or a later one confirm its reads (R44).
 */
final class ReadIndexQueue {

    /** Limits the reads that wait for a heartbeat round to start. Further reads fail immediately. */
    static final int QUEUED_READS_MAX = 1 << 16;
    /** Limits the heartbeat rounds in flight. Reads that arrive at this limit wait, and share the next round. */
    private static final int PENDING_ROUNDS_MAX = 4;

    private final ArrayDeque<HeartbeatRound> pendingRounds = new ArrayDeque<>();
    private long[] queuedContexts = new long[16];
    private int queuedReadCount;
    private long lastRound;

    /** Returns the number of the most recently started round of heartbeats that confirm leadership for reads. */
    long lastRound() {
        return lastRound;
    }

    /** Queues a read. Returns false if the queue is full. */
    boolean add(long context) {
        if (queuedReadCount == QUEUED_READS_MAX) {
            return false;
        }
        if (queuedReadCount == queuedContexts.length) {
            queuedContexts = Arrays.copyOf(queuedContexts, queuedReadCount * 2);
        }
        queuedContexts[queuedReadCount++] = context;
        return true;
    }

    boolean canStartRound() {
        return queuedReadCount > 0 && pendingRounds.size() < PENDING_ROUNDS_MAX;
    }

    /** Starts a heartbeat round for all queued reads. Once it is confirmed, they are served at the given index. */
    void startRound(long readIndex) {
        lastRound++;
        pendingRounds.add(new HeartbeatRound(lastRound, readIndex, Arrays.copyOf(queuedContexts, queuedReadCount)));
        queuedReadCount = 0;
    }

    /** Called when a majority has acknowledged the round. Its reads and those of earlier rounds become ready. */
    void confirm(long round, List<ReadReady> ready) {
        while (!pendingRounds.isEmpty() && pendingRounds.getFirst().number <= round) {
            HeartbeatRound confirmed = pendingRounds.removeFirst();
            for (long context : confirmed.contexts) {
                ready.add(new ReadReady(context, confirmed.index));
            }
        }
    }

    boolean hasPendingRounds() {
        return !pendingRounds.isEmpty();
    }

    /** Fails all pending reads, because this replica has lost leadership. */
    void failAll(List<Long> failed) {
        for (HeartbeatRound round : pendingRounds) {
            for (long context : round.contexts) {
                failed.add(context);
            }
        }
        pendingRounds.clear();
        for (int i = 0; i < queuedReadCount; i++) {
            failed.add(queuedContexts[i]);
        }
        queuedReadCount = 0;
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
