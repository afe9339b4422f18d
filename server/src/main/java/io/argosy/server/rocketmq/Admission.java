package io.argosy.server.rocketmq;

import io.argosy.proto.v2.Status;
import io.argosy.wire.access.Identity;
import java.util.Optional;

/**
 * The result of authenticating the headers of a call, before the server reserves memory for the request.
 *
 * @param identity the caller; its user, or else its connection, is charged for the request and the responses
 * @param unauthenticated whether the caller needs a key and this server has not seen a valid one. The request must
 *     then arrive within a short time
 * @param rejection the response to a request that is too large to be read for an unauthenticated caller; empty if the
 *     server passes calls on to brokers, which authenticate them
 */
public record Admission(Identity identity, boolean unauthenticated, Optional<Status> rejection) {

    /** The admission of every caller while access control is off. */
    public static final Admission OPEN = new Admission(Identity.NONE, false, Optional.empty());

    /** The admission at a server that cannot verify keys, while access control is on. */
    public static final Admission UNVERIFIED = new Admission(Identity.NONE, true, Optional.empty());
}
