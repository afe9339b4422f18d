package io.argosy.broker.metrics;

import io.argosy.raft.RaftStatus;
import io.argosy.raft.RaftStatus.PeerStatus;
import io.argosy.raft.ReplicaId;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Iterator;

/**
 * Estimates follower lag in seconds, on the leader. The lag is how long ago the leader's log ended where the follower's
 * log ends now. The leader samples its last index periodically, which limits the resolution. Thread-safe.
 */
final class FollowerLagEstimator {

    /** The samples of the leader's last index span five minutes, the largest lag that can be reported. */
    private static final int SAMPLES_MAX = 600;

    // Guarded by this. A timer adds samples and scrapes read them, both infrequently.
    private final Deque<Sample> samples = new ArrayDeque<>();
    private long term;

    private record Sample(long atNanos, long lastIndex) {}

    /** Records the current end of the log. Call it twice a second. */
    synchronized void sample(RaftStatus status, long nowNanos) {
        if (!status.isLeader() || status.term() != term) {
            samples.clear();
        }
        term = status.term();
        if (!status.isLeader()) {
            return;
        }
        if (samples.size() == SAMPLES_MAX) {
            samples.removeFirst();
        }
        samples.addLast(new Sample(nowNanos, status.lastIndex()));
    }

    /** Returns the follower's lag, or 0 if it is caught up or this replica is not the leader. */
    synchronized double lagSeconds(RaftStatus status, ReplicaId peer, long nowNanos) {
        if (!status.isLeader() || status.term() != term || samples.isEmpty()) {
            return 0;
        }
        long matchIndex = status.peers().stream()
                .filter(peerStatus -> peerStatus.id().equals(peer))
                .mapToLong(PeerStatus::matchIndex)
                .findFirst()
                .orElse(0);
        if (matchIndex >= status.lastIndex()) {
            return 0;
        }
        Iterator<Sample> newestFirst = samples.descendingIterator();
        Sample sample = newestFirst.next();
        while (sample.lastIndex > matchIndex && newestFirst.hasNext()) {
            sample = newestFirst.next();
        }
        return (nowNanos - sample.atNanos) / 1e9;
    }
}
