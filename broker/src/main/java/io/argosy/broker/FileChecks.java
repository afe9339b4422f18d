package io.argosy.broker;

import io.argosy.raft.node.FailureHook;
import io.argosy.server.config.SecretFile;
import io.argosy.server.doctor.Finding;
import io.argosy.server.process.StartException;
import io.argosy.wire.auth.ClusterSecret;
import io.argosy.wire.tls.Encryption;
import io.argosy.wire.tls.PeerFiles;
import io.argosy.wire.tls.PemFiles;
import java.io.IOException;
import java.security.GeneralSecurityException;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** Checks the cluster secret file, and that the certificates match their keys and the replica's addresses. */
record FileChecks(BrokerConfig config, Map<String, String> environment, InstantSource clock) {

    private static final Duration ENDS_SOON = Duration.ofDays(30);

    List<Finding> all() {
        Encryption tls = config.tls();
        List<Finding> all = new ArrayList<>(List.of(
                secret(),
                certificate("client", tls.files(), new Encryption(tls.files(), tls.peers())),
                certificate(
                        "peer",
                        tls.peerFiles().map(PeerFiles::own),
                        new Encryption(
                                Optional.empty(), Optional.empty(), tls.clients(), tls.peers(), tls.peerFiles()))));
        if (all.stream().noneMatch(Finding::isProblem)) {
            refusedAtStart().ifPresent(all::add);
        }
        return all;
    }

    private Finding secret() {
        Finding fine = Finding.fine(
                "cluster secret", config.secretFile().toString(), "random, and not readable by other users");
        try {
            var unused = ClusterSecret.load(config.secretFile());
        } catch (IOException | IllegalArgumentException e) {
            return fine.problemIf(
                    true,
                    String.valueOf(StartException.badFile("it", e).getMessage()),
                    "copy it from another server, or for a new cluster: argosy cluster secret --new "
                            + config.secretFile());
        }
        SecretFile file = new SecretFile(config.secretFile(), environment);
        Optional<String> weak = file.warning();
        return fine.problemIf(
                        file.mistake().isPresent(),
                        "all users of this machine can read the secret, which grants full access to the cluster",
                        "chmod o= " + config.secretFile())
                .adviceIf(
                        weak.isPresent(),
                        weak.orElse(""),
                        "see docs/operate/authentication.md#rotate-the-cluster-secret");
    }

    /**
     * Checks one certificate.
     *
     * @param alone TLS settings that contain only this certificate
     */
    private Finding certificate(String port, Optional<PemFiles> files, Encryption alone) {
        String check = port + " certificate";
        String wanted = "valid, and matching its key and address";
        if (files.isEmpty()) {
            return Finding.fine(check, "generated at startup", wanted);
        }
        String fix = "set " + port + ".tlsCertificate and " + port + ".tlsKey to a new pair: argosy tls init --help";
        String name = files.get().certificateChain().toString();
        try {
            Instant end = files.get().read().chain().get(0).getNotAfter().toInstant();
            List<String> refusals = BrokerMain.certificateWarnings(config.withTls(alone));
            return Finding.fine(check, name + ", until " + end, wanted)
                    .problemIf(end.isBefore(clock.instant()), "the certificate has expired", fix)
                    .problemIf(!refusals.isEmpty(), String.join("; ", refusals), fix)
                    .adviceIf(
                            end.isBefore(clock.instant().plus(ENDS_SOON)),
                            "the certificate expires within " + ENDS_SOON.toDays() + " days",
                            fix);
        } catch (IOException | GeneralSecurityException e) {
            return Finding.fine(check, name, wanted)
                    .problemIf(
                            true, String.valueOf(StartException.badFile("it", e).getMessage()), fix);
        } catch (StartException e) {
            return Finding.fine(check, name, wanted).problemIf(true, String.valueOf(e.getMessage()), fix);
        }
    }

    /** Checks the other files that the broker reads at startup, such as the CA for user certificates. */
    private Optional<Finding> refusedAtStart() {
        try {
            var unused = new Ground(config, clock, FailureHook.HALT);
            return Optional.empty();
        } catch (StartException e) {
            return Optional.of(Finding.fine("files", "rejected at startup", "readable")
                    .problemIf(true, String.valueOf(e.getMessage()), "correct the file, or the key that names it"));
        }
    }
}
