package io.argosy.wire.error;

/** Tells apart errors that have the same status code. Other processes receive the name, so never rename a constant. */
public enum ErrorReason {
    /** No caller treats the error specially. */
    OTHER,
    QUOTA_EXCEEDED,
    OVERLOADED,
    NO_LEADER,
    PERMISSION_MISSING,
    /** The access key belongs to no user, or the signature is wrong. */
    UNKNOWN_KEY,
    TOKEN_REJECTED,
    /** The token may be valid, so the client should retry. */
    TOKEN_UNCHECKED,
    /** The cluster has no token issuer. */
    TOKEN_IGNORED,
    /** The client is not authenticated, and {@code client.openTo} requires a user. */
    USER_REQUIRED,
    USER_REQUIRED_AND_TOKEN_IGNORED,
    /** Two servers have different cluster secrets. */
    SECRET_MISMATCH,
    /** A replica did not respond to a bootstrap, and may still be starting. */
    REPLICA_UNREACHABLE,
    /** The topic was not found because its broker group is down or has lost it, so an ordinary creation is no remedy. */
    HOST_DOWN;

    /** Returns {@link #OTHER} for the reason of a newer version. */
    public static ErrorReason named(String name) {
        try {
            return valueOf(name);
        } catch (IllegalArgumentException unknown) {
            return OTHER;
        }
    }
}
