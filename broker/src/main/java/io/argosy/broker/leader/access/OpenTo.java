package io.argosy.broker.leader.access;

/** The values of {@code client.openTo}, which decides who needs a user while access control is not enforced. */
public enum OpenTo {
    /** No client needs a user. */
    EVERYBODY,
    /** Clients need a user unless they connect from loopback or from the broker's own address. */
    THIS_MACHINE,
    /** All clients need a user. No address is trusted, because a local proxy makes remote clients look local. */
    USERS;

    boolean requiresUser(boolean isRemote) {
        return this == USERS || (this == THIS_MACHINE && isRemote);
    }
}
