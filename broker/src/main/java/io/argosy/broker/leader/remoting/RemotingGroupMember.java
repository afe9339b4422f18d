package io.argosy.broker.leader.remoting;

import io.argosy.broker.api.GroupMembershipApi.WatchRequest;
import io.argosy.proto.v1.ConsumerMode;

/**
 * One connection of a remoting consumer. A consumer has a connection to each replica.
 *
 * @param id the client id by which consumers assign queues among themselves
 * @param client the client key in the member's calls; empty if the member is only {@link #assumed}
 * @param replicaId the ID of the replica that holds the connection; 0 if that is unknown
 */
record RemotingGroupMember(
        String id, String client, MemberSubscription subscription, ConsumerMode mode, int replicaId, String address) {

    static RemotingGroupMember of(String client, WatchRequest request) {
        var subscribed = MemberSubscription.of(request);
        return new RemotingGroupMember(
                request.member(), client, subscribed, request.mode(), request.replicaId(), request.address());
    }

    /**
     * Returns a placeholder for a member that shared queues with this one under the previous leader, and has not
     * contacted the new leader yet.
     */
    RemotingGroupMember assumed(String peerId) {
        return new RemotingGroupMember(peerId, "", subscription, mode, 0, "");
    }

    boolean isAssumed() {
        return client.isEmpty();
    }
}
