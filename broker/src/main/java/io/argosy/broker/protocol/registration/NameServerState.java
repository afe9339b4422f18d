package io.argosy.broker.protocol.registration;

import io.argosy.proto.v1.EncryptionInfo;
import io.argosy.server.config.HostPort;
import io.argosy.wire.tls.OtherCertificate;

/**
 * What one name server says to this replica.
 *
 * @param detail why it is not registered there, and what to do; empty if it is
 * @param encryption as it tells with each registration; nothing is set in it before
 */
public record NameServerState(HostPort address, Standing standing, String detail, EncryptionInfo encryption) {

    NameServerState(HostPort address, Standing standing, String detail) {
        this(address, standing, detail, EncryptionInfo.getDefaultInstance());
    }

    /** The detail begins with the status of the call that failed. */
    public static boolean tellsOfAnotherSecret(String detail) {
        return detail.startsWith("UNAUTHENTICATED")
                && OtherCertificate.problem(detail).isEmpty();
    }

    /** Whether clients that ask this name server find the replica. */
    public enum Standing {
        REGISTERED,
        /** Another group or another process has the name; a person must decide. */
        REFUSED,
        /** Not connected, or not asked yet; it is tried again each second. */
        UNREACHABLE
    }
}
