package io.argosy.server.rocketmq;

import io.argosy.proto.v2.Status;
import io.argosy.wire.access.AuthenticationResult;
import java.util.Optional;

/**
 * The result of authenticating a call's headers, before the server reserves memory for the request.
 *
 * @param identity the caller; the memory for the request and responses counts against its user's limit, or against its
 *     connection's limit if it has no user
 * @param unauthenticated whether the caller needs an access key and this server has not verified one, in which case the
 *     request must arrive within a short time limit
 * @param rejection the error to send if an unauthenticated caller's request is too large to be read; empty if this
 *     server forwards calls to brokers, which authenticate them
 */
public record HeaderAuthResult(AuthenticationResult identity, boolean unauthenticated, Optional<Status> rejection) {

    /** The result for every caller while access control is off. */
    public static final HeaderAuthResult OPEN =
            new HeaderAuthResult(AuthenticationResult.NONE, false, Optional.empty());

    /**
     * The result for every caller of a server that cannot verify access keys, such as a name server, while access
     * control is on.
     */
    public static final HeaderAuthResult UNVERIFIED =
            new HeaderAuthResult(AuthenticationResult.NONE, true, Optional.empty());
}
