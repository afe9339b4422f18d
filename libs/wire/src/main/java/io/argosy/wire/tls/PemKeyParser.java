package io.argosy.wire.tls;

import java.math.BigInteger;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.PrivateKey;
import java.security.spec.InvalidKeySpecException;
import java.security.spec.PKCS8EncodedKeySpec;
import java.util.Base64;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Parses PEM private keys in PKCS #8 and in the older RSA and EC formats. Java reads only PKCS #8, so the older formats
 * are wrapped in it (RFC 5208; RFC 8017, appendix A.1.2; RFC 5915).
 */
final class PemKeyParser {

    /** A PEM private key. Capture group 1 is the key type, and group 2 holds the headers and content. */
    private static final Pattern BLOCK =
            Pattern.compile("-BEGIN ([^-\\r\\n]*)PRIVATE KEY-+\\s(.*?)-+END ", Pattern.DOTALL);

    /**
     * The word that identifies a password-protected key. It appears in the PEM block type for PKCS #8, and in the
     * block's headers for the older RSA and EC formats.
     */
    private static final String ENCRYPTED_KEY_MARKER = "ENCRYPTED";

    private static final byte[] NULL_ALGORITHM_PARAMETERS = {0x05, 0x00};
    private static final byte[] RSA_OID =
            DerEncoder.sequence(DerEncoder.objectIdentifier("1.2.840.113549.1.1.1"), NULL_ALGORITHM_PARAMETERS);
    private static final byte[] EC_OID = DerEncoder.objectIdentifier("1.2.840.10045.2.1");

    private static final int CURVE_TAG = 0xa0;

    private PemKeyParser() {}

    /**
     * Parses the first private key in a PEM file, which can also contain other blocks.
     *
     * @param file the path, for error messages
     * @throws GeneralSecurityException if the key is missing, encrypted, corrupt or of an unsupported type
     */
    static PrivateKey read(Path file, String text) throws GeneralSecurityException {
        Matcher block = BLOCK.matcher(text);
        if (!block.find()) {
            throw new GeneralSecurityException("there is no private key in " + file + ", which must be a PEM file");
        }
        String kind = block.group(1).trim();
        if (kind.equals(ENCRYPTED_KEY_MARKER) || block.group(2).contains(ENCRYPTED_KEY_MARKER)) {
            throw new GeneralSecurityException("the key in " + file
                    + " has a password, which a server cannot ask for at startup; 'openssl pkey -in " + file
                    + " -out NEW' writes it without one");
        }
        return decodePkcs8Key(file, toPkcs8(file, kind, block.group(2)));
    }

    private static byte[] toPkcs8(Path file, String kind, String text) throws GeneralSecurityException {
        try {
            byte[] content = Base64.getMimeDecoder().decode(text);
            return switch (kind) {
                case "" -> content;
                case "RSA" -> toPkcs8(RSA_OID, content);
                case "EC" ->
                    toPkcs8(DerEncoder.sequence(EC_OID, readCurveParameter(ByteBuffer.wrap(content))), content);
                default -> throw unusableKeyError(file);
            };
        } catch (IllegalArgumentException | BufferUnderflowException e) {
            throw new GeneralSecurityException("the key in " + file + " is corrupt", e);
        }
    }

    private static byte[] toPkcs8(byte[] algorithm, byte[] content) {
        return DerEncoder.sequence(DerEncoder.integer(BigInteger.ZERO), algorithm, DerEncoder.octetString(content));
    }

    /** Returns the curve parameter of an EC key, which follows the version and the private value. */
    private static byte[] readCurveParameter(ByteBuffer key) {
        readElementLength(key);
        while (true) {
            int tag = key.get(key.position()) & 0xff;
            int length = readElementLength(key);
            if (tag == CURVE_TAG) {
                byte[] curve = new byte[length];
                key.get(curve);
                return curve;
            }
            key.position(key.position() + length);
        }
    }

    /** Reads the tag and length of the next DER element, and returns the length. */
    private static int readElementLength(ByteBuffer in) {
        in.get();
        int length = in.get() & 0xff;
        if (length < 0x80) {
            return length;
        }
        int bytes = length & 0x7f;
        length = 0;
        for (int i = 0; i < bytes; i++) {
            length = (length << 8) | (in.get() & 0xff);
        }
        return length;
    }

    private static PrivateKey decodePkcs8Key(Path file, byte[] wrapped) throws GeneralSecurityException {
        PKCS8EncodedKeySpec content = new PKCS8EncodedKeySpec(wrapped);
        Optional<PrivateKey> key = decodePkcs8Key("EC", content);
        return (key.isPresent() ? key : decodePkcs8Key("RSA", content)).orElseThrow(() -> unusableKeyError(file));
    }

    /** Decodes the key, or returns empty if it is not a valid key of this algorithm. */
    private static Optional<PrivateKey> decodePkcs8Key(String algorithm, PKCS8EncodedKeySpec content)
            throws GeneralSecurityException {
        try {
            return Optional.of(KeyFactory.getInstance(algorithm).generatePrivate(content));
        } catch (InvalidKeySpecException e) {
            return Optional.empty();
        }
    }

    private static GeneralSecurityException unusableKeyError(Path file) {
        return new GeneralSecurityException("the key in " + file
                + " is corrupt, or neither an RSA nor an EC key, which are the only types that clients"
                + " accept; 'openssl ecparam -name prime256v1 -genkey -noout -out NEW' creates one, which"
                + " needs a certificate of its own");
    }
}
