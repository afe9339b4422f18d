package io.argosy.broker.leader.group.remoting;

import io.argosy.broker.api.GroupMembershipApi.WatchRequest;
import io.argosy.proto.v1.ConsumerMode;

/**
 * One connection of a consumer that uses RocketMQ's remoting protocol. Such a consumer has a connection to each
 * replica.
 *
 * @param id the client ID by which consumers assign queues among themselves
 * @param client the user and client ID in the consumer's requests; empty for a placeholder ({@link #placeholder})
 * @param replicaId the ID of the replica that holds the connection; 0 if that is unknown
 */
record RemotingGroupMember(
        String id, String client, MemberSubscription subscription, ConsumerMode mode, int replicaId, String address) {

    static RemotingGroupMember of(String client, WatchRequest request) {
        var subscribed = MemberSubscription.of(request);
        return new RemotingGroupMember(
                request.member(), client, subscribed, request.mode(), request.replicaId(), request.address());
    }

    /** Returns a stand-in for a member that shared queues with this one and has yet to contact the new leader. */
    RemotingGroupMember placeholder(String peerId) {
        return new RemotingGroupMember(peerId, "", subscription, mode, 0, "");
    }

    boolean isPlaceholder() {
        return client.isEmpty();
    }
}
