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
 * What tells certificates of one cluster from all others: an extension with the HMAC of the certificate's public key,
 * under a key that only the cluster's processes have. While that key is being changed, a process has two, and its
 * certificate both marks: one in common is enough. Names and dates do not count, so nothing expires.
 */
final class ClusterMark {

    /**
     * One for each key, of which a secret file with a byte order mark has up to three. Of the arc for UUIDs, which need
     * no registration (ITU-T X.667).
     */
    private static final List<String> EXTENSIONS = List.of(
            "2.25.70934215821370920908657397692670479290",
            "2.25.70934215821370920908657397692670479291",
            "2.25.70934215821370920908657397692670479292");

    /** Any time will do. */
    private static final Instant MADE = Instant.parse("2026-01-01T00:00:00Z");

    private static final int NAME_BYTES = 8;

    private final List<byte[]> keys;

    ClusterMark(List<byte[]> keys) {
        this.keys = keys.stream().map(byte[]::clone).toList();
    }

    /** What operators tell the keys apart by, in their order. Like a mark, it says nothing of the key. */
    List<ByteString> names() {
        byte[] what = "name of this key".getBytes(StandardCharsets.US_ASCII);
        return keys.stream()
                .map(key -> ByteString.copyFrom(Hmac.SHA256.sign(key, what), 0, NAME_BYTES))
                .toList();
    }

    SelfSignedCertificate newCertificate(SecureRandom random) throws GeneralSecurityException {
        return SelfSignedCertificate.create(
                "argosy",
                MADE,
                random,
                publicKey -> IntStream.range(0, keys.size())
                        .mapToObj(i -> CertificateWriter.extension(EXTENSIONS.get(i), of(publicKey, keys.get(i))))
                        .toList());
    }

    private static byte[] of(PublicKey publicKey, byte[] key) {
        return Der.octets(Hmac.SHA256.sign(key, publicKey.getEncoded()));
    }

    private void check(X509Certificate[] chain) throws CertificateException {
        if (marks(chain[0]).isEmpty()) {
            throw refusal(
                    Status.UNIMPLEMENTED,
                    "the other side shows no certificate of this cluster: it is not a server, or this is its"
                            + " client port, or it requires certificates from a CA (peer.tlsAuthority)");
        }
        if (!isOn(chain[0])) {
            throw refusal(Status.UNAUTHENTICATED, "the cluster secrets of the two sides differ");
        }
    }

    /** Whether a process of this cluster has made the certificate. */
    boolean isOn(X509Certificate certificate) {
        List<byte[]> shown = marks(certificate);
        return keys.stream()
                .map(key -> Der.octets(of(certificate.getPublicKey(), key)))
                .anyMatch(mark -> shown.stream().anyMatch(other -> MessageDigest.isEqual(mark, other)));
    }

    private static List<byte[]> marks(X509Certificate certificate) {
        return EXTENSIONS.stream()
                .map(certificate::getExtensionValue)
                .filter(Objects::nonNull)
                .toList();
    }

    /** gRPC looks for the status among the causes, and gives it to the calls. */
    static CertificateException refusal(Status status, String reason) {
        return new CertificateException(reason, status.withDescription(reason).asRuntimeException());
    }

    SimpleTrust trust() {
        return new SimpleTrust() {
            @Override
            void checkClient(X509Certificate[] chain, String keyType) throws CertificateException {
                check(chain);
            }

            @Override
            void checkServer(X509Certificate[] chain, String keyType, Optional<SSLEngine> engine)
                    throws CertificateException {
                check(chain);
            }
        };
    }
}
