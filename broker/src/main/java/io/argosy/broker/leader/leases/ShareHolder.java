package io.argosy.broker.leader.leases;

import io.argosy.broker.state.group.Lease;

/**
 * One session of a share consumer on the leader.
 *
 * @param clientId the same in all sessions of one member
 * @param firstNonce lower than the nonces of this session's leases, and higher than those of the member's earlier sessions
 */
public record ShareHolder(String group, String clientId, long firstNonce) {

    boolean holds(Lease lease) {
        return lease.kind() == Lease.Kind.SHARE
                && lease.receiptNonce() > firstNonce
                && lease.clientId().equals(clientId);
    }
}
