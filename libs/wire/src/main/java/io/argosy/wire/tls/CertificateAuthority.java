package io.argosy.wire.tls;

import io.grpc.netty.shaded.io.netty.util.NetUtil;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.security.MessageDigest;
import java.security.PrivateKey;
import java.security.PublicKey;
import java.security.SecureRandom;
import java.security.cert.CertificateParsingException;
import java.security.cert.X509Certificate;
import java.security.interfaces.ECKey;
import java.time.Duration;
import java.time.Instant;
import java.util.Arrays;
import java.util.Collection;
import java.util.List;
import java.util.stream.Stream;

/**
 * A certificate authority (CA) that issues server and user certificates. The certificates have all the extensions that
 * strict clients, such as Python's, require.
 *
 * @param key the CA's private key
 * @param certificate the CA certificate that clients and servers trust
 */
public record CertificateAuthority(PrivateKey key, X509Certificate certificate) {

    /** The time by which certificates are backdated, because a client's clock may be behind. */
    private static final Duration BACKDATING = Duration.ofDays(1);

    private static final String DEFAULT_COMMON_NAME = "Argosy";

    private static final String SUBJECT_KEY_OID = "2.5.29.14";
    private static final String KEY_USAGE_OID = "2.5.29.15";
    private static final String BASIC_CONSTRAINTS_OID = "2.5.29.19";
    private static final String AUTHORITY_KEY_OID = "2.5.29.35";
    private static final String EXTENDED_KEY_USAGE_OID = "2.5.29.37";
    private static final String SERVER_AUTH_OID = "1.3.6.1.5.5.7.3.1";
    private static final String CLIENT_AUTH_OID = "1.3.6.1.5.5.7.3.2";

    private static final int KEY_ID_BYTES = 20;
    private static final int KEY_ID_TAG = 0x80;

    public record IssuedCertificate(PrivateKey key, X509Certificate certificate) {}

    /**
     * Loads an existing CA from PEM files.
     *
     * @throws GeneralSecurityException if the files are invalid or the key is not an EC key
     */
    public static CertificateAuthority read(PemFiles files) throws IOException, GeneralSecurityException {
        PemFiles.Content content = files.read();
        if (!(content.key() instanceof ECKey)) {
            throw new GeneralSecurityException(
                    "the key in " + files.key() + " is not an EC key, which is required for signing");
        }
        return new CertificateAuthority(content.key(), content.chain().get(0));
    }

    /**
     * Creates a CA with a new key and the default common name.
     *
     * @throws GeneralSecurityException if this JDK lacks elliptic curves
     */
    public static CertificateAuthority create(Instant now, Duration valid, SecureRandom random)
            throws GeneralSecurityException {
        return create(DEFAULT_COMMON_NAME, now, valid, random);
    }

    /** Creates a CA with the given common name. */
    public static CertificateAuthority create(String name, Instant now, Duration valid, SecureRandom random)
            throws GeneralSecurityException {
        KeyPair keys = CertificateWriter.newKeys(random);
        List<byte[]> extensions = List.of(
                CertificateWriter.encodeCriticalExtension(
                        BASIC_CONSTRAINTS_OID, DerEncoder.sequence(DerEncoder.booleanTrue())),
                // The key usages are keyCertSign and cRLSign.
                CertificateWriter.encodeCriticalExtension(KEY_USAGE_OID, DerEncoder.bitString(1, new byte[] {0x06})),
                CertificateWriter.encodeExtension(SUBJECT_KEY_OID, DerEncoder.octetString(keyId(keys.getPublic()))));
        return new CertificateAuthority(
                keys.getPrivate(),
                new CertificateWriter(name, keys.getPublic(), name, now.minus(BACKDATING), now.plus(valid), extensions)
                        .sign(keys.getPrivate(), random));
    }

    /**
     * Issues a certificate for a server.
     *
     * @param host the name or address at which clients reach the server; the certificate is also valid for localhost
     */
    public IssuedCertificate issueForServer(String host, Instant now, Duration valid, SecureRandom random)
            throws GeneralSecurityException {
        return issueForServer(List.of(host), now, valid, random);
    }

