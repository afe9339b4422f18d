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
 * @param extensions the extensions, each encoded by {@link #encodeExtension}
 */
record CertificateWriter(
        String name, PublicKey key, String issuer, Instant validFrom, Instant validUntil, List<byte[]> extensions) {

    private static final int SERIAL_BITS = 120;

    private static final int VERSION_TAG = 0xa0;
    private static final int EXTENSIONS_TAG = 0xa3;

    private static final byte[] ECDSA_WITH_SHA256 =
            DerEncoder.sequence(DerEncoder.objectIdentifier("1.2.840.10045.4.3.2"));
    private static final byte[] COMMON_NAME_OID = DerEncoder.objectIdentifier("2.5.4.3");

    static KeyPair newKeys(SecureRandom random) throws GeneralSecurityException {
        KeyPairGenerator generator = KeyPairGenerator.getInstance("EC");
        generator.initialize(new ECGenParameterSpec("secp256r1"), random);
        return generator.generateKeyPair();
    }

    static byte[] encodeExtension(String identifier, byte[] content) {
        return DerEncoder.sequence(DerEncoder.objectIdentifier(identifier), DerEncoder.octetString(content));
    }

    /** Encodes a critical X.509 extension: a verifier that does not understand it rejects the certificate. */
    static byte[] encodeCriticalExtension(String identifier, byte[] content) {
        return DerEncoder.sequence(
                DerEncoder.objectIdentifier(identifier), DerEncoder.booleanTrue(), DerEncoder.octetString(content));
    }

    /**
     * Encodes the certificate and signs it with the issuer's private key.
     *
     * @throws GeneralSecurityException if this JDK lacks elliptic curves
     */
    X509Certificate sign(PrivateKey issuerKey, SecureRandom random) throws GeneralSecurityException {
        byte[] toBeSigned = DerEncoder.sequence(
                DerEncoder.tagged(VERSION_TAG, DerEncoder.integer(BigInteger.TWO)),
                DerEncoder.integer(new BigInteger(SERIAL_BITS, random)),
                ECDSA_WITH_SHA256,
                encodeDistinguishedName(issuer),
                DerEncoder.sequence(DerEncoder.time(validFrom), DerEncoder.time(validUntil)),
                encodeDistinguishedName(name),
                key.getEncoded(),
                DerEncoder.tagged(EXTENSIONS_TAG, DerEncoder.sequence(extensions.toArray(byte[][]::new))));
        Signature signature = Signature.getInstance("SHA256withECDSA");
        signature.initSign(issuerKey, random);
        signature.update(toBeSigned);
        byte[] encoded = DerEncoder.sequence(toBeSigned, ECDSA_WITH_SHA256, DerEncoder.bitString(0, signature.sign()));
        return (X509Certificate)
                CertificateFactory.getInstance("X.509").generateCertificate(new ByteArrayInputStream(encoded));
    }

    private static byte[] encodeDistinguishedName(String commonName) {
        return DerEncoder.sequence(
                DerEncoder.set(DerEncoder.sequence(COMMON_NAME_OID, DerEncoder.utf8String(commonName))));
    }
}
