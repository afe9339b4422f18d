package io.argosy.broker.hosts;

import com.google.protobuf.ByteString;
import io.argosy.proto.v1.DescribeReplicaResponse;
import io.argosy.raft.Membership;
import io.argosy.raft.RaftRole;
import io.argosy.raft.RaftStatus;
import io.argosy.raft.ReplicaId;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Optional;
import java.util.UUID;

/**
 * The part of one replica's status that membership decisions depend on.
 *
 * @param storeId the UUID of the replica's data directory
 * @param group the replica's view of its broker group; empty while the store belongs to none
 */
record ReplicaReport(String groupName, int id, UUID storeId, Optional<GroupView> group) {

    /**
     * A broker group as one replica sees it.
     *
     * @param leading whether the reporting replica is the leader
     * @param leader the ID of the leader that the reporting replica knows, or 0
     * @param lastIndex the end of the reporting replica's log
     * @param retiredIds the IDs of removed replicas
     * @param responsiveIds the IDs of the other members that respond to the reporting replica, if that is the leader
     */
    record GroupView(
            UUID uuid,
            boolean leading,
            int leader,
            long term,
            long lastIndex,
            List<Member> members,
            List<Integer> retiredIds,
            List<Integer> responsiveIds) {

        GroupView {
            members = List.copyOf(members);
            retiredIds = List.copyOf(retiredIds);
            responsiveIds = List.copyOf(responsiveIds);
        }

        Optional<Member> memberByStoreUuid(UUID store) {
            return members.stream()
                    .filter(member -> member.storeId.equals(store))
                    .findFirst();
        }
    }

    /**
     * A voter or learner of the Raft group.
     *
     * @param caughtUp whether the member is reachable and has the whole log; known only to the leader, and only for its
     *     followers
     */
    record Member(int id, UUID storeId, boolean voter, boolean caughtUp) {}

    /** Returns the report of this process. */
    static ReplicaReport of(String groupName, RaftStatus status) {
        return new ReplicaReport(
                groupName,
                status.self().value(),
                status.storeUuid(),
                status.membership().map(membership -> toGroupView(status, membership)));
    }

    private static GroupView toGroupView(RaftStatus status, Membership membership) {
        List<Member> members = membership.members().stream()
                .map(member -> new Member(
                        member.id().value(),
                        member.storeUuid(),
                        membership.voter(member.id()).isPresent(),
                        status.peers().stream()
                                .anyMatch(peer -> peer.id().equals(member.id())
                                        && peer.caughtUp()
                                        && !peer.backfilling()
                                        && !peer.unresponsive())))
                .toList();
        return new GroupView(
                membership.groupUuid(),
                status.isLeader(),
                status.leader().map(ReplicaId::value).orElse(0),
                status.term(),
                status.lastIndex(),
                members,
                membership.retiredIds().stream().map(ReplicaId::value).toList(),
                status.peers().stream()
                        .filter(peer -> !peer.unresponsive())
                        .map(peer -> peer.id().value())
                        .toList());
    }

    /** Returns why {@link #of(DescribeReplicaResponse)} cannot use the response, such as a running restore. */
    static Optional<String> problemOf(DescribeReplicaResponse response) {
        if (!response.getStoreUuid().isEmpty()) {
            return Optional.empty();
        }
        return Optional.of(
                response.hasRestore()
                        ? "it is being restored from a backup"
                        : response.getStatus().getMessage());
    }

    /** Returns the report of another host. */
    static ReplicaReport of(DescribeReplicaResponse response) {
        return new ReplicaReport(
                response.getGroupName(),
                response.getReplicaId(),
                uuid(response.getStoreUuid()),
                response.getGroupUuid().isEmpty() ? Optional.empty() : Optional.of(toGroupView(response)));
    }

    private static GroupView toGroupView(DescribeReplicaResponse response) {
        List<Member> members = response.getMembersList().stream()
                .map(member -> new Member(
                        member.getReplicaId(),
                        uuid(member.getStoreUuid()),
                        member.getVoter(),
                        response.getPeersList().stream()
                                .anyMatch(peer -> peer.getReplicaId() == member.getReplicaId()
                                        && peer.getCaughtUp()
                                        && !peer.getHollow()
                                        && !peer.getSilent())))
                .toList();
        return new GroupView(
                uuid(response.getGroupUuid()),
                response.getRole().equals(RaftRole.LEADER.name()),
                response.getLeaderId(),
                response.getTerm(),
                response.getLastIndex(),
                members,
                response.getRetiredIdsList(),
                response.getPeersList().stream()
                        .filter(peer -> !peer.getSilent())
                        .map(peer -> peer.getReplicaId())
                        .toList());
    }

    private static UUID uuid(ByteString bytes) {
        ByteBuffer buffer = bytes.asReadOnlyByteBuffer();
        return new UUID(buffer.getLong(), buffer.getLong());
    }

    /**
     * Returns whether this replica, as far as it knows, has never been a member of the Raft group. If so, it may still
     * change its replica ID. Its log may contain entry 1, because a joining replica receives that entry before it
     * becomes a member.
     */
    boolean wasNeverMember() {
        return group.map(view ->
                        view.lastIndex <= 1 && view.memberByStoreUuid(storeId).isEmpty())
                .orElse(true);
    }
}
