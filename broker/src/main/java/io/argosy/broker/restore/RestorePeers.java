package io.argosy.broker.restore;

import io.argosy.proto.v1.DescribeReplicaResponse;
import io.argosy.proto.v1.InspectStandbyRequest;
import io.argosy.proto.v1.ReplicaFacts;
import io.argosy.proto.v1.SyncStandbyResponse;
import io.argosy.server.config.HostPort;
import java.util.List;
import java.util.Optional;

/** The other replicas of a broker group that is being restored. Every method blocks. Thread-safe. */
public interface RestorePeers {

    /**
     * The response of another replica. Both {@code restoreState} and {@code brokerStatus} are empty if it is unreachable.
     *
     * @param restoreState the response if that replica is being restored
     * @param brokerStatus the response if that replica is an ordinary broker
     */
    record Peer(
            int id,
            HostPort address,
            Optional<SyncStandbyResponse> restoreState,
            Optional<DescribeReplicaResponse> brokerStatus,
            String failure) {

        String name() {
            return "replica " + id + " at " + address;
        }
    }

    /**
     * The response of a replica to {@link #inspect}.
     *
     * @param facts empty if the request has failed
     * @param receivedNanos when the response arrived, by the caller's monotonic clock
     */
    record Inspection(int id, Optional<ReplicaFacts> facts, long receivedNanos, String failure) {}

    /**
     * Asks all replicas for the state of their restore.
     *
     * @param pause whether the replicas should pause their replay for a promotion
     */
    List<Peer> queryState(boolean pause);

    /** Asks the given replicas for the facts that the checks of a promotion need. */
    List<Inspection> inspect(List<Integer> ids, InspectStandbyRequest request);
}
