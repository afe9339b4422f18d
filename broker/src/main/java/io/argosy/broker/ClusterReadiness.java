package io.argosy.broker;

import io.argosy.proto.v1.ClusterGrpc;
import io.argosy.proto.v1.DescribeClusterRequest;
import io.argosy.proto.v1.GroupView;
import io.argosy.server.config.HostPort;
import io.argosy.wire.grpc.PeerEndpoints;
import io.grpc.ManagedChannel;
import io.grpc.StatusRuntimeException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;

/**
 * Checks whether a test cluster is ready for clients. Its servers may run in this process or in separate ones. The
 * cluster is ready when all of the following hold:
 * <ul>
 *   <li>Each broker group (Raft group) has one leader.
 *   <li>Each running replica is ready: it has applied its log and, in a new broker group, has reached its feature level.
 *   <li>The name server routes clients to those leaders.
 * </ul>
 */
public final class ClusterReadiness {

    private static final Duration REQUEST_TIMEOUT = Duration.ofSeconds(10);
    private static final int RESPONSE_BYTES_MAX = 1 << 20;

    /**
     * The state of one running replica.
     *
     * @param ready the result of {@code /readyz} apart from a fence: the replica knows a leader and has applied its log
     */
    public record ReplicaState(String group, int id, boolean ready, boolean isLeader) {}

    private ClusterReadiness() {}

    /**
     * Returns the first reason why clients cannot use the cluster yet, or empty if it is ready. Checks once and does
     * not wait for readiness.
     *
     * @param nameServer the client address of the name server
     */
    public static Optional<String> notReadyReason(List<ReplicaState> replicas, HostPort nameServer) {
        if (replicas.isEmpty()) {
            return Optional.of("no replica is running");
        }
        List<ReplicaState> leaders =
                replicas.stream().filter(ReplicaState::isLeader).toList();
        for (ReplicaState replica : replicas) {
            long leaderCount = leaders.stream()
                    .filter(leader -> leader.group.equals(replica.group))
                    .count();
            if (leaderCount != 1) {
                return Optional.of("broker group " + replica.group + " has " + leaderCount + " leaders");
            }
            if (!replica.ready) {
                return Optional.of(name(replica) + " is not ready");
            }
        }
        return describeMissingRoute(leaders, nameServer);
    }

    private static Optional<String> describeMissingRoute(List<ReplicaState> leaders, HostPort nameServer) {
        ManagedChannel channel = PeerEndpoints.channelBuilder(nameServer.resolve(), RESPONSE_BYTES_MAX)
                .build();
        try {
            List<GroupView> routes = ClusterGrpc.newBlockingStub(channel)
                    .withDeadlineAfter(REQUEST_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS)
                    .describeCluster(DescribeClusterRequest.getDefaultInstance())
                    .getGroupsList();
            return leaders.stream()
                    .filter(leader -> routes.stream()
                            .noneMatch(
                                    route -> route.getName().equals(leader.group) && route.getLeaderId() == leader.id))
                    .findFirst()
                    .map(leader -> "the name server has no route to the leader, " + name(leader));
        } catch (StatusRuntimeException e) {
            return Optional.of("the request to the name server failed: " + e.getMessage());
        } finally {
            channel.shutdownNow();
        }
    }

    private static String name(ReplicaState replica) {
        return "replica " + replica.id + " of broker group " + replica.group;
    }
}
