package io.argosy.wire.tls;

import java.io.ByteArrayInputStream;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.PrivateKey;
import java.security.PublicKey;
import java.security.Signature;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.security.interfaces.ECKey;
import java.security.interfaces.RSAKey;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Encodes keys and certificates in the PEM format, and parses PEM certificates. */
public final class PemCodec {

    private static final int LINE_CHARS = 64;

    /** Matches a certificate block, including variants such as TRUSTED CERTIFICATE. */
    private static final Pattern CERTIFICATE =
            Pattern.compile("-BEGIN [^-\\r\\n]*CERTIFICATE[^-\\r\\n]*-+\\s([^-]+)-+END ");

    private PemCodec() {}

    public static String of(X509Certificate certificate) throws GeneralSecurityException {
        return encodeBlock("CERTIFICATE", certificate.getEncoded());
    }

    /** Encodes the key as PKCS #8. */
    public static String of(PrivateKey key) {
        return encodeBlock("PRIVATE KEY", key.getEncoded());
    }

    private static String encodeBlock(String type, byte[] content) {
        return "-----BEGIN " + type + "-----\n"
                + Base64.getMimeEncoder(LINE_CHARS, new byte[] {'\n'}).encodeToString(content)
                + "\n-----END " + type + "-----\n";
    }

    /**
     * Parses all certificates in a PEM file, and ignores keys and any other text.
     *
     * @param file the path, for error messages
     * @return at least one certificate
     * @throws GeneralSecurityException if the file has no certificate or a corrupt certificate
     */
    public static List<X509Certificate> parseCertificates(Path file, String text) throws GeneralSecurityException {
        CertificateFactory factory = CertificateFactory.getInstance("X.509");
        List<X509Certificate> found = new ArrayList<>();
        Matcher block = CERTIFICATE.matcher(text);
        try {
            while (block.find()) {
                byte[] content = Base64.getMimeDecoder().decode(block.group(1));
                found.add((X509Certificate) factory.generateCertificate(new ByteArrayInputStream(content)));
            }
        } catch (GeneralSecurityException | IllegalArgumentException e) {
            throw new GeneralSecurityException("certificate " + (found.size() + 1) + " in " + file + " is corrupt", e);
        }
        if (found.isEmpty()) {
            throw new GeneralSecurityException("there is no certificate in " + file + ", which must be a PEM file");
        }
        return found;
    }

    /** Returns whether the private key matches the certificate's public key. */
    static boolean isKeyPair(X509Certificate certificate, PrivateKey key) throws GeneralSecurityException {
        PublicKey shown = certificate.getPublicKey();
        if (shown instanceof RSAKey one && key instanceof RSAKey other) {
            return one.getModulus().equals(other.getModulus());
        }
        if (!(shown instanceof ECKey one && key instanceof ECKey other && isSameCurve(one, other))) {
            return false;
        }
        Signature signature = Signature.getInstance("SHA256withECDSA");
        byte[] text = {1, 2, 3};
        signature.initSign(key);
        signature.update(text);
        byte[] signed = signature.sign();
        signature.initVerify(shown);
        signature.update(text);
        return signature.verify(signed);
    }

    private static boolean isSameCurve(ECKey one, ECKey other) {
        return one.getParams().getCurve().equals(other.getParams().getCurve());
    }
}
