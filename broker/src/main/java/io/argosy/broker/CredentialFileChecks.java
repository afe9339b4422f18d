package io.argosy.broker;

import io.argosy.raft.node.FatalErrorHandler;
import io.argosy.server.config.SecretFileChecker;
import io.argosy.server.doctor.SystemCheckResult;
import io.argosy.server.process.ServerStartException;
import io.argosy.wire.auth.ClusterSecret;
import io.argosy.wire.tls.PeerFiles;
import io.argosy.wire.tls.PemFiles;
import io.argosy.wire.tls.ServerTlsConfig;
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
record CredentialFileChecks(BrokerConfig config, Map<String, String> environment, InstantSource clock) {

    private static final Duration EXPIRY_WARNING_PERIOD = Duration.ofDays(30);

    List<SystemCheckResult> runAll() {
        ServerTlsConfig tls = config.tls();
        List<SystemCheckResult> all = new ArrayList<>(List.of(
                checkSecretFile(),
                checkCertificate("client", tls.files(), new ServerTlsConfig(tls.files(), tls.peerTlsUse())),
                checkCertificate(
                        "peer",
                        tls.peerFiles().map(PeerFiles::certificate),
                        new ServerTlsConfig(
                                Optional.empty(),
                                Optional.empty(),
                                tls.clientTlsUse(),
                                tls.peerTlsUse(),
                                tls.peerFiles()))));
        if (all.stream().noneMatch(SystemCheckResult::isProblem)) {
            startupLoadFailure().ifPresent(all::add);
        }
        return all;
    }

    private SystemCheckResult checkSecretFile() {
        SystemCheckResult fine = SystemCheckResult.ok(
                "cluster secret", config.secretFile().toString(), "random, and not readable by other users");
        try {
            var _ = ClusterSecret.load(config.secretFile());
        } catch (IOException | IllegalArgumentException e) {
            return fine.problemIf(
                    true,
                    String.valueOf(ServerStartException.badFile("it", e).getMessage()),
                    "copy it from another server, or for a new cluster: argosy cluster secret --new "
                            + config.secretFile());
        }
        SecretFileChecker file = new SecretFileChecker(config.secretFile(), environment);
        Optional<String> weak = file.weakSecretWarning();
        return fine.problemIf(
                        file.permissionError().isPresent(),
                        "all users of this machine can read the secret, which grants full access to the cluster",
                        "chmod o= " + config.secretFile())
                .adviceIf(
                        weak.isPresent(),
                        weak.orElse(""),
                        "see docs/operate/authentication.md#rotate-the-cluster-secret");
    }

    /**
     * Checks that the TLS certificate of one port is readable, has not expired, and matches its key and this replica's
     * addresses.
     *
     * @param alone TLS settings that contain only this certificate, so that all warnings refer to it
     */
    private SystemCheckResult checkCertificate(String port, Optional<PemFiles> files, ServerTlsConfig alone) {
        String check = port + " certificate";
        String wanted = "valid, and matching its key and address";
        if (files.isEmpty()) {
            return SystemCheckResult.ok(check, "generated at startup", wanted);
        }
        String fix = "set " + port + ".tlsCertificate and " + port + ".tlsKey to a new pair: argosy tls init --help";
        String name = files.get().certificateChain().toString();
        try {
            Instant end = files.get().read().chain().get(0).getNotAfter().toInstant();
            List<String> rejections = BrokerMain.certificateWarnings(config.withTls(alone));
            return SystemCheckResult.ok(check, name + ", until " + end, wanted)
                    .problemIf(end.isBefore(clock.instant()), "the certificate has expired", fix)
                    .problemIf(!rejections.isEmpty(), String.join("; ", rejections), fix)
                    .adviceIf(
                            end.isBefore(clock.instant().plus(EXPIRY_WARNING_PERIOD)),
                            "the certificate expires within " + EXPIRY_WARNING_PERIOD.toDays() + " days",
                            fix);
        } catch (IOException | GeneralSecurityException e) {
            return SystemCheckResult.ok(check, name, wanted)
                    .problemIf(
                            true,
                            String.valueOf(ServerStartException.badFile("it", e).getMessage()),
                            fix);
        } catch (ServerStartException e) {
            return SystemCheckResult.ok(check, name, wanted).problemIf(true, String.valueOf(e.getMessage()), fix);
        }
    }

    /** Loads all credential files as at startup, to cover those without their own check, such as the user CA. */
    private Optional<SystemCheckResult> startupLoadFailure() {
        try {
            var _ = new BrokerContext(config, clock, FatalErrorHandler.HALT);
            return Optional.empty();
        } catch (ServerStartException e) {
            return Optional.of(SystemCheckResult.ok("files", "rejected at startup", "readable")
                    .problemIf(true, String.valueOf(e.getMessage()), "correct the file, or the key that names it"));
        }
    }
}
