package io.argosy.wire.route;

import com.google.protobuf.ByteString;
import io.argosy.proto.v1.ClusterGrpc;
import io.argosy.proto.v1.DescribeClusterRequest;
import io.argosy.proto.v1.DescribeClusterResponse;
import io.argosy.proto.v1.GroupOutage;
import io.argosy.proto.v1.GroupView;
import io.argosy.proto.v1.RefusedReplica;
import io.argosy.proto.v1.ReplicaView;
import io.argosy.wire.name.HostPortFormat;
import io.argosy.wire.route.RouteSource.BrokerGroup;
import io.argosy.wire.route.RouteSource.RejectedReplica;
import io.argosy.wire.route.RouteSource.Replica;
import io.grpc.stub.StreamObserver;
import java.nio.ByteBuffer;
import java.util.Set;
import java.util.TreeSet;
import java.util.UUID;

/** Reports the replicas and the leader of each broker group to tools and the Argosy Java client. */
public final class DescribeClusterService extends ClusterGrpc.ClusterImplBase {

    private final RouteSource source;

    public DescribeClusterService(RouteSource source) {
        this.source = source;
    }

    @Override
    public void describeCluster(DescribeClusterRequest request, StreamObserver<DescribeClusterResponse> reply) {
        DescribeClusterResponse.Builder response = DescribeClusterResponse.newBuilder();
        Set<String> absent = new TreeSet<>(source.memberNames());
        for (BrokerGroup group : source.allBrokerGroups()) {
            absent.remove(group.name());
            response.addGroups(toGroupView(group)
                    .setBatchVersion(source.newestAcceptedBatchVersion(group.name()))
                    .setOutage(source.outageOf(group.name())));
        }
        for (String name : absent) {
            response.addAbsentGroups(
                    GroupView.newBuilder().setName(name).setOutage(GroupOutage.GROUP_OUTAGE_UNRESPONSIVE));
        }
        for (RejectedReplica rejected : source.rejectedReplicas()) {
            response.addRefused(RefusedReplica.newBuilder()
                    .setGroupName(rejected.groupName())
                    .setGroupUuid(uuidToBytes(rejected.groupUuid()))
                    .setReplicaId(rejected.replica().id())
                    .setClientAddress(rejected.replica().clientHost() + ":"
                            + rejected.replica().clientPort())
                    .setAdminAddress(rejected.replica().adminAddress())
                    .setReason(rejected.reason()));
        }
        reply.onNext(response.build());
        reply.onCompleted();
    }

    private static GroupView.Builder toGroupView(BrokerGroup group) {
        GroupView.Builder view = GroupView.newBuilder()
                .setName(group.name())
                .setTerm(group.term())
                .setLeaving(group.draining())
                .setLeaderId(group.leader().orElse(0));
        group.groupUuid().ifPresent(uuid -> view.setGroupUuid(uuidToBytes(uuid)));
        for (Replica replica : group.replicas()) {
            view.addReplicas(ReplicaView.newBuilder()
                    .setReplicaId(replica.id())
                    .setClientAddress(HostPortFormat.format(replica.clientHost(), replica.clientPort()))
                    .setAdminAddress(replica.adminAddress())
                    .setConnected(replica.connected()));
        }
        return view;
    }

    /** Encodes a UUID as 16 bytes, most significant first. */
    public static ByteString uuidToBytes(UUID uuid) {
        ByteBuffer buffer = ByteBuffer.allocate(2 * Long.BYTES);
        buffer.putLong(uuid.getMostSignificantBits()).putLong(uuid.getLeastSignificantBits());
        return ByteString.copyFrom(buffer.flip());
    }
}
