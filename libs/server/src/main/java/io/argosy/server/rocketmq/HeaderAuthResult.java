package io.argosy.server.rocketmq;

import io.argosy.proto.v2.Status;
import io.argosy.wire.access.AuthenticationResult;
import java.util.Optional;

/**
 * The result of authenticating a call's headers, before the server reserves memory for the request.
 *
 * @param identity the caller; its user, or otherwise its connection, is charged for the request and the responses
 * @param unauthenticated whether the caller needs an access key and this server has not verified one, in which case the
 *     request must arrive quickly
 * @param rejection the error for a request that is too large to read from an unauthenticated caller; empty if this
 *     server forwards calls to brokers, which authenticate them
 */
public record HeaderAuthResult(AuthenticationResult identity, boolean unauthenticated, Optional<Status> rejection) {

    /** The result for every caller while access control is off. */
    public static final HeaderAuthResult OPEN =
            new HeaderAuthResult(AuthenticationResult.NONE, false, Optional.empty());

    /** The result on a server that cannot verify access keys, while access control is on. */
    public static final HeaderAuthResult UNVERIFIED =
            new HeaderAuthResult(AuthenticationResult.NONE, true, Optional.empty());
}
