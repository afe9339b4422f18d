package io.argosy.namesrv;

import io.argosy.server.config.SecretFileChecker;
import io.argosy.server.process.ServerLauncher;
import io.argosy.server.process.ServerStartException;
import java.io.IOException;
import java.security.GeneralSecurityException;
import java.time.InstantSource;
import java.util.List;
import java.util.stream.Stream;

/** Entry point of the name server process. Takes {@code --config FILE} and overrides of single keys. */
public final class NamesrvMain {

    private NamesrvMain() {}

    public static void main(String[] args) {
        launcher().run(args);
    }

    public static ServerLauncher launcher() {
        return new ServerLauncher("namesrv", NamesrvConfig.KEYS, config -> {
            NamesrvConfig bound = NamesrvConfig.of(config);
            // Load the secret and certificate files before starting, so that the --check option rejects the
            // same files as a real start.
            var _ = Namesrv.SecurityFiles.read(bound, InstantSource.system());
            List<String> certificates = certificateWarnings(bound);
            SecretFileChecker secret = new SecretFileChecker(bound.secretFile(), System.getenv());
            return new ServerLauncher.Starter() {
                @Override
                public AutoCloseable start() {
                    return Namesrv.start(bound);
                }

                @Override
                public List<String> warnings() {
                    return Stream.concat(secret.weakSecretWarning().stream(), certificates.stream())
                            .toList();
                }

                @Override
                public List<String> setupErrors() {
                    return secret.permissionError().stream().toList();
                }
            };
        });
    }

    /**
     * Returns a warning for each reason why clients or brokers would reject the configured certificates. Host names are
     * not checked, because a name server is not configured with the names at which others reach it.
     */
    private static List<String> certificateWarnings(NamesrvConfig config) {
        try {
            return config.tls().certificateWarnings(List.of(), List.of());
        } catch (IOException | GeneralSecurityException e) {
            throw ServerStartException.badFile("certificates", e);
        }
    }
}
