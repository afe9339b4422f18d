package io.argosy.wire.tls;

import java.util.Optional;

/**
 * Tells whether a call to another server failed because of an invalid certificate rather than a wrong cluster secret.
 * It inspects the error message, because both failures have the same gRPC status code.
 */
public final class PeerCertificateError {

    static final String REJECTION_TEXT = "the certificate of the other side is not acceptable";

    private PeerCertificateError() {}

    /**
     * @param failure the error message of a call to another server
     * @return the problem with that server's certificate, or empty if the call failed for another reason
     */
    public static Optional<String> describeCertificateProblem(String failure) {
        int begin = failure.indexOf(REJECTION_TEXT);
        int end = failure.indexOf(": ", Math.max(begin, 0));
        return begin < 0 || end < 0 ? Optional.empty() : Optional.of(failure.substring(end + 2));
    }
}
