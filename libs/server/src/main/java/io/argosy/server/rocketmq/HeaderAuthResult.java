package io.argosy.server.rocketmq;

import io.argosy.proto.v2.Status;
import io.argosy.wire.access.AuthenticationResult;
import java.util.Optional;

/**
 * The result of authenticating a gRPC call from its headers, before its request is read.
 *
 * @param identity the caller, whose memory limit applies to the call. A caller without a user gets the limit of its
 *     connection
 * @param unauthenticated whether an access key is required but has not been verified. The request must then arrive
 *     within a short time limit
 * @param rejection the error for an unauthenticated caller whose request is too large. Empty on a server that leaves
 *     authentication to the brokers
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