    /** Issues a certificate for a server that has several names or addresses. The first is the common name. */
    public IssuedCertificate issueForServer(List<String> hosts, Instant now, Duration valid, SecureRandom random)
            throws GeneralSecurityException {
        byte[][] names = Stream.concat(hosts.stream(), Stream.of("localhost", "127.0.0.1"))
                .distinct()
                .map(CertificateAuthority::encodeSubjectAltName)
                .toArray(byte[][]::new);
        return issue(
                hosts.get(0),
                List.of(SERVER_AUTH_OID, CLIENT_AUTH_OID), // The servers of a cluster are also each other's clients.
                List.of(CertificateWriter.encodeExtension(
                        SelfSignedCertificate.SUBJECT_ALT_NAMES_OID, DerEncoder.sequence(names))),
                now,
                valid,
                random);
    }

    /** Returns whether {@link #issueForServer} issued the certificate, so that its common name is a host, not a user. */
    static boolean isServerCertificate(X509Certificate certificate) {
        try {
            List<String> purposes = certificate.getExtendedKeyUsage();
            Collection<List<?>> names = certificate.getSubjectAlternativeNames();
            return purposes != null
                    && purposes.contains(SERVER_AUTH_OID)
                    && names != null
                    && names.stream().anyMatch(name -> name.get(1).equals("localhost"))
                    && names.stream().anyMatch(name -> name.get(1).equals("127.0.0.1"));
        } catch (CertificateParsingException e) {
            return false; // The handshake has already rejected a malformed certificate.
        }
    }

    private static byte[] encodeSubjectAltName(String host) {
        byte[] address = NetUtil.createByteArrayFromIpAddressString(host);
        return address == null
                ? DerEncoder.tagged(SelfSignedCertificate.DNS_NAME_TAG, host.getBytes(StandardCharsets.US_ASCII))
                : DerEncoder.tagged(SelfSignedCertificate.IP_ADDRESS_TAG, address);
    }

    public IssuedCertificate issueForUser(String name, Instant now, Duration valid, SecureRandom random)
            throws GeneralSecurityException {
        return issue(name, List.of(CLIENT_AUTH_OID), List.of(), now, valid, random);
    }

    private IssuedCertificate issue(
            String name, List<String> purposes, List<byte[]> more, Instant now, Duration valid, SecureRandom random)
            throws GeneralSecurityException {
        KeyPair keys = CertificateWriter.newKeys(random);
        String issuer = UserCertTrustManager.commonName(certificate).orElse(DEFAULT_COMMON_NAME);
        List<byte[]> extensions = Stream.concat(
                        Stream.of(
                                CertificateWriter.encodeCriticalExtension(BASIC_CONSTRAINTS_OID, DerEncoder.sequence()),
                                // The key usage is digitalSignature, which is all that a modern TLS handshake needs.
                                CertificateWriter.encodeCriticalExtension(
                                        KEY_USAGE_OID, DerEncoder.bitString(7, new byte[] {(byte) 0x80})),
                                CertificateWriter.encodeExtension(
                                        EXTENDED_KEY_USAGE_OID,
                                        DerEncoder.sequence(purposes.stream()
                                                .map(DerEncoder::objectIdentifier)
                                                .toArray(byte[][]::new))),
                                CertificateWriter.encodeExtension(
                                        SUBJECT_KEY_OID, DerEncoder.octetString(keyId(keys.getPublic()))),
                                CertificateWriter.encodeExtension(
                                        AUTHORITY_KEY_OID,
                                        DerEncoder.sequence(
                                                DerEncoder.tagged(KEY_ID_TAG, keyId(certificate.getPublicKey()))))),
                        more.stream())
                .toList();
        return new IssuedCertificate(
                keys.getPrivate(),
                new CertificateWriter(
                                name, keys.getPublic(), issuer, now.minus(BACKDATING), now.plus(valid), extensions)
                        .sign(key, random));
    }

    /** Returns the key identifier, which is a truncated SHA-256 hash of the key (RFC 7093, section 2). */
    private static byte[] keyId(PublicKey key) throws GeneralSecurityException {
        return Arrays.copyOf(MessageDigest.getInstance("SHA-256").digest(key.getEncoded()), KEY_ID_BYTES);
    }
}
