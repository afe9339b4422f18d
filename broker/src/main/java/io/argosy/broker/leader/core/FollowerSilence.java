package io.argosy.broker.leader.core;

import io.argosy.raft.RaftStatus.PeerStatus;
import io.argosy.raft.ReplicaId;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;

/** Measures on the leader how long each follower has been unresponsive. */
public final class FollowerSilence {

    /** After this time, a follower is omitted from routes and gets no messages for its consumers. */
    public static final Duration TIMEOUT = Duration.ofSeconds(2);

    private FollowerSilence() {}

    /**
     * Returns the time from each follower's last response to the last response of any follower. A leader that was itself
     * paused or cut off therefore blames no follower.
     */
    public static Map<ReplicaId, Duration> of(List<PeerStatus> peers) {
        long shortestNanos =
                peers.stream().mapToLong(PeerStatus::unresponsiveNanos).min().orElse(0);
        return peers.stream()
                .collect(Collectors.toMap(
                        PeerStatus::id, peer -> Duration.ofNanos(peer.unresponsiveNanos() - shortestNanos)));
    }
}
