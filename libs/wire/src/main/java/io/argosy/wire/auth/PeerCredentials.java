package io.argosy.wire.auth;

import io.argosy.wire.grpc.GaugeRegistry;
import io.argosy.wire.tls.PeerFiles;
import io.argosy.wire.tls.PeerTls;
import io.argosy.wire.tls.TlsUse;
import java.io.IOException;
import java.security.GeneralSecurityException;
import java.security.SecureRandom;
import java.util.Optional;
import java.util.function.BiConsumer;

/** The cluster secret and TLS certificate that a process presents to the other servers of its cluster. */
public final class PeerCredentials {

    private static final String KEY_DERIVATION_LABEL = "certificates of servers";

    private final ClusterSecret secret;
    private final PeerTls tls;
    private volatile BiConsumer<String, String> rejectionListener = (address, reason) -> {};

    private PeerCredentials(ClusterSecret secret, PeerTls tls) {
        this.secret = secret;
        this.tls = tls;
    }

    /** Uses a self-signed certificate that is regenerated when the secret changes. Call this once per process. */
    public static PeerCredentials of(ClusterSecret secret, SecureRandom random) {
        return create(secret, PeerTls.of(secret.deriveKeys(KEY_DERIVATION_LABEL), random));
    }

    /** Registers the gauge for the number of cluster secrets that this server accepts. */
    public void registerGauges(GaugeRegistry gauges) {
        gauges.add(
                "argosy.cluster.secrets",
                "Number of cluster secrets that the server accepts; 2 during a secret rotation",
                secret::secretCount);
    }

    /** Reloads the secret and certificate files if they have changed. Call this about once a second. */
    public void reload() {
        secret.reload();
        tls.reload();
    }

    /**
     * Creates credentials with the CA-issued certificate in the given files, or with a self-signed certificate if no
     * files are given.
     *
     * @param use whether other servers must have a CA-issued certificate too (REQUIRED), or may instead present a
     *     self-signed one that proves the cluster secret (PREFERRED)
     * @throws GeneralSecurityException if a file is invalid
     */
    public static PeerCredentials of(ClusterSecret secret, Optional<PeerFiles> files, TlsUse use, SecureRandom random)
            throws IOException, GeneralSecurityException {
        if (files.isEmpty()) {
            return of(secret, random);
        }
        return create(secret, PeerTls.of(secret.deriveKeys(KEY_DERIVATION_LABEL), files.get(), use, random));
    }

    private static PeerCredentials create(ClusterSecret secret, PeerTls tls) {
        secret.onChange(() -> tls.updateClusterSecretKeys(secret.deriveKeys(KEY_DERIVATION_LABEL)));
        return new PeerCredentials(secret, tls);
    }

    public void setPeerRejectionListener(BiConsumer<String, String> listener) {
        rejectionListener = listener;
    }

    void reportRejection(String address, String reason) {
        rejectionListener.accept(address, reason);
    }

    ClusterSecret secret() {
        return secret;
    }

    public PeerTls tls() {
        return tls;
    }
}
