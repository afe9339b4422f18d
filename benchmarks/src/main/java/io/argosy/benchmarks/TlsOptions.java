package io.argosy.benchmarks;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The TLS command-line options that all commands share. Omitted options come from {@link ConnectionOptionDefaults}. */
public final class TlsOptions {

    @Option(
            names = "--tls",
            description = "Use TLS for connections to the cluster's client ports (default: $ARGOSY_TLS)")
    private boolean tls;

    @Option(
            names = "--tls-ca",
            paramLabel = "FILE",
            description =
                    "PEM file with the CA certificate to trust, or with the server's own certificate. Implies --tls"
                            + " (default: $ARGOSY_TLS_CA)")
    private @Nullable Path caFile;

    @Option(
            names = "--tls-insecure",
            description = "Skip verification of the server's certificate, for example a self-signed one. Implies --tls"
                    + " (default: $ARGOSY_TLS_INSECURE)")
    private boolean insecure;

    @Option(
            names = "--tls-certificate",
            paramLabel = "FILE",
            description =
                    "PEM file with a client certificate, such as one from 'argosy tls client'. Implies --tls (default:"
                            + " $ARGOSY_TLS_CERTIFICATE)")
    private @Nullable Path certificate;

    @Option(
            names = "--tls-key",
            paramLabel = "FILE",
            description = "PEM file with the private key of --tls-certificate (default: $ARGOSY_TLS_KEY)")
    private @Nullable Path key;

    private final ConnectionOptionDefaults defaults;

    /** @param defaults the option defaults, which are read only after the command line has been parsed */
    public TlsOptions(ConnectionOptionDefaults defaults) {
        this.defaults = defaults;
    }

    private boolean isSet(String option) {
        return defaults.of(option).map(Boolean::parseBoolean).orElse(false);
    }

    private Optional<Path> pathOrDefault(@Nullable Path given, String option) {
        return Optional.ofNullable(given).or(() -> defaults.of(option).map(Path::of));
    }

    /** Returns whether connections to client ports use TLS. */
    public boolean isEnabled() {
        return tls
                || isSet("tls")
                || isInsecure()
                || caFile().isPresent()
                || certificate().isPresent();
    }

    /**
     * Returns whether verification of the server's certificate is skipped. Passing {@code --tls-ca} on the command line
     * turns verification on even if the environment or the profile turns it off.
     */
    public boolean isInsecure() {
        return insecure || (caFile == null && isSet("tls-insecure"));
    }

    public Optional<Path> caFile() {
        return caFile == null && isInsecure() ? Optional.empty() : pathOrDefault(caFile, "tls-ca");
    }

    /** Duplicates {@code PemFiles}, because benchmarks of other brokers run without Argosy's libraries. */
    public record ClientCertificate(Path certificateChain, Path key) {}

    public Optional<ClientCertificate> certificate() {
        return pathOrDefault(certificate, "tls-certificate")
                .flatMap(chain -> pathOrDefault(key, "tls-key").map(its -> new ClientCertificate(chain, its)));
    }

    /** Returns why the options are invalid, or empty if they are valid. */
    public Optional<String> validationError() {
        if (caFile != null && insecure) {
            return Optional.of("--tls-ca and --tls-insecure cannot be combined");
        }
        Optional<Path> trusted = caFile().filter(file -> !Files.isReadable(file));
        if (trusted.isPresent()) {
            return Optional.of("--tls-ca: cannot read " + trusted.get());
        }
        return pathOrDefault(certificate, "tls-certificate").isPresent()
                        != pathOrDefault(key, "tls-key").isPresent()
                ? Optional.of("--tls-certificate and --tls-key must be used together")
                : Optional.empty();
    }

    /**
     * Returns the TLS options in effect, including defaults, so that they can be passed to another command. The keys
     * are the long option names without leading dashes.
     */
    public Map<String, String> effectiveOptions() {
        Map<String, String> options = new LinkedHashMap<>();
        if (isInsecure()) {
            options.put("tls-insecure", "true");
        }
        caFile().ifPresent(file -> options.put("tls-ca", file.toString()));
        certificate().ifPresent(files -> {
            options.put("tls-certificate", files.certificateChain().toString());
            options.put("tls-key", files.key().toString());
        });
        if (tls || isSet("tls")) {
            options.put("tls", "true");
        }
        return options;
    }
}
