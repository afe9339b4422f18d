package io.argosy.wire.tls;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.PrivateKey;
import java.security.SecureRandom;
import java.security.cert.X509Certificate;
import java.security.spec.ECGenParameterSpec;
import java.time.Instant;
import java.util.Arrays;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

final class PemCodecTest {

    private static final SecureRandom RANDOM = new SecureRandom();
    private static final Instant NOW = Instant.ofEpochSecond(1_800_000_000);
    private static final PemFiles FILES = new PemFiles(Path.of("server.pem"), Path.of("server.key"));

    /** Keys take long to find, so the tests share them. */
    private static final Map<String, KeyPair> KEY_PAIR_CACHE = new HashMap<>();

    private static KeyPair keys(String kind) throws GeneralSecurityException {
        return keys("own", kind);
    }

    private static KeyPair keys(String owner, String kind) throws GeneralSecurityException {
        KeyPair keys = KEY_PAIR_CACHE.get(owner + " " + kind);
        if (keys == null) {
            keys = newKeys(kind);
            KEY_PAIR_CACHE.put(owner + " " + kind, keys);
        }
        return keys;
    }

    private static KeyPair newKeys(String kind) throws GeneralSecurityException {
        KeyPairGenerator generator = KeyPairGenerator.getInstance(kind.startsWith("secp") ? "EC" : kind);
        if (kind.startsWith("secp")) {
            generator.initialize(new ECGenParameterSpec(kind), RANDOM);
        } else if (kind.equals("RSA")) {
            generator.initialize(1024, RANDOM); // Longer ones take seconds to find.
        }
        return generator.generateKeyPair();
    }

    private static String certificate(KeyPair keys) throws GeneralSecurityException {
        X509Certificate certificate = new CertificateWriter(
                        "a", keys.getPublic(), "b", NOW, NOW.plusSeconds(1), List.of())
                .sign(CertificateWriter.newKeys(RANDOM).getPrivate(), RANDOM);
        return PemCodec.of(certificate);
    }

    @ParameterizedTest
    @ValueSource(strings = {"RSA", "secp256r1", "secp384r1", "secp521r1"})
    void keyMatchesOnlyItsOwnCertificate(String kind) throws Exception {
        KeyPair keys = keys(kind);
        String certificate = certificate(keys);

        assertThat(FILES.parseContent(certificate, certificate + PemCodec.of(keys.getPrivate()))
                        .key())
                .isEqualTo(keys.getPrivate());
        for (String other : List.of("RSA", "secp256r1", "secp384r1")) {
            String text = PemCodec.of(keys("other", other).getPrivate());
            assertThatThrownBy(() -> FILES.parseContent(certificate, text))
                    .hasMessage("the key in server.key does not belong to the first certificate in server.pem");
        }
    }

    /** As cert-manager, lego and {@code openssl ecparam} write them. */
    @ParameterizedTest
    @CsvSource({"RSA, RSA", "secp256r1, EC", "secp384r1, EC", "secp521r1, EC"})
    void legacyKeyFormatsAreParsed(String kind, String label) throws Exception {
        KeyPair keys = keys(kind);
        String text = "-----BEGIN " + label + " PARAMETERS-----\nBggqhkjOPQMBBw==\n-----END " + label
                + " PARAMETERS-----\n" + pemBlock(label + " PRIVATE KEY", legacyKey(keys.getPrivate(), kind));

        // Loading fails if the key does not match the certificate.
        assertThat(FILES.parseContent(certificate(keys), text).key().getAlgorithm())
                .isEqualTo(label);
    }

    /** Returns the key inside PKCS #8, with the curve, which other programs include and Java omits. */
    private static byte[] legacyKey(PrivateKey key, String kind) {
        byte[] wrapped = key.getEncoded();
        if (kind.equals("RSA")) {
            int start = 26; // After two headers of 4 bytes, the version with 3 and the algorithm with 15.
            return Arrays.copyOfRange(wrapped, start, wrapped.length);
        }
        String curve = switch (kind) {
            case "secp256r1" -> "1.2.840.10045.3.1.7";
            case "secp384r1" -> "1.3.132.0.34";
            default -> "1.3.132.0.35";
        };
        int bytes = (((java.security.interfaces.ECKey) key)
                                .getParams()
                                .getCurve()
                                .getField()
                                .getFieldSize()
                        + 7)
                / 8;
        byte[] number = ((java.security.interfaces.ECPrivateKey) key).getS().toByteArray();
        byte[] padded = new byte[bytes];
        int length = Math.min(bytes, number.length);
        System.arraycopy(number, number.length - length, padded, bytes - length, length);
        return DerEncoder.sequence(
                DerEncoder.integer(java.math.BigInteger.ONE),
                DerEncoder.octetString(padded),
                DerEncoder.tagged(0xa0, DerEncoder.objectIdentifier(curve)));
    }

    private static String pemBlock(String label, byte[] content) {
        return "-----BEGIN " + label + "-----\n" + Base64.getMimeEncoder().encodeToString(content) + "\n-----END "
                + label + "-----\n";
    }

    @Test
    void unusableKeysAreRejectedWithAdvice() throws Exception {
        String certificate = certificate(keys("secp256r1"));
        String locked = "openssl pkey -in server.key -out NEW";
        byte[] some = {1, 2, 3};

        for (String[] each : new String[][] {
            {pemBlock("ENCRYPTED PRIVATE KEY", some), locked},
            {
                "-----BEGIN RSA PRIVATE KEY-----\nProc-Type: 4,ENCRYPTED\nDEK-Info: AES-256-CBC,AB\n\nAAEC\n-----END RSA PRIVATE KEY-----\n",
                locked
            },
            {PemCodec.of(keys("Ed25519").getPrivate()), "openssl ecparam"},
            {pemBlock("OPENSSH PRIVATE KEY", some), "openssl ecparam"},
            {pemBlock("EC PRIVATE KEY", some), "server.key is corrupt"},
            {pemBlock("RSA PRIVATE KEY", some), "openssl ecparam"},
            {certificate, "there is no private key in server.key"}
        }) {
            assertThatThrownBy(() -> FILES.parseContent(certificate, each[0]))
                    .as(each[0])
                    .isInstanceOf(GeneralSecurityException.class)
                    .hasMessageContaining(each[1]);
        }
    }
}
