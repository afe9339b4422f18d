package io.argosy.wire.tls;

import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.security.PrivateKey;
import java.security.PublicKey;
import java.security.SecureRandom;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.function.Function;

/**
 * A newly generated private key and its self-signed certificate.
 *
 * @param key the private key, which never leaves this process
 */
public record SelfSignedCertificate(PrivateKey key, X509Certificate certificate) {

    private static final Duration VALIDITY = Duration.ofDays(3650);
    /** The time by which the certificate is backdated, because a client's clock may be behind. */
    private static final Duration BACKDATING = Duration.ofDays(1);

    static final int DNS_NAME_TAG = 0x82;
    static final int IP_ADDRESS_TAG = 0x87;
    static final String SUBJECT_ALT_NAMES_OID = "2.5.29.17";

    /**
     * Creates a certificate for {@code localhost} and {@code 127.0.0.1} that is valid from one day ago for ten years.
     *
     * @param name the common name of the subject and the issuer
     * @throws GeneralSecurityException if this JDK lacks elliptic curves
     */
    public static SelfSignedCertificate create(String name, Instant now, SecureRandom random)
            throws GeneralSecurityException {
        byte[] localNames = DerEncoder.sequence(
                DerEncoder.tagged(DNS_NAME_TAG, "localhost".getBytes(StandardCharsets.US_ASCII)),
                DerEncoder.tagged(IP_ADDRESS_TAG, new byte[] {127, 0, 0, 1}));
        byte[] extension = CertificateWriter.encodeExtension(SUBJECT_ALT_NAMES_OID, localNames);
        return create(name, now, random, key -> List.of(extension));
    }

    /**
     * Generates a key pair and a self-signed certificate for it.
     *
     * @param extensions computes the certificate's extensions from the new public key
     */
    static SelfSignedCertificate create(
            String name, Instant now, SecureRandom random, Function<PublicKey, List<byte[]>> extensions)
            throws GeneralSecurityException {
        KeyPair keys = CertificateWriter.newKeys(random);
        X509Certificate certificate = new CertificateWriter(
                        name,
                        keys.getPublic(),
                        name,
                        now.minus(BACKDATING),
                        now.plus(VALIDITY),
                        extensions.apply(keys.getPublic()))
                .sign(keys.getPrivate(), random);
        return new SelfSignedCertificate(keys.getPrivate(), certificate);
    }
}
