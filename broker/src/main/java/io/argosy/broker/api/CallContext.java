package io.argosy.broker.api;

import io.argosy.wire.access.Identity;

/**
 * A call and its caller, as the replica that holds the client's connection saw them; travels with a forwarded call.
 *
 * @param language x-mq-language, empty if the client sent none
 * @param namespace that keeps the client's names apart from others; empty if none does
 * @param userAgent gRPC's own header
 * @param deadlineNanos on this process's monotonic clock; the answer must leave before it
 * @param waitedNanos since the client called: with other leaders, or while there was none
 */
public record CallContext(
        String clientId,
        Identity identity,
        String address,
        String language,
        String clientVersion,
        String namespace,
        String userAgent,
        long deadlineNanos,
        long waitedNanos)
        implements Caller {

    /** Of a call that has just arrived; where from does not matter. */
    public CallContext(
            String clientId,
            String language,
            String clientVersion,
            String namespace,
            String userAgent,
            long deadlineNanos) {
        this(clientId, Identity.NONE, "", language, clientVersion, namespace, userAgent, deadlineNanos, 0);
    }

    /** Whether the calls differ at most in their times. */
    public boolean hasCallerOf(CallContext other) {
        return clientId.equals(other.clientId)
                && identity.equals(other.identity)
                && address.equals(other.address)
                && language.equals(other.language)
                && clientVersion.equals(other.clientVersion)
                && namespace.equals(other.namespace)
                && userAgent.equals(other.userAgent);
    }

    public CallContext waited(long nanos) {
        return new CallContext(
                clientId, identity, address, language, clientVersion, namespace, userAgent, deadlineNanos, nanos);
    }
}
