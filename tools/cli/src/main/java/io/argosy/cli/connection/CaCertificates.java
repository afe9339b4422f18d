package io.argosy.cli.connection;

import io.argosy.admin.CommandFailure;
import io.argosy.admin.FileErrorText;
import io.argosy.wire.tls.PemCodec;
import io.argosy.wire.tls.PemFiles;
import java.io.IOException;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.cert.X509Certificate;

/** Reads the certificate authorities of an identity provider. */
public final class CaCertificates {

    private CaCertificates() {}

    /** Returns the certificates in the file as PEM text, or fails with a usage error. */
    public static String read(Path file) {
        try {
            return extract(file, PemFiles.readText(file));
        } catch (IOException e) {
            throw CommandFailure.usage("cannot read " + file + ": " + FileErrorText.describe(e));
        } catch (IllegalArgumentException e) {
            throw CommandFailure.usage(String.valueOf(e.getMessage()));
        }
    }

    /**
     * Returns only the certificates, so that a private key in the same text is never stored.
     *
     * @throws IllegalArgumentException if the text has no certificate, or a corrupt one
     */
    public static String extract(Path source, String text) {
        try {
            StringBuilder pem = new StringBuilder();
            for (X509Certificate certificate : PemCodec.parseCertificates(source, text)) {
                pem.append(PemCodec.of(certificate));
            }
            return pem.toString();
        } catch (GeneralSecurityException e) {
            throw new IllegalArgumentException(e.getMessage(), e);
        }
    }
}
