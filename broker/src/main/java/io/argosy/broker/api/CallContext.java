package io.argosy.broker.api;

import io.argosy.wire.access.AuthenticationResult;
import io.argosy.wire.protocol.KnownClient;

/**
 * The caller and the deadline of one request. A replica that forwards the request to the leader also forwards them.
 *
 * @param language the client's programming language; empty if the client reports none
 * @param namespace the prefix that separates the client's names from those of other clients; empty if there is none
 * @param deadlineNanos the time by which the response must be sent, on this process's monotonic clock
 * @param alreadyWaitedNanos how long the request has already waited, at earlier leaders or while there was no leader
 */
public record CallContext(
        String clientId,
        AuthenticationResult identity,
        String address,
        String language,
        String clientVersion,
        String namespace,
        String userAgent,
        long deadlineNanos,
        long alreadyWaitedNanos)
        implements Caller {

    /** Recognizes the caller of a RocketMQ request. */
    public KnownClient client() {
        return KnownClient.of(language, clientVersion, userAgent);
    }

    /** Compares all fields except the deadline and the time already waited. */
    public boolean hasSameCaller(CallContext other) {
        return clientId.equals(other.clientId)
                && identity.equals(other.identity)
                && address.equals(other.address)
                && language.equals(other.language)
                && clientVersion.equals(other.clientVersion)
                && namespace.equals(other.namespace)
                && userAgent.equals(other.userAgent);
    }

    public CallContext withIdentity(AuthenticationResult verified) {
        return new CallContext(
                clientId,
                verified,
                address,
                language,
                clientVersion,
                namespace,
                userAgent,
                deadlineNanos,
                alreadyWaitedNanos);
    }

    public CallContext withWaitTime(long nanos) {
        return new CallContext(
                clientId, identity, address, language, clientVersion, namespace, userAgent, deadlineNanos, nanos);
    }
}
