package io.argosy.wire.tls;

import java.io.IOException;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.util.Optional;

/**
 * The files for using CA-issued certificates between servers.
 *
 * @param certificate this process's certificate, which must include the host names at which other servers reach it
 * @param caFile the PEM file of the CA whose certificates are accepted from other servers
 */
public record PeerFiles(PemFiles certificate, Path caFile) {

    /**
     * Returns why other servers that trust the same CA would reject this server's certificate, or empty if they would
     * accept it.
     *
     * @param host the host at which other servers reach this server, or empty to skip host name verification
     */
    public Optional<String> certificateRejectionReason(Optional<String> host)
            throws IOException, GeneralSecurityException {
        return TlsHandshakeDryRun.certificateRejectionReason(
                certificate.read(),
                PemCodec.parseCertificates(caFile, PemFiles.readText(caFile)),
                host,
                host.isEmpty());
    }
}
