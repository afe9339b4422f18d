package io.argosy.broker.protocol.registration;

import com.google.protobuf.ByteString;
import io.argosy.broker.state.directory.BrokerGroupDirectory;
import io.argosy.broker.state.directory.BrokerGroupDirectory.Listing;
import io.argosy.proto.v1.ClusterMember;
import io.argosy.proto.v1.GroupFence;
import io.argosy.wire.route.DescribeClusterService;
import java.util.List;
import java.util.UUID;

/**
 * This replica's Raft state, as it is reported to the name servers.
 *
 * @param recoveryEpoch the number of forced recoveries of the broker group
 * @param leaderId the leader of the term, which can be this replica; 0 if none is known
 * @param replacedGroupUuid the broker group whose backup this one has taken over; otherwise empty
 * @param directory the members of the cluster, and the broker groups that were removed from it
 */
public record ReportedRaftState(
        String groupName,
        UUID groupUuid,
        long recoveryEpoch,
        long term,
        int leaderId,
        ByteString replacedGroupUuid,
        BrokerGroupDirectory directory) {

    List<ByteString> forgottenGroupUuids() {
        return directory.listings().stream()
                .filter(Listing::removed)
                .map(listing -> DescribeClusterService.uuidToBytes(listing.uuid()))
                .toList();
    }

    List<ClusterMember> members() {
        return directory.members().stream()
                .map(listing -> ClusterMember.newBuilder()
                        .setGroupName(listing.name())
                        .setGroupUuid(DescribeClusterService.uuidToBytes(listing.uuid()))
                        .build())
                .toList();
    }

    GroupFence toGroupFence(int self) {
        return GroupFence.newBuilder()
                .setGroupName(groupName)
                .setGroupUuid(DescribeClusterService.uuidToBytes(groupUuid))
                .setRecoveryEpoch(recoveryEpoch)
                .setTerm(term)
                .setLeaderId(leaderId == self ? self : 0)
                .setFollowedLeaderId(leaderId == self ? 0 : leaderId)
                .build();
    }
}
