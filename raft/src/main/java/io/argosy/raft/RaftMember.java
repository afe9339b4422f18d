package io.argosy.raft;

import java.util.UUID;

/**
 * A member of a Raft group. It is identified by its replica ID together with the UUID of its data directory (the store
 * UUID), so a replica with a wiped or replaced disk is a different member (R36).
 *
 * @param peerAddress the host:port at which other replicas reach this member. Empty for the initial members, whose
 *     addresses are in every replica's configuration. An address in a replica's own configuration takes precedence (D5)
 * @param applicationMetadata metadata about the replica for the application; opaque to Raft
 * @param priority the leader priority, 0 to 255, where higher is preferred; {@link #PRIORITY_DEFAULT} by default
 */
public record RaftMember(ReplicaId id, UUID storeUuid, String peerAddress, String applicationMetadata, int priority) {

    public static final int PRIORITY_DEFAULT = 100;
    public static final int PRIORITY_MAX = 255;

    public RaftMember {
        if (priority < 0 || priority > PRIORITY_MAX) {
            throw new IllegalArgumentException("priority " + priority + " is outside 0.." + PRIORITY_MAX);
        }
    }

    /**
     * Creates one of a Raft group's initial members. Such a member has the default priority and no stored address,
     * because its address comes from the configuration.
     */
    public RaftMember(ReplicaId id, UUID storeUuid) {
        this(id, storeUuid, "", "", PRIORITY_DEFAULT);
    }

    public boolean hasStoreUuid(UUID uuid) {
        return storeUuid.equals(uuid);
    }

    public RaftMember withPriority(int newPriority) {
        return new RaftMember(id, storeUuid, peerAddress, applicationMetadata, newPriority);
    }

    @Override
    public String toString() {
        return id
                + "(" + storeUuid
                + (peerAddress.isEmpty() ? "" : " at " + peerAddress)
                + (priority == PRIORITY_DEFAULT ? "" : " priority " + priority) + ")";
    }
}
