package io.argosy.wire.tls;

import java.io.ByteArrayInputStream;
import java.math.BigInteger;
import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.PrivateKey;
import java.security.PublicKey;
import java.security.SecureRandom;
import java.security.Signature;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.security.spec.ECGenParameterSpec;
import java.time.Instant;
import java.util.List;

/**
 * Encodes and signs an X.509 certificate for a P-256 key (RFC 5280, RFC 5758).
 *
 * @param name the common name of the subject
 * @param issuer the common name of the issuer
 * @param extensions the extensions, each encoded by {@link #extension}
 */
record CertificateWriter(
        String name, PublicKey key, String issuer, Instant validFrom, Instant validUntil, List<byte[]> extensions) {

    private static final int SERIAL_BITS = 120;

    private static final int VERSION_TAG = 0xa0;
    private static final int EXTENSIONS_TAG = 0xa3;

    private static final byte[] ECDSA_WITH_SHA256 = Der.sequence(Der.identifier("1.2.840.10045.4.3.2"));
    private static final byte[] COMMON_NAME = Der.identifier("2.5.4.3");

    static KeyPair newKeys(SecureRandom random) throws GeneralSecurityException {
        KeyPairGenerator generator = KeyPairGenerator.getInstance("EC");
        generator.initialize(new ECGenParameterSpec("secp256r1"), random);
        return generator.generateKeyPair();
    }

    static byte[] extension(String identifier, byte[] content) {
        return Der.sequence(Der.identifier(identifier), Der.octets(content));
    }

    /** Encodes a critical extension, which a verifier must understand. */
    static byte[] critical(String identifier, byte[] content) {
        return Der.sequence(Der.identifier(identifier), Der.yes(), Der.octets(content));
    }

    /** @throws GeneralSecurityException if this JDK lacks elliptic curves */
    X509Certificate sign(PrivateKey issuerKey, SecureRandom random) throws GeneralSecurityException {
        byte[] toBeSigned = Der.sequence(
                Der.tagged(VERSION_TAG, Der.integer(BigInteger.TWO)),
                Der.integer(new BigInteger(SERIAL_BITS, random)),
                ECDSA_WITH_SHA256,
                distinguished(issuer),
                Der.sequence(Der.time(validFrom), Der.time(validUntil)),
                distinguished(name),
                key.getEncoded(),
                Der.tagged(EXTENSIONS_TAG, Der.sequence(extensions.toArray(byte[][]::new))));
        Signature signature = Signature.getInstance("SHA256withECDSA");
        signature.initSign(issuerKey, random);
        signature.update(toBeSigned);
        byte[] encoded = Der.sequence(toBeSigned, ECDSA_WITH_SHA256, Der.bits(0, signature.sign()));
        return (X509Certificate)
                CertificateFactory.getInstance("X.509").generateCertificate(new ByteArrayInputStream(encoded));
    }

    private static byte[] distinguished(String commonName) {
        return Der.sequence(Der.set(Der.sequence(COMMON_NAME, Der.text(commonName))));
    }
}
