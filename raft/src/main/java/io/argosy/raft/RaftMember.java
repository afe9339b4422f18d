package io.argosy.raft;

import java.util.UUID;

/**
 * A member of a Raft group. It is identified by (ID, store UUID), so a wiped or replaced disk is a different member
 * (R36).
 *
 * @param peerAddress the host:port of its peer listener, so that running replicas can find a new member. Empty for the
 *     initial members, which the configuration lists. A replica's own configuration takes precedence (D5)
 * @param services metadata about the replica for the layers above; opaque to Raft
 * @param priority the leader priority, 0 to 255, where higher is preferred; {@link #PRIORITY_DEFAULT} by default
 */
public record RaftMember(ReplicaId id, UUID storeUuid, String peerAddress, String services, int priority) {

    public static final int PRIORITY_DEFAULT = 100;
    public static final int PRIORITY_MAX = 255;

    public RaftMember {
        if (priority < 0 || priority > PRIORITY_MAX) {
            throw new IllegalArgumentException("priority " + priority + " is outside 0.." + PRIORITY_MAX);
        }
    }

    /** Creates an initial member, which has the default priority and takes its address from the configuration. */
    public RaftMember(ReplicaId id, UUID storeUuid) {
        this(id, storeUuid, "", "", PRIORITY_DEFAULT);
    }

    public boolean isStore(UUID uuid) {
        return storeUuid.equals(uuid);
    }

    public RaftMember withPriority(int newPriority) {
        return new RaftMember(id, storeUuid, peerAddress, services, newPriority);
    }

    @Override
    public String toString() {
        return id
                + "(" + storeUuid
                + (peerAddress.isEmpty() ? "" : " at " + peerAddress)
                + (priority == PRIORITY_DEFAULT ? "" : " priority " + priority) + ")";
    }
}
