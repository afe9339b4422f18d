package io.argosy.wire.tls;

import java.io.IOException;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * The TLS configuration of a server.
 *
 * <p>Servers and admin tools always use TLS with each other. Without a CA, each generates a self-signed certificate at
 * startup. The others trust it because it contains an HMAC made with the shared cluster secret.
 *
 * @param files the certificate for the client port; if empty, a self-signed certificate is generated at startup
 * @param caFile the PEM file of the CA whose client certificates authenticate users; if empty, no client certificate
 *     is requested
 * @param clientTlsUse whether clients must use TLS
 * @param peerTlsUse REQUIRED to accept only CA-issued certificates from other servers and tools; PREFERRED to accept their
 *     self-signed certificates too
 * @param peerFiles the CA-issued certificate and the CA for connections with other servers and tools; empty if no CA is
 *     used
 */
public record ServerTlsConfig(
        Optional<PemFiles> files,
        Optional<Path> caFile,
        TlsUse clientTlsUse,
        TlsUse peerTlsUse,
        Optional<PeerFiles> peerFiles) {

    public static final ServerTlsConfig DEFAULT = new ServerTlsConfig(Optional.empty(), TlsUse.REQUIRED);

    /**
     * Creates settings in which servers authenticate each other with self-signed certificates derived from the cluster
     * secret.
     */
    public ServerTlsConfig(Optional<PemFiles> files, Optional<Path> caFile, TlsUse clients, TlsUse peers) {
        this(files, caFile, clients, peers, Optional.empty());
    }

    /** Creates settings that accept clients with or without TLS, and request no client certificates. */
    public ServerTlsConfig(Optional<PemFiles> files, TlsUse peers) {
        this(files, Optional.empty(), TlsUse.PREFERRED, peers);
    }

    /**
     * Returns one warning for each reason why peers or clients would reject the configured certificates.
     *
     * @param forPeers the hosts at which other servers and tools reach this server
     * @param forClients the hosts at which clients reach this server
     */
    public List<String> certificateWarnings(List<String> forPeers, List<String> forClients)
            throws IOException, GeneralSecurityException {
        List<String> warnings = new ArrayList<>();
        if (peerFiles.isPresent()) {
            PeerFiles shown = peerFiles.get();
            Path file = shown.certificate().certificateChain();
            Optional<String> rejection = shown.certificateRejectionReason(Optional.empty());
            rejection.ifPresent(reason -> warnings.add("other servers reject the certificate in " + file
                    + " (peer.tlsCertificate), because it is not valid for the CA in " + shown.caFile()
                    + " (peer.tlsCa): " + reason));
            for (String host : rejection.isPresent() ? List.<String>of() : forPeers) {
                shown.certificateRejectionReason(Optional.of(host))
                        .ifPresent(reason -> warnings.add("other servers reject the certificate in " + file
                                + " (peer.tlsCertificate), because they reach this one at " + host
                                + ", which it does not name: " + reason));
            }
        }
        for (String host : files.isPresent() ? forClients : List.<String>of()) {
            files.get()
                    .rejectionReasonFor(host)
                    .ifPresent(reason -> warnings.add("clients that verify certificates reject the one in "
                            + files.get().certificateChain() + " (client.tlsCertificate) at " + host + ": " + reason));
        }
        return warnings;
    }
}
