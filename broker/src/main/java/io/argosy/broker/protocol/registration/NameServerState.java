package io.argosy.broker.protocol.registration;

import io.argosy.proto.v1.EncryptionInfo;
import io.argosy.server.config.HostPort;
import io.argosy.wire.tls.PeerCertificateError;

/**
 * The state of this replica's registration with one name server.
 *
 * @param detail why the replica is not registered and how to fix that; empty if it is registered
 * @param encryption the name server's TLS information from its last acknowledgement; the default instance before that
 */
public record NameServerState(HostPort address, RegistrationStatus status, String detail, EncryptionInfo encryption) {

    NameServerState(HostPort address, RegistrationStatus status, String detail) {
        this(address, status, detail, EncryptionInfo.getDefaultInstance());
    }

    /** Returns whether a failure's text, which starts with its gRPC status, means a different cluster secret. */
    public static boolean isSecretMismatch(String detail) {
        return detail.startsWith("UNAUTHENTICATED")
                && PeerCertificateError.describeCertificateProblem(detail).isEmpty();
    }

    /**
     * The registration status. It starts as {@code UNREACHABLE}. An accepted update changes it to {@code REGISTERED}, a
     * rejected update to {@code REFUSED}, and a broken stream or deferred registration back to {@code UNREACHABLE}.
     */
    public enum RegistrationStatus {
        REGISTERED,
        /**
         * The name server rejects this replica, because another broker group or process has registered the same name.
         * An operator must resolve the conflict.
         */
        REFUSED,
        /**
         * The name server is not connected, or has not accepted the registration yet. The replica retries every second.
         */
        UNREACHABLE
    }
}
