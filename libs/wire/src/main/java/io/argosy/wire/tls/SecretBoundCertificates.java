package io.argosy.wire.tls;

import com.google.protobuf.ByteString;
import io.argosy.wire.auth.Hmac;
import io.grpc.Status;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.security.MessageDigest;
import java.security.PublicKey;
import java.security.SecureRandom;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.IntStream;
import javax.net.ssl.SSLEngine;

/**
 * Creates and verifies self-signed certificates that prove that their owner knows the cluster secret. The proof is a
 * certificate extension with an HMAC of the certificate's public key. The HMAC key is derived from the cluster secret.
 *
 * <p>During a secret rotation, a certificate has one proof for each secret, and one match is enough. Names and dates
 * are not checked, so the certificates never expire.
 */
final class SecretBoundCertificates {

    /**
     * The OIDs of the certificate extensions that prove knowledge of a cluster secret. There is one OID for each secret
     * that a server can accept at the same time, which is at most three. The OIDs are UUID-based and so need no
     * registration (ITU-T X.667).
     */
    private static final List<String> EXTENSION_OIDS = List.of(
            "2.25.70934215821370920908657397692670479290",
            "2.25.70934215821370920908657397692670479291",
            "2.25.70934215821370920908657397692670479292");

    /** An arbitrary date, because the dates of these certificates are never checked. */
    private static final Instant ISSUED_AT = Instant.parse("2026-01-01T00:00:00Z");

    private static final int FINGERPRINT_BYTES = 8;

    private final List<byte[]> keys;

    SecretBoundCertificates(List<byte[]> keys) {
        this.keys = keys.stream().map(byte[]::clone).toList();
    }

    /**
     * Returns a fingerprint of each key derived from the cluster secrets, in the order of the keys, so that operators
     * can tell the secrets apart. A fingerprint reveals nothing about its key.
     */
    List<ByteString> fingerprints() {
        byte[] what = "name of this key".getBytes(StandardCharsets.US_ASCII);
        return keys.stream()
                .map(key -> ByteString.copyFrom(Hmac.SHA256.sign(key, what), 0, FINGERPRINT_BYTES))
                .toList();
    }

    SelfSignedCertificate newCertificate(SecureRandom random) throws GeneralSecurityException {
        return SelfSignedCertificate.create(
                "argosy",
                ISSUED_AT,
                random,
                publicKey -> IntStream.range(0, keys.size())
                        .mapToObj(i -> CertificateWriter.encodeExtension(
                                EXTENSION_OIDS.get(i), secretProof(publicKey, keys.get(i))))
                        .toList());
    }

    private static byte[] secretProof(PublicKey publicKey, byte[] key) {
        return DerEncoder.octetString(Hmac.SHA256.sign(key, publicKey.getEncoded()));
    }

    private void verifyChain(X509Certificate[] chain) throws CertificateException {
        if (secretProofs(chain[0]).isEmpty()) {
            throw rejection(
                    Status.UNIMPLEMENTED,
                    "the other side shows no certificate of this cluster: it is not a server, or this is its"
                            + " client port, or it requires certificates from a CA (peer.tlsCa)");
        }
        if (!isSecretBound(chain[0])) {
            throw rejection(Status.UNAUTHENTICATED, "the cluster secrets of the two sides differ");
        }
    }

    /**
     * Returns whether a process of this cluster created the certificate. Such a certificate contains an HMAC of its own
     * public key, which only a holder of the cluster secret can compute.
     */
    boolean isSecretBound(X509Certificate certificate) {
        List<byte[]> shown = secretProofs(certificate);
        return keys.stream()
                .map(key -> DerEncoder.octetString(secretProof(certificate.getPublicKey(), key)))
                .anyMatch(mark -> shown.stream().anyMatch(other -> MessageDigest.isEqual(mark, other)));
    }

    private static List<byte[]> secretProofs(X509Certificate certificate) {
        return EXTENSION_OIDS.stream()
                .map(certificate::getExtensionValue)
                .filter(Objects::nonNull)
                .toList();
    }

    /**
     * Returns an exception that fails the TLS handshake. Its cause is the given gRPC status, which gRPC then reports to
     * the calls on that connection.
     */
    static CertificateException rejection(Status status, String reason) {
        return new CertificateException(reason, status.withDescription(reason).asRuntimeException());
    }

    BaseTrustManager trustManager() {
        return new BaseTrustManager() {
            @Override
            void checkClient(X509Certificate[] chain, String keyType) throws CertificateException {
                verifyChain(chain);
            }

            @Override
            void checkServer(X509Certificate[] chain, String keyType, Optional<SSLEngine> engine)
                    throws CertificateException {
                verifyChain(chain);
            }
        };
    }
}
