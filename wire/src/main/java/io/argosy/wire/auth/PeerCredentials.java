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

/**
 * What a process shows to the other servers of its cluster: that it knows the secret, and a certificate made with it.
 */
public final class PeerCredentials {

    private static final String PURPOSE = "certificates of servers";

    private final ClusterSecret secret;
    private final PeerTls tls;
    private volatile BiConsumer<String, String> refusals = (address, reason) -> {};

    private PeerCredentials(ClusterSecret secret, PeerTls tls) {
        this.secret = secret;
        this.tls = tls;
    }

    /** Once for each process: it makes a key, and another one whenever the secret changes. */
    public static PeerCredentials of(ClusterSecret secret, SecureRandom random) {
        return with(secret, PeerTls.of(secret.derive(PURPOSE), random));
    }

    /** Registers the gauge of accepted cluster secrets. */
    public void describeTo(GaugeRegistry gauges) {
        gauges.add("argosy.cluster.secrets", "Cluster secrets that this server takes", secret::count);
    }

    /** Takes changed files. To be called every second or so. */
    public void look() {
        secret.look();
        tls.look();
    }

    /**
     * The same with certificates of an authority, if there are any.
     *
     * @param use whether certificates that servers make themselves count beside them
     * @throws GeneralSecurityException if a file cannot be used, with the reason
     */
    public static PeerCredentials of(ClusterSecret secret, Optional<PeerFiles> files, TlsUse use, SecureRandom random)
            throws IOException, GeneralSecurityException {
        if (files.isEmpty()) {
            return of(secret, random);
        }
        return with(secret, PeerTls.of(secret.derive(PURPOSE), files.get(), use, random));
    }

    private static PeerCredentials with(ClusterSecret secret, PeerTls tls) {
        secret.onChange(() -> tls.know(secret.derive(PURPOSE)));
        return new PeerCredentials(secret, tls);
    }

    public void onRefusal(BiConsumer<String, String> listener) {
        refusals = listener;
    }

    void tellRefusal(String address, String reason) {
        refusals.accept(address, reason);
    }

    ClusterSecret secret() {
        return secret;
    }

    /** Its certificate. */
    public PeerTls tls() {
        return tls;
    }
}
