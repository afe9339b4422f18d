package io.argosy.wire.tls;

import io.argosy.wire.text.TextFileDecoder;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.PrivateKey;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.Optional;

/**
 * The paths of an operator-provided certificate chain and its private key.
 *
 * @param certificateChain the PEM file with the chain, leaf certificate first
 * @param key the PEM file with the unencrypted private key
 */
public record PemFiles(Path certificateChain, Path key) {

    public record Content(List<X509Certificate> chain, PrivateKey key) {

        public X509Certificate[] certificates() {
            return chain.toArray(X509Certificate[]::new);
        }
    }

    /** Combines the paths of a certificate chain and its key, or returns empty if either path is missing. */
    public static Optional<PemFiles> of(Optional<Path> certificateChain, Optional<Path> key) {
        return certificateChain.flatMap(chain -> key.map(its -> new PemFiles(chain, its)));
    }

    /**
     * Reads and parses the certificate chain and the private key.
     *
     * @throws GeneralSecurityException if a file is invalid, or the key does not match the certificate
     */
    public Content read() throws IOException, GeneralSecurityException {
        return parseContent(readText(certificateChain), readText(key));
    }

    /**
     * Returns why a client that connects to the given host would reject this certificate, or empty if it would accept
     * it. The client is assumed to trust the issuer and to verify host names.
     */
    public Optional<String> rejectionReasonFor(String host) throws IOException, GeneralSecurityException {
        Content content = read();
        return TlsHandshakeDryRun.certificateRejectionReason(content, content.chain(), Optional.of(host), false);
    }

    /** Parses file contents that were already read, with the same checks as {@link #read}. */
    public Content parseContent(String chainText, String keyText) throws GeneralSecurityException {
        List<X509Certificate> chain = PemCodec.parseCertificates(certificateChain, chainText);
        PrivateKey read = PemKeyParser.read(key, keyText);
        if (!PemCodec.isKeyPair(chain.get(0), read)) {
            throw new GeneralSecurityException(
                    "the key in " + key + " does not belong to the first certificate in " + certificateChain);
        }
        return new Content(chain, read);
    }

    /** Reads a PEM file as ISO-8859-1, because the text between its blocks can be in any encoding. */
    public static String readText(Path file) throws IOException {
        return new String(TextFileDecoder.toUtf8(Files.readAllBytes(file)), StandardCharsets.ISO_8859_1);
    }
}
